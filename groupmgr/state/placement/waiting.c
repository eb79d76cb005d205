#include "groupmgr/state/placement/waiting.h"

#include <stdlib.h>
#include <string.h>

#include "groupmgr/state/record.h"

struct queue_rank queue_rank_of(const struct group_record *g)
{
    const struct operation *op = &g->group.operation;
    bool high = op->kind == OPERATION_MOVE && (op->flags & GROUP_MOVE_HIGH_PRIORITY_START) != 0;

    return (struct queue_rank){.urgency =
                                   g->group.priority + (high ? PRIORITY_THOUSANDS * 1000 : 0),
                               .operation = op->id,
                               .group = g->group.id};
}

int queue_rank_compare(const struct queue_rank *a, const struct queue_rank *b)
{
    if (a->urgency != b->urgency)
        return a->urgency > b->urgency ? -1 : 1;
    if (a->operation != b->operation)
        return a->operation < b->operation ? -1 : 1;
    return a->group < b->group ? -1 : a->group > b->group;
}

/* ---------------------------------------------------------- blocked groups */

static unsigned search_blocked_groups(const struct sleeper *sleepers, unsigned count,
                                      const struct queue_rank *rank)
{
    unsigned low = 0, high = count;

    while (low < high) {
        unsigned middle = low + (high - low) / 2;

        if (queue_rank_compare(&sleepers[middle].rank, rank) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

unsigned blocked_group_position(const struct queue *q, const struct queue_rank *rank)
{
    return search_blocked_groups(q->sleepers, q->sleeper_count, rank);
}

/* Find a blocked group's queue entry by its sort key, or NULL. A stale entry has no `group`. */
static struct sleeper *find_blocked_group(const struct queue *q, const struct queue_rank *rank)
{
    unsigned at = blocked_group_position(q, rank);

    return at < q->sleeper_count && queue_rank_compare(&q->sleepers[at].rank, rank) == 0
               ? &q->sleepers[at]
               : NULL;
}

static void drop_stale_blocked_entries(struct queue *q)
{
    unsigned kept = 0;

    q->preempts_below = 0;
    for (unsigned i = 0; i < q->sleeper_count; i++) {
        if (q->sleepers[i].group == NULL)
            continue;
        if (q->sleepers[i].preempts_below > q->preempts_below)
            q->preempts_below = q->sleepers[i].preempts_below;
        q->sleepers[kept++] = q->sleepers[i];
    }
    q->sleeper_count = kept;
}

/* Merge the sorted arrays from the end, so that each entry moves at most once. */
static void merge_blocked_groups(struct queue *q, const struct sleeper *fresh, unsigned count)
{
    unsigned end = q->sleeper_count;

    q->sleeper_count += count;
    if (q->sleeper_count > q->sleeper_size) {
        q->sleeper_size = 2 * q->sleeper_count;
        q->sleepers = xrealloc(q->sleepers, q->sleeper_size * sizeof *q->sleepers);
    }
    for (; count > 0; count--) {
        unsigned at = search_blocked_groups(q->sleepers, end, &fresh[count - 1].rank);

        memmove(&q->sleepers[at + count], &q->sleepers[at], (end - at) * sizeof *q->sleepers);
        q->sleepers[at + count - 1] = fresh[count - 1];
        end = at;
    }
}

static int compare_blocked_groups(const void *a, const void *b)
{
    return queue_rank_compare(&((const struct sleeper *)a)->rank,
                              &((const struct sleeper *)b)->rank);
}

/* ------------------------------------------------------------------ states */

/* The only writer of `waiter.state`. For WAITER_ASLEEP, the caller must add the struct sleeper. */
static void set_group_queue_state(struct queue *q, struct group_record *g, enum waiter_state next)
{
    if (g->waiter.state == WAITER_CHANGED)
        DL_DELETE2(q->changed, g, waiter.prev, waiter.next);
    else if (g->waiter.state == WAITER_CANNOT_SLEEP)
        DL_DELETE2(q->restless, g, waiter.prev, waiter.next);
    else if (g->waiter.state == WAITER_ASLEEP)
        find_blocked_group(q, &g->waiter.rank)->group = NULL;
    q->count += (next != WAITER_NONE) - (unsigned)(g->waiter.state != WAITER_NONE);
    q->asleep += (next == WAITER_ASLEEP) - (unsigned)(g->waiter.state == WAITER_ASLEEP);
    g->waiter.state = next;
    if (next == WAITER_CHANGED)
        DL_APPEND2(q->changed, g, waiter.prev, waiter.next);
    else if (next == WAITER_CANNOT_SLEEP)
        DL_APPEND2(q->restless, g, waiter.prev, waiter.next);
}

void mark_queued_groups_blocked(struct cluster *c, struct sleeper *fresh, unsigned count)
{
    struct queue *q = &c->queue;
    unsigned left = 0;

    if (count == 0)
        return;
    if (q->sleeper_count > 2 * q->asleep)
        drop_stale_blocked_entries(q);
    for (unsigned i = 0; i < count; i++) {
        struct sleeper *former = find_blocked_group(q, &fresh[i].rank);

        INVARIANT(former == NULL || former->group == NULL);
        INVARIANT(fresh[i].group->waiter.state == WAITER_CHANGED);
        fresh[i].group->waiter.rank = fresh[i].rank;
        set_group_queue_state(q, fresh[i].group, WAITER_ASLEEP);
        if (fresh[i].preempts_below > q->preempts_below)
            q->preempts_below = fresh[i].preempts_below;
        *(former != NULL ? former : &fresh[left++]) = fresh[i];
    }
    qsort(fresh, left, sizeof *fresh, compare_blocked_groups);
    merge_blocked_groups(q, fresh, left);
}

void retry_queued_group_on_every_pass(struct cluster *c, struct group_record *g)
{
    INVARIANT(g->waiter.state == WAITER_CHANGED);
    set_group_queue_state(&c->queue, g, WAITER_CANNOT_SLEEP);
}

void queue_add_group(struct cluster *c, struct group_record *g)
{
    INVARIANT(g->waiter.state == WAITER_NONE && g->group.operation.queued);
    if (g->group.copies == 0) /* A group set is not queued itself; its members are. */
        set_group_queue_state(&c->queue, g, WAITER_CHANGED);
}

void queue_remove_group(struct group_record *g)
{
    if (g->group.copies != 0)
        return;
    INVARIANT(g->waiter.state != WAITER_NONE);
    set_group_queue_state(&g->cluster->queue, g, WAITER_NONE);
}

void queue_release(struct cluster *c)
{
    free(c->queue.sleepers);
}

/* ------------------------------------------------------- recording changes */

void queue_on_group_changed(struct group_record *g)
{
    if (g->waiter.state == WAITER_ASLEEP || g->waiter.state == WAITER_CANNOT_SLEEP)
        set_group_queue_state(&g->cluster->queue, g, WAITER_CHANGED);
}

void queue_on_capacity_changed(struct cluster *c, const struct node_record *n)
{
    c->queue.changes.nodes |= node_bit(n);
    c->queue.partly_seen = false;
    c->queue.capacity_notes++;
}

uint64_t affinity_class_mask(const struct class_list *list)
{
    uint64_t bits = 0;

    for (unsigned i = 0; i < list->count; i++)
        bits |= UINT64_C(1) << list->items[i]->by_name.hashv % 64;
    return bits;
}

void queue_on_placed(struct cluster *c, const struct group_record *g, const struct node_record *n)
{
    if (g->need_count == 0 && g->apart.count == 0 && !g->share.gives_way)
        return;
    queue_on_capacity_changed(c, n);
    c->queue.changes.classes[n->slot] |= affinity_class_mask(&g->apart);
}

void queue_on_group_preemptible(struct cluster *c, const struct group_record *g)
{
    if (g->victim.priority < c->queue.preempts_below)
        queue_on_capacity_changed(c, g->victim.on);
}

/* ------------------------------------------------------- consistency check */

const char *verify_queue_lists(const struct cluster *c)
{
    const struct queue *q = &c->queue;
    const struct group_record *g;
    unsigned queued = 0, awake = 0, asleep = 0;

    DL_FOREACH(c->groups, g) queued += g->group.operation.queued;
    DL_FOREACH2(q->changed, g, waiter.next) awake += g->waiter.state == WAITER_CHANGED;
    DL_FOREACH2(q->restless, g, waiter.next) awake += g->waiter.state == WAITER_CANNOT_SLEEP;
    for (unsigned i = 0; i < q->sleeper_count; i++) {
        const struct sleeper *s = &q->sleepers[i];

        MUST(i == 0 || compare_blocked_groups(s - 1, s) < 0);
        if (s->group == NULL)
            continue;
        struct queue_rank rank = queue_rank_of(s->group);
        MUST(s->group->waiter.state == WAITER_ASLEEP && queue_rank_compare(&rank, &s->rank) == 0);
        MUST(s->preempts_below <= q->preempts_below);
        asleep++;
    }
    MUST(queued == q->count && queued == awake + asleep && asleep == q->asleep);
    return NULL;
}
