/* `holdfast access ...` and `holdfast whoami`: who may do what. */
#include <string.h>

#include "base/error.h"
#include "base/key_id.h"
#include "cli/call.h"
#include "cli/output.h"

/* Get the beginning of the key that `v` has under "key". */
static const char *text_key(struct arena *a, const struct value *v)
{
    const char *text = text_field(a, v, "key");
    struct key_id key;

    return key_id_parse(text, &key) ? arena_printf(a, "%s", key_id_brief(&key).text) : text;
}

/* "2 min ago, from 10.0.0.7 at n2" */
static const char *text_last_seen(struct arena *a, const struct value *seen)
{
    const char *address = text_field(a, seen, "address");

    if (seen == NULL)
        return NULL;
    return arena_printf(a, "%s ago, %s%s at %s", text_duration(a, value_number(seen, "ago_ms")),
                        text_is_known(address) ? "from " : "on the socket",
                        text_is_known(address) ? address : "", text_field(a, seen, "node"));
}

void show_unanswered(const struct cli *cli, struct arena *a, const struct value *answer)
{
    const struct value *nodes = value_get_array(answer, "unanswered");

    if (nodes != NULL && nodes->len > 0)
        fprintf(cli->io->err, "! no answer from %s: calls that came in there are not shown\n",
                text_value(a, nodes));
}

static void show_entries(const struct cli *cli, struct arena *a, const struct value *entries)
{
    static const struct column columns[] = {
        {.title = "NAME"},
        {.title = "KIND"},
        {.title = "ACCESS"},
        {.title = "KEY", .optional = true},
        {.title = "LAST SEEN", .optional = true},
    };
    struct table t;

    table_init(&t, a, columns, 5);
    table_add(&t, "root");
    table_add(&t, "built in");
    table_add(&t, "full");
    table_add(&t, NULL);
    table_add(&t, NULL);
    for (uint32_t i = 0; entries != NULL && i < entries->len; i++) {
        const struct value *e = &entries->items[i];

        table_add(&t, text_field(a, e, "name"));
        table_add(&t, text_field(a, e, "kind"));
        if (value_is_true(e, "denied"))
            table_add_styled(&t, "denied", STYLE_BAD);
        else
            table_add(&t, text_field(a, e, "access"));
        table_add(&t, text_key(a, e));
        table_add(&t, text_last_seen(a, value_get_map(e, "last_seen")));
    }
    table_print(&t, cli);
    table_release(&t);
}

static void show_invitations(const struct cli *cli, struct arena *a, const struct value *list)
{
    static const struct column columns[] = {
        {.title = "ID"},
        {.title = "NAME"},
        {.title = "ROLE"},
        {.title = "STATE"},
        {.title = "VALID FOR", .optional = true},
        {.title = "BY", .optional = true},
    };
    struct table t;

    if (list->type != VALUE_ARRAY || list->len == 0) {
        fputs("no invitations\n", cli->io->out);
        return;
    }
    table_init(&t, a, columns, 6);
    for (uint32_t i = 0; i < list->len; i++) {
        const struct value *one = &list->items[i];
        uint64_t left_ms = value_number(one, "left_ms");

        table_add(&t, text_field(a, one, "id"));
        table_add(&t, text_field(a, one, "name"));
        table_add(&t, text_field(a, one, "role"));
        table_add(&t, text_field(a, one, "state"));
        table_add(&t, left_ms != 0 ? text_duration(a, left_ms) : NULL);
        table_add(&t, text_field(a, one, "by"));
    }
    table_print(&t, cli);
    table_release(&t);
}

int run_access_list(struct cli *cli)
{
    bool invitations = cli_has(cli, OPTION_INVITATIONS);
    struct arena *a = &cli->arena;
    const struct value *answer;
    int status =
        cli_read(cli, invitations ? "invitation.list" : "access.list", NULL, NULL, &answer);

    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, answer);
    if (invitations) {
        show_invitations(cli, a, answer);
        return CLI_DONE;
    }
    show_entries(cli, a, value_get_array(answer, "entries"));
    show_unanswered(cli, a, answer);
    if (!value_is_true(answer, "secured"))
        fputs("! the cluster is open: a caller on TCP without a key may do everything: `holdfast "
              "cluster secure --check`\n",
              cli->io->err);
    return CLI_DONE;
}

/* ---------------------------------------------------------------- changes */

static int change_entry(struct cli *cli, const char *method, const char *access, const char *done)
{
    struct change change = {.kind = "access of", .name = cli->operand, .doing = done, .done = done};
    struct call call;

    call_init(&call, method, true);
    call_str(&call, "name", cli->operand);
    call_str(&call, "access", access);
    return cli_change(cli, &call, CLI_DONE, &change);
}

int run_access_grant(struct cli *cli)
{
    bool full = cli_has(cli, OPTION_FULL);

    if (full && cli_has(cli, OPTION_READ))
        return cli_usage(cli, "give --read or --full, not both");
    return change_entry(cli, "access.grant", full ? "full" : "read", full ? "full" : "read");
}

int run_access_deny(struct cli *cli)
{
    return change_entry(cli, "access.deny", NULL, "denied");
}

int run_access_remove(struct cli *cli)
{
    return change_entry(cli, "access.remove", NULL, "removed");
}

int run_access_revoke(struct cli *cli)
{
    struct change change = {
        .kind = "invitation", .name = cli->operand, .doing = "revoked", .done = "revoked"};
    struct call call;

    call_init(&call, "invitation.revoke", true);
    call_str(&call, "id", cli->operand);
    return cli_change(cli, &call, CLI_DONE, &change);
}

/* ----------------------------------------------------------------- whoami */

static const char *text_may(const struct value *access)
{
    if (value_is_str(access, "full"))
        return "may do everything";
    if (value_is_str(access, "read"))
        return "may read, not change";
    return value_is_str(access, "none") ? "may do nothing"
                                        : "has rights that this node cannot tell yet";
}

int run_whoami(struct cli *cli)
{
    struct arena *a = &cli->arena;
    const struct value *answer, *you;
    int status = cli_read(cli, "identity.get", NULL, NULL, &answer);
    json_t *j;

    if (status != CLI_DONE)
        return status;
    you = value_get_map(answer, "you");
    if (!cli_has(cli, OPTION_JSON)) {
        fprintf(cli->io->out, "%s (%s) %s in cluster %s, which is %s\n", text_field(a, you, "name"),
                text_field(a, you, "kind"), text_may(value_get(you, "access")),
                text_field(a, answer, "cluster"),
                value_is_true(answer, "secured") ? "secured" : "open");
        return CLI_DONE;
    }
    j = you != NULL ? json_from_value(you) : json_object();
    json_object_set_new(j, "cluster", json_from_text(text_field(a, answer, "cluster")));
    json_object_set_new(j, "secured", json_boolean(value_is_true(answer, "secured")));
    return json_print(cli, j);
}
