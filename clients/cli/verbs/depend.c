/* Dependencies between groups. */
#include "clients/cli/call/call.h"

static int change_dependency(struct cli *cli, struct call *call, bool is_quiet, const char *done)
{
    call_str(call, "name", cli->operand);
    call_str(call, "on", cli->options[OPTION_ON]);
    return cli_change(cli, call, CLI_DONE,
                      &(struct change){.kind = "group",
                                       .name = cli->operand,
                                       .doing = "being changed",
                                       .done = done,
                                       .quiet = is_quiet});
}

static int add_dependency(struct cli *cli, bool is_quiet)
{
    bool here = cli_has(cli, OPTION_SAME_NODE), start = cli_has(cli, OPTION_START_ONLY);
    struct call call;

    if (here && start)
        return cli_usage(cli, "give only one of --same-node and --start-only");
    call_init(&call, "group.depend", true);
    call_str(&call, "kind", here ? "same-node" : start ? "start-only" : "any-node");
    return change_dependency(cli, &call, is_quiet,
                             arena_printf(&cli->arena, "%s %s%s", start ? "starts after" : "needs",
                                          cli->options[OPTION_ON],
                                          here ? " on the same node" : ""));
}

static int remove_dependency(struct cli *cli, bool is_quiet)
{
    struct call call;

    call_init(&call, "group.undepend", true);
    return change_dependency(
        cli, &call, is_quiet,
        arena_printf(&cli->arena, "no longer depends on %s", cli->options[OPTION_ON]));
}

int run_group_depend(struct cli *cli)
{
    return change_each_provider(cli, add_dependency);
}

int run_group_undepend(struct cli *cli)
{
    return change_each_provider(cli, remove_dependency);
}
