#include "groupmgr/state/predicates.h"

#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/placement/tracked_check.h"
#include "groupmgr/state/resources/alternatives.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/double_run.h"
#include "groupmgr/state/resources/locks.h"
#include "groupmgr/state/resources/set_state.h"
#include "groupmgr/state/settings/attribute_store.h"

bool node_is_quarantined(const struct node_record *n)
{
    return n->node.quarantined_until_ms != 0;
}

bool node_can_host(const struct node_record *n)
{
    return n->node.state == NODE_UP && !n->node.witness && !n->node.leaving &&
           n->node.fencing.state != FENCING_UNDER_WAY && n->node.log == LOG_CURRENT;
}

bool drain_waits_for_locks(const struct node *n)
{
    return n->drain == DRAIN_IN_PROGRESS && (n->drain_flags & NODE_PAUSE_WAIT_FOR_LOCKS) != 0;
}

bool drain_respects_locks(const struct node *n)
{
    return (n->drain_flags & NODE_PAUSE_IGNORE_LOCKS) == 0 &&
           (!n->leaving || (n->drain_flags & NODE_PAUSE_ADMITS_LOCKS) != 0);
}

const struct resource *group_resource_down_in_maintenance(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (g->resources[i]->down_in_maintenance && resource_is_desired(g->resources[i]))
            return g->resources[i];
    return nullptr;
}

bool node_list_contains(uint32_t node, const uint32_t *nodes, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        if (nodes[i] == node)
            return true;
    return false;
}

bool resource_possible_on(const struct resource *r, uint32_t node)
{
    return r->possible == NULL || node_list_contains(node, r->possible, r->possible_count);
}

unsigned count_host_nodes(const struct cluster *c)
{
    unsigned hosts = 0;

    for (unsigned i = 0; i < c->node_count; i++)
        hosts += !c->nodes[i]->node.witness;
    return hosts;
}

unsigned count_hosts_up(const struct cluster *c)
{
    unsigned up = 0;

    for (unsigned i = 0; i < c->node_count; i++)
        up += node_is_up(c->nodes[i]) && !c->nodes[i]->node.witness;
    return up;
}

bool node_awaits_replacement(const struct node_record *n)
{
    return n->node.disk[0] == '\0';
}

bool group_has_pending_resource(const struct group_record *g)
{
    for (unsigned i = 0; i < g->group.resource_count; i++)
        if (resource_is_pending(resource_record(g->group.resources[i])))
            return true;
    return false;
}

bool group_runs(const struct group_record *g)
{
    for (unsigned i = 0; i < g->group.resource_count; i++)
        if (resource_runs(resource_record(g->group.resources[i])))
            return true;
    return false;
}

bool group_is_idle(const struct group_record *g)
{
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        const struct resource_record *r = resource_record(g->group.resources[i]);

        if (r->resource.state != RESOURCE_OFFLINE || r->plan != PLAN_NONE)
            return false;
    }
    return true;
}

bool group_is_quiescent(const struct group_record *g)
{
    return !operation_runs(&g->group.operation) && !group_has_pending_resource(g);
}

bool group_has_resource_to_start(const struct group_record *g)
{
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        const struct resource_record *r = resource_record(g->group.resources[i]);

        if (resource_should_run(r) && r->resource.state != RESOURCE_ONLINE)
            return true;
    }
    return false;
}

bool resource_may_still_be_stopping(const struct resource *r)
{
    const struct group_record *g = group_record(r->group);

    return g->group.ending_ms != 0 && r->budget_ms > 0;
}

bool group_may_still_run(const struct group_record *g)
{
    return g->group.ending_ms != 0 || group_awaits_fencing(&g->group);
}

bool resource_may_still_run(const struct resource *r)
{
    const struct group_record *g = group_record(r->group);
    const struct node *owner = &g->owner->node;

    if (!group_may_still_run(g))
        return false;
    if (resource_may_still_be_stopping(r))
        return true;
    /* Only the current owner's lease expiry matters: on earlier owners `r` has surely stopped. */
    if (r->why.cause != CAUSE_NODE_LEASE_EXPIRED || r->why.index < owner->why.index)
        return false;
    return group_awaits_fencing(&g->group) || r->budget_ms > 0;
}

bool group_has_unconfirmed_stop(const struct group_record *g)
{
    for (unsigned i = 0; !node_is_up(g->owner) && i < g->group.resource_count; i++)
        if (resource_may_still_run(g->group.resources[i]))
            return true;
    return false;
}

bool resource_is_unconfirmed_offline(const struct resource *r)
{
    const struct group_record *g = group_record(r->group);

    return !node_is_up(g->owner) && !resource_should_run(resource_record(r)) &&
           resource_may_still_run(r);
}

bool group_awaits_owner(const struct cluster *c, const struct group *g)
{
    if (g->rescue_at_ms == 0 || g->turn_ms == GROUP_TURN_ONLY)
        return false;
    return g->turn_ms == 0 ||
           (c->now_ms < g->rescue_at_ms && g->rescue_at_ms - c->now_ms > g->turn_ms);
}

unsigned first_resource_not_allowed_on(const struct group_record *g, const struct node_record *n)
{
    unsigned i = 0;

    while (i < g->group.resource_count &&
           (resource_possible_on(g->group.resources[i], n->node.id) ||
            resource_is_alternative(g->group.resources[i])))
        i++;
    return i;
}

unsigned first_resource_of_missing_type(const struct group_record *g, const struct node_record *n)
{
    unsigned i = 0;

    while (i < g->group.resource_count && (node_has_type_of(&n->node, g->group.resources[i]) ||
                                           resource_is_unused_on(g->group.resources[i], &n->node)))
        i++;
    return i;
}

bool resource_may_start_here(const struct resource_record *r)
{
    const struct node *owner = &group_record(r->resource.group)->owner->node;

    return resource_possible_on(&r->resource, owner->id) && node_has_type_of(owner, &r->resource) &&
           resource_has_data_on_owner(&r->resource);
}

bool resource_is_excluded_here(const struct resource_record *r)
{
    return !resource_may_start_here(r);
}

bool resource_is_retried_early(const struct resource_record *r)
{
    return r->resource.state == RESOURCE_ONLINE_PENDING && r->plan == PLAN_START &&
           r->plan_cause == CAUSE_EARLY_RETRY;
}

bool group_can_run_on_node(const struct group_record *g, const struct node_record *n)
{
    return group_settings_allow_node(g, n) &&
           group_data_missing_on(&g->group, &n->node).resource == nullptr;
}

bool group_settings_allow_node(const struct group_record *g, const struct node_record *n)
{
    if (g->group.set != NULL && g->owner != n)
        return false;
    return group_is_allowed_on(&g->group, &n->node) &&
           first_resource_of_missing_type(g, n) == g->group.resource_count;
}

bool group_has_conditions(const struct group_record *g)
{
    return g->group.requirements.len > 0 || group_has_tracked_check(&g->group);
}

bool node_meets_requirements(const struct node_record *n, const struct group_record *g)
{
    return (g->group.requirements.len == 0 ||
            first_unmet_condition(&g->group.requirements, n) == NULL) &&
           (g->group.track.is_required == 0 || !tracked_check_bars_node(&g->group, &n->node));
}

bool node_may_own_group(const struct group_record *g, const struct node_record *n)
{
    return node_can_host(n) && group_can_run_on_node(g, n) && node_meets_requirements(n, g);
}

struct node_record *failback_target(const struct cluster *c, const struct group_record *g)
{
    if (g->group.auto_failback != 1 || (!group_runs(g) && !group_has_resource_to_start(g)))
        return NULL;
    for (unsigned i = 0; i < g->group.preferred_count; i++) {
        struct node_record *n = find_node(c, g->group.preferred[i]);

        if (n == g->owner)
            return NULL;
        if (node_may_own_group(g, n) && !node_is_quarantined(n) &&
            group_fitness_on(&g->group, &n->node) != FITNESS_LACKS_STORAGE &&
            group_track_result(&g->group, &n->node) == TRACK_PASSES)
            return n;
    }
    return NULL;
}

enum group_state group_state_of(const struct group_record *g)
{
    unsigned counted = 0, online = 0;
    bool failed = false, pending = g->awaits_lost_dependent;
    bool may_still_run = g->owner != NULL && !node_is_up(g->owner) && group_may_still_run(g);

    if (operation_runs(&g->group.operation))
        return GROUP_PENDING;
    if (group_is_set(&g->group))
        return set_state_summary(&g->group).state;
    if (g->group.ending_ms != 0)
        return GROUP_PENDING;
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        const struct resource_record *r = resource_record(g->group.resources[i]);

        failed |= r->resource.state == RESOURCE_FAILED;
        pending |= resource_is_pending(r) ||
                   (may_still_run && resource_is_unconfirmed_offline(&r->resource));
        if (r->is_unused)
            continue;
        counted++;
        online += r->resource.state == RESOURCE_ONLINE;
    }
    if (failed)
        return GROUP_FAILED;
    if (pending)
        return GROUP_PENDING;
    if (online == 0)
        return GROUP_OFFLINE;
    return online == counted ? GROUP_ONLINE : GROUP_PARTIAL_ONLINE;
}

bool node_requires_fencing(const struct cluster *c, const struct node *n)
{
    return n->fencing_required != 0 || c->settings.fencing_required != 0;
}

bool all_groups_await_fencing(const struct cluster *c, const struct node *n)
{
    if (n->state != NODE_DOWN)
        return false;
    return n->fencing.state == FENCING_UNDER_WAY ||
           (n->fencing.state == FENCING_FAILED && node_requires_fencing(c, n));
}

bool group_awaits_fencing(const struct group *g)
{
    const struct group_record *record = group_record(g);

    return g->fencing_resource != 0 ||
           all_groups_await_fencing(record->cluster, &record->owner->node);
}

bool node_awaits_fencing(const struct cluster *c, const struct node *n)
{
    if (all_groups_await_fencing(c, n))
        return true;
    if (n->state != NODE_DOWN || n->fencing.state != FENCING_FAILED)
        return false;
    const struct node_record *record = find_node(c, n->id);
    for (unsigned i = 0; i < record->group_count; i++)
        if (record->groups[i]->group.fencing_resource != 0)
            return true;
    return false;
}

bool resource_will_start(const struct resource *r)
{
    return (resource_record(r)->plan & PLAN_START) != 0;
}
