/* `holdfast group get` and the other `get` commands: print properties, for people and for
 * scripts. */
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "clients/cli/call/call.h"
#include "clients/cli/call/properties.h"
#include "clients/cli/call/suggest.h"
#include "clients/cli/output/output.h"

static int print_json(struct cli *cli, const struct value *object,
                      const struct property_shown *list, unsigned count)
{
    const struct value *pending = value_get_map(object, "pending_properties");
    struct value j = TREE_MAP;

    for (unsigned i = 0; i < count; i++) {
        const char *key = text_value(&cli->arena, &list[i].pair->key);
        if (!list[i].missing || cli->rest_count > 0)
            tree_put(&cli->arena, &j, key, list[i].pair->value);
    }
    if (cli->rest_count == 0 && pending != NULL && pending->len > 0)
        tree_put(&cli->arena, &j, "pending_properties", *pending);
    return json_print_value(cli, &j);
}

/* Print a value so that scripts and `set` can use it. Print a text unchanged, with its newlines and
 * tabs. If there is no value, print an empty line and not "-". On a terminal the text is cleaned,
 * so that it cannot control the terminal. */
static void print_one(struct cli *cli, const struct value *v)
{
    if (v->type == VALUE_STR && !isatty(fileno(cli->io->out)))
        fwrite(v->str, 1, v->len, cli->io->out);
    else if (v->type != VALUE_NIL && (v->type != VALUE_STR || v->len > 0))
        fputs(text_value(&cli->arena, v), cli->io->out);
    fputc('\n', cli->io->out);
}

/* Print a value without its name. */
static void print_bare(struct cli *cli, const struct value *v)
{
    if (v->type != VALUE_ARRAY)
        print_one(cli, v);
    for (uint32_t i = 0; v->type == VALUE_ARRAY && i < v->len; i++)
        print_one(cli, &v->items[i]);
}

static int print_list(struct cli *cli, const struct value *object,
                      const struct property_shown *list, unsigned count)
{
    if (cli_has(cli, OPTION_JSON))
        return print_json(cli, object, list, count);
    /* A person gets "0 (off)", and a script the bare number that it has always got. */
    if (cli->rest_count == 1 && list[0].pair->value.type == VALUE_UINT &&
        isatty(fileno(cli->io->out)))
        fprintf(cli->io->out, "%s\n", list[0].value);
    else if (cli->rest_count == 1)
        print_bare(cli, &list[0].pair->value);
    else
        properties_print(cli, &cli->arena, "", list, count);
    return CLI_DONE;
}

static int refuse_property(struct cli *cli, const char *kind, const struct property_shown *all,
                           unsigned count, const char *wrong)
{
    const char *name = cli->operand == NULL ? "" : cli->operand;
    const char *blank = cli->operand == NULL ? "" : " ";
    struct nearest nearest = {.word = wrong};
    struct arena *a = &cli->arena;
    const char *hint = format_misplaced_property_hint(a, kind, "get", wrong);

    for (unsigned i = 0; i < count; i++)
        spelling_consider_candidate(text_value(a, &all[i].pair->key), &nearest);
    if (hint[0] == '\0')
        hint = spelling_format_suggestion(a, &nearest);
    cli_report(cli, arena_printf(a, "%s%s%s", kind, blank, name), ERROR_FILE_NOT_FOUND,
               arena_printf(a, "there is no property %s%s", wrong, hint),
               cli->operand == NULL
                   ? arena_printf(a, "holdfast %s get", kind)
                   : arena_printf(a, "holdfast %s get %s", kind, shell_operand(name).text));
    return CLI_FAILED;
}

/* Add `changed_index`, which is told only to a caller that names it. */
static struct property_shown *with_changed_index(struct cli *cli, const struct value *object,
                                                 struct property_shown *all, unsigned *count)
{
    for (uint32_t i = 0; i < object->len; i++) {
        if (!value_is_str(&object->pairs[i].key, "changed_index"))
            continue;
        struct property_shown *more = arena_alloc(&cli->arena, (*count + 1) * sizeof *more);

        memcpy(more, all, *count * sizeof *more);
        more[(*count)++] = (struct property_shown){
            .pair = &object->pairs[i],
            .value = text_value(&cli->arena, &object->pairs[i].value),
            .origin = "",
            .description = "index of the last configuration change, for --expect"};
        return more;
    }
    return all;
}

static int get_properties(struct cli *cli, const char *kind, const struct value *object,
                          const struct property_field *fields)
{
    struct property_shown *all, *list;
    unsigned count = properties_collect(cli, kind, object, fields, &all);

    if (cli->rest_count == 0)
        return print_list(cli, object, all, count);
    all = with_changed_index(cli, object, all, &count);
    list = arena_alloc(&cli->arena, cli->rest_count * sizeof *list);
    for (unsigned i = 0; i < cli->rest_count; i++) {
        unsigned k = 0;

        while (k < count && !name_equal(all[k].pair->key.str, cli->rest[i]))
            k++;
        if (k == count)
            return refuse_property(cli, kind, all, count, cli->rest[i]);
        list[i] = all[k];
    }
    return print_list(cli, object, list, cli->rest_count);
}

int run_group_get(struct cli *cli)
{
    static const struct property_field fields[] = {
        {"description", "free-form description"},
        {"preferred", "preferred nodes, best first; set by --preferred"},
        {"persistent", "desired state; set by online and offline"},
        {NULL, NULL}};
    const char *about = arena_printf(&cli->arena, "group %s", cli->operand);
    const struct value *group;
    int status = cli_read(cli, "group.get", cli->operand, about, &group);

    return status == CLI_DONE ? get_properties(cli, "group", group, fields) : status;
}

int run_node_get(struct cli *cli)
{
    const char *about = arena_printf(&cli->arena, "node %s", cli->operand);
    const struct value *node;
    int status = cli_read(cli, "node.get", cli->operand, about, &node);

    return status == CLI_DONE ? get_properties(cli, "node", node, NULL) : status;
}

int run_cluster_get(struct cli *cli)
{
    static const struct property_field fields[] = {
        {"epoch", "increases with each forced quorum recovery"},
        {"level", "current functional level"},
        {"level_possible", "highest functional level that all nodes support"},
        {NULL, NULL}};
    const struct value *cluster;
    int status = cli_read(cli, "cluster.get", NULL, NULL, &cluster);

    return status == CLI_DONE ? get_properties(cli, "cluster", cluster, fields) : status;
}

int run_resource_get(struct cli *cli)
{
    const struct value *resource;
    int status = cli_read_resource(cli, cli->operand, &resource);

    if (status == CLI_DONE)
        status = get_properties(cli, "resource", resource, NULL);
    /* A single value is printed for scripts: add nothing to it. */
    if (status == CLI_DONE && cli->rest_count != 1 && !cli_has(cli, OPTION_JSON))
        properties_print_pending(cli, &cli->arena, "", resource);
    return status;
}
