/* `holdfast attribute` and `holdfast node attributes`. */
#include <string.h>

#include "base/error.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"

static int read_attributes(struct cli *cli, const char *node, const char *name,
                           const struct value **ret)
{
    struct call call;

    call_init(&call, "attribute.list", false);
    call_str(&call, "node", node);
    call_str(&call, "name", name);
    if (cli_has(cli, OPTION_STALE))
        call_true(&call, "stale");
    return cli_call(cli, &call, node != NULL ? arena_printf(&cli->arena, "node %s", node) : NULL,
                    &cli->arena, ret);
}

int run_attribute_list(struct cli *cli)
{
    static const struct column columns[] = {
        {.title = "NODE"},     {.title = "ATTRIBUTE"}, {.title = "VALUE", .most = 40},
        {.title = "LIFETIME"}, {.title = "WRITER"},    {.title = "CHANGED"}};
    struct arena *a = &cli->arena;
    const struct value *answer = NULL;
    const char *node = cli->rest_count > 0 ? cli->rest[0] : cli->options[OPTION_NODE];
    int status = read_attributes(cli, node, NULL, &answer);
    struct table t;

    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, answer);
    table_init(&t, a, columns, sizeof columns / sizeof columns[0]);
    VALUE_EACH (one, value_get(answer, "attributes")) {
        table_add(&t, text_field_or(a, one, "node", "(cluster)"));
        table_add(&t, text_field(a, one, "name"));
        table_add(&t, arena_printf(a, "%s%s", text_field(a, one, "value"),
                                   value_is_true(one, "in_effect") ? "" : " (overridden)"));
        table_add(&t, text_field(a, one, "lifetime"));
        table_add(&t, text_field_or(a, one, "writer", "operator"));
        table_add(&t, text_since(a, one));
    }
    table_print(&t, cli);
    return CLI_DONE;
}

static const char *describe_attribute(struct cli *cli, const char *name)
{
    return arena_printf(&cli->arena, "%s of %s", name,
                        cli_has(cli, OPTION_NODE) ? cli->options[OPTION_NODE] : "the cluster");
}

static void add_attribute_params(const struct cli *cli, struct call *call, const char *name)
{
    call_str(call, "name", name);
    call_str(call, "node", cli->options[OPTION_NODE]);
    call_str(call, "lifetime", cli_has(cli, OPTION_TEMPORARY) ? "reboot" : NULL);
}

static int change_attribute(struct cli *cli, struct call *call, int status, const char *done)
{
    const char *name = cli->rest_count > 0 ? cli->rest[0] : "";

    return cli_change(cli, call, status,
                      &(struct change){.kind = "attribute",
                                       .name = describe_attribute(cli, name),
                                       .doing = done,
                                       .done = done});
}

int build_attribute_set_params(struct cli *cli, struct call *call)
{
    const char *sign = cli->rest_count == 1 ? strchr(cli->rest[0], '=') : NULL;

    if (sign == NULL)
        return cli_usage(cli, "give one NAME=VALUE");
    add_attribute_params(cli, call,
                         arena_strndup(&cli->arena, cli->rest[0], (size_t)(sign - cli->rest[0])));
    call_str(call, "value", sign + 1);
    return CLI_DONE;
}

int run_attribute_set(struct cli *cli)
{
    struct call call;

    call_init(&call, "attribute.set", true);
    return change_attribute(cli, &call, build_attribute_set_params(cli, &call), "set");
}

static int delete_attribute(struct cli *cli, const char *name)
{
    struct call call;

    call_init(&call, "attribute.delete", true);
    add_attribute_params(cli, &call, name);
    return change_attribute(cli, &call, CLI_DONE, "deleted");
}

/* attribute.delete succeeds for a missing attribute, as agents expect. From an operator, a missing
 * name is a typing error, so check first that the attribute exists. */
int run_attribute_delete(struct cli *cli)
{
    const struct value *answer = NULL;

    if (cli->rest_count != 1)
        return cli_usage(cli, "give one NAME");
    const char *name = cli->rest[0];
    int status = read_attributes(cli, cli->options[OPTION_NODE], name, &answer);
    if (status != CLI_DONE)
        return status;
    VALUE_EACH (one, value_get(answer, "attributes"))
        if (text_has_value(text_field(&cli->arena, one, "node")) == cli_has(cli, OPTION_NODE) &&
            field_equals(one, "lifetime", "reboot") == cli_has(cli, OPTION_TEMPORARY))
            return delete_attribute(cli, name);
    cli_report(cli, arena_printf(&cli->arena, "attribute %s", describe_attribute(cli, name)),
               ERROR_NOT_FOUND, "the attribute does not exist with this scope and lifetime",
               "see `holdfast attribute list`; give --node for a node's attribute, and --temporary "
               "for the lifetime `reboot`");
    return CLI_FAILED;
}
