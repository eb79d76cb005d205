#include "groupmgr/rules/placement/give_way.h"

#include "groupmgr/rules/placement/displace.h"
#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/recovery/cold_start.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/placement/affinity.h"
#include "groupmgr/state/placement/guest_memory.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/placement/tried_nodes.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/sets.h"
#include "groupmgr/state/settings/attribute_store.h"
#include "groupmgr/state/veto.h"

static unsigned count_conflicts_on(const struct group_record *g, const struct node_record *n)
{
    return class_list_count_others(&g->apart, g, n);
}

bool anti_affinity_would_undo_move(const struct group_record *g, const struct node_record *n)
{
    return g->group.gives_way != 0 && count_conflicts_on(g, n) > count_conflicts_on(g, g->owner);
}

/* Return whether the anti-affine groups on the node of `g` have finished starting, so that `g` may
 * move away. They may need `g` to start, as a lock server needs its replica. */
static bool conflicting_groups_are_ready(const struct group_record *g)
{
    bool any = false;

    for (unsigned i = 0; i < g->owner->group_count; i++) {
        const struct group_record *other = g->owner->groups[i];

        if (other->share.at == NULL || !groups_are_anti_affine(g, other))
            continue;
        if (!group_is_quiescent(other) ||
            group_depends_transitively(group_definition(&other->group), &g->group))
            return false;
        any |= other->group.state == GROUP_ONLINE;
    }
    return any;
}

/* Do not move a healthy group to a node on which it is likely to run worse. */
bool node_is_better_for_anti_affinity(const struct cluster *c, const struct group_record *g,
                                      const struct node_record *n)
{
    const struct group *group = &g->group;

    return node_can_host(n) && !node_is_quarantined(n) &&
           count_conflicts_on(g, n) < count_conflicts_on(g, g->owner) &&
           !host_is_presumed_down(c, n) && tried_node_recency_rank(c, group, n->node.id) == 0 &&
           first_resource_refused_on(group, n->node.id) == group->resource_count &&
           !group_lacks_link(group, &n->node) && !group_would_use_unprobed_port(group, &n->node) &&
           !guest_memory_would_be_shorter(group, &n->node) &&
           count_blocked_dependents(g, n) <= count_blocked_dependents(g, g->owner) &&
           (first_unmet_condition(&group->preferences, n) == NULL ||
            first_unmet_condition(&group->preferences, g->owner) != NULL);
}

static bool less_conflicted_node_exists(const struct cluster *c, const struct group_record *g)
{
    for (unsigned i = 0; i < c->node_count; i++)
        if (node_is_better_for_anti_affinity(c, g, c->nodes[i]))
            return true;
    return false;
}

static bool try_anti_affinity_move(struct cluster *c, struct group_record *g)
{
    const struct group *group = &g->group;
    struct decision d;

    if (count_conflicts_on(g, g->owner) == 0 || group->operation.kind != OPERATION_NONE ||
        !group_runs(g) || group_has_resource_to_start(g) ||
        group->why.cause == CAUSE_STAYED_ONLINE || group->why.cause == CAUSE_NO_TARGET_FITS ||
        group_is_vetoed(group, MOTIVE_GIVES_WAY) || !less_conflicted_node_exists(c, g) ||
        !conflicting_groups_are_ready(g))
        return false;
    if (placement_choose(c, g, &(struct question){.not_this = g->owner}, &d) == NULL ||
        !node_is_better_for_anti_affinity(c, g, d.host))
        return false;
    transfer_begin(c, g, MOTIVE_GIVES_WAY, OPERATION_MOVE, &d, CAUSE_GIVES_WAY);
    g->group.operation.flags |= GROUP_MOVE_RETURN_TO_SOURCE_NODE_ON_ERROR;
    return true;
}

void start_anti_affinity_moves(struct cluster *c)
{
    unsigned moves = 0;

    for (unsigned i = 0; i < c->yielding.count; i++) {
        const struct operation *op = &c->yielding.groups[i]->group.operation;

        moves += operation_runs(op) && op->cause == CAUSE_GIVES_WAY;
    }
    for (unsigned i = 0; i < c->yielding.count && moves < c->settings.parallel_moves; i++)
        moves += try_anti_affinity_move(c, c->yielding.groups[i]);
}
