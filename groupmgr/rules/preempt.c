#include "groupmgr/rules/preempt.h"

#include <stdlib.h>

#include "groupmgr/rules/dependency_order.h"
#include "groupmgr/rules/queue.h"
#include "groupmgr/rules/transfer.h"
#include "groupmgr/state/capacity.h"
#include "groupmgr/state/decision.h"
#include "groupmgr/state/predicates.h"

/* Victims that would make room on one node. */
struct sacrifice {
    const struct node_record *n;
    struct group_record **victims;
    unsigned count;
    uint64_t priorities;              /* Sum of the victims' priorities. */
    uint64_t lacking[QUANTITIES_MAX]; /* Missing amount of each need. */
};

static bool may_be_pushed_out(const struct cluster *c, const struct group_record *v,
                              const struct group_record *by)
{
    if (v->share.at == NULL || v->group.priority >= by->group.priority ||
        v->group.priority >= c->settings.never_preempt_priority)
        return false;
    /* Spare a group that is starting or stopping, or that has a locked resource. The group that
     * needs the room tries again when that has changed. */
    if (v->group.operation.kind != OPERATION_NONE || group_has_pending(v))
        return false;
    for (unsigned i = 0; i < v->group.resource_count; i++)
        if (v->group.resources[i]->locked)
            return false;
    return true;
}

/* Return whether the node may have groups of a lower priority than `priority`. This is quick but
 * rough: a group with the same value of Priority / 1000 always counts as lower. */
static bool has_lower(const struct node_record *n, uint32_t priority)
{
    for (unsigned i = 0; i <= priority / 1000; i++)
        if (n->by_thousand[i] > 0)
            return true;
    return false;
}

static int compare_priority(const void *a, const void *b)
{
    const struct group *left = &(*(struct group_record *const *)a)->group;
    const struct group *right = &(*(struct group_record *const *)b)->group;

    if (left->priority != right->priority)
        return left->priority < right->priority ? -1 : 1;
    return left->id < right->id ? -1 : left->id > right->id;
}

static uint64_t amount_of(const struct group_record *g, const struct quantity *quantity)
{
    for (unsigned i = 0; i < g->need_count; i++)
        if (g->needs[i].quantity == quantity)
            return g->needs[i].amount;
    return 0;
}

/* Compute what room `g` will lack on `n` after the groups that are already being preempted have
 * stopped. */
static void sacrifice_begin(struct sacrifice *s, const struct group_record *g,
                            const struct node_record *n)
{
    *s = (struct sacrifice){.n = n};
    for (unsigned i = 0; i < g->need_count; i++) {
        const struct offer *offer = offer_find(n, g->needs[i].quantity);
        uint64_t wanted;

        if (offer == NULL || g->needs[i].amount == 0)
            continue;
        wanted = offer->used + g->needs[i].amount;
        if (g->share.at == n || g->share.toward == n)
            wanted -= g->needs[i].amount;
        for (unsigned j = 0; n->giving_way > 0 && j < n->group_count; j++)
            if (n->groups[j]->share.gives_way)
                wanted -= amount_of(n->groups[j], g->needs[i].quantity);
        s->lacking[i] = wanted > offer->amount ? wanted - offer->amount : 0;
    }
}

static bool lacks_any(const struct sacrifice *s, const struct group_record *g)
{
    for (unsigned i = 0; i < g->need_count; i++)
        if (s->lacking[i] > 0)
            return true;
    return false;
}

static bool helps(const struct sacrifice *s, const struct group_record *g,
                  const struct group_record *v)
{
    for (unsigned i = 0; i < g->need_count; i++)
        if (s->lacking[i] > 0 && amount_of(v, g->needs[i].quantity) > 0)
            return true;
    return false;
}

/* Return whether the other victims free enough room without the victim at index `at`. */
static bool is_needless(const struct sacrifice *s, const struct group_record *g, unsigned at)
{
    for (unsigned i = 0; i < g->need_count; i++) {
        uint64_t freed = 0;

        for (unsigned j = 0; j < s->count; j++)
            freed += j != at ? amount_of(s->victims[j], g->needs[i].quantity) : 0;
        if (freed < s->lacking[i])
            return false;
    }
    return true;
}

/* Choose victims: add one after the other, lowest priority and oldest first, until there is
 * room. Then drop those that are not needed, highest priority first. */
static bool sacrifice_find(struct sacrifice *s, const struct group_record *g,
                           struct group_record **able, unsigned able_count)
{
    struct sacrifice left = *s;

    s->victims = able;
    for (unsigned i = 0; i < able_count && lacks_any(&left, g); i++) {
        if (!helps(&left, g, able[i]))
            continue;
        for (unsigned j = 0; j < g->need_count; j++) {
            uint64_t amount = amount_of(able[i], g->needs[j].quantity);

            left.lacking[j] -= amount < left.lacking[j] ? amount : left.lacking[j];
        }
        s->victims[s->count++] = able[i];
    }
    if (lacks_any(&left, g))
        return false;
    for (unsigned at = s->count; at-- > 0;) {
        if (!is_needless(s, g, at))
            continue;
        for (unsigned i = at + 1; i < s->count; i++)
            s->victims[i - 1] = s->victims[i];
        s->count--;
    }
    for (unsigned i = 0; i < s->count; i++)
        s->priorities += s->victims[i]->group.priority;
    return true;
}

/* Find victims on `n`. False if `g` would not fit there even after all groups that may be preempted
 * have stopped. The caller frees s->victims. */
static bool sacrifice_on(const struct cluster *c, const struct group_record *g,
                         const struct node_record *n, struct sacrifice *s)
{
    struct group_record **able;
    unsigned count = 0;

    sacrifice_begin(s, g, n);
    if (lacks_any(s, g) && !has_lower(n, g->group.priority))
        return false;
    able = xcalloc(n->group_count + 1, sizeof *able);
    for (unsigned i = 0; i < n->group_count; i++)
        if (n->groups[i] != g && may_be_pushed_out(c, n->groups[i], g))
            able[count++] = n->groups[i];
    qsort(able, count, sizeof *able, compare_priority);
    if (sacrifice_find(s, g, able, count))
        return true;
    free(able);
    return false;
}

static bool is_cheaper(const struct sacrifice *a, const struct sacrifice *b)
{
    if (b->n == NULL || a->count != b->count)
        return b->n == NULL || a->count < b->count;
    return a->priorities < b->priorities; /* If equal, keep the first: its node has the lower id. */
}

static void push_out(struct cluster *c, struct group_record *v)
{
    assert(v->group.operation.kind == OPERATION_NONE && !group_has_pending(v));
    v->group.preempted = true;
    timer_set(c, &v->start, 0);
    operation_begin(c, v, OPERATION_OFFLINE, CAUSE_PREEMPTED);
    plan_stop_all(c, v, CAUSE_PREEMPTED);
    account_update(c, v);
}

bool preempt_for(struct cluster *c, struct group_record *g)
{
    struct question anywhere = {0};
    struct sacrifice best = {0}, s;
    struct judging j;

    if (g->group.priority < c->settings.preemptor_priority)
        return false;
    judge_begin(&j, c, g, &anywhere);
    for (unsigned i = 0; i < c->node_count; i++) {
        /* Capacity is the last rule that is checked, so a node that it excludes has passed all
         * other rules. */
        if (j.nodes[i].rule != PLACEMENT_CAPACITY && j.nodes[i].rule != PLACEMENT_CHOSEN)
            continue;
        if (!sacrifice_on(c, g, c->nodes[i], &s))
            continue;
        if (is_cheaper(&s, &best)) {
            free(best.victims);
            best = s;
        } else {
            free(s.victims);
        }
    }
    for (unsigned i = 0; i < best.count; i++)
        push_out(c, best.victims[i]);
    free(best.victims);
    return best.n != NULL;
}

bool preempted_wait(struct cluster *c, struct group_record *g)
{
    if (!g->group.preempted || g->group.operation.kind != OPERATION_NONE || group_runs(g) ||
        !group_is_wanted(g))
        return false;
    operation_begin(c, g, OPERATION_ONLINE, CAUSE_PREEMPTED);
    queue_put(c, g, CAUSE_WAITS_FOR_CAPACITY);
    return true;
}
