#include "groupmgr/state/placement/agenda.h"

#include <limits.h>
#include <string.h>

#include "groupmgr/state/predicates.h"

/* Limit on the groups whose list positions are updated after each command. Most commands change
 * fewer groups, and renewing this many takes less than 1 ms. */
enum { RENEWED_PER_COMMAND_MAX = 256 };

/* ------------------------------------------------------------------ places */

bool is_drain_move(const struct group_record *g, const struct node_record *n)
{
    const struct operation *op = &g->group.operation;
    bool back = op->returning && g->group.drained_from == n->node.id;

    return operation_runs(op) && op->kind == OPERATION_MOVE && op->source == n->node.id &&
           (op->cause == CAUSE_DRAIN || op->cause == CAUSE_NODE_LEAVING || back);
}

static bool is_failback(const struct operation *op)
{
    return operation_runs(op) && op->kind == OPERATION_MOVE && op->cause == CAUSE_FAILBACK;
}

/* Note the moves under way: the node that a drain takes the group from, and the node that a
 * failback takes it to. */
static void agenda_place_add_moves(const struct cluster *c, const struct group_record *g,
                                   struct agenda_place *place)
{
    const struct operation *op = &g->group.operation;
    struct node_record *source = find_node(c, op->source), *target = find_node(c, op->target);

    if (source != NULL && (g->owner == source || g->group.drained_from == source->node.id) &&
        is_drain_move(g, source))
        place->away = source;
    if (target != NULL && is_failback(op) &&
        (g->owner == target || g->group.drained_from == target->node.id ||
         g->group.failback_at_ms != 0))
        place->back = target;
}

static struct agenda_place agenda_place_compute(const struct cluster *c,
                                                const struct group_record *g)
{
    struct agenda_place place = {.priority = g->group.priority};
    struct node_record *from = find_node(c, g->group.drained_from), *wished;

    INVARIANT(g->owner != NULL);
    if (g->group.set != NULL || g->group.copies != 0) /* Sets and members never move. */
        return place;
    if (!group_is_quiescent(g)) {
        agenda_place_add_moves(c, g, &place);
        return place;
    }
    if (g->group.drain_failed)
        place.returned = g->owner;
    else
        place.lists[group_is_idle(g) ? AGENDA_IDLE : AGENDA_RUNNING] = g->owner;
    if (from != g->owner)
        place.lists[AGENDA_DRAINED] = from;
    wished = g->group.failback_at_ms != 0 ? failback_target(c, g) : NULL;
    if (wished != from)
        place.lists[AGENDA_FAILBACK] = wished;
    if (g->group.placement.why.cause == CAUSE_WAITS_FOR_NODE && group_is_idle(g))
        place.lists[AGENDA_KEPT] = g->owner;
    return place;
}

/* ------------------------------------------------------------------- lists */

/* Return whether `g` comes before a group with this priority and id in the lists. */
static bool sorts_before_in_agenda(const struct group_record *g, uint32_t priority, uint64_t id)
{
    uint32_t own = g->agenda.priority;

    return own != priority ? own > priority : g->group.id < id;
}

static unsigned agenda_list_position(const struct group_list *list, uint32_t priority, uint64_t id)
{
    unsigned low = 0, high = list->count;

    while (low < high) {
        unsigned middle = low + (high - low) / 2;

        if (sorts_before_in_agenda(list->groups[middle], priority, id))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void agenda_list_add(struct group_list *list, struct group_record *g)
{
    unsigned at = agenda_list_position(list, g->agenda.priority, g->group.id);

    assert(at == list->count || list->groups[at] != g);
    group_list_insert(list, at, g);
}

static void agenda_list_remove(struct group_list *list, const struct group_record *g)
{
    unsigned at = agenda_list_position(list, g->agenda.priority, g->group.id);

    assert(at < list->count && list->groups[at] == g);
    group_list_remove(list, at);
}

static void agenda_counter_add(struct node_record *n, size_t offset, unsigned by)
{
    unsigned *groups;

    if (n == NULL)
        return;
    groups = (unsigned *)((char *)&n->agenda + offset);
    *groups += by;
    INVARIANT(*groups <= GROUPS_MAX); /* Fails also if the count fell below 0. */
}

static void agenda_counters_add(const struct agenda_place *place, unsigned by)
{
    agenda_counter_add(place->returned, offsetof(struct agenda, returned), by);
    agenda_counter_add(place->away, offsetof(struct agenda, moves_away), by);
    agenda_counter_add(place->back, offsetof(struct agenda, moves_back), by);
}

/* Give the group its new place in the lists. Do not touch the lists in which the group stays: most
 * changes do not move it. */
static void agenda_place_set(struct group_record *g, const struct agenda_place *next)
{
    struct agenda_place last = g->agenda;
    bool sorted = last.priority == next->priority;

    assert(!last.noted && !next->noted);
    agenda_counters_add(&last, -1u);
    for (unsigned i = 0; i < AGENDA_KINDS; i++)
        if (last.lists[i] != NULL && (!sorted || last.lists[i] != next->lists[i]))
            agenda_list_remove(&last.lists[i]->agenda.lists[i], g);
    g->agenda = *next;
    agenda_counters_add(next, 1);
    for (unsigned i = 0; i < AGENDA_KINDS; i++)
        if (next->lists[i] != NULL && (!sorted || last.lists[i] != next->lists[i]))
            agenda_list_add(&next->lists[i]->agenda.lists[i], g);
}

/* ------------------------------------------------------------------- notes */

void agenda_invalidate_group(struct cluster *c, struct group_record *g)
{
    if (g->owner != NULL)
        g->owner->agenda.group_notes++;
    if (g->agenda.noted)
        return;
    g->agenda.noted = true;
    DL_APPEND2(c->noted, g, agenda.prev, agenda.next);
}

void agenda_invalidate_nodes(struct cluster *c)
{
    c->node_changes++;
}

static void agenda_unlink_invalid(struct cluster *c, struct group_record *g)
{
    assert(g->agenda.noted);
    DL_DELETE2(c->noted, g, agenda.prev, agenda.next);
    g->agenda.noted = false;
    g->agenda.prev = g->agenda.next = NULL;
}

/* Update the list positions of at most `count` changed groups. */
static void agenda_renew_invalid(struct cluster *c, unsigned count)
{
    for (; count > 0 && c->noted != NULL; count--) {
        struct group_record *g = c->noted;
        struct agenda_place next = agenda_place_compute(c, g);

        agenda_unlink_invalid(c, g);
        agenda_place_set(g, &next);
    }
}

void agenda_renew_some(struct cluster *c)
{
    agenda_renew_invalid(c, RENEWED_PER_COMMAND_MAX);
}

void agenda_renew(struct cluster *c)
{
    /* The target of a planned failback depends on which nodes are available. If a node has changed,
     * renew all groups with a planned failback. */
    for (unsigned i = 0; c->node_changes != c->node_changes_seen && i < c->wishes.count; i++)
        agenda_invalidate_group(c, c->wishes.groups[i]);
    c->node_changes_seen = c->node_changes;
    agenda_renew_invalid(c, UINT_MAX);
}

void agenda_forget_group(struct cluster *c, struct group_record *g)
{
    struct agenda_place nowhere = {0};

    if (g->agenda.noted)
        agenda_unlink_invalid(c, g);
    agenda_place_set(g, &nowhere);
}

void agenda_forget_node(struct cluster *c, struct node_record *n)
{
    assert(find_node(c, n->node.id) == NULL); /* No group can be placed there again. */
    agenda_invalidate_nodes(c);
    agenda_renew(c);
    for (unsigned i = 0; i < AGENDA_KINDS; i++)
        assert(n->agenda.lists[i].count == 0);
    assert(n->agenda.moves_away == 0 && n->agenda.moves_back == 0);
}

void agenda_release(struct agenda *a)
{
    for (unsigned i = 0; i < AGENDA_KINDS; i++)
        group_list_release(&a->lists[i]);
    memset(a, 0, sizeof *a);
}

/* -------------------------------------------------------------------- walk */

struct agenda_walk agenda_walk(const struct node_record *n, enum agenda_kind a, enum agenda_kind b)
{
    return (struct agenda_walk){.n = n, .kinds = {a, b}};
}

void agenda_skip(struct agenda_walk *w, enum agenda_kind kind)
{
    INVARIANT(kind == w->kinds[0] || kind == w->kinds[1]);
    w->at[kind == w->kinds[1]] = w->n->agenda.lists[kind].count;
}

struct group_record *agenda_next(struct agenda_walk *w)
{
    struct group_record *next[2];
    bool second;

    for (unsigned i = 0; i < 2; i++) {
        const struct group_list *list = &w->n->agenda.lists[w->kinds[i]];

        next[i] = w->at[i] < list->count ? list->groups[w->at[i]] : NULL;
    }
    second = next[0] == NULL ||
             (next[1] != NULL &&
              sorts_before_in_agenda(next[1], next[0]->agenda.priority, next[0]->group.id));
    if (next[second] != NULL)
        w->at[second]++;
    return next[second];
}

/* ----------------------------------------------------------------- recount */

static const char *agenda_place_fault(const struct cluster *c, const struct group_record *g)
{
    const struct agenda_place *is = &g->agenda;
    struct agenda_place should = agenda_place_compute(c, g);
    bool wish_may_differ = c->node_changes != c->node_changes_seen;

    MUST(is->priority == should.priority);
    MUST(is->returned == should.returned);
    MUST(is->away == should.away && is->back == should.back);
    for (unsigned i = 0; i < AGENDA_KINDS; i++)
        MUST(is->lists[i] == should.lists[i] || (i == AGENDA_FAILBACK && wish_may_differ));
    return NULL;
}

static const char *agenda_order_fault(const struct group_list *list)
{
    for (unsigned i = 1; i < list->count; i++)
        MUST(sorts_before_in_agenda(list->groups[i - 1], list->groups[i]->agenda.priority,
                                    list->groups[i]->group.id));
    return NULL;
}

const char *agenda_fault(const struct cluster *c)
{
    const struct group_record *g;
    const char *fault = NULL;

    DL_FOREACH(c->groups, g)
    {
        if (fault == NULL && !g->agenda.noted)
            fault = agenda_place_fault(c, g);
    }
    for (unsigned i = 0; i < c->node_count; i++)
        for (unsigned j = 0; fault == NULL && j < AGENDA_KINDS; j++)
            fault = agenda_order_fault(&c->nodes[i]->agenda.lists[j]);
    return fault;
}
