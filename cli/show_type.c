#include "cli/call.h"
#include "cli/output.h"
#include "cli/properties.h"

int run_type_list(struct cli *cli)
{
    static const struct column columns[] = {
        {.title = "TYPE"}, {.title = "ALIAS", .optional = true}, {.title = "DESCRIPTION"}};
    struct arena *a = &cli->arena;
    const struct value *types;
    struct table t;
    int status = cli_read(cli, "type.list", NULL, NULL, &types);

    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, types);
    table_init(&t, a, columns, 3);
    for (uint32_t i = 0; types->type == VALUE_ARRAY && i < types->len; i++) {
        table_add(&t, text_field(a, &types->items[i], "name"));
        table_add(&t, text_field(a, &types->items[i], "alias"));
        table_add(&t, text_field(a, &types->items[i], "description"));
    }
    table_print(&t, cli);
    table_release(&t);
    return CLI_DONE;
}

/* Add a row for property `name`. `p` is the node's description of the property, or NULL if the node
 * sent only the name. */
static void add_property(struct table *t, struct arena *a, const char *type, const char *name,
                         const struct value *p)
{
    static const char *const kinds[] = {
        [SETTING_SZ] = "SZ", [SETTING_DWORD] = "DWORD", [SETTING_MULTI_SZ] = "MULTI_SZ"};
    struct property_info info;
    bool known = property_find("resource", type, name, &info), required = false;

    value_get_bool(p, "required", &required);
    table_add(t, name);
    table_add(t, known ? kinds[info.kind] : text_field(a, p, "type"));
    table_add(t, required ? "(needed)"
                 : known  ? property_preset(a, &info)
                          : text_field(a, p, "default"));
    table_add(t, known ? property_values(a, &info) : "");
    table_add(t, known ? info.description : text_field(a, p, "description"));
}

static void properties_table(struct table *t, struct arena *a)
{
    static const struct column columns[] = {{.title = "PROPERTY"},
                                            {.title = "TYPE"},
                                            {.title = "DEFAULT"},
                                            {.title = "VALUES", .optional = true},
                                            {.title = "DESCRIPTION"}};

    table_init(t, a, columns, 5);
    t->indent = "  ";
}

static void show_properties(const struct cli *cli, struct arena *a, const struct value *type)
{
    const struct value *properties = value_get_array(type, "properties");
    const char *name = text_field(a, type, "name");
    struct table t;

    if (properties == NULL || properties->len == 0) {
        fputs("  no properties of its own\n", cli->io->out);
        return;
    }
    properties_table(&t, a);
    for (uint32_t i = 0; i < properties->len; i++)
        add_property(&t, a, name, text_field(a, &properties->items[i], "name"),
                     &properties->items[i]);
    table_print(&t, cli);
    table_release(&t);
}

static void show_common(const struct cli *cli, struct arena *a, const struct value *names)
{
    struct table t;

    if (names == NULL || names->len == 0)
        return;
    fputs("\nand what all resources have:\n\n", cli->io->out);
    properties_table(&t, a);
    for (uint32_t i = 0; i < names->len; i++)
        add_property(&t, a, NULL, text_value(a, &names->items[i]), NULL);
    table_print(&t, cli);
    table_release(&t);
}

int run_type_show(struct cli *cli)
{
    struct arena *a = &cli->arena;
    const char *about = arena_printf(a, "type %s", cli->operand);
    const struct value *type;
    int status = cli_read(cli, "type.get", cli->operand, about, &type);

    if (status != CLI_DONE)
        return status;
    if (cli_has(cli, OPTION_JSON))
        return json_print_value(cli, type);
    fprintf(cli->io->out, "type %s", text_field(a, type, "name"));
    if (value_get(type, "alias") != NULL && value_get(type, "alias")->type == VALUE_STR)
        fprintf(cli->io->out, " (alias %s)", text_field(a, type, "alias"));
    fprintf(cli->io->out, ": %s\n\n", text_field(a, type, "description"));
    show_properties(cli, a, type);
    show_common(cli, a, value_get_array(type, "common"));
    return CLI_DONE;
}
