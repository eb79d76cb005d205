#include "groupmgr/rules/placement/give_way.h"

#include "groupmgr/rules/placement/displace.h"
#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/recovery/cold_start.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/sets.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/placement/affinity.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/placement/tried_nodes.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/settings/attribute_store.h"

static unsigned count_rivals_on(const struct group_record *g, const struct node_record *n)
{
    return class_list_count_others(&g->apart, g, n);
}

bool would_give_way_on(const struct group_record *g, const struct node_record *n)
{
    return g->group.gives_way != 0 && count_rivals_on(g, n) > count_rivals_on(g, g->owner);
}

/* A rival that is still starting may need `g`: a lock server reads its table from its replica. */
static bool rivals_are_ready(const struct group_record *g)
{
    bool any = false;

    for (unsigned i = 0; i < g->owner->group_count; i++) {
        const struct group_record *other = g->owner->groups[i];

        if (other->share.at == NULL || !groups_are_rivals(g, other))
            continue;
        if (!group_is_quiescent(other) ||
            group_depends_transitively(group_definition(&other->group), &g->group))
            return false;
        any |= other->group.state == GROUP_ONLINE;
    }
    return any;
}

/* A healthy group is not stopped for a node on which it is likely to run worse. */
static bool is_better_node_to_give_way(const struct cluster *c, const struct group_record *g,
                                       const struct node_record *n)
{
    const struct group *group = &g->group;

    return node_can_host(n) && count_rivals_on(g, n) < count_rivals_on(g, g->owner) &&
           !host_is_presumed_down(c, n) && tried_nodes_rank(c, group, n->node.id) == 0 &&
           group_first_refusing(group, n->node.id) == group->resource_count &&
           !group_lacks_link(group, &n->node) &&
           dependents_obstacles_on(g, n) <= dependents_obstacles_on(g, g->owner) &&
           (first_unmet_condition(&group->preferences, n) == NULL ||
            first_unmet_condition(&group->preferences, g->owner) != NULL);
}

static bool has_better_node(const struct cluster *c, const struct group_record *g)
{
    for (unsigned i = 0; i < c->node_count; i++)
        if (is_better_node_to_give_way(c, g, c->nodes[i]))
            return true;
    return false;
}

static bool try_to_give_way(struct cluster *c, struct group_record *g)
{
    const struct group *group = &g->group;
    struct decision d;

    if (count_rivals_on(g, g->owner) == 0 || group->operation.kind != OPERATION_NONE ||
        !group_runs(g) || group_has_resource_to_start(g) ||
        group->why.cause == CAUSE_STAYED_ONLINE || !group_may_be_stopped_by_rule(c, g, true) ||
        !has_better_node(c, g) || !rivals_are_ready(g))
        return false;
    if (placement_choose(c, g, &(struct question){.not_this = g->owner}, &d) == NULL ||
        !is_better_node_to_give_way(c, g, d.host))
        return false;
    transfer_begin(c, g, OPERATION_MOVE, &d, CAUSE_GIVES_WAY);
    g->group.operation.flags |= GROUP_MOVE_RETURN_TO_SOURCE_NODE_ON_ERROR;
    return true;
}

void give_way_run(struct cluster *c)
{
    unsigned moves = 0;

    for (unsigned i = 0; i < c->yielding.count; i++) {
        const struct operation *op = &c->yielding.groups[i]->group.operation;

        moves += operation_runs(op) && op->cause == CAUSE_GIVES_WAY;
    }
    for (unsigned i = 0; i < c->yielding.count && moves < c->settings.parallel_moves; i++)
        moves += try_to_give_way(c, c->yielding.groups[i]);
}
