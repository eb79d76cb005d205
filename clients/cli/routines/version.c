/* `version`: of this program, and of the nodes if one answers. */
#include "base/version.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"

enum { VERSION_TIMEOUT_MS = 5000 };

static struct value extract_versions(struct arena *a, const struct value *status)
{
    static const char *const of_cluster[] = {"name", "level", "level_possible", "quorum", NULL};
    static const char *const of_node[] = {"name", "state", "version", "level_max", NULL};
    struct value nodes = TREE_ARRAY, cluster = TREE_MAP;

    VALUE_EACH (item, value_get(status, "nodes")) {
        struct value node = TREE_MAP;

        for (const char *const *key = of_node; *key != NULL; key++)
            tree_put(a, &node, *key, tree_or_nil(value_get(item, *key)));
        tree_append(a, &nodes, node);
    }
    for (const char *const *key = of_cluster; *key != NULL; key++)
        tree_put(a, &cluster, *key, tree_or_nil(value_get(status, *key)));
    tree_put(a, &cluster, "nodes", nodes);
    return cluster;
}

static void print_cluster_versions(struct cli *cli, const struct value *cluster)
{
    static const struct column columns[] = {
        {.title = "NODE"}, {.title = "STATE"}, {.title = "VERSION"}, {.title = "HIGHEST LEVEL"}};
    struct arena *a = &cli->arena;
    struct table t;

    fprintf(cli->io->out, "cluster %s: functional level %s\n\n", text_field(a, cluster, "name"),
            text_field(a, cluster, "level"));
    table_init(&t, a, columns, 4);
    t.outdated = !value_is_true(cluster, "quorum");
    VALUE_EACH (node, value_get(cluster, "nodes")) {
        table_add(&t, text_field(a, node, "name"));
        table_add_state(&t, node, "state");
        table_add(&t, text_field(a, node, "version"));
        table_add(&t, text_field(a, node, "level_max"));
    }
    table_print(&t, cli);
    if (t.outdated)
        fputs("! there is no quorum: this is what the answering node last knew\n", cli->io->out);
    else if (value_number(cluster, "level_possible") > value_number(cluster, "level"))
        fprintf(cli->io->out, "all nodes support level %s: `holdfast cluster update-level`\n",
                text_field(a, cluster, "level_possible"));
}

int run_version(struct cli *cli)
{
    const struct value *answer = NULL;
    /* An unreachable cluster is an error only if --socket or --connect was given. */
    bool is_named = cli_has(cli, OPTION_SOCKET) || cli_has(cli, OPTION_CONNECT);
    struct call call;

    if (!cli_has(cli, OPTION_JSON))
        fputs("holdfast " HOLDFAST_VERSION "\n", cli->io->out);
    fflush(cli->io->out);
    if (!cli_has(cli, OPTION_TIMEOUT))
        cli->timeout_ms = VERSION_TIMEOUT_MS;
    call_init(&call, "cluster.status", false);
    call_true(&call, "stale");
    cli->quiet = !is_named;
    int status = cli_call(cli, &call, NULL, &cli->arena, &answer);
    cli->quiet = false;
    struct value cluster = status == CLI_DONE ? extract_versions(&cli->arena, answer) : TREE_NIL;

    if (cli_has(cli, OPTION_JSON))
        json_print_value(cli, TREE_OF(TREE_PAIR("client", tree_text(HOLDFAST_VERSION)),
                                      TREE_PAIR("cluster", cluster)));
    else if (status == CLI_DONE)
        print_cluster_versions(cli, &cluster);
    else if (!is_named)
        fputs("! no cluster has reported its versions: `holdfast cluster status` shows why\n",
              cli->io->err);
    return is_named ? status : CLI_DONE;
}
