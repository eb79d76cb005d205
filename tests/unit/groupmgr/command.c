/* Commands as trees. */
#include <string.h>

#include "tests/unit/groupmgr/tree.h"
#include "tests/unit/groupmgr/world.h"

static struct property properties[] = {
    {.name = "Port", .type = PROPERTY_DWORD, .dword = 80},
    {.name = "Text", .type = PROPERTY_SZ, .text = "abc", .text_len = 3},
    {.name = "List", .type = PROPERTY_MULTI_SZ, .text = "a\0b\0", .text_len = 4},
    {.name = "Empty", .type = PROPERTY_SZ, .text = "", .text_len = 0},
};
static const struct report reports[] = {{1, 2, REPORT_FAILED, 3, "why"},
                                        {4, 5, REPORT_ONLINE, 0, NULL}};

Test(command, lists_are_read_as_they_were_written)
{
    struct arena a = {0};
    struct command set = {
        .kind = COMMAND_GROUP_SET, .name = "n", .settings.properties = {properties, 4}};
    struct command report = {.kind = COMMAND_REPORT, .report.reports = {reports, 2}};
    struct command again;

    check_code(command_read(tree_of_command(&set, &a), &a, &again), 0);
    check_text(again.name, "n");
    cr_assert_eq(again.settings.properties.items[2].text_len, 4);
    cr_assert_eq(memcmp(again.settings.properties.items[2].text, "a\0b\0", 5), 0);
    check_text(again.settings.properties.items[3].text, "");
    check_code(command_read(tree_of_command(&report, &a), &a, &again), 0);
    check_text(again.report.reports.items[0].text, "why");
    cr_assert_null(again.report.reports.items[1].text);
    arena_release(&a);
}

Test(command, every_kind_has_a_name_and_can_be_read)
{
    struct arena a = {0};

    for (unsigned k = COMMAND_TICK; k < COMMAND_KIND_END; k++) {
        struct command cmd = {.kind = (enum command_kind)k}, again;

        check_code(command_read(tree_of_command(&cmd, &a), &a, &again), 0);
        cr_assert_eq((unsigned)again.kind, k);
        cr_assert_str_neq(command_kind_name(cmd.kind), "?");
    }
    arena_release(&a);
}

Test(command, what_is_no_command_is_refused)
{
    static const struct value nil = {.type = VALUE_NIL}, empty = {.type = VALUE_MAP};
    struct arena a = {0};
    struct command cmd = {0}, again;

    check_code(command_read(NULL, &a, &again), ERROR_INVALID_DATA);
    check_code(command_read(&nil, &a, &again), ERROR_INVALID_DATA);
    check_code(command_read(&empty, &a, &again), ERROR_INVALID_DATA);
    check_code(command_read(tree_of_command(&cmd, &a), &a, &again), ERROR_INVALID_DATA);
    cmd.kind = COMMAND_KIND_END;
    check_code(command_read(tree_of_command(&cmd, &a), &a, &again), ERROR_INVALID_DATA);
    arena_release(&a);
}

Test(command, command_that_does_not_exist_is_refused)
{
    struct world w;

    world_setup(&w, "A");
    check_code(world_apply(&w, &(struct command){0}), ERROR_INVALID_PARAMETER);
    check_code(world_apply(&w, &(struct command){.kind = COMMAND_KIND_END}),
               ERROR_INVALID_PARAMETER);
    world_teardown(&w);
}

/* Whoever builds a command may leave out what it needs. */
Test(command, bare_command_of_every_kind_is_survived)
{
    struct world w;

    world_setup(&w, "A; db: app");
    for (unsigned k = COMMAND_TICK; k < COMMAND_KIND_END; k++)
        world_apply(&w, &(struct command){.kind = (enum command_kind)k});
    check_text(world_states(&w, "db"), "Offline: app Offline");
    world_teardown(&w);
}
