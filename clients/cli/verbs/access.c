/* `holdfast access ...` and `holdfast whoami`: who may do what. */
#include <string.h>

#include "base/error.h"
#include "base/key_id.h"
#include "base/text.h"
#include "clients/cli/call/access_option.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/accounts.h"
#include "clients/cli/output/output.h"

static const char *format_short_fingerprint(struct arena *a, const struct value *v)
{
    const char *text = text_field(a, v, "key");
    struct key_id key;

    return key_id_parse(text, &key) ? arena_printf(a, "%s", key_id_format_short(&key).text) : text;
}

const char *text_last_seen(struct arena *a, const struct value *seen)
{
    const char *address = text_field(a, seen, "address");

    if (seen == NULL)
        return NULL;
    return arena_printf(a, "%s ago, %s%s at %s", text_duration(a, value_number(seen, "ago_ms")),
                        text_has_value(address) ? "from " : "on the socket",
                        text_has_value(address) ? address : "", text_field(a, seen, "node"));
}

void table_add_access(struct table *t, struct arena *a, const struct value *entry)
{
    if (value_is_true(entry, "denied"))
        table_add_styled(t, "denied", STYLE_BAD);
    else
        table_add(t, access_text_with_groups(a, text_field(a, entry, "access"),
                                             value_get(entry, "groups")));
}

void warn_of_unanswering_nodes(const struct cli *cli, struct arena *a, const struct value *answer)
{
    const struct value *nodes = value_get_array(answer, "unanswered");

    if (nodes != NULL && nodes->len > 0)
        fprintf(cli->io->err, "! no answer from %s: API calls received there are not shown\n",
                text_value(a, nodes));
}

static void show_access_entries(struct cli *cli, const struct value *answer)
{
    static const struct column columns[] = {
        {.title = "NAME"},
        {.title = "KIND"},
        {.title = "ACCESS"},
        {.title = "ACCOUNT", .optional = true},
        {.title = "BY", .optional = true},
        {.title = "KEY", .optional = true},
        {.title = "LAST SEEN", .optional = true},
    };
    struct arena *a = &cli->arena;
    struct table t;

    table_init(&t, a, columns, 7);
    table_add(&t, "root");
    table_add(&t, "built in");
    table_add(&t, "full");
    for (unsigned i = 0; i < 4; i++)
        table_add(&t, NULL);
    VALUE_EACH (e, value_get(answer, "entries")) {
        table_add(&t, text_field(a, e, "name"));
        table_add(&t, text_field(a, e, "kind"));
        table_add_access(&t, a, e);
        table_add(&t, account_name(cli, a, text_field(a, e, "name")));
        table_add(&t, text_field(a, e, "by"));
        table_add(&t, format_short_fingerprint(a, e));
        table_add(&t, text_last_seen(a, value_get_map(e, "last_seen")));
    }
    table_print(&t, cli);
    warn_of_unanswering_nodes(cli, a, answer);
    if (!value_is_true(answer, "secured"))
        fputs("! the cluster is open: unauthenticated TCP clients have full access: `holdfast "
              "cluster secure --check`\n",
              cli->io->err);
}

/* Round to the nearest hour or day, so that a new token for 3 h does not read "2 h". */
static const char *format_time_left(struct arena *a, uint64_t ms)
{
    const uint64_t hour_ms = 3600 * UINT64_C(1000);

    return text_duration(a, ms + (ms >= 48 * hour_ms  ? 12 * hour_ms
                                  : ms >= 2 * hour_ms ? hour_ms / 2
                                                      : 0));
}

static void show_invitations(struct cli *cli, const struct value *list)
{
    static const struct column columns[] = {
        {.title = "ID"},
        {.title = "NAME"},
        {.title = "ROLE"},
        {.title = "STATE"},
        {.title = "VALID FOR", .optional = true},
        {.title = "BY", .optional = true},
    };
    struct arena *a = &cli->arena;
    struct table t;

    if (list->type != VALUE_ARRAY || list->len == 0) {
        fputs("no invitations\n", cli->io->out);
        return;
    }
    table_init(&t, a, columns, 6);
    VALUE_EACH (one, list) {
        uint64_t left_ms = value_number(one, "left_ms");

        table_add(&t, text_field(a, one, "id"));
        table_add(&t, text_field(a, one, "name"));
        table_add(&t,
                  access_text_with_groups(a, text_field(a, one, "role"), value_get(one, "groups")));
        table_add(&t, text_field(a, one, "state"));
        table_add(&t, left_ms != 0 ? format_time_left(a, left_ms) : NULL);
        table_add(&t, text_field(a, one, "by"));
    }
    table_print(&t, cli);
}

int run_access_list(struct cli *cli)
{
    if (cli_has(cli, OPTION_INVITATIONS))
        return cli_show(cli, &(struct call){.method = "invitation.list"}, NULL, show_invitations);
    return cli_show(cli, &(struct call){.method = "access.list"}, NULL, show_access_entries);
}

/* ---------------------------------------------------------------- changes */

/* Detect a certificate subject in OpenSSL's notation: as an access entry, it would never match. */
static bool is_openssl_subject(const char *name)
{
    return strncmp(name, "subject:", 8) == 0 &&
           (name[8] == '/' || strchr(name, '=') == NULL || strstr(name, " = ") != NULL ||
            strstr(name, "emailAddress=") != NULL);
}

/* A web login gives the members of these Unix groups their role, whatever the access list says. */
static void warn_of_wider_web_role(struct cli *cli, const char *name)
{
    static const char *const groups[] = {"holdfast-operator", "holdfast-admin"};

    for (size_t i = 0; i < sizeof groups / sizeof *groups; i++)
        if (account_is_in_group(cli, name, groups[i]))
            fprintf(cli->io->err,
                    "! the limit does not hold for %s in the console or the REST API, where the "
                    "members of the Unix group %s may operate all groups: use an account outside "
                    "that Unix group\n",
                    account_text(cli, &cli->arena, name), groups[i]);
}

static int change_access_entry(struct cli *cli, const char *method, const char *access,
                               const char *done)
{
    struct change change = {.kind = "access of", .doing = done, .done = done};
    struct call call;
    const char *name;
    int status = account_resolve_id(cli, cli->operand, &name);

    if (status != CLI_DONE)
        return status;
    if (is_openssl_subject(name) && cli->command->run != run_access_remove)
        return cli_usage(cli,
                         "invalid certificate subject: run `holdfast whoami` with the certificate "
                         "to see its subject, as in subject:EMAIL=o@x,CN=ops,O=Example");
    change.name = cli_has(cli, OPTION_JSON) ? name : account_text(cli, &cli->arena, name);
    call_init(&call, method, true);
    call_str(&call, "name", name);
    call_str(&call, "access", access);
    cli_add_list_option(cli, &call, OPTION_GROUPS);
    status = cli_change(cli, &call, CLI_DONE, &change);
    if (status == CLI_DONE && cli_has(cli, OPTION_GROUPS))
        warn_of_wider_web_role(cli, name);
    return status;
}

int run_access_grant(struct cli *cli)
{
    const char *access;
    int status = access_option_read(cli, "read", &access);

    if (status != CLI_DONE)
        return status;
    const char *groups = cli->options[OPTION_GROUPS];
    const char *done =
        groups == NULL ? access
                       : arena_printf(&cli->arena, "operate %s",
                                      sanitize_for_terminal(&cli->arena, groups, strlen(groups)));

    return change_access_entry(cli, "access.grant", access, done);
}

int run_access_deny(struct cli *cli)
{
    return change_access_entry(cli, "access.deny", NULL, "denied");
}

int run_access_undeny(struct cli *cli)
{
    return change_access_entry(cli, "access.undeny", NULL, "not denied");
}

/* Warn of the accounts to which the user `name` has granted access: they keep it. */
static void warn_of_access_granted_by(struct cli *cli, const struct value *list, const char *name)
{
    struct arena *a = &cli->arena;
    const char *names = "";

    VALUE_EACH (entry, value_get(list, "entries")) {
        const char *given = text_field(a, entry, "name");

        if (name_equal(text_field(a, entry, "by"), name) && !name_equal(given, name))
            names = arena_printf(a, "%s%s%s", names, names[0] != '\0' ? ", " : "", given);
    }
    if (names[0] != '\0')
        fprintf(cli->io->err, "! these accounts keep the access that %s gave them: %s\n",
                sanitize_for_terminal(a, name, strlen(name)), names);
}

int run_access_remove(struct cli *cli)
{
    int status = change_access_entry(cli, "access.remove", NULL, "removed");
    const char *name;

    if (status == CLI_DONE && !cli_has(cli, OPTION_JSON) &&
        account_resolve_id(cli, cli->operand, &name) == CLI_DONE)
        warn_of_access_granted_by(cli, cli_read_quietly(cli, "access.list", NULL), name);
    return status;
}

/* Get the id of the invitation that the operand names, by its id or by the invited name. */
static int find_invitation(struct cli *cli, const char **ret)
{
    struct arena *a = &cli->arena;
    const struct value *list;
    unsigned found = 0;
    int status = cli_read(cli, "invitation.list", NULL, NULL, &list);

    if (status != CLI_DONE)
        return status;
    VALUE_EACH (one, list) {
        if (name_equal(text_field(a, one, "id"), cli->operand) ||
            (field_equals(one, "state", "open") &&
             name_equal(text_field(a, one, "name"), cli->operand))) {
            *ret = text_field(a, one, "id");
            found++;
        }
    }
    /* Pass on an id that is not listed: the node validates it. */
    if (found == 0 && cli->operand[strspn(cli->operand, "0123456789abcdef")] == '\0') {
        *ret = cli->operand;
        found = 1;
    }
    if (found == 1)
        return CLI_DONE;
    cli_report(cli, arena_printf(a, "invitation %s", cli->operand),
               found == 0 ? ERROR_NOT_FOUND : ERROR_INVALID_PARAMETER,
               found == 0 ? "no invitation has this id, and none is pending for this name"
                          : "a node and a user are invited under this name: give the id",
               "holdfast access list --invitations");
    return CLI_FAILED;
}

int run_access_revoke(struct cli *cli)
{
    struct change change = {
        .kind = "invitation", .name = cli->operand, .doing = "revoked", .done = "revoked"};
    const char *id = NULL;
    int status = find_invitation(cli, &id);
    struct call call;

    call_init(&call, "invitation.revoke", true);
    call_str(&call, "id", id);
    return cli_change(cli, &call, status, &change);
}

/* ----------------------------------------------------------------- whoami */

static const char *describe_access_level(struct arena *a, const struct value *you)
{
    const struct value *access = value_get(you, "access"),
                       *groups = value_get_array(you, "operates");

    if (groups != NULL)
        return arena_printf(a, "may read, and operate %s", text_value(a, groups));
    if (value_is_str(access, "full"))
        return "has full access";
    if (value_is_str(access, "operate"))
        return "may operate";
    if (value_is_str(access, "read"))
        return "has read-only access";
    return value_is_str(access, "none") ? "has no access"
                                        : "has permissions that this node cannot determine yet";
}

int run_whoami(struct cli *cli)
{
    struct arena *a = &cli->arena;
    const struct value *answer, *you;
    int status = cli_read(cli, "identity.get", NULL, NULL, &answer);

    if (status != CLI_DONE)
        return status;
    you = value_get_map(answer, "you");
    if (!cli_has(cli, OPTION_JSON)) {
        const char *name = text_field(a, you, "name"), *account = account_name(cli, a, name);

        fprintf(cli->io->out, "%s (%s) %s in cluster %s, which is %s\n", name,
                account != NULL ? account : text_author_kind(a, you), describe_access_level(a, you),
                text_field(a, answer, "cluster"),
                value_is_true(answer, "secured") ? "secured" : "open");
        return CLI_DONE;
    }
    const struct value *more =
        TREE_OF(TREE_PAIR("cluster", tree_text(text_field(a, answer, "cluster"))),
                TREE_PAIR("secured", tree_bool(value_is_true(answer, "secured"))));
    return json_print_value(cli, tree_merge(a, you, more));
}
