/* Reads from the cluster what a definition is made of, or compared with. */
#include "base/error.h"
#include "cli/definition/commands.h"
#include "definition/tree.h"

enum { NETWORKS_SINCE_LEVEL = 3 };

static int read_into(struct cli *cli, const char *method, struct value *ret)
{
    const struct value *answer;
    int status = cli_read(cli, method, NULL, NULL, &answer);

    if (status == CLI_DONE)
        *ret = *answer;
    return status;
}

static int read_names(struct cli *cli, const char *method, struct value *ret)
{
    const struct value *list;
    int status = cli_read_list(cli, &(struct list_call){.method = method, .detail = "name"}, &list);

    if (status == CLI_DONE)
        *ret = *list;
    return status;
}

static int read_settings(struct cli *cli, struct cluster_answers *all)
{
    int status = read_into(cli, "cluster.get", &all->cluster);

    if (status == CLI_DONE)
        status = read_into(cli, "node.list", &all->nodes);
    if (status == CLI_DONE)
        status = read_into(cli, "fence.list", &all->fencing);
    if (status == CLI_DONE && value_number(&all->cluster, "level") >= NETWORKS_SINCE_LEVEL)
        status = read_into(cli, "network.list", &all->networks);
    return status;
}

static int read_group(struct cli *cli, const char *name, struct cluster_answers *all)
{
    const struct value *group;
    int status = cli_read(cli, "group.get", name, planned_object(cli, "group", name), &group);

    if (status == CLI_DONE)
        tree_append(&cli->arena, &all->groups, *group);
    return status;
}

/* Read the groups that the sorted map `only` has; all if it is NULL. */
static int read_groups(struct cli *cli, const struct value *only, struct cluster_answers *all)
{
    struct value groups = TREE_ARRAY;
    int status = read_names(cli, "group.list", &groups);

    for (uint32_t i = 0; status == CLI_DONE && i < groups.len; i++) {
        const char *name = tree_text_at(&groups.items[i], "name");

        if (only == NULL || tree_find_sorted(only, name).type != VALUE_NIL)
            status = read_group(cli, name, all);
    }
    return status;
}

/* These refusals are answers for a definition: they are not reported. */
static bool explain_type(struct cli *cli, uint32_t code)
{
    (void)cli;
    return code == ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND ||
           code == ERROR_CLUSTER_RESTYPE_NOT_SUPPORTED;
}

static int read_types(struct cli *cli, const struct value *tree, struct cluster_answers *all)
{
    struct value names = definition_members(&cli->arena, tree, all);
    struct value in_use = definition_members(&cli->arena, NULL, all);

    for (uint32_t i = 0; i < names.len; i++) {
        const char *name = names.items[i].str;
        const struct value *type;
        struct call call;

        call_init(&call, "type.get", false);
        call_str(&call, "name", name);
        /* For a type in use, only the description that the cluster goes by counts. */
        if (cli_has(cli, OPTION_STALE) || value_has_str(&in_use, name))
            call_true(&call, "stale");
        call.explain = explain_type;
        int status = cli_call(cli, &call, planned_object(cli, "type", name), &cli->arena, &type);
        if (status == CLI_DONE)
            tree_put(&cli->arena, &all->types, name, *type);
        else if (cli->refused == ERROR_CLUSTER_RESTYPE_NOT_SUPPORTED)
            tree_put(&cli->arena, &all->types, name, TREE_NIL);
        else if (cli->refused != ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND)
            return status;
    }
    return CLI_DONE;
}

int answers_for_export(struct cli *cli, const char *const names[], unsigned count,
                       struct cluster_answers *ret)
{
    struct value seen = TREE_MAP;
    int status = CLI_DONE;

    *ret = (struct cluster_answers){.groups = TREE_ARRAY, .types = TREE_MAP};
    if (count == 0)
        status = read_settings(cli, ret);
    if (count == 0 && status == CLI_DONE)
        status = read_groups(cli, NULL, ret);
    for (unsigned i = 0; status == CLI_DONE && i < count; i++) {
        if (tree_find(&seen, names[i]).type == VALUE_NIL)
            status = read_group(cli, names[i], ret);
        tree_put(&cli->arena, &seen, names[i], tree_bool(true));
    }
    return status == CLI_DONE ? read_types(cli, NULL, ret) : status;
}

int answers_for_plan(struct cli *cli, const struct value *tree, struct cluster_answers *ret)
{
    const struct value *groups = value_get_map(tree, "group");
    struct value named = TREE_MAP;
    int status;

    for (uint32_t i = 0; groups != NULL && i < groups->len; i++)
        tree_put(&cli->arena, &named, groups->pairs[i].key.str, tree_bool(true));
    tree_sort(&named);
    *ret = (struct cluster_answers){.groups = TREE_ARRAY, .types = TREE_MAP};
    status = read_settings(cli, ret);
    if (status == CLI_DONE)
        status = read_names(cli, "resource.list", &ret->resources);
    if (status == CLI_DONE)
        status = read_groups(cli, &named, ret);
    return status == CLI_DONE ? read_types(cli, tree, ret) : status;
}
