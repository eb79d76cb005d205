#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/usability.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"
#include "groupmgr/state/objects.h"

static void tell_awaited_lock(struct cli *cli)
{
    const struct value *node = cli_read_quietly(cli, "node.get", cli->operand);
    const char *lock = text_field(&cli->arena, node, "drain_lock");

    if (text_has_value(lock) && value_is_str(value_get(node, "drain"), "in-progress"))
        fprintf(cli->io->err, "! the drain waits, because %s\n", lock);
}

static void warn_of_fencing(struct cli *cli)
{
    if (!cli_has(cli, OPTION_JSON) &&
        value_is_true(cli_read_quietly(cli, "node.get", cli->operand), "fenceable"))
        fputs("! Stop holdfastd on that node before you switch it off or unplug it. Otherwise the\n"
              "  node counts as lost, and its fence device power-cycles it.\n",
              cli->io->err);
}

int run_node_pause(struct cli *cli)
{
    struct change change = {.kind = "node",
                            .name = cli->operand,
                            .doing = "paused; its groups move away",
                            .done = "paused",
                            .drains = cli_has(cli, OPTION_DRAIN)};
    struct call call;
    int status;

    if (cli_has(cli, OPTION_DRAIN) && !cli_has(cli, OPTION_REMAIN) && !cli_has(cli, OPTION_WAIT))
        change.warn = tell_awaited_lock;
    call_init(&call, "node.pause", true);
    status = params_node_pause(cli, &call);
    status = cli_change(cli, &call, status, &change);
    if (status == CLI_DONE && change.drains)
        warn_of_fencing(cli);
    return status;
}

/* Name the level, and the nodes that keep the cluster below what another node knows. */
static const char *find_level(struct cli *cli, const struct change *change, uint64_t)
{
    const struct value *nodes = cli_read_quietly(cli, "node.list", NULL);
    uint64_t level = value_number(cli_read_quietly(cli, "cluster.get", NULL), "level"), newest = 0;
    struct arena *a = &cli->arena;
    const char *older = "";
    bool are_upgraded = true;

    for (uint32_t i = 0; nodes != NULL && nodes->type == VALUE_ARRAY && i < nodes->len; i++) {
        uint64_t known = value_number(&nodes->items[i], "level_max");

        newest = known > newest ? known : newest;
        if (known > level)
            continue;
        older = arena_printf(a, "%s%s%s", older, older[0] != '\0' ? ", " : "",
                             text_field(a, &nodes->items[i], "name"));
        are_upgraded &= value_is_true(&nodes->items[i], "old_monitor");
    }
    if (level == 0)
        return change->done;
    /* A node reports its new level_max only once its monitor has been restarted, too. */
    if (are_upgraded && newest <= level && older[0] != '\0')
        return arena_printf(
            a,
            "at functional level %llu. The monitor on %s is from before the upgrade: "
            "if that has brought a higher level, drain and restart these nodes, and repeat this",
            (unsigned long long)level, older);
    if (newest <= level || older[0] == '\0')
        return arena_printf(a, "at functional level %llu", (unsigned long long)level);
    return arena_printf(a, "at functional level %llu, not %llu: %s %s first%s",
                        (unsigned long long)level, (unsigned long long)newest,
                        are_upgraded ? "drain and restart" : "upgrade", older,
                        are_upgraded ? ", where the monitor is from before the upgrade" : "");
}

/* Point out DiskFencing=none and LeaseLossAction=stop, which resources have that are older than
 * these properties. */
static void tell_unguarded(struct cli *cli)
{
    const struct value *list;
    bool any_stops = false;

    fflush(cli->io->out);
    if (cli_read_list(cli, &(struct list_call){.method = "resource.list"}, &list) != CLI_DONE)
        return;
    VALUE_EACH (r, list) {
        const char *name = text_field(&cli->arena, r, "name");

        any_stops |=
            value_number(value_get_map(r, "properties"), "LeaseLossAction") == LEASE_LOSS_STOP;
        if (value_get_map(r, "disk_guard") != NULL &&
            value_is_str(value_get(value_get_map(r, "properties"), "DiskFencing"), "none"))
            fprintf(cli->io->err,
                    "! resource %s has DiskFencing=none: to guard its disk from its next start, "
                    "run `holdfast resource set %s DiskFencing=auto`\n",
                    name, shell_operand(name).text);
    }
    if (any_stops)
        fputs("  existing resources are still stopped when a lease expires: to have one suspended "
              "instead, run `holdfast resource set NAME LeaseLossAction=auto`\n",
              cli->io->out);
}

/* List the groups that the new level makes wait. Their nodes have said so in a notice. */
static void tell_groups_that_will_wait(struct cli *cli)
{
    const struct value *list;

    if (cli_read_list(cli, &(struct list_call){.method = "resource.list"}, &list) != CLI_DONE)
        return;
    VALUE_EACH (r, list) {
        const char *name = text_field(&cli->arena, r, "name");

        if (notice_find(value_text(value_get(r, "notice"), "text"), NOTICE_WILL_WAIT) != NULL)
            fprintf(cli->io->err,
                    "! group %s will fail over only once a lost node is fenced, because the lease "
                    "is not enough for %s: see `holdfast resource show %s`\n",
                    text_field(&cli->arena, r, "group"), name, shell_operand(name).text);
        if (notice_find(value_text(value_get(r, "notice"), "text"), NOTICE_WILL_STAY) != NULL)
            fprintf(cli->io->err,
                    "! group %s will stay on its node, because %s has data on that node's own "
                    "disk: `holdfast status` will name the directory and the ways out\n",
                    text_field(&cli->arena, r, "group"), name);
    }
}

int run_cluster_update_level(struct cli *cli)
{
    const char *level = cli->options[OPTION_LEVEL];
    struct call call;

    if (!cli_has(cli, OPTION_JSON))
        tell_groups_that_will_wait(cli);
    call_init(&call, "cluster.update_level", true);
    if (level != NULL)
        call_uint(&call, "level", strtoull(level, NULL, 10)); /* Checked by the parser. */
    int status = cli_change(
        cli, &call, CLI_DONE,
        &(struct change){.kind = "the",
                         .name = "cluster",
                         .doing = "being raised",
                         .find_done = find_level,
                         .done = level != NULL
                                     ? arena_printf(&cli->arena, "at functional level %s", level)
                                     : "at the highest functional level that all nodes support"});
    if (status == CLI_DONE && !cli_has(cli, OPTION_JSON))
        tell_unguarded(cli);
    return status;
}
