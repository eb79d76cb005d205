/* Descriptions of types as trees. tests/fuzz/type.c has what may come from elsewhere. */
#include <criterion/criterion.h>

#include "net/msgpack.h"
#include "resources/schema/describe.h"

static struct arena arena;

static void release(void)
{
    arena_release(&arena);
}

TestSuite(encoding, .fini = release);

static bool read_back(const struct type *t, struct type *ret)
{
    struct bytes encoded = BYTES_INIT;
    const struct value *tree;
    struct msgpack_sink m;
    bool read;

    msgpack_sink_init(&m, &encoded);
    type_write(t, &m.sink);
    cr_assert_eq(msgpack_read(encoded.data, encoded.len, &arena, &tree), 0, "%s", t->name);
    read = type_read(tree, &arena, ret);
    bytes_release(&encoded);
    return read;
}

static void expect_same(const struct type_property *p, const struct type_property *q)
{
    cr_expect_str_eq(p->name, q->name);
    cr_expect_str_eq(p->default_text, q->default_text);
    cr_expect_str_eq(p->description, q->description);
    cr_expect(p->kind == q->kind && p->required == q->required && p->secret == q->secret &&
                  p->assignments == q->assignments,
              "%s", p->name);
    if (p->kind != TYPE_DWORD)
        return;
    cr_expect(p->min == q->min && p->max == q->max && p->default_dword == q->default_dword, "%s",
              p->name);
    cr_expect_str_eq(measure_describe_syntax(&arena, &p->measure),
                     measure_describe_syntax(&arena, &q->measure));
}

Test(encoding, each_built_in_type_reads_as_it_was_written)
{
    for (unsigned i = 0; i < type_count(); i++) {
        const struct type *t = type_at(i);
        struct type u;

        cr_assert(read_back(t, &u), "%s", t->name);
        cr_expect_str_eq(t->name, u.name);
        cr_expect(t->looks_alive_ms == u.looks_alive_ms && t->is_alive_ms == u.is_alive_ms &&
                  t->ending_ms == u.ending_ms && t->instruction_max == u.instruction_max &&
                  t->instruction_is_text == u.instruction_is_text);
        cr_assert_eq(t->property_count, u.property_count);
        for (unsigned k = 0; k < t->property_count; k++)
            expect_same(&t->properties[k], &u.properties[k]);
    }
}

static bool accepts(const struct type_property *properties, unsigned count)
{
    struct type t = *type_find("dummy"), read;

    t.properties = properties;
    t.property_count = count;
    return read_back(&t, &read);
}

Test(encoding, properties_that_cannot_be_used_are_refused)
{
    const struct type_property twice[] = {TEXT("a", "", "d"), NUMBER("A", 0, 1, "d")};
    const struct type_property nameless = TEXT("", "", "d"), garbled = TEXT("a", "", "\xff");

    cr_expect(accepts(twice, 1));
    cr_expect_not(accepts(twice, 2));
    cr_expect_not(accepts(&nameless, 1));
    cr_expect_not(accepts(&garbled, 1));
}

Test(encoding, there_are_at_most_256_properties)
{
    struct type_property many[257];

    for (unsigned i = 0; i < COUNT(many); i++)
        many[i] = (struct type_property)TEXT(arena_printf(&arena, "p%u", i), "", "d");
    cr_expect(accepts(many, 256));
    cr_expect_not(accepts(many, 257));
}
