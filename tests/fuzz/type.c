/* A fuzz target for descriptions of types. What type_read() accepts must be fit for use, and read
 * the same after it was written. */
#include <stdio.h>
#include <stdlib.h>

#include "net/msgpack.h"
#include "resources/schema/types.h"
#include "tests/fuzz/fuzz.h"

static bool decode(const uint8_t *data, size_t size, struct arena *a, struct type *ret)
{
    const struct value *tree;

    return msgpack_read(data, size, a, &tree) == 0 && type_read(tree, a, ret);
}

static void encode(const struct type *t, struct bytes *ret)
{
    struct msgpack_sink m;

    msgpack_sink_init(&m, ret);
    type_write(t, &m.sink);
}

/* Do what a node does with a type: these functions assert on what they find. */
static void use(const struct type *t, struct arena *a)
{
    static const struct value seven = {.type = VALUE_UINT, .uint = 7};
    char message[256];

    (void)type_check_required(t, NULL, message, sizeof message);
    measure_describe_syntax(a, &t->instruction);
    for (const struct type_property *p = t->properties; p < t->properties + t->property_count;
         p++) {
        (void)type_check_property(t, p->name, &seven, message, sizeof message);
        if (p->kind == TYPE_DWORD)
            measure_format_value(a, &p->measure, type_get_dword(t, NULL, p->name));
        else if (p->kind == TYPE_SZ)
            MUST(type_get_text(t, NULL, p->name, a) != NULL);
        else
            MUST(type_get_strings(t, NULL, p->name, a)[0] == NULL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes once = BYTES_INIT, twice = BYTES_INIT;
    struct arena a = {0};
    struct type t;

    if (decode(data, size, &a, &t)) {
        use(&t, &a);
        encode(&t, &once);
        MUST(decode(once.data, once.len, &a, &t));
        encode(&t, &twice);
        MUST(once.len == twice.len && memcmp(once.data, twice.data, once.len) == 0);
    }
    bytes_release(&once);
    bytes_release(&twice);
    arena_release(&a);
    return 0;
}
