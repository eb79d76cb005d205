#include "groupmgr/state/transition.h"

#include <stdlib.h>

#include "base/error.h"
#include "groupmgr/state/access/authorship.h"
#include "groupmgr/state/access/preemption_ban.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/event.h"
#include "groupmgr/state/nodes/network.h"
#include "groupmgr/state/nodes/networks.h"
#include "groupmgr/state/placement/decision.h"
#include "groupmgr/state/placement/move_check_state.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/placement/waiting.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/continuation.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/disk_state.h"
#include "groupmgr/state/resources/guest_store.h"
#include "groupmgr/state/resources/job_runs.h"
#include "groupmgr/state/resources/lock_list.h"
#include "groupmgr/state/resources/resource_claim.h"
#include "groupmgr/state/resources/role.h"
#include "groupmgr/state/resources/state_path_list.h"
#include "groupmgr/state/settings/attribute_store.h"
#include "groupmgr/state/settings/in_force.h"

struct why make_change_reason(const struct cluster *c, enum cause cause)
{
    return (struct why){
        .index = c->index, .stamp_ms = c->now_ms, .command = c->command, .cause = cause};
}

/* ------------------------------------------------------------------ nodes */

static bool is_node_request(const struct cluster *c, enum cause cause)
{
    return cause == CAUSE_PAUSED || cause == CAUSE_RESUMED || cause == CAUSE_JOINED ||
           cause == CAUSE_EVICTED || cause == CAUSE_FENCING_BEGUN ||
           cause == CAUSE_FENCING_CONFIRMED ||
           (cause == CAUSE_DRAIN && c->command == COMMAND_NODE_PAUSE);
}

static void node_event_record(struct cluster *c, struct node_record *n, enum node_state from,
                              enum cause cause, const char *text)
{
    struct event e = {.object = OBJECT_NODE,
                      .id = n->node.id,
                      .name = n->node.name,
                      .node = n->node.id,
                      .from = from,
                      .to = n->node.state,
                      .cause = cause,
                      .text = (char *)(uintptr_t)text};

    if (c->by != NULL && is_node_request(c, cause))
        n->node.asked = c->by;
    if (cause == CAUSE_DRAIN_COMPLETED || cause == CAUSE_DRAIN_FAILED)
        e.by = drain_author(n);
    digest_touch(c, &n->tracked);
    event_record(c, &e);
}

void node_enter(struct cluster *c, struct node_record *n, enum node_state next, enum cause cause)
{
    enum node_state from = n->node.state;

    INVARIANT(next == NODE_DOWN ? !n->node.leaving : (next == NODE_PAUSED) == n->node.paused);
    INVARIANT(next != NODE_JOINING);
    if (n->node.state != next)
        n->node.since_ms = c->now_ms;
    n->node.state = next;
    n->node.why = make_change_reason(c, cause);
    if (next == NODE_DOWN) {
        log_lag_forget(n);
        attributes_expire(c, n);
        n->node.suspicion = 0;
    }
    node_event_record(c, n, from, cause, NULL);
    networks_on_node_state(c, n, cause);
}

void node_note(struct cluster *c, struct node_record *n, enum cause cause, const char *text)
{
    node_event_record(c, n, n->node.state, cause, text);
}

/* -------------------------------------------------------------- resources */

/* Map the numbers of the states to slots 1 to 10. The pending states have the numbers 0x81 and
 * 0x82. */
#define SLOT(state) (((unsigned)(state) & 7u) | ((unsigned)(state) >> 4))
#define TO(state) (1u << SLOT(RESOURCE_##state))

static const unsigned resource_next[] = {
    [SLOT(RESOURCE_INITIALIZING)] = 0, /* Internal to a handler; never entered here. */
    [SLOT(RESOURCE_OFFLINE)] = TO(ONLINE_PENDING),
    [SLOT(RESOURCE_ONLINE_PENDING)] = TO(ONLINE) | TO(OFFLINE_PENDING) | TO(FAILED),
    [SLOT(RESOURCE_ONLINE)] = TO(OFFLINE_PENDING) | TO(FAILED),
    [SLOT(RESOURCE_OFFLINE_PENDING)] = TO(OFFLINE) | TO(FAILED),
    [SLOT(RESOURCE_FAILED)] = TO(ONLINE_PENDING) | TO(OFFLINE),
};
#undef TO

static bool resource_may_enter(const struct resource_record *r, enum resource_state next,
                               enum cause cause)
{
    if (next == RESOURCE_OFFLINE && cause_ends_lives(cause))
        return r->resource.state != RESOURCE_OFFLINE;
    if (next == RESOURCE_OFFLINE &&
        (cause == CAUSE_ENDED_ITSELF || cause == CAUSE_STOPPED_BY_DEMOTE))
        return resource_runs(r);
    if (next == RESOURCE_OFFLINE && cause == CAUSE_NOT_RUNNING)
        return r->resource.state == RESOURCE_ONLINE_PENDING;
    if (next == RESOURCE_ONLINE && cause == CAUSE_STAYED_ONLINE)
        return r->resource.state == RESOURCE_OFFLINE_PENDING;
    if (next == RESOURCE_FAILED && r->plan == PLAN_START &&
        (cause == CAUSE_CANNOT_ONLINE_HERE || cause == CAUSE_CANNOT_ONLINE_ANYWHERE))
        return true; /* A resource may fail before it was started. */
    return (resource_next[SLOT(r->resource.state)] & (1u << SLOT(next))) != 0;
}

/* Get the field `about` of an event of `g` or of one of its resources: the node that the
 * cause speaks of, or 0. */
static uint32_t event_about(const struct group_record *g, enum cause cause)
{
    return cause_has_node(cause) ? node_named_by_group_cause(&g->group, cause, g->cluster->index)
                                 : 0;
}

/* Get the author of the running operation of `g`, if a change with this cause is a step of that
 * operation. A failure, or the loss of a node, is nobody's step. */
static const struct authorship *step_author(const struct group *g, enum cause cause)
{
    const struct operation *op = &g->operation;

    return op->by != NULL && !op->queued && !op->cancelled &&
                   (cause == op->cause || cause == CAUSE_REPORTED ||
                    cause == CAUSE_OPERATION_ENDED || cause == CAUSE_RETURNED)
               ? op->by
               : NULL;
}

static struct event resource_event(const struct resource_record *r, enum resource_state from,
                                   enum cause cause)
{
    const struct resource *res = &r->resource;
    struct event e = {.object = OBJECT_RESOURCE,
                      .id = res->id,
                      .name = res->name,
                      .node = res->group->owner,
                      .from = from,
                      .to = res->state,
                      .cause = cause,
                      .about = event_about(group_record(res->group), cause),
                      .by = step_author(res->group, cause)};

    if (operation_runs(&res->group->operation))
        e.operation = res->group->operation.id;
    if (!resource_is_pending(r)) { /* Report how the start or stop finished, or why it failed. */
        e.code = res->status_code;
        e.text = (char *)(uintptr_t)res->status_text;
    }
    if (cause == CAUSE_END_HELD_UP) {
        e.code = 0;
        e.text = res->obstacle;
    }
    return e;
}

/* Let the maintenance of the cluster cover a resource that comes Online, and no longer one that
 * stops. Neither is worth an event. */
static void cluster_maintenance_apply(const struct cluster *c, struct resource *r)
{
    r->owes_probe = false;
    if (r->maintenance && !r->with_cluster)
        return;
    if (r->state == RESOURCE_ONLINE)
        r->with_cluster = c->maintenance.on;
    else if (r->state == RESOURCE_FAILED)
        r->with_cluster &= cluster_in_maintenance(c) && r->status_code != ERROR_CLUSTER_NODE_DOWN;
    else if (r->state != RESOURCE_ONLINE_PENDING)
        r->with_cluster = false;
    r->maintenance = r->with_cluster;
}

/* Follow a change of state in `down_in_maintenance`. `plan` is the plan that `r` had before. */
static void down_in_maintenance_follow(const struct cluster *c, struct resource_record *r,
                                       enum plan plan)
{
    struct resource *res = &r->resource;
    bool is_restarted =
        res->why.cause == CAUSE_REQUESTED_RESTART && res->group->operation.resource == res->id;

    r->held_by_call = 0;
    if (is_restarted || (res->state == RESOURCE_ONLINE && res->why.cause == CAUSE_REPORTED)) {
        res->down_in_maintenance = false;
    } else if (!resource_runs(r) && plan == PLAN_STOP && r->plan_cause == CAUSE_REQUESTED_OFFLINE &&
               resource_should_run_somewhere(r) &&
               (res->maintenance || cluster_in_maintenance(c))) {
        if (!res->down_in_maintenance && res->state == RESOURCE_OFFLINE)
            r->held_by_call = res->group->operation.id;
        res->down_in_maintenance = true; /* A temporary offline. */
    }
}

void resource_forget_failures(struct resource_record *r)
{
    r->retry_waited_ms = 0;
    r->retried_at_once = false;
    r->resource.failures = 0;
    r->resource.failures_since_ms = 0;
}

/* Let the delay of retries begin at its minimum again, if the resource has run for a while. A
 * resource that fails soon after each start keeps its growing delay. */
static void retry_delay_follow(const struct cluster *c, struct resource_record *r)
{
    if (r->resource.state == RESOURCE_ONLINE && c->now_ms - r->resource.since_ms >= STABLE_RUN_MS)
        resource_forget_failures(r);
}

/* A resource that has run on the target of a move no longer sends its group back:
 * rules/placement/move_return.h. */
static void return_node_follow(const struct cluster *c, struct resource_record *r)
{
    if (r->resource.state == RESOURCE_ONLINE &&
        (c->now_ms - r->resource.since_ms >= OUTCOME_MOVE_PROOF_MS || r->resource.fail_requested))
        r->return_to = 0;
}

/* Note how long a lost node may keep the resource frozen, with its locks:
 * rules/recovery/retry.h. */
static void lingering_follow(const struct cluster *c, struct resource *res, enum cause cause)
{
    if (resource_runs(resource_record(res)) &&
        (cause == CAUSE_NODE_LEASE_EXPIRED || cause == CAUSE_RECOVERED) &&
        res->lease_loss_action != LEASE_LOSS_STOP && res->unsuspendable == NULL)
        res->lingers_ms = c->now_ms + res->suspend_timeout_ms;
}

/* Keep `last_run` of an address only while the cluster has had that very address until a moment
 * ago, and without a rival. Its driver then uses it before the probe is over. */
static void handover_follow(const struct cluster *c, struct resource_record *r,
                            enum resource_state next)
{
    enum { HANDOVER_MS = 10000 };
    const struct resource *res = &r->resource;
    bool was_starting = res->state == RESOURCE_ONLINE_PENDING;

    if (strcmp(res->type, ADDRESS_TYPE) != 0)
        return;
    bool is_outdated =
        next == RESOURCE_ONLINE_PENDING &&
        (c->now_ms - res->since_ms > HANDOVER_MS || res->changed_index > res->operation);

    if (was_starting && next == RESOURCE_ONLINE)
        r->last_run = res->operation;
    else if (was_starting || is_outdated || next == RESOURCE_FAILED || res->in_force_count > 0 ||
             res->notice_warns)
        r->last_run = 0;
}

static void resource_move(struct cluster *c, struct resource_record *r, enum resource_state next,
                          enum cause cause, uint32_t code, const char *text)
{
    struct resource *res = &r->resource;
    enum resource_state from = res->state;
    enum plan plan = r->plan;

    INVARIANT(resource_may_enter(r, next, cause));
    retry_delay_follow(c, r);
    return_node_follow(c, r);
    timer_set(c, &r->proof, 0);
    lingering_follow(c, res, cause);
    handover_follow(c, r, next);
    if (next == RESOURCE_ONLINE_PENDING)
        clear_stale_secondary_flag(res);
    res->state = next;
    res->why = make_change_reason(c, cause);
    res->since_ms = c->now_ms;
    update_continue_flag(c, r, from);
    if (resource_is_pending(r))
        res->operation = c->index;
    if (next == RESOURCE_ONLINE_PENDING) {
        res->budget_ms = res->terminate_budget_ms;
        res->fenced_by_self = res->self_fencing != 0;
        record_disk_fencing_for_start(c, r);
    }
    /* A start takes over what runs. One that fails may not have got that far. */
    if (from == RESOURCE_ONLINE_PENDING && next == RESOURCE_ONLINE)
        r->may_run_manually = false;
    if (next == RESOURCE_ONLINE_PENDING || next == RESOURCE_OFFLINE)
        r->was_probed = cause == CAUSE_PROBE;
    /* Clear the marks that the handler or an operator has set when the resource stops or fails. */
    if (next != RESOURCE_ONLINE)
        res->fail_requested = res->embedded_failure = false;
    /* On a lost node the resource may run on, with the settings that are forgotten below. */
    forget_preserved_claim(r);
    if (res->in_force_count > 0 && (cause == CAUSE_NODE_LEASE_EXPIRED || cause == CAUSE_RECOVERED))
        preserve_running_claim(r);
    if (!resource_runs(r)) {
        res->terminate = false;
        running_values_clear(res);
        free(res->obstacle);
        free(res->notice);
        free(res->unsuspendable);
        res->obstacle = res->notice = res->unsuspendable = NULL;
        res->notice_warns = false;
        job_on_resource_stopped(c, r);
    }
    state_paths_on_state_change(r, from);
    if (next == RESOURCE_ONLINE && from == RESOURCE_ONLINE_PENDING)
        data_places_on_online(r);
    role_on_state_change(res, from);
    guest_set_released(c, r, false);
    /* A plan is done once its state is reached. */
    if (!resource_runs(r))
        r->plan &= ~(unsigned)PLAN_STOP;
    else if (next == RESOURCE_ONLINE && r->plan == PLAN_START)
        r->plan = PLAN_NONE;
    if (!resource_is_pending(r)) {
        resource_set_text(res, text);
        res->status_code = code;
    }
    if (resource_runs(r)) /* The resource was started: a cold start no longer
                           * holds its group back. */
        group_release_hold(c, group_record(res->group));
    digest_touch(c, &r->tracked);
    struct event e = resource_event(r, from, cause);
    event_record(c, &e);
    locks_on_state_change(c, r, plan);
    cluster_maintenance_apply(c, res);
    down_in_maintenance_follow(c, r, plan);
    group_touch(c, group_record(res->group), cause);
}

void resource_enter(struct cluster *c, struct resource_record *r, enum resource_state next,
                    enum cause cause)
{
    INVARIANT(next != RESOURCE_FAILED);
    resource_move(c, r, next, cause, 0, NULL);
}

void resource_enter_reported(struct cluster *c, struct resource_record *r, enum resource_state next,
                             uint32_t code, const char *text)
{
    INVARIANT(resource_is_pending(r) && (next == RESOURCE_ONLINE || next == RESOURCE_OFFLINE));
    resource_move(c, r, next, CAUSE_REPORTED, code, text);
}

void acknowledge_lost_state(struct cluster *c, struct resource_record *r)
{
    if (!resource_lost_saved_state(&r->resource))
        return;
    r->resource.status_code = 0;
    resource_note(c, r, CAUSE_REQUESTED_ONLINE);
}

void resource_enter_failed(struct cluster *c, struct resource_record *r, enum cause cause,
                           uint32_t code, const char *text)
{
    resource_move(c, r, RESOURCE_FAILED, cause, code, text);
}

void resource_enter_outcome(struct cluster *c, struct resource_record *r, enum cause cause,
                            uint32_t code, const char *text)
{
    INVARIANT(cause == CAUSE_STAYED_ONLINE || cause == CAUSE_ENDED_ITSELF);
    resource_move(c, r, cause == CAUSE_STAYED_ONLINE ? RESOURCE_ONLINE : RESOURCE_OFFLINE, cause,
                  code, text);
}

void resource_note(struct cluster *c, struct resource_record *r, enum cause cause)
{
    resource_note_text(c, r, cause, NULL);
}

void resource_note_text(struct cluster *c, struct resource_record *r, enum cause cause,
                        const char *text)
{
    struct event e = resource_event(r, r->resource.state, cause);

    if (text != NULL) {
        e.code = 0;
        e.text = (char *)(uintptr_t)text;
    }
    digest_touch(c, &r->tracked);
    event_record(c, &e);
}

/* ----------------------------------------------------------------- groups */

void group_touch(struct cluster *c, struct group_record *g, enum cause cause)
{
    g->touched_cause = cause;
    digest_touch(c, &g->tracked);
    if (g->touched || g->group.copies != 0) /* A set has nothing to settle. */
        return;
    g->touched = true;
    g->next_touched = NULL;
    if (c->touched == NULL)
        c->touched = g;
    else
        c->touched_last->next_touched = g;
    c->touched_last = g;
}

/* Fill in the parts that every event of a group has. Name the operation only while it runs. */
static struct event group_event(const struct group_record *g, enum group_state from,
                                enum cause cause)
{
    const struct operation *op = &g->group.operation;

    return (struct event){.object = OBJECT_GROUP,
                          .id = g->group.id,
                          .name = g->group.name,
                          .node = g->group.owner,
                          .from = from,
                          .to = g->group.state,
                          .cause = cause,
                          .about = event_about(g, cause),
                          .operation = operation_runs(op) ? op->id : 0,
                          .by = step_author(&g->group, cause)};
}

void group_note_owner(struct cluster *c, struct group_record *g, enum cause cause, const char *text)
{
    struct event e = group_event(g, g->group.state, cause);
    char *copy = xstrdup(text);

    INVARIANT(g->group.placement.chosen == g->group.owner);
    digest_touch(c, &g->tracked);
    e.text = copy;
    e.candidates = g->group.placement.candidates;
    e.candidate_count = g->group.placement.candidate_count;
    event_record(c, &e);
    free(copy);
}

void record_no_node_event(struct cluster *c, struct group_record *g)
{
    struct event e = group_event(g, g->group.state, CAUSE_NO_OTHER_NODE);

    e.candidates = g->group.nowhere.candidates;
    e.candidate_count = g->group.nowhere.candidate_count;
    event_record(c, &e);
}

void group_note(struct cluster *c, struct group_record *g, enum cause cause, const char *text)
{
    struct event e = group_event(g, g->group.state, cause);
    char *copy = xstrdup(text);

    digest_touch(c, &g->tracked);
    e.text = copy;
    event_record(c, &e);
    free(copy);
}

/* Account for a group that was settled. A group is touched whenever what it runs, wants or is doing
 * changes. Each touched group is settled and then passed to this function. Only facts that other
 * groups need within the same command are recorded earlier: group_book() records a new owner,
 * operation_set_target() a target, and capacity_take_for_start() the capacity that is taken. */
static void group_account(struct cluster *c, struct group_record *g)
{
    update_preempted_flag(c, g);
    refusals_update_expiry(c, g);
    account_update(c, g);
    if (g->group.operation.kind == OPERATION_NONE)
        placement_forget(c, g);
}

void group_note_operation(struct cluster *c, struct group_record *g, const struct operation *op,
                          enum cause cause, uint32_t code)
{
    struct event e = group_event(g, g->group.state, cause);

    INVARIANT(op->kind != OPERATION_NONE && op->id != 0);
    digest_touch(c, &g->tracked);
    e.operation = op->id;
    if (cause == op->wait || cause == CAUSE_OPERATION_ENDED)
        e.by = op->by;
    e.code = code;
    event_record(c, &e);
}

/* Each state and each operation leaves an event when it begins and when it ends. An operation does
 * so even if the state does not change, as when the group was already Pending. So a client that
 * follows one operation always finds the event of its end, with its code. */
void group_update_state(struct cluster *c, struct group_record *g)
{
    enum group_state from = g->group.state;
    enum group_state next = group_state_of(g);
    uint64_t id = g->group.operation.id;
    struct event e;

    if (g->group.copies == 0)
        group_account(c, g);
    preemption_ban_review(c, g, next);
    if (next == from && id == g->shown_operation) {
        g->ended_code = 0; /* Left by an operation that began and ended without a change. */
        return;
    }
    if (next != from) {
        group_set_state(c, g, next);
        g->group.since_ms = c->now_ms;
        g->group.why = make_change_reason(c, g->touched_cause);
    }
    digest_touch(c, &g->tracked);
    e = group_event(g, from, g->touched_cause);
    if (id == 0 && g->shown_operation != 0) {
        e.operation = g->shown_operation;
        e.code = g->ended_code;
        e.by = g->ended_index == c->index && e.code == 0 ? g->ended_by : NULL;
    }
    event_record(c, &e);
    INVARIANT(id == 0 || g->shown_operation == 0 || g->shown_operation == id);
    g->shown_operation = id;
    g->ended_code = 0;
}

bool operation_runs(const struct operation *op)
{
    return op->kind != OPERATION_NONE && !op->queued;
}

/* ------------------------------------------------------------------ marks */

void operation_clear(struct group_record *g)
{
    INVARIANT((g->waiter.state != WAITER_NONE) ==
              (g->group.operation.queued && g->group.copies == 0));
    if (g->waiter.state != WAITER_NONE)
        queue_remove_group(g);
    if (operation_runs(&g->group.operation))
        move_check_on_operation_end(g);
    g->ended_by = g->group.operation.by;
    g->ended_index = g->cluster->index;
    free(g->group.operation.instructions);
    memset(&g->group.operation, 0, sizeof g->group.operation);
}

void group_release_hold(struct cluster *c, struct group_record *g)
{
    if (g->group.held == CAUSE_NONE)
        return;
    g->group.held = CAUSE_NONE;
    digest_touch(c, &g->tracked);
}

/* Clear the group's `preempted` mark as soon as its start begins. If the start fails, the recovery
 * policy decides, and the group does not wait in the queue for ever. */
void update_preempted_flag(struct cluster *c, struct group_record *g)
{
    const struct operation *op = &g->group.operation;
    bool going = op->kind == OPERATION_OFFLINE && op->cause == CAUSE_PREEMPTED;
    bool back = operation_runs(op) || group_runs(g) || op->cause == CAUSE_REQUESTED_ONLINE;

    if (!g->group.preempted || going || (!back && group_is_wanted(g)))
        return;
    g->group.preempted = false;
    digest_touch(c, &g->tracked);
}

void log_lag_forget(struct node_record *n)
{
    n->node.log = LOG_CURRENT;
    n->node.disk_low = false;
}

void assign_fencing_token(struct cluster *c, struct group_record *g)
{
    uint64_t epoch = c->epoch - 1;

    g->group.token = epoch << TOKEN_INDEX_BITS | c->index;
    digest_touch(c, &g->tracked);
}
