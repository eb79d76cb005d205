/* Commands as the log has them: command_log.txt has a line for each kind, with its name and its
 * bytes, all its fields filled, and one named "all" with every field that any kind has. Logs of
 * earlier builds are made of such bytes, so the lines never change; a new kind or field adds to
 * them. */
#include <stdio.h>
#include <string.h>

#include "net/msgpack.h"
#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

enum { COMMAND_BYTES_MAX = 2048 };

struct logged {
    char name[64];
    uint8_t data[COMMAND_BYTES_MAX];
    size_t len;
};

/* Get the next line; false after the last. */
static bool next_logged(FILE *f, struct logged *ret)
{
    char hex[2 * COMMAND_BYTES_MAX + 1];

    if (fscanf(f, "%63s %4096s", ret->name, hex) != 2)
        return false;
    ret->len = strlen(hex) / 2;
    for (size_t i = 0; i < ret->len; i++)
        cr_assert_eq(sscanf(&hex[2 * i], "%2hhx", &ret->data[i]), 1);
    return true;
}

/* Get the line of this name. */
static struct logged logged_command(const char *name)
{
    FILE *f = fopen("tests/unit/groupmgr/command_log.txt", "r");
    struct logged l = {0};

    cr_assert_not_null(f, "run the tests in the directory of the project");
    while (next_logged(f, &l) && strcmp(l.name, name) != 0)
        ;
    cr_assert_str_eq(l.name, name, "no line for %s", name);
    fclose(f);
    return l;
}

static const struct value *tree_of(const struct logged *l, struct arena *a)
{
    const struct value *tree = NULL;

    check_code(msgpack_read(l->data, l->len, a, &tree), 0);
    return tree;
}

static void check_bytes(const struct command *cmd, const struct logged *expected)
{
    struct bytes written = BYTES_INIT;
    struct msgpack_sink sink;

    msgpack_sink_init(&sink, &written);
    command_write(cmd, &sink.sink);
    cr_assert_eq(written.len, expected->len, "%s: %zu bytes, not %zu", expected->name, written.len,
                 expected->len);
    cr_assert_eq(memcmp(written.data, expected->data, written.len), 0, "%s", expected->name);
    bytes_release(&written);
}

Test(command_log, every_kind_is_read_and_written_as_it_was)
{
    for (unsigned k = COMMAND_TICK; k < COMMAND_KIND_END; k++) {
        struct logged l = logged_command(command_kind_name((enum command_kind)k));
        struct arena a = {0};
        struct command cmd;

        check_code(command_read(tree_of(&l, &a), &a, &cmd), 0);
        cr_assert_eq((unsigned)cmd.kind, k);
        check_bytes(&cmd, &l);
        arena_release(&a);
    }
}

/* Earlier builds wrote whatever was filled in, also what the kind has no use for. */
Test(command_log, fields_of_other_kinds_are_read_and_dropped)
{
    struct logged all = logged_command("all");

    for (unsigned k = COMMAND_TICK; k < COMMAND_KIND_END; k++) {
        struct arena a = {0};
        const struct value *tree = tree_of(&all, &a);
        struct logged own = logged_command(command_kind_name((enum command_kind)k));
        struct command cmd;

        ((struct value *)value_get(tree, "kind"))->uint = k;
        check_code(command_read(tree, &a, &cmd), 0);
        cr_assert_eq((unsigned)cmd.kind, k);
        check_bytes(&cmd, &own);
        arena_release(&a);
    }
}

Test(command_log, repeated_or_unknown_key_is_refused)
{
    struct logged all = logged_command("all");
    struct arena a = {0};
    struct value *tree = (struct value *)tree_of(&all, &a);
    struct value_pair *pairs = arena_alloc(&a, (tree->len + 1) * sizeof *pairs);
    struct command cmd;

    memcpy(pairs, tree->pairs, tree->len * sizeof *pairs);
    for (uint32_t i = 0; i < tree->len; i++) {
        struct value map = {.type = VALUE_MAP, .len = tree->len + 1, .pairs = pairs};

        pairs[tree->len] = pairs[i];
        check_code(command_read(&map, &a, &cmd), ERROR_INVALID_DATA);
        pairs[tree->len].key = (struct value){.type = VALUE_STR, .len = 3, .str = "new"};
        check_code(command_read(&map, &a, &cmd), ERROR_INVALID_DATA);
    }
    arena_release(&a);
}

/* Put odd values in the place of each in turn: what is accepted can be applied. */
static unsigned alter(struct world *w, struct value *tree, struct arena *a)
{
    static const struct value oddities[] = {
        {.type = VALUE_NIL},
        {.type = VALUE_UINT, .uint = UINT64_MAX},
        {.type = VALUE_UINT, .uint = 1},
        {.type = VALUE_INT, .integer = -1},
        {.type = VALUE_STR, .len = 3, .str = "a\0b"},
        {.type = VALUE_STR, .len = 0, .str = ""},
        {.type = VALUE_BIN, .len = 1, .bin = (const uint8_t *)"x"},
        {.type = VALUE_ARRAY},
        {.type = VALUE_MAP},
    };
    unsigned size = tree_size(tree), accepted = 0;
    struct command cmd;

    for (unsigned n = 0; n < size; n++) {
        struct value *node = tree_node(tree, n);
        struct value kept = *node;

        for (size_t i = 0; i < sizeof oddities / sizeof oddities[0]; i++) {
            *node = oddities[i];
            if (command_read(tree, a, &cmd) != 0)
                continue;
            world_apply(w, &cmd);
            accepted++;
        }
        *node = kept;
    }
    return accepted;
}

Test(command_log, altered_command_is_refused_or_can_be_applied)
{
    struct world w;

    world_setup(&w, "A; n: x");
    for (unsigned k = COMMAND_TICK; k < COMMAND_KIND_END; k++) {
        struct logged l = logged_command(command_kind_name((enum command_kind)k));
        struct arena a = {0};

        cr_assert_gt(alter(&w, (struct value *)tree_of(&l, &a), &a), 0);
        arena_release(&a);
    }
    world_teardown(&w);
}
