/* `holdfast token ...`: the tokens with which programs call holdfast-web. The command makes a token
 * itself, and the cluster gets only its digest. */
#include <string.h>

#include "base/error.h"
#include "clients/cli/call/access_option.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "clients/cli/setup/client_file.h"
#include "net/auth/api_token.h"

static const char ENTRY_PREFIX[] = "token:";

/* Get an API token's name without the prefix "token:", which access entries and events show. */
static const char *strip_token_prefix(const char *name)
{
    size_t len = strlen(ENTRY_PREFIX);

    return strncmp(name, ENTRY_PREFIX, len) == 0 ? name + len : name;
}

int run_token_create(struct cli *cli)
{
    const char *access;
    const char *name = strip_token_prefix(cli->operand);
    const char *about = arena_printf(&cli->arena, "token %s", name);
    const char *servers = NULL;
    const struct value *result;
    struct key_id digest;
    struct bearer token;
    struct call call;

    if (access_option_read(cli, "read", &access) != CLI_DONE)
        return CLI_USAGE;
    if (cli_has(cli, OPTION_OPERATE) && cli_has(cli, OPTION_CLIENT_FILE))
        return cli_usage(cli, "ClusAPI.dll needs full access for each change: give --full, or "
                              "--read for a program that only reads");
    int status = cli_has(cli, OPTION_CLIENT_FILE) ? client_file_build(cli, &servers) : CLI_DONE;
    if (status != CLI_DONE)
        return status;
    if (api_token_generate(&token) != 0 || !api_token_digest(token.text, &digest)) {
        cli_report(cli, about, ERROR_GEN_FAILURE, "cannot generate a token", NULL);
        return CLI_FAILED;
    }
    call_init(&call, "token.create", true);
    call_str(&call, "name", name);
    call_str(&call, "digest", key_id_text(&digest).text);
    call_str(&call, "access", access);
    cli_add_list_option(cli, &call, OPTION_GROUPS);
    status = cli_call(cli, &call, about, &cli->arena, &result);
    if (status != CLI_DONE)
        return status;
    const char *text = servers != NULL
                           ? arena_printf(&cli->arena, "%stoken = %s\n", servers, token.text)
                           : arena_printf(&cli->arena, "%s\n", token.text);
    struct value json = tree_map_of(&cli->arena, "name", tree_text(name));
    tree_put(&cli->arena, &json, "access", tree_text(access));
    tree_put(&cli->arena, &json, "token", tree_text(token.text));
    if (servers != NULL)
        tree_put(&cli->arena, &json, "client_file", tree_text(text));
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, &json);
    fputs(text, cli->io->out);
    return CLI_DONE;
}

static void show_tokens(const struct cli *cli, struct arena *a, const struct value *tokens)
{
    static const struct column columns[] = {{.title = "NAME"},
                                            {.title = "ACCESS"},
                                            {.title = "BY"},
                                            {.title = "LAST SEEN", .optional = true}};
    struct table t;

    table_init(&t, a, columns, 4);
    VALUE_EACH (e, tokens) {
        table_add(&t, strip_token_prefix(text_field(a, e, "name")));
        table_add_access(&t, a, e);
        table_add(&t, text_field(a, e, "by"));
        table_add(&t, text_last_seen(a, value_get_map(e, "last_seen")));
    }
    table_print(&t, cli);
}

int run_token_list(struct cli *cli)
{
    struct arena *a = &cli->arena;
    const struct value *answer;
    int status = cli_read(cli, "access.list", NULL, NULL, &answer);

    if (status != CLI_DONE)
        return status;
    struct value tokens = TREE_ARRAY;
    VALUE_EACH (entry, value_get(answer, "entries"))
        if (field_equals(entry, "kind", "token"))
            tree_append(a, &tokens, *entry);
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, &tokens);
    if (tokens.len == 0)
        fputs("no tokens\n", cli->io->out);
    else
        show_tokens(cli, a, &tokens);
    warn_of_unanswering_nodes(cli, a, answer);
    return CLI_DONE;
}

int run_token_revoke(struct cli *cli)
{
    const char *name = strip_token_prefix(cli->operand);
    struct change change = {.kind = "token", .name = name, .doing = "revoked", .done = "revoked"};
    struct call call;

    call_init(&call, "access.remove", true);
    call_str(&call, "name", arena_printf(&cli->arena, "%s%s", ENTRY_PREFIX, name));
    return cli_change(cli, &call, CLI_DONE, &change);
}
