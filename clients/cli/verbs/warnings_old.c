/* COMPAT(level 2): derives the warnings that the CLI of that release gave, since its nodes lack
 * cluster.attention. Add new warnings to node/status/warnings/attention.h, not here. */
#include <string.h>

#include "base/clock.h"
#include "base/format/shell_quote.h"
#include "clients/cli/verbs/warnings.h"

static void add_urgent_warning(struct warnings *w, const char *text, const char *remedy)
{
    warnings_add(w, (struct warning){.urgent = true, .text = text, .remedy = remedy});
}

static void add_notice(struct warnings *w, const char *text, const char *remedy)
{
    warnings_add(w, (struct warning){.text = text, .remedy = remedy});
}

static void add_node_warnings(struct warnings *w, struct arena *a, const struct value *node)
{
    const char *name = text_field(a, node, "name");
    const char *why = arena_printf(a, "`holdfast why %s`", shell_operand(name).text);
    uint64_t until_ms = value_number(node, "quarantined_until_ms");

    if (field_equals(node, "state", "Down"))
        add_urgent_warning(w, arena_printf(a, "node %s has been Down%s", name, text_for(a, node)),
                           why);
    if (value_is_true(node, "disk_low"))
        add_urgent_warning(
            w, arena_printf(a, "node %s: its disk is full or too slow for the Raft log", name),
            "free some space in its data directory");
    else if (node_log_waits(node))
        add_urgent_warning(w, arena_printf(a, "node %s: its Raft log is stalled", name),
                           "check its disk, and TCP to and from the other nodes");
    if (field_equals(node, "drain", "in-progress"))
        add_notice(w, arena_printf(a, "node %s is being drained", name), NULL);
    if (field_equals(node, "drain", "failed"))
        add_urgent_warning(w, arena_printf(a, "node %s could not be drained", name), why);
    if (until_ms != 0)
        add_urgent_warning(w,
                           arena_printf(a, "node %s is in quarantine, which ends %s", name,
                                        text_in(a, clock_wall_ms(), until_ms)),
                           why);
}

static void add_quorum_warning(struct warnings *w, struct arena *a, const struct value *nodes)
{
    unsigned voters = 0, up = 0;

    VALUE_EACH (node, nodes) {
        bool votes = field_equals(node, "role", "voter");

        voters += votes;
        up += votes && !field_equals(node, "state", "Down");
    }
    if (up == voters / 2 + 1 && up < voters)
        add_notice(w,
                   arena_printf(a, "%u of %u voters are up: one more failure would lose quorum", up,
                                voters),
                   "bring back the nodes that are Down");
}

static void add_group_warnings(struct warnings *w, struct arena *a, const struct value *group)
{
    const char *name = text_field(a, group, "name"), *state = text_field(a, group, "state");
    const char *wait = text_field(a, value_get_map(group, "operation"), "wait_text");
    const char *why = arena_printf(a, "`holdfast why %s`", shell_operand(name).text);
    bool desired = strcmp(text_persistent(a, group), "Online") == 0;

    if (strcmp(state, "Failed") == 0 || (desired && strcmp(state, "Offline") == 0))
        add_urgent_warning(w,
                           arena_printf(a, "group %s has been %s%s%s", name, state,
                                        text_for(a, group), desired ? " and should be Online" : ""),
                           why);
    if (text_has_value(wait))
        add_notice(w, arena_printf(a, "group %s: its operation is queued: %s", name, wait), why);
}

void warnings_add_from_status(struct warnings *w, struct cli *cli, const struct value *status)
{
    static const struct warning lost = {
        .urgent = true,
        .text = "no quorum: nothing can be changed until a majority is up",
        .remedy = "if most voters are permanently lost, see `holdfast cluster recover --help`"};
    struct arena *a = &cli->arena;
    const struct value *nodes = value_get_array(status, "nodes");
    const char *read_only = text_field(a, status, "read_only");

    if (status_quorum_is_lost(status))
        warnings_add_no_quorum(w, cli, status, lost);
    if (text_has_value(read_only))
        add_urgent_warning(w, arena_printf(a, "nothing can be changed: %s", read_only), NULL);
    VALUE_EACH (group, value_get(status, "groups"))
        add_group_warnings(w, a, group);
    VALUE_EACH (node, nodes)
        add_node_warnings(w, a, node);
    if (!status_quorum_is_lost(status))
        add_quorum_warning(w, a, nodes);
    if (value_number(status, "level_possible") > value_number(status, "level"))
        add_notice(
            w,
            arena_printf(a, "functional level %s: all nodes support %s",
                         text_field(a, status, "level"), text_field(a, status, "level_possible")),
            "when you no longer need to downgrade any node: `holdfast cluster update-level`");
}
