/* `holdfast node invite` and `holdfast user invite`. The CLI generates the token itself: the
 * cluster gets only what it needs to verify the token (net/auth/proof.h). */
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "clients/cli/call/access_option.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "groupmgr/state/access/access.h"
#include "net/auth/join_token.h"
#include "net/auth/proof.h"

enum { MEMBERS_IN_TOKEN = 3, VALID_DAYS_MAX = INVITATION_VALID_S_MAX / 86400 };

struct invite {
    struct cli *cli;
    const char *about, *name;
    const char *role; /* "node", or the access level to grant; NULL: keep the user's role. */
    uint64_t valid_ms;
    bool replaces;            /* The invited node replaces a member of the same name. */
    const struct value *user; /* The access entry of an existing user of this name, or NULL. */
    const struct value *kept_groups; /* That user's groups, if the new login keeps them; or NULL. */
    bool ends_open; /* An unused invitation for this name exists, and is replaced. */
    struct token token;
    struct proof_keys keys;
};

static bool is_node_invitation(const struct invite *v)
{
    return v->role != NULL && strcmp(v->role, "node") == 0;
}

static const char *invitation_id(const struct invite *v)
{
    const struct value id = {.type = VALUE_BIN, .len = sizeof v->keys.id, .bin = v->keys.id};

    return text_value(&v->cli->arena, &id);
}

static void add_member_to_token(struct invite *v, const struct value *node)
{
    struct address_list *list = &v->token.members;
    const char *address = value_text(node, "client_address");

    if (is_node_invitation(v) || address[0] == '\0')
        address = value_text(node, "address");
    if (list->count < MEMBERS_IN_TOKEN && address_parse(address, 0, &list->items[list->count]) == 0)
        list->count++;
}

/* Choose the node addresses to put into the token. Nodes that are not down come first. */
static int choose_token_addresses(struct invite *v)
{
    const struct value *nodes;
    bool any_up = false;
    int status = cli_read(v->cli, "node.list", NULL, v->about, &nodes);

    for (int down = 0; status == CLI_DONE && nodes->type == VALUE_ARRAY && down <= 1; down++) {
        /* If no member is up, add the contacted node, which node.list omits if it was evicted. */
        if (down && !any_up)
            add_member_to_token(v, cli_read_quietly(v->cli, "identity.get", NULL));
        VALUE_EACH (n, nodes) {
            bool is_down = field_equals(n, "state", "Down");

            any_up |= !is_down;
            if (is_node_invitation(v) && name_equal(value_text(n, "name"), v->name))
                v->replaces = true;
            else if (is_down == down)
                add_member_to_token(v, n);
        }
    }
    if (status != CLI_DONE || v->token.members.count > 0)
        return status;
    cli_report(v->cli, v->about, ERROR_CLUSTER_NODE_NOT_FOUND,
               "the cluster has no other member that the invited node could contact",
               "holdfast node list");
    return CLI_FAILED;
}

/* Find an existing user of this name, whose access level stays unless an option names one. */
static int find_user(struct invite *v)
{
    const struct value *list;
    int status = cli_read(v->cli, "access.list", NULL, v->about, &list);

    VALUE_EACH (entry, status == CLI_DONE ? value_get(list, "entries") : NULL)
        if (name_equal(value_text(entry, "name"), v->name))
            v->user = entry;
    if (v->role == NULL)
        v->kept_groups = value_get_array(v->user, "groups");
    if (v->role == NULL)
        v->role = field_equals(v->user, "access", "full")      ? "full"
                  : field_equals(v->user, "access", "operate") ? "operate"
                                                               : "read";
    return status;
}

static bool has_open_invitation(const struct invite *v)
{
    VALUE_EACH (one, cli_read_quietly(v->cli, "invitation.list", NULL))
        if (name_equal(value_text(one, "name"), v->name) && field_equals(one, "state", "open") &&
            field_equals(one, "role", "node") == is_node_invitation(v))
            return true;
    return false;
}

static void warn_of_replaced_access(const struct invite *v)
{
    struct arena *a = &v->cli->arena;
    const char *name = sanitize_for_terminal(a, v->name, strlen(v->name));

    if (v->ends_open)
        fprintf(v->cli->io->err, "! the earlier token for %s is no longer valid\n", name);
    if (v->user != NULL)
        fprintf(v->cli->io->err,
                "! %s exists, with %s access: a new login replaces that user's key. For a second "
                "machine, invite another name\n",
                name, text_field(a, v->user, "access"));
}

static int create_invitation(struct invite *v)
{
    const struct value *result;
    struct call call;

    call_init(&call, "invitation.create", true);
    call_str(&call, "name", v->name);
    call_str(&call, "role", v->role);
    if (v->kept_groups != NULL)
        sink_value(call_value(&call, "groups"), v->kept_groups);
    else if (!is_node_invitation(v))
        cli_add_list_option(v->cli, &call, OPTION_GROUPS);
    call_uint(&call, "valid_s", v->valid_ms / 1000);
    call_str(&call, "id", invitation_id(v));
    sink_bin(call_value(&call, "guest_digest"), v->keys.guest_digest, sizeof v->keys.guest_digest);
    sink_bin(call_value(&call, "member_key"), v->keys.member_key, sizeof v->keys.member_key);
    return cli_call(v->cli, &call, v->about, &v->cli->arena, &result);
}

static const char *describe_invited_access(const struct invite *v)
{
    struct arena *a = &v->cli->arena;
    const char *groups = v->cli->options[OPTION_GROUPS];

    if (groups != NULL)
        return arena_printf(a, "operate %s", sanitize_for_terminal(a, groups, strlen(groups)));
    return access_text_with_groups(a, access_allowance_text(v->role), v->kept_groups);
}

static int print_invitation(const struct invite *v, const char *token)
{
    struct arena *a = &v->cli->arena;
    const char *quote = strchr(token, '[') != NULL ? "'" : ""; /* Shells would glob [::1]. */
    const char *token_word = arena_printf(a, "%s%s%s", quote, token, quote);
    const char *name = sanitize_for_terminal(a, v->name, strlen(v->name));
    const char *next = !is_node_invitation(v)
                           ? arena_printf(a, "holdfast login %s", token_word)
                           : arena_printf(a, "holdfast node join %s%s --wait", token_word,
                                          v->replaces ? " --replace" : "");

    if (cli_has(v->cli, OPTION_JSON))
        return json_print_value(v->cli, TREE_OF(TREE_PAIR("name", tree_text(v->name)),
                                                TREE_PAIR("role", tree_text(v->role)),
                                                TREE_PAIR("id", tree_text(invitation_id(v))),
                                                TREE_PAIR("valid_s", tree_uint(v->valid_ms / 1000)),
                                                TREE_PAIR("token", tree_text(token)),
                                                TREE_PAIR("next", tree_text(next))));
    if (is_node_invitation(v))
        fprintf(v->cli->io->out, "On the machine that will %s %s", v->replaces ? "replace" : "be",
                name);
    else
        fprintf(v->cli->io->out, "For %s, who may then %s", name, describe_invited_access(v));
    fprintf(v->cli->io->out,
            ", run this single-use command within %s:\n"
            "  %s\n",
            text_duration(a, v->valid_ms), next);
    return CLI_DONE;
}

static int make_token(struct invite *v)
{
    uint32_t code = join_token_generate(&v->token);
    if (code == 0)
        code = proof_derive_keys(v->token.secret, sizeof v->token.secret, &v->keys);
    if (code != 0) {
        cli_report(v->cli, v->about, code, "cannot generate a token", NULL);
        return CLI_FAILED;
    }
    return choose_token_addresses(v);
}

int cli_invite_node(struct cli *cli, const char *name, const char **ret_token)
{
    struct invite v = {.cli = cli,
                       .about = name,
                       .name = name,
                       .role = "node",
                       .valid_ms = INVITATION_VALID_S * UINT64_C(1000)};
    int status = make_token(&v);

    if (status == CLI_DONE)
        status = create_invitation(&v);
    if (status != CLI_DONE)
        return status;
    char *token = token_format(&v.token);
    *ret_token = arena_printf(&cli->arena, "%s", token);
    free(token);
    return CLI_DONE;
}

static int run_invite(struct cli *cli, const char *noun, const char *role)
{
    struct invite v = {.cli = cli,
                       .about = arena_printf(&cli->arena, "%s %s", noun, cli->operand),
                       .name = cli->operand,
                       .role = role,
                       .valid_ms = INVITATION_VALID_S * UINT64_C(1000)};
    const char *valid = cli->options[OPTION_VALID];

    if (valid != NULL &&
        !duration_parse(valid, 1000, VALID_DAYS_MAX * UINT64_C(86400000), &v.valid_ms))
        return cli_usage(cli, "--valid %s: not a time from 1s to %dd, such as 10min or 2d", valid,
                         VALID_DAYS_MAX);
    int status = make_token(&v);
    if (status == CLI_DONE && !is_node_invitation(&v))
        status = find_user(&v);
    if (status != CLI_DONE)
        return status;
    v.ends_open = has_open_invitation(&v);
    status = create_invitation(&v);
    if (status != CLI_DONE)
        return status;
    warn_of_replaced_access(&v);
    char *token = token_format(&v.token);
    status = print_invitation(&v, token);
    free(token);
    return status;
}

int run_node_invite(struct cli *cli)
{
    return run_invite(cli, "node", "node");
}

int run_user_invite(struct cli *cli)
{
    const char *access;
    int status = access_option_read(cli, NULL, &access);

    return status == CLI_DONE ? run_invite(cli, "user", access) : status;
}
