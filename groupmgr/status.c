/* Computes the states and the status bits that clients of the Windows API are shown. */
#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/state/placement/decision.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/set_state.h"

/* Get a clone's state: the first of pending, Online, Failed, Offline that any instance has. */
static enum resource_state combined_clone_state(const struct resource *original)
{
    const struct group *set = original->group;
    enum resource_state sum = RESOURCE_OFFLINE;

    for (unsigned i = 0; i < set->member_count; i++) {
        enum resource_state state =
            resource_visible_state(clone_instance_in_member(original, set->members[i]));

        if (state == RESOURCE_ONLINE_PENDING || state == RESOURCE_OFFLINE_PENDING)
            return state;
        if (state == RESOURCE_ONLINE || sum == RESOURCE_OFFLINE)
            sum = state;
    }
    return sum;
}

enum resource_state resource_visible_state(const struct resource *r)
{
    enum plan plan = resource_record(r)->plan;

    if (group_is_set(r->group))
        return combined_clone_state(r);
    if (resource_may_still_be_stopping(r) || resource_is_unconfirmed_offline(r))
        return RESOURCE_OFFLINE_PENDING;
    if (r->state == RESOURCE_ONLINE && (plan & PLAN_STOP) != 0)
        return RESOURCE_OFFLINE_PENDING;
    if (r->state == RESOURCE_OFFLINE && (plan & PLAN_START) != 0)
        return RESOURCE_ONLINE_PENDING;
    return r->state;
}

uint32_t node_status(const struct cluster *c, const struct node *n)
{
    static const uint32_t drain[] = {
        [DRAIN_NOT_INITIATED] = 0,
        [DRAIN_IN_PROGRESS] = NODE_STATUS_DRAIN_IN_PROGRESS,
        [DRAIN_COMPLETED] = NODE_STATUS_DRAIN_COMPLETED,
        [DRAIN_FAILED] = NODE_STATUS_DRAIN_FAILED,
    };
    const struct node_record *record = find_node(c, n->id);
    uint32_t status = drain[n->drain];

    if (n->quarantined_until_ms != 0)
        status |= NODE_STATUS_QUARANTINED;
    for (unsigned i = 0; n->state == NODE_DOWN && i < record->group_count; i++)
        if (group_awaits_owner(c, &record->groups[i]->group))
            status |= NODE_STATUS_ISOLATED;
    return status;
}

/* Return whether the group waits to start only because of enforced anti-affinity: without that
 * rule, a node could take it. */
static bool group_is_blocked_by_anti_affinity(const struct group_record *g)
{
    const struct cluster *c = g->cluster;
    const struct operation *op = &g->group.operation;
    struct question q = {.ignore_affinity = false}, regardless = {.ignore_affinity = true};
    bool stranded = op->kind == OPERATION_NONE && !node_can_host(g->owner);

    if (c->settings.enforced_anti_affinity == 0 || g->apart.count == 0 ||
        (!op->queued && !stranded) || group_runs(g) || !group_is_wanted(g))
        return false;
    return !placement_exists(c, g, &q) && placement_exists(c, g, &regardless);
}

static bool resource_or_copy_is_locked(const struct resource *r)
{
    for (unsigned i = 0; i < r->group->member_count; i++)
        if (resource_is_locked(clone_instance_in_member(r, r->group->members[i])))
            return true;
    return resource_is_locked(r);
}

uint32_t group_status(const struct group *g)
{
    const struct operation *op = &g->operation;
    uint32_t status = g->preempted ? GROUP_STATUS_PREEMPTED : 0;

    for (unsigned i = 0; i < g->resource_count; i++) {
        status |= resource_or_copy_is_locked(g->resources[i]) ? GROUP_STATUS_LOCKED_MODE : 0;
        status |= g->resources[i]->embedded_failure ? GROUP_STATUS_EMBEDDED_FAILURE : 0;
    }
    if (g->start_at_ms != 0 || (op->queued && op->kind != OPERATION_MOVE))
        status |= GROUP_STATUS_WAITING_TO_START;
    if ((op->queued && op->kind == OPERATION_MOVE) || g->next.kind == OPERATION_MOVE)
        status |= GROUP_STATUS_WAITING_IN_QUEUE_FOR_MOVE;
    if (op->queued && op->wait == CAUSE_WAITS_FOR_CAPACITY)
        status |= GROUP_STATUS_PHYSICAL_RESOURCES_LACKING;
    if (group_is_blocked_by_anti_affinity(group_record(g)))
        status |= GROUP_STATUS_OFFLINE_DUE_TO_ANTIAFFINITY_CONFLICT;
    return status;
}

uint32_t resource_status(const struct resource *r)
{
    return (resource_or_copy_is_locked(r) ? RESOURCE_STATUS_LOCKED_MODE : 0) |
           (r->embedded_failure ? RESOURCE_STATUS_EMBEDDED_FAILURE : 0);
}
