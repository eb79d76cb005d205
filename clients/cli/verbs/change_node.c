#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"

int run_node_pause(struct cli *cli)
{
    struct change change = {.kind = "node",
                            .name = cli->operand,
                            .doing = "paused; its groups move away",
                            .done = "paused",
                            .drains = cli_has(cli, OPTION_DRAIN)};
    struct call call;
    int status;

    call_init(&call, "node.pause", true);
    status = params_node_pause(cli, &call);
    return cli_change(cli, &call, status, &change);
}

int run_node_resume(struct cli *cli)
{
    struct call call;
    int status;

    call_init(&call, "node.resume", true);
    status = params_node_resume(cli, &call);
    return cli_change(cli, &call, status,
                      &(struct change){.kind = "node",
                                       .name = cli->operand,
                                       .doing = "resumed; groups come back",
                                       .done = "resumed"});
}

int run_node_evict(struct cli *cli)
{
    struct call call;
    int status;

    call_init(&call, "node.evict", true);
    status = params_node_evict(cli, &call);
    return cli_change(
        cli, &call, status,
        &(struct change){
            .kind = "node", .name = cli->operand, .doing = "being evicted", .done = "evicted"});
}

int cli_set_properties(struct cli *cli, const char *method, const char *kind, const char *name)
{
    struct call call;
    int status;

    if (cli->rest_count == 0)
        return cli_usage(cli, "nothing to set: give PROP=VALUE");
    call_init(&call, method, true);
    call_str(&call, "name", cli->operand);
    status = cli_add_properties(cli, &call);
    return cli_change(
        cli, &call, status,
        &(struct change){.kind = kind, .name = name, .doing = "being changed", .done = "changed"});
}

int run_node_set(struct cli *cli)
{
    return cli_set_properties(cli, "node.set", "node", cli->operand);
}

/* Name the level, and the nodes that keep the cluster below what another node knows. */
static const char *find_level(struct cli *cli, const struct change *change, uint64_t index)
{
    const struct value *nodes = cli_read_quietly(cli, "node.list", NULL);
    uint64_t level = value_number(cli_read_quietly(cli, "cluster.get", NULL), "level"), newest = 0;
    struct arena *a = &cli->arena;
    const char *older = "";

    (void)index;
    for (uint32_t i = 0; nodes != NULL && nodes->type == VALUE_ARRAY && i < nodes->len; i++) {
        uint64_t known = value_number(&nodes->items[i], "level_max");

        newest = known > newest ? known : newest;
        if (known <= level)
            older = arena_printf(a, "%s%s%s", older, older[0] != '\0' ? ", " : "",
                                 text_field(a, &nodes->items[i], "name"));
    }
    if (level == 0)
        return change->done;
    if (newest <= level || older[0] == '\0')
        return arena_printf(a, "at functional level %llu", (unsigned long long)level);
    return arena_printf(a, "at functional level %llu, not %llu: upgrade %s first",
                        (unsigned long long)level, (unsigned long long)newest, older);
}

int run_cluster_update_level(struct cli *cli)
{
    const char *level = cli->options[OPTION_LEVEL];
    struct call call;

    call_init(&call, "cluster.update_level", true);
    if (level != NULL)
        call_uint(&call, "level", strtoull(level, NULL, 10)); /* Checked by the parser. */
    return cli_change(
        cli, &call, CLI_DONE,
        &(struct change){.kind = "the",
                         .name = "cluster",
                         .doing = "being raised",
                         .find_done = find_level,
                         .done = level != NULL
                                     ? arena_printf(&cli->arena, "at functional level %s", level)
                                     : "at the highest functional level that all nodes support"});
}

int run_cluster_set(struct cli *cli)
{
    return cli_set_properties(cli, "cluster.set", "the", "cluster");
}
