/* Finds the node to name in the cause of a group's event, such as "n1 is about to stop". Before a
 * move, that is the group's owner. After the move it is the former owner, because the start on the
 * new owner keeps the same cause. */
#include "groupmgr/state/record.h"

static bool owner_unchanged_since_index(const struct group *g, uint64_t index)
{
    return (g->token & ((UINT64_C(1) << TOKEN_INDEX_BITS) - 1)) <= index;
}

/* Return whether `cause`, such as a drain or an expired lease, refers to the group's owner. */
static bool cause_applies_to_owner(const struct group *g, enum cause cause, uint64_t index)
{
    const struct node *owner = &group_record(g)->owner->node;

    switch (cause) {
    case CAUSE_NODE_LEASE_EXPIRED:
    case CAUSE_NODE_STOPPED:
    case CAUSE_FENCED:
    case CAUSE_FENCING_CONFIRMED:
    case CAUSE_RESILIENCY_ENDED:
        return owner->state == NODE_DOWN && owner->why.index <= index;
    case CAUSE_NODE_LEAVING:
        return owner->leaving;
    case CAUSE_DRAIN:
        return owner->drain == DRAIN_IN_PROGRESS;
    case CAUSE_FAILOVER:
        return operation_runs(&g->operation);
    case CAUSE_NODE_UP: /* False if the node that came up is the group's former owner. */
        return g->placement.why.cause != cause || owner->incarnation > g->placement.why.index;
    default:
        return owner_unchanged_since_index(g, index);
    }
}

uint32_t node_named_by_group_cause(const struct group *g, enum cause cause, uint64_t index)
{
    const struct operation *op = &g->operation;
    const struct placement *p = &g->placement;
    bool led_here = p->why.cause == cause ||
                    (p->why.cause == CAUSE_FAILOVER && cause == CAUSE_CANNOT_ONLINE_HERE);

    /* For a group set, look at the member that caused the change. */
    for (unsigned i = 0; i < g->member_count; i++)
        if (g->members[i]->why.index == index && g->members[i]->why.cause == cause)
            return node_named_by_group_cause(g->members[i], cause, index);
    if (operation_runs(op) && op->cause == cause && op->source != g->owner && op->id <= index)
        return op->source;
    if (led_here && p->from != 0 && p->why.index == index)
        return p->from;
    if (cause_applies_to_owner(g, cause, index))
        return g->owner;
    return p->why.cause == cause && p->why.index <= index ? p->from : 0;
}
