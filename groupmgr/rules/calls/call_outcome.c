#include "groupmgr/rules/calls/call_outcome.h"

#include <stdlib.h>

#include "groupmgr/alternatives.h"
#include "groupmgr/double_run.h"
#include "groupmgr/rules/calls/call_watch.h"
#include "groupmgr/rules/calls/stop_proof.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/recovery/terminate_budget.h"
#include "groupmgr/rules/sets/seats.h"
#include "groupmgr/rules/sets/set_operation.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/set_state.h"
#include "groupmgr/state/cluster_stop.h"
#include "groupmgr/state/outcome_store.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/transition.h"

/* Open outcomes of one group. Calls that change nothing could otherwise pile up while the group
 * waits, for fencing say. */
enum { OPEN_OF_GROUP_MAX = 16 };

/* ----------------------------------------------------------------- events */

static void follow_resource(struct outcome_record *o, const struct resource *r,
                            const struct event *e)
{
    if (o->phase == CALL_WAITS)
        return;
    if (e->cause == CAUSE_WAS_STOPPING && resource_stops_for_call(o, r, e->node))
        outcome_keep_fault(o, FAULT_STOP, r, e->node, e->code, e->text);
    if (e->from == e->to || is_drain(&o->outcome))
        return;
    /* Only below KEPT_INSTRUCTIONS_LEVEL does the call's stop get the cause of a failover. */
    if (o->instructed && o->stopping && r->id == o->outcome.resource &&
        e->to == RESOURCE_OFFLINE_PENDING && e->cause == CAUSE_FAILOVER)
        outcome_keep_fault(o, FAULT_STOP, r, e->node, ERROR_OPERATION_ABORTED,
                           "a failover of its group stopped it without the instruction");
    if (o->forced && r->id == o->outcome.resource && e->cause == CAUSE_REPORTED)
        o->terminated |= e->to == RESOURCE_OFFLINE;
    else if (e->to == RESOURCE_FAILED)
        outcome_keep_fault(o, FAULT_FAILED, r, e->node, e->code, e->text);
    else if (e->cause == CAUSE_STAYED_ONLINE && e->to == RESOURCE_ONLINE && e->code != 0)
        outcome_keep_fault(o, FAULT_STAYED, r, e->node, e->code, e->text);
    else if (e->cause == CAUSE_ENDED_ITSELF && !asks_offline(&o->outcome))
        outcome_keep_fault(o, FAULT_ENDED, r, e->node, 0, e->text);
    else if (cause_ends_lives(e->cause) && !o->lost && !o->lost_part) {
        o->lost = true;
        o->lost_part = o->phase == CALL_RUNS && o->outcome.group != r->group->id;
        o->outcome.cause = e->cause;
        o->outcome.owner = e->node;
    }
}

/* An operation's id is the index of its command. So an operation that a timer begins just before a
 * call has the call's id, too. Return whether `e` says that the call has replaced such a one.
 * COMPAT(level 4): the call is taken for cancelled. */
static bool ends_namesake(const struct cluster *c, const struct event *e)
{
    return c->level >= PROVED_STOPS_LEVEL && e->index == e->operation && e->code == ERROR_CANCELLED;
}

static void follow_group(const struct cluster *c, struct outcome_record *o, const struct event *e)
{
    if (e->operation != o->outcome.id || is_drain(&o->outcome) || ends_namesake(c, e))
        return;
    o->last.code = e->code;
    o->last.node = e->node;
    o->last.cause = e->cause;
    o->last.gives_way = event_gives_way(e);
    o->last.has_moved |= e->cause == CAUSE_REQUESTED_MOVE;
}

/* Note where the call's operation, or a recovery after it, has finished. A drain or a queued move
 * may begin to stop the group within the same command. */
static void follow_rest(struct outcome_record *o, const struct event *e, unsigned position)
{
    if (e->from == GROUP_PENDING && e->to != GROUP_PENDING &&
        (e->operation == o->outcome.id || (o->phase == CALL_SETTLES && o->rest.owner == 0)))
        o->rest = (struct group_moment){position, (enum group_state)e->to, e->node};
}

/* A drain is aborted if its node is lost while it still has groups. */
static void follow_drained_node(struct outcome_record *o, const struct event *e)
{
    if (e->id != o->outcome.source || o->phase != CALL_RUNS)
        return;
    if (e->cause == CAUSE_DRAIN_COMPLETED || e->cause == CAUSE_DRAIN_FAILED) {
        o->phase = CALL_SETTLES;
        o->outcome.cause = e->cause;
    } else if (cause_ends_lives(e->cause) || e->cause == CAUSE_RESUMED) {
        o->lost = true;
        o->outcome.cause = e->cause;
    }
}

static void follow_event(struct cluster *c, unsigned position)
{
    const struct event *e = cluster_change(c, position);
    const struct resource *r = e->object == OBJECT_RESOURCE ? cluster_resource(c, e->id) : NULL;
    const struct group *g = e->object == OBJECT_GROUP ? cluster_group(c, e->id) : NULL;
    struct outcome_record *o;

    if (r != NULL)
        g = r->group;
    if (g == NULL && (e->object == OBJECT_GROUP || e->object == OBJECT_NODE)) {
        /* The group was deleted, or the event is one of a node. */
        for (o = outcomes_of_group(c, e->object == OBJECT_GROUP ? e->id : 0); o != NULL;
             o = o->next_of_group) {
            outcome_note(c, o);
            if (is_drain(&o->outcome))
                follow_drained_node(o, e);
            else
                follow_group(c, o, e);
        }
    }
    /* A drain may have waited for this group until it was deleted or moved on. */
    if (e->object == OBJECT_GROUP)
        for (o = outcomes_of_group(c, 0); o != NULL; o = o->next_of_group)
            outcome_note(c, o);
    for (o = g != NULL ? outcome_next_watching(c, g, NULL) : NULL; o != NULL;
         o = outcome_next_watching(c, g, o)) {
        outcome_note(c, o);
        if (r != NULL) {
            follow_resource(o, r, e);
        } else if (g->id == o->outcome.group) {
            follow_group(c, o, e);
            follow_rest(o, e, position);
        }
    }
}

/* -------------------------------------------------------------- decisions */

/* Give `o` its result. A fault that nothing fixes comes before any other result, except that of a
 * lost owner. */
static void decide(struct cluster *c, struct outcome_record *record, enum outcome_result result,
                   uint32_t code)
{
    struct outcome *o = &record->outcome;

    if (o->fault.kind >= FAULT_STOP && !record->lost) {
        result = OUTCOME_FAILED;
        code = o->fault.code;
    }
    if (result == OUTCOME_DONE) {
        free(o->fault.resource);
        free(o->fault.text);
        o->fault = (struct outcome_fault){0};
    }
    assert((code == 0) == (result == OUTCOME_DONE));
    o->result = result;
    o->code = code;
    o->decided_ms = c->now_ms;
    if (result != OUTCOME_DONE || o->ended_ms == 0)
        o->ended_ms = c->now_ms;
    record->proof_ms = 0;
}

static bool is_on_right_node(const struct outcome *o)
{
    return (o->target == 0 || o->owner == o->target) && o->owner != o->source;
}

/* Fail `o`, which has not reached what it asked for. */
static void decide_failed(struct cluster *c, struct outcome_record *o)
{
    uint32_t code =
        is_on_right_node(&o->outcome) ? ERROR_RESOURCE_FAILED : ERROR_HOST_NODE_NOT_AVAILABLE;

    decide(c, o, OUTCOME_FAILED,
           o->outcome.fault.kind != FAULT_NONE ? o->outcome.fault.code : code);
}

/* Decide `o` by what was seen so far, since its group goes on to something else. */
static void decide_early(struct cluster *c, struct outcome_record *o)
{
    bool is_for_set = c->level >= SET_OPERATION_LEVEL && o->outcome.owner == 0;
    bool is_unfinished = is_for_set && o->outcome.ended_ms == 0;
    bool is_unknown = o->in_doubt && o->outcome.fault.kind == FAULT_NONE && o->rest.owner == 0;

    if (is_unfinished || is_unknown)
        decide(c, o, OUTCOME_ABORTED, ERROR_OPERATION_ABORTED);
    else if (!o->in_doubt && (is_for_set || is_on_right_node(&o->outcome)))
        decide(c, o, OUTCOME_DONE, 0);
    else
        decide_failed(c, o);
}

/* The call's operation has ended in this command. */
static void follow_end(struct cluster *c, struct outcome_record *o)
{
    uint32_t code = o->last.code;

    /* Another operation has moved the group while the call waited, and without its instructions. */
    if (code == 0 && o->instructed && o->outcome.call == COMMAND_GROUP_MOVE &&
        o->phase == CALL_WAITS && !o->last.has_moved && o->last.node != o->outcome.owner)
        code = ERROR_OPERATION_ABORTED;
    o->phase = CALL_SETTLES;
    if (o->lost_part && code == 0) {
        o->lost = true;
        decide(c, o, OUTCOME_ABORTED, ERROR_OPERATION_ABORTED);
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
        decide(c, o, OUTCOME_ABORTED, code);
    else if (code == ERROR_CANCELLED)
        decide(c, o, OUTCOME_CANCELLED, code);
    else if (code != 0)
        decide(c, o, OUTCOME_FAILED, code);
}

/* Return whether the cluster is about to start or stop something of `g` that matters to `o`. */
static bool is_on_its_way(const struct outcome *o, const struct group_record *g)
{
    if (!group_rests(g))
        return true;
    if (is_drain(o) && group_is_queued_for_provider(g))
        return group_providers_are_coming(&g->group);
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        const struct resource *r = g->group.resources[i];

        if ((r->restart_at_ms != 0 || (resource_record(r)->plan & PLAN_START) != 0) &&
            outcome_is_about(o, r))
            return true;
    }
    return false;
}

/* Return whether the call `o` for a set must wait for this member. */
static bool member_is_awaited(const struct outcome *o, const struct group_record *m)
{
    if (is_on_its_way(o, m))
        return true;
    if (!asks_online(o))
        return asks_offline(o) && group_has_unconfirmed(m);
    if (!m->group.operation.queued || !group_possible_on(m, m->owner))
        return m->group.start_at_ms != 0;
    return member_start_is_awaited(m);
}

/* Like is_on_its_way(), for any group. */
static bool is_awaited(const struct outcome *o, const struct group_record *g)
{
    for (unsigned i = 0; i < g->group.member_count; i++)
        if (member_is_awaited(o, group_record(g->group.members[i])))
            return true;
    return is_on_its_way(o, g);
}

/* Return whether `r`, or a copy of it, is being terminated. */
static bool is_terminating(const struct resource *r)
{
    for (unsigned i = 0; i < r->group->member_count; i++)
        if (resource_copy_in(r, r->group->members[i])->terminate)
            return true;
    return r->terminate;
}

/* Return whether `o` is an online that has rightly not started `r`: cluster_stop.h, unused.h. */
static bool is_left_out(const struct outcome *o, const struct resource *r)
{
    if (resource_is_unused(r))
        return true;
    return asks_online(o) && (o->resource == 0 || !resource_is_desired(r)) &&
           resource_is_left_offline(r);
}

static bool set_is_as_asked(const struct outcome *o, const struct group *set)
{
    enum resource_state asked = asks_offline(o) ? RESOURCE_OFFLINE : RESOURCE_ONLINE;
    unsigned reached = 0, restarted = 0;

    for (unsigned i = 0; i < set->member_count; i++) {
        const struct group *m = set->members[i];
        bool all = asks_offline(o) || m->state != GROUP_OFFLINE, touched = false;

        for (unsigned k = 0; k < m->resource_count; k++) {
            const struct resource *r = m->resources[k];

            all &= r->original->id > o->id || !outcome_is_about(o, r) || r->state == asked ||
                   is_left_out(o, r);
            touched |= r->operation >= o->id && m->spare == CAUSE_NONE;
        }
        reached += all;
        restarted += touched;
    }
    if (asks_offline(o))
        return reached == set->member_count;
    return reached > 0 && reached >= (asks_online(o) ? set_census(set).expected : restarted);
}

static enum resource_state state_at(const struct resource *r, const struct group_moment *at)
{
    const struct cluster *c = group_record(r->group)->cluster;

    for (unsigned i = at->position; r->why.index == c->index && i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);

        if (e->object == OBJECT_RESOURCE && e->id == r->id)
            return (enum resource_state)e->from;
    }
    return r->state;
}

static bool is_as_asked(const struct outcome *o, const struct group_record *g,
                        const struct group_moment *at)
{
    enum resource_state asked = asks_offline(o) ? RESOURCE_OFFLINE : RESOURCE_ONLINE;

    if (group_is_set(&g->group))
        return set_is_as_asked(o, &g->group);
    if (!is_on_right_node(o))
        return false;
    if (at->state == (asks_offline(o) ? GROUP_OFFLINE : GROUP_ONLINE))
        return true;
    if (o->call == COMMAND_GROUP_MOVE) {
        const struct resource *faulty = cluster_resource_by_name(g->cluster, o->fault.resource);

        return at->state != GROUP_FAILED && (faulty == NULL || state_at(faulty, at) == asked);
    }
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        const struct resource *r = g->group.resources[i];

        /* A resource that was created after the call is not started by it. */
        if (resource_definition(r)->id < o->id && outcome_is_about(o, r) &&
            state_at(r, at) != asked && !is_left_out(o, r))
            return false;
    }
    const struct resource *named = cluster_resource(g->cluster, o->resource);

    return asks_offline(o) || at->state != GROUP_OFFLINE ||
           (named != NULL && resource_is_unused(named));
}

/* Note whether `g` is as `o` has asked. Once it was, only a fault changes that: a resource that is
 * moved into the group does not. */
static void compare(struct outcome_record *o, const struct group_record *g,
                    const struct group_moment *at)
{
    o->outcome.owner = at->owner;
    o->outcome.state = at->state;
    if (o->in_doubt || o->outcome.ended_ms == 0)
        o->in_doubt = !o->terminated && !is_as_asked(&o->outcome, g, at);
}

/* Check a call whose operation has finished. */
static void look_settling(struct cluster *c, struct outcome_record *o, const struct group_record *g)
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
            compare(o, g, &o->rest);
        decide_early(c, o);
        return;
    } else if (is_awaited(&o->outcome, g)) {
        o->outcome.ended_ms = 0;
        return;
    }
    o->outcome.owner = g->group.owner;
    if (asks_offline(&o->outcome) && call_unconfirmed(c, &o->outcome) != NULL) {
        o->in_doubt |= c->level >= PROVED_STOPS_LEVEL; /* A following call must not make it done. */
        return;
    }
    compare(o, g, &(struct group_moment){cluster_change_count(c), g->group.state, g->group.owner});
    if (o->outcome.ended_ms == 0)
        o->outcome.ended_ms = c->now_ms;
    /* A service on the wrong node is proved, too: the failure will say that it runs there. */
    if (o->proof_ms != 0 && !(group_is_set(&g->group) && o->in_doubt) &&
        (r != NULL ? r->state != RESOURCE_FAILED : g->group.state != GROUP_FAILED))
        return;
    if (o->in_doubt)
        decide_failed(c, o);
    else
        decide(c, o, OUTCOME_DONE, 0);
}

/* COMPAT(level 4): a set has no operation, so its call is decided by its members alone. */
static void set_decide(struct cluster *c, struct outcome_record *o)
{
    const struct outcome_fault *fault = &o->outcome.fault;

    if (o->outcome.cause == CAUSE_NONE)
        o->outcome.cause = CAUSE_OPERATION_ENDED;
    if (o->lost || o->outcome.ended_ms == 0)
        decide(c, o, OUTCOME_ABORTED, ERROR_OPERATION_ABORTED);
    else if (!o->in_doubt)
        decide(c, o, OUTCOME_DONE, 0);
    else
        decide(c, o, OUTCOME_FAILED,
               fault->kind != FAULT_NONE ? fault->code : ERROR_HOST_NODE_NOT_AVAILABLE);
}

/* COMPAT(level 4): see set_decide(). */
static void look_at_set(struct cluster *c, struct outcome_record *o, const struct group *set)
{
    o->outcome.state = set->state;
    if (!o->lost && is_awaited(&o->outcome, group_record(set))) {
        o->outcome.ended_ms = 0;
        return;
    }
    if (o->in_doubt || o->outcome.ended_ms == 0)
        o->in_doubt = !set_is_as_asked(&o->outcome, set);
    if (o->outcome.ended_ms == 0)
        o->outcome.ended_ms = c->now_ms;
    if (o->lost || o->in_doubt || o->proof_ms == 0)
        set_decide(c, o);
}

/* Return whether `op` is the operation of the call `o`. A start that the cluster has queued on its
 * own may have the same id. COMPAT(level 4): the call waits for that start. */
static bool is_own(const struct cluster *c, const struct outcome_record *o,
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
                !outcome_is_about(&o->outcome, r))
                continue;
            o->lost = true;
            o->outcome.cause = r->why.cause;
            o->outcome.owner = one->group.owner;
        }
}

static void look_at_call(struct cluster *c, struct outcome_record *o)
{
    const struct group_record *g = find_group(c, o->outcome.group);
    const struct resource_record *r = find_resource(c, o->outcome.resource);
    const struct operation *op = NULL;

    if (g != NULL && group_is_set(&g->group) && c->level < SET_OPERATION_LEVEL) {
        look_at_set(c, o, &g->group);
        return;
    }
    if (r != NULL && (r->plan & PLAN_STOP) == 0 && !group_is_set(r->resource.group))
        o->stopping = false;
    if (g != NULL) {
        o->outcome.state = g->group.state;
        op = is_own(c, o, &g->group.next) ? &g->group.next : &g->group.operation;
    }
    if (o->phase != CALL_SETTLES && op != NULL && is_own(c, o, op)) {
        if (!op->queued && (o->phase == CALL_WAITS || op->id == c->index))
            outcome_check_begun_stops(c, o);
        o->phase = op->queued ? CALL_WAITS : CALL_RUNS;
        return;
    }
    if (o->phase != CALL_SETTLES)
        follow_end(c, o);
    if (o->outcome.result != OUTCOME_OPEN)
        return;
    if (g != NULL && !o->lost && asks_offline(&o->outcome))
        note_continuing_copy(o, g);
    if (o->lost)
        decide(c, o, OUTCOME_ABORTED, ERROR_OPERATION_ABORTED);
    else if (g == NULL)
        decide_early(c, o);
    else
        look_settling(c, o, g);
}

/* Find a resource of `g`, which is at rest, that should run and does not. */
static const struct resource *find_missing(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];

        if ((r->state == RESOURCE_FAILED || g->state == GROUP_OFFLINE) && !r->maintenance &&
            resource_is_wanted(resource_record(r)))
            return r;
    }
    return NULL;
}

/* Fail the drain `o` if `g` is down. Returns whether it has done so. */
static bool fail_if_down(struct cluster *c, struct outcome_record *o, const struct group *g)
{
    const struct resource *r = find_missing(g);

    if (r == NULL)
        return false;
    outcome_keep_fault(o, FAULT_FAILED, r, g->owner, r->status_code,
                       r->state == RESOURCE_FAILED ? r->status_text
                       : g->preempted              ? "its group was preempted"
                                                   : "it was not started");
    decide(c, o, OUTCOME_FAILED, o->outcome.fault.code);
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
static bool fail_for_outage(struct cluster *c, struct outcome_record *o,
                            const struct node_record *n)
{
    for (unsigned i = 0; i < n->drained.count; i++)
        if (n->drained.groups[i]->drained_online &&
            fail_if_down(c, o, &n->drained.groups[i]->group))
            return true;
    for (const struct group_record *g = c->groups; g != NULL; g = g->next)
        if (was_interrupted(&o->outcome, g) && fail_if_down(c, o, &g->group))
            return true;
    return false;
}

/* A drain is done when its node is empty, and the groups that it has stopped run again. */
static void look_at_drain(struct cluster *c, struct outcome_record *o)
{
    const struct node_record *n = find_node(c, o->outcome.source);

    if (o->lost || (n == NULL && o->phase == CALL_RUNS)) {
        o->lost = o->outcome.cause != CAUSE_RESUMED;
        decide(c, o, o->lost ? OUTCOME_ABORTED : OUTCOME_CANCELLED,
               o->lost ? ERROR_OPERATION_ABORTED : ERROR_CANCELLED);
        return;
    }
    if (o->phase == CALL_RUNS)
        return;
    if (o->outcome.cause == CAUSE_DRAIN_FAILED) {
        decide(c, o, OUTCOME_FAILED, ERROR_OPERATION_ABORTED);
        return;
    }
    /* The groups that were created last tend to arrive last. */
    for (unsigned i = n != NULL ? n->drained.count : 0; i-- > 0;) {
        const struct group_record *g = n->drained.groups[i];

        if (drain_has_moved(&o->outcome, &g->group) && is_on_its_way(&o->outcome, g)) {
            o->outcome.ended_ms = 0;
            return;
        }
    }
    for (const struct group_record *g = c->groups; g != NULL; g = g->next) {
        if (was_interrupted(&o->outcome, g) && is_on_its_way(&o->outcome, g)) {
            o->outcome.ended_ms = 0;
            return;
        }
    }
    if (n != NULL && fail_for_outage(c, o, n))
        return;
    if (o->outcome.ended_ms == 0)
        o->outcome.ended_ms = c->now_ms;
    if (o->proof_ms == 0)
        decide(c, o, OUTCOME_DONE, 0);
}

/* Note the outcomes that may be decided without an event of their own group: those whose proof has
 * finished, and with `all`, every one whose operation has finished. */
static void note_settling(struct cluster *c, bool all)
{
    uint64_t now_ms = cluster_call_ms(c);
    struct outcome_record *o;

    DL_FOREACH(c->outcomes->open, o)
    {
        bool proved = o->proof_ms != 0 && o->proof_ms <= now_ms;

        if (proved)
            o->proof_ms = 0;
        if (proved || (all && o->phase == CALL_SETTLES))
            outcome_note(c, o);
    }
}

/* A call for a set also waits for the delayed starts of members. Such a delay ends without an event
 * if nothing is left to start. */
static void note_sets(struct cluster *c)
{
    for (const struct group_record *set = c->sets; set != NULL; set = set->next)
        for (struct outcome_record *o = outcomes_of_group(c, set->group.id); o != NULL;
             o = o->next_of_group)
            outcome_note(c, o);
}

void outcomes_follow(struct cluster *c, unsigned first)
{
    struct outcome_store *store = c->outcomes;
    bool all = false, proofs = store->proof_ms != 0 && store->proof_ms <= cluster_call_ms(c);

    for (unsigned i = first; store->open != NULL && i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);

        follow_event(c, i);
        all |= e->object == OBJECT_NODE || e->object == OBJECT_CLUSTER ||
               e->command == COMMAND_RESOURCE_DELETE || e->command == COMMAND_RESOURCE_MOVE;
        /* An offline may wait for a lost dependent. */
        all |= c->level >= PROVED_STOPS_LEVEL &&
               (e->cause == CAUSE_ENDED || e->command == COMMAND_GROUP_UNDEPEND);
    }
    if (all || proofs)
        note_settling(c, all);
    if (store->open != NULL && c->command == COMMAND_PULSE)
        note_sets(c);
    while (store->noted != NULL) {
        struct outcome_record *o = store->noted;

        store->noted = o->next_noted;
        proofs |= o->proof_ms != 0 || store->proof_ms != 0;
        if (o->outcome.result == OUTCOME_OPEN)
            (is_drain(&o->outcome) ? look_at_drain : look_at_call)(c, o);
        o->noted = o->lost = o->terminated = false;
        memset(&o->last, 0, sizeof o->last);
        memset(&o->rest, 0, sizeof o->rest);
        outcome_update(c, o);
    }
    if (proofs)
        outcomes_renew_proof(c);
}

/* ------------------------------------------------------------------ calls */

/* Abort the oldest outcome of the group whose operation has finished, if too many are open. */
static void make_room(struct cluster *c, uint64_t group)
{
    struct outcome_record *oldest = NULL;
    unsigned count = 0;

    for (struct outcome_record *o = outcomes_of_group(c, group); o != NULL; o = o->next_of_group) {
        if (o->local)
            continue;
        count++;
        if (oldest == NULL && o->phase == CALL_SETTLES)
            oldest = o;
    }
    if (count < (group != 0 ? OPEN_OF_GROUP_MAX : 2 * NODES_MAX) || oldest == NULL)
        return;
    decide(c, oldest, OUTCOME_ABORTED, ERROR_OPERATION_ABORTED);
    outcome_note(c, oldest);
}

static struct outcome_record *open_record(struct cluster *c, const struct command *cmd,
                                          struct outcome *call, const char *name)
{
    struct outcome_record *o;

    make_room(c, call->group);
    call->id = c->index;
    call->call = cmd->kind;
    call->name = xstrdup(name);
    call->since_ms = c->now_ms;
    call->by = c->by;
    o = outcome_insert(c, call);
    o->phase = CALL_RUNS;
    outcome_note(c, o);
    return o;
}

/* Let an online that has found nothing to start wait for the proof of the call that has started it.
 */
static void proof_share(const struct cluster *c, struct outcome_record *o)
{
    for (const struct outcome_record *earlier = outcomes_of_group(c, o->outcome.group);
         earlier != o; earlier = earlier->next_of_group)
        if (!earlier->local && earlier->proof_ms > o->proof_ms)
            o->proof_ms = earlier->proof_ms;
}

/* COMPAT(level 4): a call for a set takes the place of earlier calls that asked for something else.
 */
static void open_for_set(struct cluster *c, struct outcome_record *o)
{
    o->phase = CALL_SETTLES;
    o->stopping = !asks_online(&o->outcome);
    for (struct outcome_record *earlier = outcomes_of_group(c, o->outcome.group); earlier != o;
         earlier = earlier->next_of_group) {
        if (earlier->outcome.result != OUTCOME_OPEN ||
            outcome_operation_kind(&earlier->outcome) == outcome_operation_kind(&o->outcome))
            continue;
        earlier->outcome.cause = CAUSE_CANCELLED;
        set_decide(c, earlier);
        outcome_note(c, earlier);
    }
}

static void open_for_group(struct cluster *c, const struct command *cmd, const struct group *g,
                           const struct resource *r)
{
    const struct operation *op = g->next.id == c->index ? &g->next : &g->operation;
    struct outcome call = {.group = g->id, .resource = r != NULL ? r->id : 0, .owner = g->owner};
    bool places = cmd->kind == COMMAND_GROUP_ONLINE || cmd->kind == COMMAND_GROUP_MOVE;
    struct outcome_record *o;

    if (places && cmd->operate.target != NULL)
        call.target = find_node_by_name(c, cmd->operate.target)->node.id;
    else if (cmd->kind == COMMAND_GROUP_MOVE && op->id == c->index)
        call.source = op->source;
    o = open_record(c, cmd, &call, g->name);
    o->forced = cmd->kind == COMMAND_RESOURCE_OFFLINE &&
                (cmd->operate.flags & RESOURCE_OFFLINE_FORCE_WITH_TERMINATION) != 0;
    o->instructed = cmd->operate.instructions.len > 0;
    c->outcomes->instructed_count += o->instructed;
    if (!group_is_set(g))
        o->stopping =
            asks_online(&call) ? operation_is_leaving(group_record(g)) : r != NULL && !o->forced;
    else if (c->level < SET_OPERATION_LEVEL)
        open_for_set(c, o);
    /* At lower levels a replica may lack the earlier call. */
    if (asks_online(&call) && op->id != c->index && c->level >= KEPT_OUTCOMES_LEVEL)
        proof_share(c, o);
    if (asks_offline(&call) && o->instructed)
        outcome_check_lost_resources(c, o, &cmd->operate.instructions);
}

void outcome_open(struct cluster *c, const struct command *cmd, uint32_t code)
{
    const struct resource *r;
    const struct node *n;

    if (code != 0 && code != ERROR_IO_PENDING && code != ERROR_CLUSTER_GROUP_QUEUED)
        return;
    switch (cmd->kind) {
    case COMMAND_GROUP_ONLINE:
    case COMMAND_GROUP_OFFLINE:
    case COMMAND_GROUP_MOVE:
        open_for_group(c, cmd, cluster_group_by_name(c, cmd->name), NULL);
        break;
    case COMMAND_RESOURCE_ONLINE:
    case COMMAND_RESOURCE_OFFLINE:
    case COMMAND_RESOURCE_RESTART:
        r = cluster_resource_by_name(c, cmd->name);
        open_for_group(c, cmd, r->group, r);
        break;
    case COMMAND_NODE_PAUSE:
        n = cluster_node_by_name(c, cmd->name);
        if (cmd->pause.drain)
            open_record(c, cmd, &(struct outcome){.source = n->id, .owner = n->id}, n->name);
        break;
    default:
        break;
    }
}
