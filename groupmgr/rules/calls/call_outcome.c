#include "groupmgr/rules/calls/call_outcome.h"

#include <stdlib.h>

#include "groupmgr/rules/calls/call_watch.h"
#include "groupmgr/rules/calls/stop_proof.h"
#include "groupmgr/sets.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/group_graph.h"

void outcome_decide(struct cluster *c, struct outcome_record *record, enum outcome_result result,
                    uint32_t code)
{
    struct outcome *o = &record->outcome;

    INVARIANT(o->result == OUTCOME_OPEN && result != OUTCOME_OPEN);
    if (o->fault.kind >= FAULT_STOP && !record->lost) {
        result = OUTCOME_FAILED;
        code = o->fault.code;
    }
    if (result == OUTCOME_DONE) {
        free(o->fault.resource);
        free(o->fault.text);
        o->fault = (struct outcome_fault){0};
    }
    INVARIANT((code == 0) == (result == OUTCOME_DONE));
    o->result = result;
    o->code = code;
    o->decided_ms = c->now_ms;
    if (result != OUTCOME_DONE || o->ended_ms == 0)
        o->ended_ms = c->now_ms;
    record->proof_ms = 0;
}

/* Fail `o`, which has not reached the requested state. */
static void decide_failed(struct cluster *c, struct outcome_record *o)
{
    uint32_t code = outcome_has_right_owner(&o->outcome) ? ERROR_RESOURCE_FAILED
                                                         : ERROR_HOST_NODE_NOT_AVAILABLE;

    outcome_decide(c, o, OUTCOME_FAILED,
                   o->outcome.fault.kind != FAULT_NONE ? o->outcome.fault.code : code);
}

/* Decide `o` by the events so far, since its group begins another operation. */
static void decide_early(struct cluster *c, struct outcome_record *o)
{
    bool is_for_set = c->level >= SET_OPERATION_LEVEL && o->outcome.owner == 0;
    bool is_unfinished = is_for_set && o->outcome.ended_ms == 0;
    bool is_unknown = o->in_doubt && o->outcome.fault.kind == FAULT_NONE && o->rest.owner == 0;

    if (is_unfinished || is_unknown)
        outcome_decide(c, o, OUTCOME_ABORTED, ERROR_OPERATION_ABORTED);
    else if (!o->in_doubt && (is_for_set || outcome_has_right_owner(&o->outcome)))
        outcome_decide(c, o, OUTCOME_DONE, 0);
    else
        decide_failed(c, o);
}

/* The call's operation has ended in this command. */
static void on_call_operation_finished(struct cluster *c, struct outcome_record *o)
{
    uint32_t code = o->last.code;

    /* Another operation has moved the group while the call waited, and without its instructions. */
    if (code == 0 && o->instructed && o->outcome.call == COMMAND_GROUP_MOVE &&
        o->phase == CALL_WAITS && !o->last.has_moved && o->last.node != o->outcome.owner)
        code = ERROR_OPERATION_ABORTED;
    o->phase = CALL_SETTLES;
    if (o->lost_part && code == 0) {
        o->lost = true;
        outcome_decide(c, o, OUTCOME_ABORTED, ERROR_OPERATION_ABORTED);
        return;
    }
    if (o->last.node != 0)
        o->outcome.owner = o->last.node;
    o->outcome.cause = o->last.cause != CAUSE_NONE ? o->last.cause : CAUSE_OPERATION_ENDED;
    /* An operation that finishes in this way has nothing Failed. Only a resource that has stopped
     * on its own may be missing. */
    o->in_doubt = o->last.gives_way || o->outcome.fault.kind == FAULT_ENDED;
    o->lost = code != 0 && cause_ends_lives(o->last.cause);
    /* A handler may report ERROR_OPERATION_ABORTED, too: that is a failure. */
    if (o->lost || (code == ERROR_OPERATION_ABORTED && o->outcome.fault.kind == FAULT_NONE))
        outcome_decide(c, o, OUTCOME_ABORTED, code);
    else if (code == ERROR_CANCELLED)
        outcome_decide(c, o, OUTCOME_CANCELLED, code);
    else if (code != 0)
        outcome_decide(c, o, OUTCOME_FAILED, code);
}

/* Return whether `r`, or a copy of it, is being terminated. */
static bool is_terminating(const struct resource *r)
{
    for (unsigned i = 0; i < r->group->member_count; i++)
        if (resource_copy_in(r, r->group->members[i])->terminate)
            return true;
    return r->terminate;
}

/* Record whether `g` has the state that `o` requested. Once it has, only a fault changes that: a
 * resource that is moved into the group does not. */
static void compare_with_request(struct outcome_record *o, const struct group_record *g,
                                 const struct group_moment *at)
{
    o->outcome.owner = at->owner;
    o->outcome.state = at->state;
    if (o->in_doubt || o->outcome.ended_ms == 0)
        o->in_doubt = !o->terminated && !outcome_group_is_as_requested(&o->outcome, g, at);
}

/* Check a call whose operation has finished. */
static void check_finished_call(struct cluster *c, struct outcome_record *o,
                                const struct group_record *g)
{
    const struct operation *other = &g->group.operation;
    const struct resource *r = cluster_resource(c, o->outcome.resource);
    bool recovers =
        operation_runs(other) && (other->cause == CAUSE_FAILOVER || other->cause == CAUSE_ELECTION);

    if (o->outcome.resource != 0 && (r == NULL || r->group != &g->group)) {
        decide_early(c, o);
        return;
    }
    if (o->forced && r != NULL) { /* Another operation may go on beside a termination. */
        if (is_terminating(r) && !o->terminated)
            return;
    } else if (operation_runs(other) && !recovers) {
        if (o->rest.owner != 0)
            compare_with_request(o, g, &o->rest);
        decide_early(c, o);
        return;
    } else if (outcome_awaits_group_or_set(&o->outcome, g)) {
        o->outcome.ended_ms = 0;
        return;
    }
    o->outcome.owner = g->group.owner;
    if (call_is_offline(&o->outcome) && call_unconfirmed_resource(c, &o->outcome) != NULL) {
        o->in_doubt |= c->level >= PROVED_STOPS_LEVEL; /* A following call must not make it done. */
        return;
    }
    compare_with_request(
        o, g, &(struct group_moment){cluster_change_count(c), g->group.state, g->group.owner});
    if (o->outcome.ended_ms == 0)
        o->outcome.ended_ms = c->now_ms;
    /* Wait for the proof on the wrong node, too: the failure will say that it runs there. */
    if (o->proof_ms != 0 && !(group_is_set(&g->group) && o->in_doubt) &&
        (r != NULL ? r->state != RESOURCE_FAILED : g->group.state != GROUP_FAILED))
        return;
    if (o->in_doubt)
        decide_failed(c, o);
    else
        outcome_decide(c, o, OUTCOME_DONE, 0);
}

void outcome_decide_for_set(struct cluster *c, struct outcome_record *o)
{
    const struct outcome_fault *fault = &o->outcome.fault;

    if (o->outcome.cause == CAUSE_NONE)
        o->outcome.cause = CAUSE_OPERATION_ENDED;
    if (o->lost || o->outcome.ended_ms == 0)
        outcome_decide(c, o, OUTCOME_ABORTED, ERROR_OPERATION_ABORTED);
    else if (!o->in_doubt)
        outcome_decide(c, o, OUTCOME_DONE, 0);
    else
        outcome_decide(c, o, OUTCOME_FAILED,
                       fault->kind != FAULT_NONE ? fault->code : ERROR_HOST_NODE_NOT_AVAILABLE);
}

/* COMPAT(level 4): see outcome_decide_for_set(). */
static void check_legacy_set_call(struct cluster *c, struct outcome_record *o,
                                  const struct group *set)
{
    o->outcome.state = set->state;
    if (!o->lost && outcome_awaits_group_or_set(&o->outcome, group_record(set))) {
        o->outcome.ended_ms = 0;
        return;
    }
    if (o->in_doubt || o->outcome.ended_ms == 0)
        o->in_doubt = !outcome_set_is_as_requested(&o->outcome, set);
    if (o->outcome.ended_ms == 0)
        o->outcome.ended_ms = c->now_ms;
    if (o->lost || o->in_doubt || o->proof_ms == 0)
        outcome_decide_for_set(c, o);
}

/* Return whether `op` is the operation of the call `o`. A start that the cluster has queued on its
 * own may have the same id. COMPAT(level 4): the call waits for that start. */
static bool is_operation_of_call(const struct cluster *c, const struct outcome_record *o,
                                 const struct operation *op)
{
    bool is_automatic = op->queued && op->kind == OPERATION_ONLINE &&
                        op->cause != CAUSE_REQUESTED_ONLINE && op->cause != CAUSE_REQUESTED_MOVE;

    return op->id == o->outcome.id && (!is_automatic || c->level < PROVED_STOPS_LEVEL);
}

/* An offline cannot reach a copy that runs on without a lease, even if its node was lost before. */
static void note_continuing_copy(struct outcome_record *o, const struct group_record *g)
{
    const struct group_record *one;

    for (unsigned i = 0; (one = group_instance(&g->group, i)) != NULL; i++)
        for (unsigned k = 0; k < one->group.resource_count; k++) {
            const struct resource *r = one->group.resources[k];

            if (!r->continues || !cause_ends_lives(r->why.cause) ||
                !outcome_depends_on(&o->outcome, r))
                continue;
            o->lost = true;
            o->outcome.cause = r->why.cause;
            o->outcome.owner = one->group.owner;
        }
}

static void check_group_call(struct cluster *c, struct outcome_record *o)
{
    const struct group_record *g = find_group(c, o->outcome.group);
    const struct resource_record *r = find_resource(c, o->outcome.resource);
    const struct operation *op = NULL;

    if (g != NULL && group_is_set(&g->group) && c->level < SET_OPERATION_LEVEL) {
        check_legacy_set_call(c, o, &g->group);
        return;
    }
    if (r != NULL && (r->plan & PLAN_STOP) == 0 && !group_is_set(r->resource.group))
        o->stopping = false;
    if (g != NULL) {
        o->outcome.state = g->group.state;
        op = is_operation_of_call(c, o, &g->group.next) ? &g->group.next : &g->group.operation;
    }
    if (o->phase != CALL_SETTLES && op != NULL && is_operation_of_call(c, o, op)) {
        if (!op->queued && (o->phase == CALL_WAITS || op->id == c->index))
            outcome_check_begun_stops(c, o);
        o->phase = op->queued ? CALL_WAITS : CALL_RUNS;
        return;
    }
    if (o->phase != CALL_SETTLES)
        on_call_operation_finished(c, o);
    if (o->outcome.result != OUTCOME_OPEN)
        return;
    if (g != NULL && !o->lost && call_is_offline(&o->outcome))
        note_continuing_copy(o, g);
    if (o->lost)
        outcome_decide(c, o, OUTCOME_ABORTED, ERROR_OPERATION_ABORTED);
    else if (g == NULL)
        decide_early(c, o);
    else
        check_finished_call(c, o, g);
}

/* Find a resource of `g`, which has nothing under way, that should run and does not. */
static const struct resource *find_resource_not_running(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];

        if ((r->state == RESOURCE_FAILED || g->state == GROUP_OFFLINE) && !r->maintenance &&
            resource_should_run(resource_record(r)))
            return r;
    }
    return NULL;
}

/* Fail the drain `o` if `g` is down. Returns whether it has done so. */
static bool fail_drain_if_group_down(struct cluster *c, struct outcome_record *o,
                                     const struct group *g)
{
    const struct resource *r = find_resource_not_running(g);

    if (r == NULL)
        return false;
    outcome_record_fault(o, FAULT_FAILED, r, g->owner, r->status_code,
                         r->state == RESOURCE_FAILED ? r->status_text
                         : g->preempted              ? "its group was preempted"
                                                     : "it was not started");
    outcome_decide(c, o, OUTCOME_FAILED, o->outcome.fault.code);
    return true;
}

/* The copies on the drained node are meant to stop. */
static bool was_interrupted(const struct outcome *o, const struct group_record *g)
{
    return g->interrupted >= o->id &&
           (g->group.set == NULL || (g->group.spare == CAUSE_NONE && g->group.owner != o->source));
}

/* Fail the drain `o` if a group that ran on `n`, or was interrupted, is down now. Returns whether
 * it has done so. */
static bool fail_drain_on_outage(struct cluster *c, struct outcome_record *o,
                                 const struct node_record *n)
{
    for (unsigned i = 0; i < n->drained.count; i++)
        if (n->drained.groups[i]->drained_online &&
            fail_drain_if_group_down(c, o, &n->drained.groups[i]->group))
            return true;
    for (const struct group_record *g = c->groups; g != NULL; g = g->next)
        if (was_interrupted(&o->outcome, g) && fail_drain_if_group_down(c, o, &g->group))
            return true;
    return false;
}

/* A drain is done when its node is empty, and the groups that it has stopped run again. */
static void check_drain_call(struct cluster *c, struct outcome_record *o)
{
    const struct node_record *n = find_node(c, o->outcome.source);

    if (o->lost || (n == NULL && o->phase == CALL_RUNS)) {
        o->lost = o->outcome.cause != CAUSE_RESUMED;
        outcome_decide(c, o, o->lost ? OUTCOME_ABORTED : OUTCOME_CANCELLED,
                       o->lost ? ERROR_OPERATION_ABORTED : ERROR_CANCELLED);
        return;
    }
    if (o->phase == CALL_RUNS)
        return;
    if (o->outcome.cause == CAUSE_DRAIN_FAILED) {
        outcome_decide(c, o, OUTCOME_FAILED, ERROR_OPERATION_ABORTED);
        return;
    }
    /* The groups that were created last tend to arrive last. */
    for (unsigned i = n != NULL ? n->drained.count : 0; i-- > 0;) {
        const struct group_record *g = n->drained.groups[i];

        if (drain_has_moved(&o->outcome, &g->group) && outcome_awaits_group(&o->outcome, g)) {
            o->outcome.ended_ms = 0;
            return;
        }
    }
    for (const struct group_record *g = c->groups; g != NULL; g = g->next) {
        if (was_interrupted(&o->outcome, g) && outcome_awaits_group(&o->outcome, g)) {
            o->outcome.ended_ms = 0;
            return;
        }
    }
    if (n != NULL && fail_drain_on_outage(c, o, n))
        return;
    if (o->outcome.ended_ms == 0)
        o->outcome.ended_ms = c->now_ms;
    if (o->proof_ms == 0)
        outcome_decide(c, o, OUTCOME_DONE, 0);
}

/* Schedule a check of the outcomes that may be decided without an event of their own group: those
 * whose proof has finished, and with `all`, every one whose operation has finished. */
static void schedule_finished_calls(struct cluster *c, bool all)
{
    uint64_t now_ms = cluster_call_ms(c);
    struct outcome_record *o;

    DL_FOREACH(c->outcomes->open, o)
    {
        bool proved = o->proof_ms != 0 && o->proof_ms <= now_ms;

        if (proved)
            o->proof_ms = 0;
        if (proved || (all && o->phase == CALL_SETTLES))
            outcome_schedule_check(c, o);
    }
}

/* A call for a set also waits for the delayed starts of members. Such a delay ends without an event
 * if nothing is left to start. */
static void schedule_set_calls(struct cluster *c)
{
    for (const struct group_record *set = c->sets; set != NULL; set = set->next)
        for (struct outcome_record *o = outcomes_of_group(c, set->group.id); o != NULL;
             o = o->next_of_group)
            outcome_schedule_check(c, o);
}

void outcomes_decide_due(struct cluster *c, unsigned first)
{
    struct outcome_store *store = c->outcomes;
    bool all = false, proofs = store->proof_ms != 0 && store->proof_ms <= cluster_call_ms(c);

    INVARIANT(c->touched == NULL);
    for (unsigned i = first; store->open != NULL && i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);

        outcomes_apply_event(c, i);
        all |= e->object == OBJECT_NODE || e->object == OBJECT_CLUSTER ||
               e->command == COMMAND_RESOURCE_DELETE || e->command == COMMAND_RESOURCE_MOVE;
        /* An offline may wait for a lost dependent. */
        all |= c->level >= PROVED_STOPS_LEVEL &&
               (e->cause == CAUSE_ENDED || e->command == COMMAND_GROUP_UNDEPEND);
    }
    if (all || proofs)
        schedule_finished_calls(c, all);
    if (store->open != NULL && c->command == COMMAND_PULSE)
        schedule_set_calls(c);
    while (store->noted != NULL) {
        struct outcome_record *o = store->noted;

        store->noted = o->next_noted;
        proofs |= o->proof_ms != 0 || store->proof_ms != 0;
        if (o->outcome.result == OUTCOME_OPEN)
            (is_drain(&o->outcome) ? check_drain_call : check_group_call)(c, o);
        o->noted = o->lost = o->terminated = false;
        memset(&o->last, 0, sizeof o->last);
        memset(&o->rest, 0, sizeof o->rest);
        outcome_update(c, o);
    }
    if (proofs)
        outcomes_update_proof_deadline(c);
}
