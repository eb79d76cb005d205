/* Finds the node that the cause of a change refers to.
 *
 * While a group leaves its owner, the cause "is about to stop" refers to the owner. After the move
 * it refers to the former owner, because the start on the new owner has the same cause. So check
 * whether the cause holds for the present owner. */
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

    for (unsigned i = 0; i < g->member_count; i++) /* A set takes its cause from a member. */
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
