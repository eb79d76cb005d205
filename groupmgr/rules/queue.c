#include "groupmgr/rules/queue.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/rules/cold_start.h"
#include "groupmgr/rules/dependency_order.h"
#include "groupmgr/rules/preempt.h"
#include "groupmgr/rules/target.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/state/digest.h"
#include "groupmgr/state/level.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/transition.h"
#include "groupmgr/state/waiting.h"

/* A command that runs the queue more often than this is taken to go round in a circle. */
enum { ENDLESS_RUNS = 1000 };

/* ---------------------------------------------------- places in the queue */

void queue_put(struct cluster *c, struct group_record *g, enum cause wait)
{
    struct operation *op = &g->group.operation;

    assert(operation_runs(op) && wait != CAUSE_NONE);
    op->queued = true;
    op->wait = wait;
    queue_link(c, g);
    group_note_operation(c, g, op, wait, 0);
    g->shown_operation = op->id;
    group_touch(c, g, wait);
}

void queue_put_next(struct cluster *c, struct group_record *g)
{
    struct operation *next = &g->group.next;

    assert(operation_runs(&g->group.operation) && next->kind != OPERATION_NONE);
    next->queued = true;
    next->wait = CAUSE_WAITS_FOR_PENDING;
    group_note_operation(c, g, next, next->wait, 0);
}

void queue_promote(struct cluster *c, struct group_record *g)
{
    assert(g->group.operation.kind == OPERATION_NONE && g->group.next.queued);
    g->group.operation = g->group.next;
    memset(&g->group.next, 0, sizeof g->group.next);
    queue_link(c, g);
    g->shown_operation = g->group.operation.id;
    digest_touch(c, &g->tracked);
}

void queue_set_aside(struct group_record *g)
{
    assert(g->group.operation.queued && g->group.next.kind == OPERATION_NONE);
    queue_unlink(g);
    g->group.next = g->group.operation;
    g->group.next.wait = CAUSE_WAITS_FOR_PENDING;
    memset(&g->group.operation, 0, sizeof g->group.operation);
    g->shown_operation = 0;
}

/* --------------------------------------------------------- turn of a group */

/* Drop the queued operation: the group is already at its target, or can never get there. */
static bool queue_end(struct cluster *c, struct group_record *g, uint32_t code)
{
    operation_drop(c, g, CAUSE_OPERATION_ENDED, code);
    group_touch(c, g, CAUSE_OPERATION_ENDED);
    return true;
}

static bool queue_begin(struct cluster *c, struct group_record *g, const struct decision *d)
{
    struct operation waited = g->group.operation;
    struct operation *op = &g->group.operation;
    const struct authorship *asked = g->group.asked;
    enum cause cause = waited.cause;

    queue_unlink(g);
    memset(op, 0, sizeof *op);
    g->shown_operation = 0;
    if (d->host != g->owner) {
        transfer_begin(c, g, waited.kind, d, cause);
    } else {
        operation_begin(c, g, waited.kind, cause);
        plan_start_wanted(c, g, cause);
    }
    /* The operation keeps the id by which the client knows it. */
    op->id = g->shown_operation = waited.id;
    op->flags = waited.flags;
    op->was_persistent_online = waited.was_persistent_online;
    op->instructions = waited.instructions;
    op->instructions_len = waited.instructions_len;
    op->by = waited.by;
    g->group.asked = asked; /* The command that has made room did not ask for this operation. */
    /* An operation that finds nothing to start ends at once. A group that still counted as
     * preempted then would be queued and begin again: for ever, if another group waits too. Lower
     * levels must give the results of older programs, but only where those come to an end. */
    if (c->level >= PREEMPTED_ONCE_LEVEL || c->queue_runs > ENDLESS_RUNS)
        preempted_update(c, g);
    if (cause == CAUSE_REQUESTED_ONLINE && d->host == g->owner)
        g->group.default_owner = g->group.owner;
    return true;
}

/* Return whether the queued operation can never begin, because of `code`. The operation waits for a
 * node that is down, since the node may come back. It does not wait for a target that is no longer
 * a member or a possible owner, since an administrator has decided that. A start without a target
 * keeps waiting for any possible owner. */
static bool queue_is_vain(const struct cluster *c, const struct operation *op, uint32_t code)
{
    if (code == ERROR_HOST_NODE_NOT_RESOURCE_OWNER && c->level >= ABLE_NODES_LEVEL)
        return op->target != 0 || op->kind == OPERATION_MOVE;
    return code == ERROR_CLUSTER_NODE_NOT_FOUND || code == ERROR_HOST_NODE_NOT_RESOURCE_OWNER;
}

/* Find the node for a queued operation. Returns 0, or the code that says why it cannot begin. */
static uint32_t queue_target(struct cluster *c, struct group_record *g, struct decision *ret)
{
    const struct operation *op = &g->group.operation;
    bool ignore = operation_ignores_affinity(op);
    struct node_record *target = find_node(c, op->target);
    struct reply unread;

    if (op->target != 0)
        return target == NULL ? ERROR_CLUSTER_NODE_NOT_FOUND
                              : target_check(c, g, target, op->kind, ignore, &unread, ret);
    if (op->kind != OPERATION_MOVE)
        return target_for_online(c, g, (op->flags & GROUP_ONLINE_BEST_POSSIBLE_NODE) != 0, ignore,
                                 &unread, ret);
    if (g->group.owner == op->source)
        return target_elsewhere(c, g, ignore, &unread, ret);
    decision_for_host(c, g->owner, ret); /* The group has already left its source node. */
    return 0;
}

static enum cause queue_wait(uint32_t code)
{
    if (code == ERROR_CLUSTER_RESOURCE_VETOED_MOVE_NOT_ENOUGH_RESOURCES_ON_DESTINATION)
        return CAUSE_WAITS_FOR_CAPACITY;
    return CAUSE_WAITS_FOR_NODE;
}

static bool queue_keep(struct cluster *c, struct group_record *g, enum cause wait)
{
    struct operation *op = &g->group.operation;

    if (op->wait != wait) {
        op->wait = wait;
        group_note_operation(c, g, op, wait, 0);
    }
    return false;
}

bool queue_try(struct cluster *c, struct group_record *g)
{
    const struct operation *op = &g->group.operation;
    struct decision d;
    uint32_t code;

    if (!op->queued)
        return false;
    if (group_has_pending(g))
        return queue_keep(c, g, CAUSE_WAITS_FOR_PENDING);
    code = queue_target(c, g, &d);
    if (queue_is_vain(c, op, code))
        return queue_end(c, g, code);
    if (code != 0) {
        if (queue_wait(code) == CAUSE_WAITS_FOR_CAPACITY && op->kind != OPERATION_MOVE)
            preempt_for(c, g);
        return queue_keep(c, g, queue_wait(code));
    }
    if (op->kind == OPERATION_MOVE && d.host == g->owner)
        return queue_end(c, g, 0);
    if (group_locked(g) != NULL)
        return queue_keep(c, g, CAUSE_WAITS_FOR_LOCK);
    return queue_begin(c, g, &d);
}

/* Go on with a queued operation of `g`, unless it waits for room. Room is given out only in the
 * order of the queue: otherwise a preempted group would take its room back before the group that
 * preempted it could start. */
bool queue_go_on(struct cluster *c, struct group_record *g)
{
    return g->group.operation.wait != CAUSE_WAITS_FOR_CAPACITY && queue_try(c, g);
}

/* --------------------------------------------------------------- whole queue */

static int queue_compare(const void *a, const void *b)
{
    const struct group *left = &(*(struct group_record *const *)a)->group;
    const struct group *right = &(*(struct group_record *const *)b)->group;
    bool left_high = left->operation.kind == OPERATION_MOVE &&
                     (left->operation.flags & GROUP_MOVE_HIGH_PRIORITY_START) != 0;
    bool right_high = right->operation.kind == OPERATION_MOVE &&
                      (right->operation.flags & GROUP_MOVE_HIGH_PRIORITY_START) != 0;

    if (left_high != right_high)
        return left_high ? -1 : 1;
    if (left->priority != right->priority)
        return left->priority > right->priority ? -1 : 1;
    if (left->operation.id != right->operation.id)
        return left->operation.id < right->operation.id ? -1 : 1;
    return left->id < right->id ? -1 : left->id > right->id;
}

/* Queued groups in the order in which they begin; the caller frees the array. The list itself is
 * not sorted, since priorities change while groups wait. */
static struct group_record **queue_sorted(struct cluster *c, unsigned *ret_count)
{
    struct group_record **groups;
    unsigned count = 0;

    for (struct queue_link *l = c->queue.next; l != &c->queue; l = l->next)
        count++;
    groups = xcalloc(count + 1, sizeof(struct group_record *));
    *ret_count = count;
    count = 0;
    for (struct queue_link *l = c->queue.next; l != &c->queue; l = l->next)
        groups[count++] = queue_group(l);
    qsort(groups, count, sizeof(struct group_record *), queue_compare);
    return groups;
}

void queue_run(struct cluster *c)
{
    unsigned count;
    struct group_record **groups;

    if (!c->queue_woken)
        return;
    c->queue_woken = false;
    c->queue_runs++;
    groups = queue_sorted(c, &count);
    /* A group that begins may take room that the next one waits for, so settle it first. */
    for (unsigned i = 0; i < count; i++)
        if (!group_awaits_hold(c, groups[i]) && queue_try(c, groups[i]))
            group_settle(c, groups[i]);
    free(groups);
}
