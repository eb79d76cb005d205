#include "clients/cli/call/move_blockers.h"

#include <string.h>

#include "base/error.h"
#include "base/format/shell_quote.h"
#include "base/text.h"
#include "clients/cli/call/call.h"
#include "clients/cli/output/output.h"

struct obstacle {
    const char *node;
    const char *text;   /* The obstacle, such as "is paused"; NULL: there is none. */
    const char *remedy; /* NULL: none is known. */
};

/* Why a group cannot move: one reason for each node except the group's owner. */
struct obstacles {
    struct obstacle *items;
    unsigned count;
};

/* Find why the node cannot take any group at all, for example because it is paused. */
static bool find_node_blocker(struct arena *a, const struct value *node, struct obstacle *o)
{
    const char *resume = arena_printf(a, "`holdfast node resume %s`", shell_operand(o->node).text);

    if (field_equals(node, "state", "Paused"))
        *o = (struct obstacle){o->node, "is paused", resume};
    else if (!field_equals(node, "state", "Up"))
        *o = (struct obstacle){o->node, "is down",
                               arena_printf(a, "start holdfastd on %s", o->node)};
    else if (value_is_true(node, "leaving"))
        o->text = "is shutting down";
    else if (value_number(node, "quarantined_until_ms") != 0)
        *o = (struct obstacle){o->node, "is in quarantine", resume};
    else if (field_equals(node, "fencing", "under-way"))
        o->text = "is being fenced";
    else if (node_log_waits(node))
        o->text = "has a stalled Raft log";
    return o->text != NULL;
}

const char *format_failed_start_remedy(struct arena *a, const char *group, const char *resource,
                                       const char *nodes)
{
    return arena_printf(a,
                        "fix what keeps %s from starting on %s, then `holdfast group online %s` "
                        "clears that failure",
                        resource, nodes, shell_operand(group).text);
}

/* Find a resource of `group`, which may be NULL, that must not or cannot run on the node. With
 * `refusals`, also find a resource that has failed to start on the node. */
static bool find_resource_blocker(struct arena *a, const struct value *group, bool refusals,
                                  struct obstacle *o)
{
    const struct value *resources = value_get_array(group, "resources");

    for (uint32_t i = 0; resources != NULL && i < resources->len && o->text == NULL; i++) {
        const struct value *r = &resources->items[i], *possible = value_get_array(r, "possible");
        const char *name = text_field(a, r, "name");

        if (possible != NULL && !value_has_str(possible, o->node) &&
            !value_is_true(r, "alternative")) {
            o->text = arena_printf(a, "is not a possible owner of %s", name);
            /* Put "--" before at most one of the names: a second "--" would be an operand. */
            o->remedy = arena_printf(
                a, "`holdfast resource owners %s add %s`", shell_operand(name).text,
                name[0] == '-' ? shell_word(o->node).text : shell_operand(o->node).text);
        } else if (refusals && value_has_str(value_get_array(r, "refused"), o->node)) {
            o->text = arena_printf(a, "is the node where %s could not come online", name);
            o->remedy = format_failed_start_remedy(a, text_field(a, group, "name"), name, o->node);
        }
    }
    return o->text != NULL;
}

/* Simulate a move that ignores locks. Returns the cluster's reply; NULL: no answer. */
static const struct value *simulate_move(struct cli *cli, const char *group, const char *node)
{
    enum { IGNORE_LOCKED = 0x1 };
    struct call call;

    call_init(&call, "whatif.run", false);
    call_uint(&call, "horizon_ms", 0);
    struct sink *s = call_value(&call, "steps");
    sink_array(s, 1);
    sink_map(s, 4);
    sink_kv_str(s, "method", "group.move");
    sink_kv_str(s, "name", group);
    sink_kv_str(s, "node", node);
    sink_kv_uint(s, "flags", IGNORE_LOCKED);
    return value_next_item(value_get(cli_call_quietly(cli, &call), "replies"), NULL);
}

/* Find reasons against a move that depend on other groups or on the owner. Only the group manager
 * knows these reasons, so simulate the move. */
static void find_blocker_by_dry_run(struct cli *cli, const struct value *group, struct obstacle *o)
{
    struct arena *a = &cli->arena;
    const struct value *reply = simulate_move(cli, text_field(a, group, "name"), o->node);
    uint32_t code = 0;

    if (!value_get_u32(reply, "code", &code))
        o->text = "could not be checked";
    else if (code == ERROR_CLUSTER_RESOURCE_VETOED_MOVE_NOT_ENOUGH_RESOURCES_ON_DESTINATION)
        o->text = "lacks capacity";
    else if (code == ERROR_NODE_CANT_HOST_RESOURCE &&
             strcmp(text_field(a, reply, "detail"), o->node) != 0)
        o->text = arena_printf(a, "is refused: %s", text_field(a, reply, "detail"));
    else if (code == ERROR_NODE_CANT_HOST_RESOURCE)
        o->text = "hosts a group that conflicts by anti-affinity";
    else if (code == ERROR_HOST_NODE_NOT_AVAILABLE && value_is_true(group, "may_still_run"))
        o->text = arena_printf(a, "has to wait, since %s may still run the group",
                               text_field(a, group, "owner"));
    else if (code == ERROR_INVALID_STATE)
        o->text = "has to wait, since the group is busy";
    /* Check failed starts last: they do not prevent a move. */
    else if (!find_resource_blocker(a, group, true, o) && code != 0 && code != ERROR_IO_PENDING)
        o->text = arena_printf(a, "is refused: %s", text_field(a, reply, "message"));
}

static struct obstacle read_blocker(struct arena *a, const struct value *blockers, const char *node)
{
    VALUE_EACH (b, blockers)
        if (name_equal(text_field(a, b, "node"), node))
            return (struct obstacle){node, text_field(a, b, "text"),
                                     text_field_or(a, b, "remedy", NULL)};
    return (struct obstacle){.node = node};
}

/* Find the first reason why `node` cannot take `group`. The node sends no `blockers` for a member
 * of a set, and a drain has no `group`, so those are derived here. Permanent reasons come first:
 * resuming a node does not help if the node is not a possible owner. */
static struct obstacle find_first_move_blocker(struct cli *cli, const struct value *group,
                                               const struct value *node)
{
    struct arena *a = &cli->arena;
    struct obstacle o = {.node = text_field(a, node, "name")};

    if (group != nullptr && value_get(group, "set") == NULL)
        return read_blocker(a, value_get(group, "blockers"), o.node);
    if (value_is_true(node, "witness"))
        o.text = "is a witness";
    else if (!find_resource_blocker(a, group, false, &o) && !find_node_blocker(a, node, &o) &&
             group != NULL)
        find_blocker_by_dry_run(cli, group, &o);
    return o;
}

/* For each node except `owner`, find why the node cannot take `group`, or (NULL) any group. Returns
 * false if the nodes cannot be read. */
static bool find_blockers(struct cli *cli, const struct value *group, const char *owner,
                          struct obstacles *ret)
{
    const struct value *nodes = cli_read_quietly(cli, "node.list", NULL);

    if (nodes == NULL || nodes->type != VALUE_ARRAY || nodes->len == 0)
        return false;
    *ret = (struct obstacles){.items = arena_alloc(&cli->arena, nodes->len * sizeof *ret->items)};
    VALUE_EACH (node, nodes)
        if (!name_equal(text_field(&cli->arena, node, "name"), owner))
            ret->items[ret->count++] = find_first_move_blocker(cli, group, node);
    return true;
}

static const char *describe_move_blocker(const struct obstacle *o)
{
    return o->text != NULL ? o->text : "could take the group now";
}

static const char *join_blockers(struct arena *a, const struct obstacles *all)
{
    const char *list = all->count == 0 ? "there is no other node" : "";

    for (unsigned i = 0; i < all->count; i++)
        list = arena_printf(a, "%s%s%s %s", list, i == 0 ? "" : "; ", all->items[i].node,
                            describe_move_blocker(&all->items[i]));
    return list;
}

/* Join the remedies: "`holdfast node resume n1`, or start holdfastd on n2"; NULL if none. */
static const char *list_remedies(struct arena *a, const struct obstacles *all)
{
    enum { REMEDIES_MAX = 3 };
    const char *list =
        all->count == 0 ? "add a node: `holdfast node invite NAME`, then `holdfast node join` there"
                        : NULL;

    for (unsigned i = 0, listed = 0; i < all->count && listed < REMEDIES_MAX; i++) {
        const char *remedy = all->items[i].remedy;

        if (remedy != NULL && (list == NULL || strstr(list, remedy) == NULL))
            list = listed++ == 0 ? remedy : arena_printf(a, "%s, or %s", list, remedy);
    }
    return list;
}

static bool find_group_blockers(struct cli *cli, const char *name, struct obstacles *ret)
{
    const struct value *group = cli_read_quietly(cli, "group.get", name);

    return group != NULL && find_blockers(cli, group, text_field(&cli->arena, group, "owner"), ret);
}

bool explain_no_target_node(struct cli *cli, const struct reason *reason, const char **ret_text,
                            const char **ret_advice)
{
    bool is_drain = reason_is(reason, "no-drain-target");
    const char *name = reason->subject, *remedies = NULL;
    struct obstacles all;

    if (!is_drain && !reason_is(reason, "no-other-node"))
        return false;
    const char *said = arena_printf(&cli->arena,
                                    is_drain ? "no other node can take the groups of %s"
                                             : "no other node can take %s",
                                    sanitize_for_terminal(&cli->arena, name, strlen(name)));
    *ret_text = said;
    if (is_drain ? find_blockers(cli, NULL, name, &all) : find_group_blockers(cli, name, &all)) {
        *ret_text = arena_printf(&cli->arena, "%s: %s", said, join_blockers(&cli->arena, &all));
        remedies = list_remedies(&cli->arena, &all);
    }
    *ret_advice = remedies != NULL ? remedies : "holdfast cluster status";
    return true;
}

bool explain_ineligible_target_node(struct cli *cli, const char *name, const char *node,
                                    const char **ret_text, const char **ret_remedy)
{
    const struct value *target = cli_read_quietly(cli, "node.get", node);
    struct obstacle o = {.node = text_field(&cli->arena, target, "name")};

    if (target == NULL ||
        !find_resource_blocker(&cli->arena, cli_read_quietly(cli, "group.get", name), true, &o))
        return false;
    *ret_text = arena_printf(&cli->arena, "%s %s", o.node, o.text);
    *ret_remedy = o.remedy;
    return true;
}

/* Get why a drain leaves a group although another node could take it: "app is locked; ", or "". */
static const char *describe_why_group_stays(struct arena *a, const struct value *group)
{
    const struct value *placed = value_get_map(value_get_map(group, "placement"), "why");

    if (find_unstopped_resource(group) != NULL)
        return arena_printf(a, "%s; ", text_failed_stop(a, find_unstopped_resource(group)));
    VALUE_EACH (resource, value_get(group, "resources"))
        if (value_is_true(resource, "locked"))
            return arena_printf(a, "%s is %s; ", text_field(a, resource, "name"),
                                describe_object_locks(a, resource));
    return field_equals(placed, "cause", "returned")
               ? "the group's last move failed, and was rolled back; "
               : "";
}

bool explain_undrained_group(struct cli *cli, const char *name, const char **ret_text,
                             const char **ret_remedy)
{
    struct arena *a = &cli->arena;
    const struct value *group = cli_read_quietly(cli, "group.get", name);
    struct obstacles all;

    /* A member of a set never moves, so no other node's obstacles explain why it stays. */
    if (group == NULL || value_get(group, "set") != nullptr ||
        !find_blockers(cli, group, text_field(a, group, "owner"), &all))
        return false;
    *ret_text = arena_printf(a, "%s%s", describe_why_group_stays(a, group), join_blockers(a, &all));
    *ret_remedy = list_remedies(a, &all);
    return true;
}
