/* Chooses which resources the executor reconciles, and in which loop iteration. A reconcile pass
 * compares one resource with the state, and orders or reports what is missing
 * (executor_reconcile()).
 *
 * One command may concern all 65,536 resources of a node, for example the one with which the node
 * joins after a power cut. Checking all of them takes 0.1 s, and the loop has leases to renew. So
 * each loop iteration makes a limited number of passes, in the order in which the resources
 * changed.
 *
 * Invariant: a late or repeated reconcile pass is harmless, since it compares the desired and the
 * actual state at that time. Resources that change meanwhile go to the end of the queue. */
#include <stdlib.h>

#include "base/array.h"
#include "base/memory.h"
#include "groupmgr/state/resources/continuation.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"
#include "node/services/executor/executor_private.h"

#ifndef LOOKS_A_TURN /* Reconcile passes per loop iteration; the simulation uses fewer. */
enum { LOOKS_A_TURN = 1024 };
#endif
/* Applying this many state changes takes as long as one batch of reconcile passes. */
enum { CHANGES_A_TURN = 8 * LOOKS_A_TURN };

static enum look_kind get_reconcile_kind_for_owner(const struct executor *x, uint32_t owner)
{
    return owner == x->self ? LOOK_RESOURCE : LOOK_FOREIGN;
}

static void reconcile_resource(struct executor *x, uint64_t id, enum look_kind kind)
{
    if (kind == LOOK_RESOURCE || executor_local(x, id) != NULL)
        executor_reconcile(x, id);
}

static void reconcile_group(struct executor *x, const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        reconcile_resource(x, g->resources[i]->id, get_reconcile_kind_for_owner(x, g->owner));
}

static void queue_reconcile_pass(struct executor *x, uint64_t id, enum look_kind kind)
{
    struct looks *l = &x->looks;

    if (l->count == l->room) {
        l->room = l->room == 0 ? 16 : 2 * l->room;
        l->items = xrealloc(l->items, l->room * sizeof *l->items);
    }
    l->items[l->count++] = (struct look){id, kind};
}

void executor_queue_pass(struct executor *x, uint64_t resource)
{
    queue_reconcile_pass(x, resource, LOOK_RESOURCE);
}

bool executor_has_queued_passes(const struct executor *x)
{
    return x->looks.next < x->looks.count;
}

void executor_run_queued_passes(struct executor *x)
{
    struct looks *l = &x->looks;

    for (unsigned made = 0; made < LOOKS_A_TURN && executor_has_queued_passes(x); made++) {
        struct look k = l->items[l->next++];
        const struct group *g =
            k.kind == LOOK_GROUP ? cluster_group(executor_state(x), k.id) : NULL;

        if (k.kind != LOOK_GROUP) {
            reconcile_resource(x, k.id, k.kind);
        } else if (g != NULL) { /* Resources of a deleted group have their own events. */
            reconcile_group(x, g);
            made += g->resource_count;
        }
    }
    if (!executor_has_queued_passes(x))
        l->next = l->count = 0;
    executor_schedule_pending_work(x);
}

static void queue_own_groups(struct executor *x)
{
    for (const struct group *g = cluster_next_group(executor_state(x), NULL); g != NULL;
         g = cluster_next_group(executor_state(x), g))
        if (g->owner == x->self)
            queue_reconcile_pass(x, g->id, LOOK_GROUP);
    executor_queue_observed_resources(x);
}

void executor_reconcile_all(struct executor *x)
{
    struct local *l, *next;

    x->looks.next = x->looks.count = 0; /* Reconciling everything replaces the queued passes. */
    queue_own_groups(x);
    HASH_ITER(hh, x->locals, l, next)
    queue_reconcile_pass(x, l->id, LOOK_RESOURCE);
    executor_run_queued_passes(x);
}

/* Queue each changed group once, even if several events name the group. */
static void queue_changed_groups(struct executor *x, uint64_t ids[], unsigned count)
{
    if (count > 1)
        qsort(ids, count, sizeof *ids, compare_u64);
    for (unsigned i = 0; i < count; i++)
        if (i == 0 || ids[i] != ids[i - 1])
            queue_reconcile_pass(x, ids[i], LOOK_GROUP);
}

/* Reconcile a moving group if `r` refused to stop: that cancels the move and its other stops. */
static void queue_group_of_refused_stop(struct executor *x, const struct resource *r)
{
    if (r != NULL && r->group->owner == x->self && r->group->operation.kind == OPERATION_MOVE)
        queue_reconcile_pass(x, r->group->id, LOOK_GROUP);
}

/* Queue each local clone member (a group) that may be running without a lease. Reconcile the whole
 * group, since all its resources decide whether it may keep running. */
static void queue_members_running_without_lease(struct executor *x)
{
    for (const struct group *s = NULL; (s = cluster_next_set(executor_state(x), s)) != NULL;) {
        const struct group *member = set_member_on_node(s, x->self);

        if (member != NULL && find_instance_running_without_lease(member) != NULL)
            queue_reconcile_pass(x, member->id, LOOK_GROUP);
    }
}

static void queue_instances_after_clone_step(struct executor *x)
{
    unsigned count;
    const uint64_t *ids = resources_changed_by_clone_steps(executor_state(x), &count);

    for (unsigned i = 0; i < count; i++)
        queue_reconcile_pass(x, ids[i], LOOK_RESOURCE);
}

void executor_on_command(struct executor *x)
{
    const struct cluster *c = executor_state(x);
    /* Postpone reconciling if this loop iteration has done enough work: passes are still queued
     * (one Raft log entry may have hundreds of commands), or this command has many changes. */
    bool behind = executor_has_queued_passes(x) || cluster_change_count(c) > CHANGES_A_TURN;
    enum command_kind kind = COMMAND_NONE; /* Stays NONE if the command changed nothing. */
    unsigned group_count = 0, room = 0;
    uint64_t *groups = NULL;

    /* Each event names what changed: a resource, or a group (its owner, its operation). Keep the
     * order of the resources' events, in which the groups of the highest priority come first. */
    for (unsigned i = 0; i < cluster_change_count(c); i++) {
        const struct event *e = cluster_change(c, i);

        kind = e->command;
        if (e->object == OBJECT_CLUSTER &&
            (e->command == COMMAND_CLUSTER_MAINTENANCE || e->command == COMMAND_CLUSTER_LEVEL ||
             e->cause == CAUSE_FOUND_PROMOTED))
            queue_own_groups(x);
        if (e->cause == CAUSE_DATA_FOUND)
            queue_reconcile_pass(x, e->id, LOOK_RESOURCE);
        else if (e->object == OBJECT_RESOURCE)
            queue_reconcile_pass(x, e->id, get_reconcile_kind_for_owner(x, e->node));
        if (e->object == OBJECT_RESOURCE && e->cause == CAUSE_STAYED_ONLINE)
            queue_group_of_refused_stop(x, cluster_resource(c, e->id));
        if (e->object != OBJECT_GROUP || (group_count > 0 && groups[group_count - 1] == e->id))
            continue;
        if (group_count == room) {
            room = room == 0 ? 16 : 2 * room;
            groups = xrealloc(groups, room * sizeof *groups);
        }
        groups[group_count++] = e->id;
    }
    queue_changed_groups(x, groups, group_count);
    free(groups);
    if (kind == COMMAND_RESOURCE_CREATE || kind == COMMAND_RESOURCE_SET ||
        kind == COMMAND_RESOURCE_DELETE)
        queue_members_running_without_lease(x);
    queue_instances_after_clone_step(x);
    executor_on_reports_applied(x);
    if (behind)
        executor_schedule_pending_work(x);
    else
        executor_run_queued_passes(x);
}
