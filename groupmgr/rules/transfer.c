#include "groupmgr/rules/transfer.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "groupmgr/rules/calls/call_watch.h"
#include "groupmgr/rules/calls/queue.h"
#include "groupmgr/rules/dependency_order.h"
#include "groupmgr/rules/manual_starts.h"
#include "groupmgr/rules/placement/drain.h"
#include "groupmgr/rules/placement/failback.h"
#include "groupmgr/rules/placement/move_check.h"
#include "groupmgr/rules/placement/move_return.h"
#include "groupmgr/rules/placement/placement.h"
#include "groupmgr/rules/providers.h"
#include "groupmgr/rules/recovery/auto_start.h"
#include "groupmgr/rules/recovery/terminate_budget.h"
#include "groupmgr/rules/sets/election.h"
#include "groupmgr/rules/sets/set_operation.h"
#include "groupmgr/rules/unused.h"
#include "groupmgr/rules/wanted_state.h"
#include "groupmgr/state/access/authorship.h"
#include "groupmgr/state/access/preemption_ban.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/placement/affinity.h"
#include "groupmgr/state/placement/refused_nodes.h"
#include "groupmgr/state/placement/waiting.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/data_places.h"
#include "groupmgr/state/resources/set_state.h"
#include "groupmgr/state/transition.h"

/* ------------------------------------------------------------- operations */

/* Record the end of the group's operation if its beginning was recorded: clients may follow it. */
static void operation_tell_end(struct cluster *c, struct group_record *g, enum cause cause,
                               uint32_t code)
{
    const struct operation *op = &g->group.operation;

    if (g->shown_operation == op->id)
        group_note_operation(c, g, op, cause, code);
    g->shown_operation = 0;
}

void operation_drop(struct cluster *c, struct group_record *g, enum cause cause, uint32_t code)
{
    struct operation *next = &g->group.next;

    if (next->kind != OPERATION_NONE) {
        group_note_operation(c, g, next, cause, code);
        free(next->instructions);
        memset(next, 0, sizeof *next);
    }
    if (g->group.operation.kind == OPERATION_NONE)
        return;
    /* A spare can start in place of a member, but nothing else can stop as the call has asked. */
    if (member_runs_set_operation(g) && g->group.operation.kind != OPERATION_ONLINE)
        record_member_left_set_call(c, g, cause);
    operation_tell_end(c, g, cause, code);
    operation_clear(g);
    desired_commit(c, g);
    digest_touch(c, &g->tracked);
}

void operation_begin(struct cluster *c, struct group_record *g, enum operation_kind kind,
                     enum cause cause)
{
    if (g->group.operation.queued)
        queue_set_aside(g);
    else if (operation_runs(&g->group.operation))
        operation_tell_end(c, g, cause, g->group.operation.code);
    else if (g->shown_operation != 0) /* An operation has just finished: record that first. */
        group_update_state(c, g);
    operation_clear(g);
    placement_forget(c, g);
    if (kind != OPERATION_FAILOVER)
        move_return_forget(c, g);
    g->group.operation.kind = kind;
    g->group.operation.id = c->index;
    g->group.operation.source = g->group.owner;
    g->group.operation.was_persistent_online = g->group.persistent_online;
    g->group.operation.since_ms = c->now_ms;
    g->group.operation.cause = cause;
    g->group.operation.by = cause == CAUSE_DRAIN ? drain_author(g->owner) : c->by;
    if (g->group.operation.by != NULL)
        g->group.asked = g->group.operation.by;
    preemption_ban_on_operation(c, g, cause);
    group_touch(c, g, cause);
}

void operation_set_target(struct cluster *c, struct group_record *g, struct node_record *target)
{
    struct decision named;

    INVARIANT(operation_runs(&g->group.operation));
    g->group.operation.target = target->node.id;
    if (target == g->owner) {
        placement_forget(c, g);
    } else if (g->planned.chosen != target->node.id) {
        decision_for_host(c, target, &named);
        placement_plan(c, g, &named);
    }
    account_update(c, g);
    digest_touch(c, &g->tracked);
}

void operation_instruct(struct cluster *c, struct group_record *g, const struct command *cmd)
{
    struct operation *op = &g->group.operation;

    INVARIANT(op->instructions == NULL && cmd->operate.instructions.len <= INSTRUCTIONS_BYTES_MAX);
    op->flags = cmd->operate.flags;
    if (cmd->operate.instructions.len > 0) {
        op->instructions = xmalloc(cmd->operate.instructions.len);
        memcpy(op->instructions, cmd->operate.instructions.data, cmd->operate.instructions.len);
        op->instructions_len = cmd->operate.instructions.len;
    }
    digest_touch(c, &g->tracked);
}

/* Get the error code of the operation, or 0 if it succeeded. The code comes from the failure that
 * sent the group back, from a client's cancellation, or from a Failed resource that the operation
 * applies to. */
static uint32_t operation_failure(const struct group_record *g)
{
    const struct operation *op = &g->group.operation;

    if (op->code != 0)
        return op->code;
    /* Spares may still replace the copies that have not started. */
    if (group_is_set(&g->group) && op->kind != OPERATION_OFFLINE &&
        set_state_summary(&g->group).state != GROUP_FAILED)
        return 0;
    const struct group_record *one;
    for (unsigned k = 0; (one = group_or_member_at(&g->group, k)) != NULL; k++) {
        for (unsigned i = 0; i < one->group.resource_count; i++) {
            const struct resource *r = one->group.resources[i];

            if (r->state == RESOURCE_FAILED && (op->resource == 0 || op->resource == r->id ||
                                                op->resource == resource_definition(r)->id))
                return r->status_code != 0 ? r->status_code : ERROR_RESOURCE_FAILED;
        }
    }
    return 0;
}

/* Return whether the former desired states belong to a queued online, which the running operation
 * has only put aside: a cancel of that online needs them. */
static bool next_owns_former_states(const struct group *g)
{
    return g->next.cause == CAUSE_REQUESTED_ONLINE &&
           g->operation.cause != CAUSE_REQUESTED_ONLINE &&
           g->operation.cause != CAUSE_REQUESTED_OFFLINE;
}

void operation_end(struct cluster *c, struct group_record *g)
{
    /* If the operation ends within the command that began it, give the reason why it began. */
    enum cause cause =
        g->group.operation.id == c->index ? g->group.operation.cause : CAUSE_OPERATION_ENDED;

    INVARIANT(g->group.operation.kind != OPERATION_NONE);
    if (g->group.operation.stayed)
        cause = move_check_has_refused(g) ? CAUSE_NO_TARGET_FITS : CAUSE_STAYED_ONLINE;
    g->ended_code = operation_failure(g);
    bool settles = !next_owns_former_states(&g->group);

    operation_clear(g);
    if (settles)
        desired_commit(c, g);
    group_touch(c, g, cause);
    if (g->group.next.kind == OPERATION_NONE)
        return;
    group_update_state(c, g);
    queue_next_operation(c, g);
}

uint32_t operation_reply_code(struct cluster *c, struct group_record *g)
{
    group_settle(c, g);
    if (group_is_queued_for_provider(g) && g->group.operation.id == c->index &&
        g->group.operation.cause != CAUSE_PROVIDER_BACK)
        return ERROR_CLUSTER_GROUP_QUEUED;
    return operation_runs(&g->group.operation) ? ERROR_IO_PENDING : 0;
}

bool operation_is_leaving(const struct group_record *g)
{
    const struct operation *op = &g->group.operation;

    return operation_runs(op) && op->target != 0 && op->target != g->group.owner;
}

bool operation_ignores_affinity(const struct operation *op)
{
    if (op->cause == CAUSE_REQUESTED_ONLINE && op->resource == 0)
        return (op->flags & GROUP_ONLINE_IGNORE_AFFINITY_RULE) != 0;
    if (op->cause == CAUSE_REQUESTED_ONLINE)
        return (op->flags & RESOURCE_ONLINE_IGNORE_AFFINITY_RULE) != 0;
    return op->kind == OPERATION_MOVE && (op->flags & GROUP_MOVE_IGNORE_AFFINITY_RULE) != 0;
}

/* ----------------------------------------------------------------- owners */

/* If a client has brought the group to its owner, make that node the default owner. Placement
 * prefers the default owner if the group has no preferred owners. */
static void default_owner_follow(struct cluster *c, struct group_record *g, enum cause cause)
{
    bool by_client = cause == CAUSE_REQUESTED_MOVE || cause == CAUSE_REQUESTED_ONLINE;

    if (by_client || (cause == CAUSE_RETURNED && g->group.drained_from != g->group.owner))
        g->group.default_owner = g->group.owner;
    if (by_client && g->group.drained_from != 0)
        group_drained_from(c, g, 0); /* The group no longer returns to the drained node. */
}

void group_change_owner(struct cluster *c, struct group_record *g, struct node_record *owner,
                        enum cause cause)
{
    char text[NAME_BYTES_MAX + 16];
    uint32_t from = g->owner != owner ? g->group.owner : 0;

    INVARIANT(g->group.set == NULL && !group_is_set(&g->group));
    INVARIANT(!owner->node.witness);
    INVARIANT(!group_runs(g) && !group_may_still_run(g));
    INVARIANT(!group_needs_probe(g) || g->owner->node.leaving);
    /* No rule should get here. The group must not run twice, and no replica may stop for it. */
    if (group_runs(g) || group_may_still_run(g)) {
        halt_rules(c, g);
        return;
    }
    snprintf(text, sizeof text, "owner was %s", g->owner->node.name);
    for (unsigned i = 0; i < g->group.resource_count; i++)
        data_places_follow_owner(c, resource_record(g->group.resources[i]), &owner->node);
    group_book(g, owner);
    timer_set(c, &g->rescue, 0); /* The group no longer waits for its old owner. */
    assign_fencing_token(c, g);
    placement_settle(c, g, cause);
    g->group.placement.from = from;
    default_owner_follow(c, g, cause);
    if (g->group.drained_from != g->group.owner)
        g->group.drain_failed = false;
    for (unsigned i = 0; i < g->group.resource_count; i++) {
        struct resource_record *r = resource_record(g->group.resources[i]);

        /* Failures and restarts are counted per stay on a node. */
        r->resource.restarts = 0;
        r->resource.restarts_since_ms = 0;
        r->may_run_manually = false;
        digest_touch(c, &r->tracked);
        if (r->resource.state != RESOURCE_FAILED)
            continue;
        /* The resource now starts with its group. */
        timer_set(c, &r->retry, 0);
        timer_set(c, &r->restart, 0);
        resource_enter(c, r, RESOURCE_OFFLINE, cause);
    }
    unused_alternatives_update(c, g);
    group_note_owner(c, g, cause, text);
    /* The former owner stays up, so its return would plan no failback. Its check may even have
     * passed again during the stop. */
    if (cause == CAUSE_CHECK_FAILED || cause == CAUSE_DEAD_PORT)
        on_failback_timer(c, g);
    group_touch(c, g, cause);
}

void transfer_begin(struct cluster *c, struct group_record *g, enum motive motive,
                    enum operation_kind kind, const struct decision *d, enum cause cause)
{
    INVARIANT(group_veto_ignoring(&g->group, motive, OBSTACLES_LOCKS).obstacle == OBSTACLE_NONE);
    operation_begin(c, g, kind, cause);
    placement_plan(c, g, d);
    operation_set_target(c, g, d->host);
    if (!move_check_begin(g))
        plan_stop_all(c, g, motive, cause);
}

/* Return whether the group's operation may take it to `n`: any node that can host, or a paused one
 * that the group, or its provider, was drained from and returns to. */
static bool transfer_may_take(const struct cluster *c, const struct group_record *g,
                              const struct node_record *n)
{
    bool back = g->group.operation.returning && g->group.drained_from == n->node.id;

    if (n->node.witness)
        return false;
    return node_can_host(n) || (back && n->node.state == NODE_PAUSED && !n->node.leaving) ||
           n == paused_node_of_returned_provider(c, g);
}

static bool transfer_may_start_on(const struct group_record *g, const struct node_record *n)
{
    return group_can_run_on_node(g, n) && (node_meets_requirements(n, g) || !group_is_wanted(g));
}

bool transfer_may_go_to(const struct cluster *c, const struct group_record *g,
                        const struct node_record *n)
{
    return transfer_may_take(c, g, n) && transfer_may_start_on(g, n);
}

/* Return whether a failover has arrived before the rivals that it displaces have stopped. */
static bool transfer_meets_rivals(const struct cluster *c, const struct group_record *g)
{
    const struct operation *op = &g->group.operation;

    return c->settings.enforced_anti_affinity != 0 && op->kind == OPERATION_FAILOVER &&
           op->source != g->group.owner && class_list_count_others(&g->apart, g, g->owner) > 0;
}

/* Find the new owner: the target, or another node if the target can no longer take the group. If
 * there is none, the old owner keeps it: the group still has its capacity there. */
static struct node_record *transfer_host(struct cluster *c, struct group_record *g)
{
    struct decision d;
    struct node_record *target = find_node(c, g->group.operation.target);
    struct why why = g->planned.why; /* The operation's cause, valid for any target. */
    struct question q = {.not_this = g->owner, .why = why.index != 0 ? &why : NULL};

    q.ignore_affinity = operation_ignores_affinity(&g->group.operation);
    q.unfit = move_check_unfit_nodes(g);
    if (target != NULL && transfer_may_go_to(c, g, target)) {
        /* Agents revise their scores during a demote. */
        bool is_outscored =
            g->group.operation.kind == OPERATION_FAILOVER
                ? target != g->owner && find_node_with_higher_score(c, g, target, &d)
                : election_redirects_move(c, g, &d);
        if (!is_outscored)
            return target;
        d.why = why.index != 0 ? why : d.why;
    } else if (placement_choose(c, g, &q, &d) == NULL) {
        return g->owner;
    }
    placement_plan(c, g, &d);
    return d.host;
}

/* Let the move of `g` fail if data has turned up since it began, which its target lacks. */
static void fail_move_of_pinned_group(struct cluster *c, struct group_record *g)
{
    struct operation *op = &g->group.operation;
    const struct node_record *target = find_node(c, op->target);

    if (op->kind != OPERATION_MOVE || op->code != 0 || target == nullptr)
        return;
    const struct data_pin pin = group_data_missing_on(&g->group, &target->node);

    if (pin.resource == nullptr)
        return;
    struct reply refusal;

    refuse_pinned(&refusal, pin);
    record_refused_move(c, &g->group, pin.resource, refusal.detail);
    transfer_turn_back(c, g, g->owner, ERROR_NODE_CANT_HOST_RESOURCE);
}

void continue_move_on_target(struct cluster *c, struct group_record *g)
{
    INVARIANT(operation_is_leaving(g) && !group_has_pending_resource(g));

    struct node_record *host = transfer_host(c, g);

    if (host == g->owner)
        fail_move_of_pinned_group(c, g);
    enum cause cause = g->group.operation.cause;

    operation_set_target(c, g, host);
    /* The possible owners or attributes have changed during the move, and no other node can take
     * the group now. */
    if (!transfer_may_start_on(g, host)) {
        operation_end(c, g);
        group_start(c, g, OPERATION_ONLINE, cause);
        return;
    }
    if (g->group.operation.kind == OPERATION_MOVE && cause != CAUSE_NODE_LEAVING &&
        (g->group.operation.flags & GROUP_MOVE_NO_RETURN) == 0 &&
        first_resource_refused_on(&g->group, host->node.id) < g->group.resource_count)
        g->group.operation.flags |= GROUP_MOVE_RETURN_TO_SOURCE_NODE_ON_ERROR;
    if (host != g->owner)
        group_change_owner(c, g, host, cause);
    if (transfer_meets_rivals(c, g)) {
        operation_end(c, g);
        account_update(c, g);
        queue_group_start(c, g, cause);
        return;
    }
    plan_start_desired(c, g, MOTIVE_UNDER_WAY, cause);
}

void transfer_turn_back(struct cluster *c, struct group_record *g, struct node_record *source,
                        uint32_t code)
{
    struct operation *op = &g->group.operation;

    INVARIANT(op->kind == OPERATION_MOVE && code != 0);
    op->code = code;
    op->returning = true;
    op->cause = CAUSE_RETURNED;
    move_return_forget(c, g);
    operation_set_target(c, g, source);
    plan_stop_all(c, g, MOTIVE_UNDER_WAY, CAUSE_RETURNED);
    group_note_operation(c, g, op, CAUSE_RETURNED, op->code);
}

bool move_back_on_failure(struct cluster *c, struct group_record *g)
{
    struct operation *op = &g->group.operation;
    struct node_record *source = find_node(c, op->source);
    struct question q = {0};

    if (!operation_runs(op) || op->kind != OPERATION_MOVE || op->returning || op->cancelled ||
        (op->flags & GROUP_MOVE_RETURN_TO_SOURCE_NODE_ON_ERROR) == 0)
        return false;
    q.ignore_affinity = operation_ignores_affinity(op);
    /* A paused source takes the group back only if a drain had moved it away. */
    q.back = op->cause == CAUSE_DRAIN && source != NULL && !source->node.leaving;
    if (operation_is_leaving(g) || source == NULL || source == g->owner ||
        placement_target_code(c, g, source, &q) != 0)
        return false;
    if (op->cause == CAUSE_DRAIN)
        g->group.drain_failed = true;
    transfer_turn_back(c, g, source, operation_failure(g));
    return true;
}
