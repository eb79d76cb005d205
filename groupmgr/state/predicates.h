/* Functions that answer questions about nodes, groups and resources, and change nothing. */
#ifndef HOLDFAST_GROUPMGR_STATE_PREDICATES_H
#define HOLDFAST_GROUPMGR_STATE_PREDICATES_H

#include "groupmgr/state/record.h"
#include "groupmgr/state/resources/locks.h"

/* True if the resource may be running, even in part: it is Online or pending. */
static inline bool resource_runs(const struct resource_record *r)
{
    return r->resource.state != RESOURCE_OFFLINE && r->resource.state != RESOURCE_FAILED;
}

static inline bool resource_is_pending(const struct resource_record *r)
{
    return r->resource.state == RESOURCE_ONLINE_PENDING ||
           r->resource.state == RESOURCE_OFFLINE_PENDING;
}

/* True if the desired state of the resource is Online, by its own setting or else the group's.
 * Always false in a spare member of a group set. */
static inline bool resource_should_run_somewhere(const struct resource_record *r)
{
    if (r->resource.group->spare != CAUSE_NONE)
        return false;
    return r->resource.persistent < 0 ? r->resource.group->persistent_online
                                      : r->resource.persistent == 1;
}

/* True if `r` is stopped, and stays so until its maintenance ends. */
static inline bool resource_is_held_for_maintenance(const struct resource_record *r)
{
    return r->resource.down_in_maintenance && !resource_runs(r);
}

/* True if `r` should run on its group's owner; false if it is an "or" dependency unusable there,
 * locked offline, or held for its maintenance. */
static inline bool resource_should_run(const struct resource_record *r)
{
    return !r->is_unused && !resource_is_locked_offline(&r->resource) &&
           !resource_is_held_for_maintenance(r) && resource_should_run_somewhere(r);
}

enum group_state group_state_of(const struct group_record *g);
bool group_has_pending_resource(const struct group_record *g);
bool group_runs(const struct group_record *g);
bool group_has_resource_to_start(const struct group_record *g);
bool node_can_host(const struct node_record *n);
bool node_is_quarantined(const struct node_record *n);
/* True if all resources of the group are Offline and none has a start planned: a move only changes
 * the owner. */
bool group_is_idle(const struct group_record *g);
/* True if the group has no running operation and no pending resource. */
bool group_is_quiescent(const struct group_record *g);
/* Get the node that the group should fail back to: the first preferred owner that can own the group
 * now. Only nodes that come before the present owner in the list count. NULL if there is none. */
struct node_record *failback_target(const struct cluster *c, const struct group_record *g);
static inline bool node_is_being_fenced(const struct node_record *n)
{
    return n->node.fencing.state == FENCING_UNDER_WAY;
}

static inline bool node_is_up(const struct node_record *n)
{
    return n->node.state == NODE_UP || n->node.state == NODE_PAUSED;
}

/* True if no data directory belongs to the node. When a daemon next joins under the node's name,
 * its directory becomes the node's data directory. */
bool node_awaits_replacement(const struct node_record *n);
/* Count the nodes that may own groups: all but witnesses. */
unsigned count_host_nodes(const struct cluster *c);
bool node_list_contains(uint32_t node, const uint32_t *nodes, unsigned count);
unsigned count_hosts_up(const struct cluster *c);
/* Get the position of the first resource of `g` that does not have `n` among its possible owners;
 * resource_count if there is none. Optional providers in "or" dependencies do not count. */
unsigned first_resource_not_allowed_on(const struct group_record *g, const struct node_record *n);
/* True if the possible owners and "or" dependencies of `g` allow node `n`, and `n` has the resource
 * types that `g` uses there, whatever the state of `n`. */
bool group_settings_allow_node(const struct group_record *g, const struct node_record *n);
/* Like group_settings_allow_node(), and `g` has no data on another node's own disk. */
bool group_can_run_on_node(const struct group_record *g, const struct node_record *n);
/* Return whether `g` has Requires or a tracked check. */
bool group_has_conditions(const struct group_record *g);
/* Return whether `n` meets the Requires of `g`, and is not barred by its TrackRequired. */
bool node_meets_requirements(const struct node_record *n, const struct group_record *g);
/* True if `n` is a possible owner of the group, meets its Requires, and can host groups now. */
bool node_may_own_group(const struct group_record *g, const struct node_record *n);
/* Get the position of the first resource whose type `n` lacks; resource_count if there is none. */
unsigned first_resource_of_missing_type(const struct group_record *g, const struct node_record *n);
/* Return whether the group's owner is a possible owner of `r`, and has its type and data. */
bool resource_may_start_here(const struct resource_record *r);
/* Return whether `r` must not start on its group's owner: the possible owners were changed after
 * `r` had failed there, or the node no longer has the resource's type. */
bool resource_is_excluded_here(const struct resource_record *r);
/* Return whether `r` is starting only because of an early retry after a failure (retry.h). */
bool resource_is_retried_early(const struct resource_record *r);

/* True if the group's owner is down and may still run one of its resources. No other node may then
 * take the group. */
bool group_may_still_run(const struct group_record *g);
bool group_has_unconfirmed_stop(const struct group_record *g);
/* Return whether `r` may still run on its lost node although its desired state is Offline. It is
 * then shown as pending: rules/calls/unconfirmed.h. */
bool resource_is_unconfirmed_offline(const struct resource *r);

bool node_requires_fencing(const struct cluster *c, const struct node *n);
/* Like node_awaits_fencing(), but ignores groups that wait for fencing only because of a disk. */
bool all_groups_await_fencing(const struct cluster *c, const struct node *n);

#endif
