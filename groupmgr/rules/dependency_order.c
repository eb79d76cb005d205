#include "groupmgr/rules/dependency_order.h"

#include "base/digest.h"
#include "groupmgr/rules/calls/inherited_stop.h"
#include "groupmgr/rules/calls/locked_offline.h"
#include "groupmgr/rules/calls/queue.h"
#include "groupmgr/rules/calls/stop_proof.h"
#include "groupmgr/rules/calls/unconfirmed.h"
#include "groupmgr/rules/dependents.h"
#include "groupmgr/rules/manual_starts.h"
#include "groupmgr/rules/placement/dead_port.h"
#include "groupmgr/rules/placement/drain.h"
#include "groupmgr/rules/placement/move_check.h"
#include "groupmgr/rules/placement/move_return.h"
#include "groupmgr/rules/placement/preempt.h"
#include "groupmgr/rules/placement/requirements.h"
#include "groupmgr/rules/placement/tracking.h"
#include "groupmgr/rules/recovery/auto_start.h"
#include "groupmgr/rules/recovery/failure.h"
#include "groupmgr/rules/resource_maintenance.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/rules/unused.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/next_stop.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/dependency.h"
#include "groupmgr/state/resources/role.h"
#include "groupmgr/state/transition.h"
#include "groupmgr/state/veto.h"

static void plan_store(struct cluster *c, struct resource_record *r, enum plan plan,
                       enum cause cause)
{
    r->plan = plan;
    r->plan_cause = plan == PLAN_NONE ? CAUSE_NONE : cause;
    /* A new plan replaces the wait for a provider and a planned retry. */
    r->waits = false;
    timer_set(c, &r->retry, 0);
    if ((plan & PLAN_STOP) == 0)
        r->resource.terminate = false;
    digest_touch(c, &r->tracked);
}

void plan_set(struct cluster *c, struct resource_record *r, enum motive motive, enum plan plan,
              enum cause cause)
{
    INVARIANT(!resource_is_vetoed(&r->resource, motive));
    plan_store(c, r, plan, cause);
}

void plan_clear(struct cluster *c, struct resource_record *r)
{
    plan_store(c, r, PLAN_NONE, CAUSE_NONE);
}

/* The group is busy with the operation that the plan belongs to. */
static bool gate_allows_plan(const struct group_record *g, enum motive motive)
{
    return group_veto_ignoring(&g->group, motive, OBSTACLES_LOCKS | 1 << OBSTACLE_BUSY).obstacle ==
           OBSTACLE_NONE;
}

void plan_stop_all(struct cluster *c, struct group_record *g, enum motive motive, enum cause cause)
{
    INVARIANT(gate_allows_plan(g, motive));
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource_record *r = resource_record(g->group.resources[i]);

        timer_set(c, &r->restart, 0);
        plan_store(c, r, resource_runs(r) ? PLAN_STOP : PLAN_NONE, cause);
    }
    group_touch(c, g, cause);
}

void plan_start_desired(struct cluster *c, struct group_record *g, enum motive motive,
                        enum cause cause)
{
    INVARIANT(node_is_up(g->owner) && gate_allows_plan(g, motive));
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource_record *r = resource_record(g->group.resources[i]);
        bool start = resource_should_run(r) && r->resource.state != RESOURCE_ONLINE;

        timer_set(c, &r->restart, 0);
        plan_store(c, r, start ? PLAN_START : PLAN_NONE, cause);
    }
    /* The dependents of a failed resource may still run, because other groups must stop first. */
    for (unsigned i = 0; i < g->group.resource_count; i++)
        if (!resource_supports_dependents(resource_record(g->group.resources[i])))
            dependents_plan_restart(c, resource_record(g->group.resources[i]));
    group_touch(c, g, cause);
}

void plan_await_owner(struct cluster *c, struct resource_record *r)
{
    if (!resource_should_run(r) || resource_may_start_here(r) ||
        r->plan != (resource_runs(r) ? PLAN_STOP : PLAN_NONE) ||
        (r->resource.restart_at_ms | r->resource.retry_at_ms) != 0)
        return;
    r->waits = true;
    digest_touch(c, &r->tracked);
}

/* ------------------------------------------------------------- conditions */

/* Return whether `r` will be online without another request. */
static bool is_coming(const struct resource_record *r)
{
    return resource_stays_online(r) || (r->plan & PLAN_START) != 0 ||
           r->resource.restart_at_ms != 0 ||
           (r->resource.state == RESOURCE_ONLINE_PENDING && (r->plan & PLAN_STOP) == 0);
}

/* Return whether every running dependent of `r` has what it needs without `r`. */
static bool dependents_need_it_no_more(const struct resource_record *r)
{
    for (unsigned i = 0; i < r->dependent_count; i++)
        if (resource_runs(r->dependents[i]) &&
            !resource_dependencies_hold(r->dependents[i], resource_supports_dependents))
            return false;
    return true;
}

bool resource_may_stop(const struct resource_record *r)
{
    return (r->plan & PLAN_STOP) != 0 &&
           (r->resource.state == RESOURCE_ONLINE || r->resource.state == RESOURCE_ONLINE_PENDING) &&
           (!resource_is_being_probed(&r->resource) || r->resource.terminate) &&
           dependents_need_it_no_more(r) && dependencies_allow_stop(r);
}

/* A provider that failed starts again only after the dependents that need it have stopped, since
 * they must not run without it. Dependents go on running if they have another provider, or if the
 * failed provider is in maintenance. */
bool resource_may_start(const struct resource_record *r)
{
    return r->plan == PLAN_START && !resource_runs(r) &&
           resource_dependencies_hold(r, resource_stays_online) &&
           (resource_supports_dependents(r) || dependents_need_it_no_more(r)) &&
           dependencies_allow_start(r);
}

bool start_is_futile(const struct resource_record *r)
{
    bool is_starting = r->resource.state == RESOURCE_ONLINE_PENDING && r->plan == PLAN_START;

    return (r->plan & PLAN_START) != 0 && !is_starting &&
           (r->resource.group->spare != CAUSE_NONE || resource_start_must_wait(&r->resource) ||
            !resource_dependencies_hold(r, is_coming));
}

bool provider_wait_is_over(const struct resource_record *r)
{
    /* No resource starts on a node that is down: its groups start elsewhere, or when it is back. A
     * resource also does not start on a node that may not own it. */
    if (!node_is_up(group_record(r->resource.group)->owner) || !resource_may_start_here(r))
        return false;
    return r->waits && resource_should_run(r) && !resource_start_must_wait(&r->resource) &&
           resource_dependencies_hold(r, is_coming);
}

bool operation_is_busy(const struct group_record *g)
{
    uint64_t only = g->group.operation.resource;

    if (move_awaits_check(g))
        return true;
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        const struct resource_record *r = resource_record(g->group.resources[i]);

        if (resource_is_pending(r))
            return true;
        /* An operation on one resource does not wait for the plans of others: the plan of that
         * resource already waits for the resources that it needs. */
        if ((only == 0 || only == r->resource.id) &&
            (r->plan != PLAN_NONE || r->resource.restart_at_ms != 0))
            return true;
    }
    return (operation_is_leaving(g) && group_awaits_local_dependent(g)) || call_awaits_dependent(g);
}

/* ------------------------------------------------------------------- walk */

/* Give up starts that wait for a provider which is not coming. Repeat until a pass gives up no more
 * starts, since these resources may be providers themselves. */
static void drop_vain_starts(struct cluster *c, struct group_record *g)
{
    bool dropped;

    do {
        dropped = false;
        for (unsigned i = 0; i < g->group.resource_count; i++) {
            struct resource_record *r = resource_record(g->group.resources[i]);

            if (!start_is_futile(r))
                continue;
            plan_store(c, r, r->plan & PLAN_STOP, r->plan_cause);
            r->waits = true;
            dropped = true;
        }
    } while (dropped);
}

/* Plan again the starts that drop_vain_starts() gave up, if their providers are coming now. Repeat
 * until a pass plans no more starts, since these resources may be providers themselves. */
static void end_waits(struct cluster *c, struct group_record *g)
{
    bool ended;

    do {
        ended = false;
        for (unsigned i = 0; i < g->group.resource_count; i++) {
            struct resource_record *r = resource_record(g->group.resources[i]);

            if (!provider_wait_is_over(r))
                continue;
            plan_set(c, r, MOTIVE_UNDER_WAY, r->plan | PLAN_START, CAUSE_PERSISTENT_STATE);
            ended = true;
        }
    } while (ended);
}

/* Every start passes here, so this check holds whatever has changed since the start was planned. A
 * resource that may not start fails: its operation says so, and its group can fail over. */
static void start(struct cluster *c, struct resource_record *r)
{
    const struct resource *res = &r->resource;

    INVARIANT(res->group->spare == CAUSE_NONE && !r->is_unused && !resource_start_must_wait(res));
    if (resource_veto(res, MOTIVE_PLANNED_START) == OBSTACLE_DISK_LOCK)
        resource_fails(
            c, r, CAUSE_CANNOT_ONLINE_ANYWHERE, ERROR_INVALID_STATE,
            res->disk.lost_count == 0
                ? "not started: its disk is being tested or released"
                : "not started: a node was lost while the disk was being tested or released. Wait "
                  "until it is back, or run `holdfast fence confirm` once it is off");
    else if (resource_is_promotion(res) && resource_promoted_by(res) == NULL)
        resource_fails(c, r, CAUSE_CANNOT_ONLINE_ANYWHERE,
                       ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                       "not started: set Of to the resource whose copy is to be promoted");
    else if (resource_may_start_here(r))
        resource_enter(c, r, RESOURCE_ONLINE_PENDING, r->plan_cause);
    else if (!resource_has_data_on_owner(res))
        resource_fails(c, r, CAUSE_CANNOT_ONLINE_HERE, ERROR_HOST_NODE_NOT_RESOURCE_OWNER,
                       "not started: its data is on another node's own disk");
    else if (resource_possible_on(res, res->group->owner))
        resource_fails(c, r, CAUSE_CANNOT_ONLINE_HERE, ERROR_CLUSTER_RESTYPE_NOT_SUPPORTED,
                       "not started: the node no longer has its type");
    else
        resource_fails(c, r, CAUSE_CANNOT_ONLINE_HERE, ERROR_HOST_NODE_NOT_RESOURCE_OWNER,
                       "not started: the node is no longer a possible owner");
}

static void stop(struct cluster *c, struct resource_record *r)
{
    if (r->plan_cause == CAUSE_PROVIDER_STOPS)
        inherit_stop_instructions(c, group_record(r->resource.group));
    const struct stop_instructions given = resource_stop_instructions(&r->resource);

    r->resource.stop_call = given.call;
    r->resource.stop_digest = given.len > 0 ? digest_bytes(given.data, given.len) : 0;
    fail_calls_on_unused_instructions(c, r, MISS_OTHER_STOP);
    bool was_online = r->resource.state == RESOURCE_ONLINE;

    resource_enter(c, r, RESOURCE_OFFLINE_PENDING, r->plan_cause);
    if (was_online)
        move_return_note_stop(c, r);
}

static void walk(struct cluster *c, struct group_record *g)
{
    drop_vain_starts(c, g);
    end_waits(c, g);
    begin_due_probes(c, g); /* First, so that their providers do not stop yet. */
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource_record *r = resource_record(g->group.resources[i]);

        if (resource_may_stop(r))
            stop(c, r);
        else if (resource_may_start(r))
            start(c, r);
    }
}

/* A resource waits for its owner only while its group has a place there, since end_waits() asks for
 * no capacity. After that the group starts as a whole: on another node, or from the queue. */
static bool owner_wait_end(struct cluster *c, struct group_record *g)
{
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource_record *r = resource_record(g->group.resources[i]);

        if (!r->waits || !resource_should_run(r) || resource_may_start_here(r) ||
            !node_is_up(g->owner) || !resource_dependencies_hold(r, is_coming))
            continue;
        group_update_state(c, g); /* This ends the undone operation, and frees the place. */
        if (g->share.at != NULL)
            return false;
        plan_clear(c, r);
        if (g->group.operation.kind == OPERATION_NONE &&
            !group_is_vetoed(&g->group, MOTIVE_OWNER_EXCLUDED))
            group_start(c, g, OPERATION_ONLINE, CAUSE_PERSISTENT_STATE);
        return true;
    }
    return false;
}

/* Take the group's next step once nothing is under way: change the owner, finish the operation or
 * begin a queued one. Returns true if the group must be walked again. */
static bool follow_up(struct cluster *c, struct group_record *g)
{
    if (!operation_runs(&g->group.operation))
        return queue_preempted_group(c, g) || owner_wait_end(c, g) ||
               queue_retry_changed_group(c, g);
    if (operation_is_busy(g))
        return false;
    if (operation_is_leaving(g))
        continue_move_on_target(c, g);
    else if (!finish_unmet_requirement_stop(c, g))
        operation_end(c, g);
    return true;
}

void group_settle(struct cluster *c, struct group_record *g)
{
    /* A group may have just lost its last dependency, or still be stopping for it. */
    bool is_linked = c->linked.count > 0 || g->announced.owner != 0 || group_stops_for_provider(g);

    do {
        count_rule_evaluation(c, g);
        if (c->effort.halted)
            break;
        move_check_review(c, g);
        locked_offline_update(c, g);
        unused_alternatives_update(c, g);
        if (is_linked)
            dependencies_reconcile(c, g);
        walk(c, g);
    } while ((is_linked && dependencies_reconcile(c, g)) || follow_up(c, g));
    end_maintenance_of_offline_resources(c, g);
    note_possible_manual_starts(c, g);
    drop_unused_stop_instructions(c, g);
    update_lost_dependent_flag(c, g);
    group_update_state(c, g);
    if (group_has_conditions(g) || g->group.unmet_at_ms != 0)
        requirements_update_timer(c, g);
    dead_port_update_timer(c, g);
    tracking_update_timer(c, g);
    schedule_group_role_updates(g);
    drain_progress(c, g);
    changed_inputs_note_settled(c, g);
}
