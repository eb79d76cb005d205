#include "clients/cli/output/copies.h"

const char *format_group_set_summary(struct arena *a, const struct value *set)
{
    bool all = value_number(set, "copies") == UINT32_MAX;

    return arena_printf(a, "%s of %s Online (Copies=%s)", text_field(a, set, "copies_online"),
                        text_field(a, set, "copies_expected"),
                        all ? "all" : text_field(a, set, "copies"));
}

bool is_set_member_in_usual_state(const struct value *group)
{
    const struct value *spare = value_get(group, "spare");

    return spare != NULL && !value_is_true(group, "may_still_run") &&
           field_equals(group, "state", spare->type == VALUE_STR ? "Offline" : "Online");
}

void show_group_set_members(const struct cli *cli, struct arena *a, const struct value *set)
{
    static const struct column columns[] = {
        {.title = "COPY", .field = "name"},
        {.title = "STATE", .is_state = true},
        {.title = "SINCE", .text = text_since},
        {.title = "BECAUSE", .optional = true, .field = "reason"},
    };
    const struct value *members = value_get_array(set, "members");

    if (members == NULL || members->len == 0) {
        fputs("  no copies: no node is a possible owner of all resources\n", cli->io->out);
        return;
    }
    show_table(cli, a, "  ", columns, COUNT(columns), members);
}

void print_promotion_roles(const struct cli *cli, struct arena *a, const struct value *all,
                           uint32_t count)
{
    static const struct column columns[] = {
        {.title = "COPY"}, {.title = "ROLE"}, {.title = "SCORE"}, {.title = "REPLICATION"}};
    static const char *const keys[] = {"name", "role", "score", "replication_text"};
    struct table t;

    table_init(&t, a, columns, 4);
    for (uint32_t i = 0; i < count && !cli->outdated; i++)
        VALUE_EACH (role, value_get(&all[i], "roles"))
            for (unsigned k = 0; k < 4; k++)
                table_add(&t, text_field(a, role, keys[k]));
    if (t.cell_count == 0)
        return;
    fputc('\n', cli->io->out);
    table_print(&t, cli);
}
