#include "groupmgr/state/placement/agenda.h"

#include <limits.h>
#include <string.h>

#include "groupmgr/state/predicates.h"

/* Limit on the groups that are re-sorted into the drain and failback lists after each command. Most
 * commands change fewer groups, and this many take less than 1 ms. */
enum { RENEWED_PER_COMMAND_MAX = 256 };

/* ------------------------------------------ choosing the lists for a group */

bool is_drain_move(const struct group_record *g, const struct node_record *n)
{
    const struct operation *op = &g->group.operation;
    bool back = op->returning && g->group.drained_from == n->node.id;

    return operation_runs(op) && op->kind == OPERATION_MOVE && op->source == n->node.id &&
           (op->cause == CAUSE_DRAIN || op->cause == CAUSE_NODE_LEAVING || back);
}

static bool operation_is_failback(const struct operation *op)
{
    return operation_runs(op) && op->kind == OPERATION_MOVE && op->cause == CAUSE_FAILBACK;
}

/* Record in `place` the source node of a running drain move, and the target node of a running
 * failback. */
static void record_drain_or_failback_move(const struct cluster *c, const struct group_record *g,
                                          struct agenda_place *place)
{
    const struct operation *op = &g->group.operation;
    struct node_record *source = find_node(c, op->source), *target = find_node(c, op->target);

    if (source != NULL && (g->owner == source || g->group.drained_from == source->node.id) &&
        is_drain_move(g, source))
        place->away = source;
    if (target != NULL && operation_is_failback(op) &&
        (g->owner == target || g->group.drained_from == target->node.id ||
         g->group.failback_at_ms != 0))
        place->back = target;
}

static struct agenda_place choose_move_lists_for_group(const struct cluster *c,
                                                       const struct group_record *g)
{
    struct agenda_place place = {.priority = g->group.priority};
    struct node_record *from = find_node(c, g->group.drained_from), *wished;

    INVARIANT(g->owner != NULL);
    if (g->group.set != NULL || g->group.copies != 0) /* Group sets and their members never move. */
        return place;
    if (!group_is_quiescent(g)) {
        record_drain_or_failback_move(c, g, &place);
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

static bool sorts_before_in_move_list(const struct group_record *g, uint32_t priority, uint64_t id)
{
    uint32_t own = g->agenda.priority;

    return own != priority ? own > priority : g->group.id < id;
}

static unsigned search_move_list(const struct group_list *list, uint32_t priority, uint64_t id)
{
    unsigned low = 0, high = list->count;

    while (low < high) {
        unsigned middle = low + (high - low) / 2;

        if (sorts_before_in_move_list(list->groups[middle], priority, id))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void move_list_add_group(struct group_list *list, struct group_record *g)
{
    unsigned at = search_move_list(list, g->agenda.priority, g->group.id);

    assert(at == list->count || list->groups[at] != g);
    group_list_insert(list, at, g);
}

static void move_list_remove_group(struct group_list *list, const struct group_record *g)
{
    unsigned at = search_move_list(list, g->agenda.priority, g->group.id);

    assert(at < list->count && list->groups[at] == g);
    group_list_remove(list, at);
}

static void adjust_node_move_counter(struct node_record *n, size_t offset, unsigned by)
{
    unsigned *groups;

    if (n == NULL)
        return;
    groups = (unsigned *)((char *)&n->agenda + offset);
    *groups += by;
    INVARIANT(*groups <= GROUPS_MAX); /* Also catches an underflow of the counter. */
}

static void adjust_move_counters(const struct agenda_place *place, unsigned by)
{
    adjust_node_move_counter(place->returned, offsetof(struct agenda, returned), by);
    adjust_node_move_counter(place->away, offsetof(struct agenda, moves_away), by);
    adjust_node_move_counter(place->back, offsetof(struct agenda, moves_back), by);
}

/* Put the group into the drain and failback lists that `next` names, and remove it from the others.
 * For speed, skip each list in which its position stays the same. */
static void put_group_in_move_lists(struct group_record *g, const struct agenda_place *next)
{
    struct agenda_place last = g->agenda;
    bool sorted = last.priority == next->priority;

    assert(!last.noted && !next->noted);
    adjust_move_counters(&last, -1u);
    for (unsigned i = 0; i < AGENDA_KINDS; i++)
        if (last.lists[i] != NULL && (!sorted || last.lists[i] != next->lists[i]))
            move_list_remove_group(&last.lists[i]->agenda.lists[i], g);
    g->agenda = *next;
    adjust_move_counters(next, 1);
    for (unsigned i = 0; i < AGENDA_KINDS; i++)
        if (next->lists[i] != NULL && (!sorted || last.lists[i] != next->lists[i]))
            move_list_add_group(&next->lists[i]->agenda.lists[i], g);
}

/* ------------------------------------------------- tracking changed groups */

void move_lists_invalidate_group(struct cluster *c, struct group_record *g)
{
    if (g->owner != NULL)
        g->owner->agenda.group_notes++;
    if (g->agenda.noted)
        return;
    g->agenda.noted = true;
    DL_APPEND2(c->noted, g, agenda.prev, agenda.next);
}

void move_lists_invalidate_nodes(struct cluster *c)
{
    c->node_changes++;
}

static void unlink_from_changed_groups(struct cluster *c, struct group_record *g)
{
    assert(g->agenda.noted);
    DL_DELETE2(c->noted, g, agenda.prev, agenda.next);
    g->agenda.noted = false;
    g->agenda.prev = g->agenda.next = NULL;
}

static void update_changed_groups(struct cluster *c, unsigned count)
{
    for (; count > 0 && c->noted != NULL; count--) {
        struct group_record *g = c->noted;
        struct agenda_place next = choose_move_lists_for_group(c, g);

        unlink_from_changed_groups(c, g);
        put_group_in_move_lists(g, &next);
    }
}

void move_lists_update_batch(struct cluster *c)
{
    update_changed_groups(c, RENEWED_PER_COMMAND_MAX);
}

void move_lists_update(struct cluster *c)
{
    /* The target of a planned failback depends on which nodes are available. If a node has changed,
     * renew all groups with a planned failback. */
    for (unsigned i = 0; c->node_changes != c->node_changes_seen && i < c->wishes.count; i++)
        move_lists_invalidate_group(c, c->wishes.groups[i]);
    c->node_changes_seen = c->node_changes;
    update_changed_groups(c, UINT_MAX);
}

void move_lists_remove_group(struct cluster *c, struct group_record *g)
{
    struct agenda_place nowhere = {0};

    if (g->agenda.noted)
        unlink_from_changed_groups(c, g);
    put_group_in_move_lists(g, &nowhere);
}

void move_lists_remove_node(struct cluster *c, struct node_record *n)
{
    assert(find_node(c, n->node.id) == NULL); /* The node is gone, so its lists stay empty. */
    move_lists_invalidate_nodes(c);
    move_lists_update(c);
    for (unsigned i = 0; i < AGENDA_KINDS; i++)
        assert(n->agenda.lists[i].count == 0);
    assert(n->agenda.moves_away == 0 && n->agenda.moves_back == 0);
}

void move_lists_free(struct agenda *a)
{
    for (unsigned i = 0; i < AGENDA_KINDS; i++)
        group_list_release(&a->lists[i]);
    memset(a, 0, sizeof *a);
}

struct agenda_walk agenda_walk(const struct node_record *n, enum agenda_kind a, enum agenda_kind b)
{
    return (struct agenda_walk){.n = n, .kinds = {a, b}};
}

void move_lists_skip_rest_of_list(struct agenda_walk *w, enum agenda_kind kind)
{
    INVARIANT(kind == w->kinds[0] || kind == w->kinds[1]);
    w->at[kind == w->kinds[1]] = w->n->agenda.lists[kind].count;
}

struct group_record *move_lists_next_group(struct agenda_walk *w)
{
    struct group_record *next[2];
    bool second;

    for (unsigned i = 0; i < 2; i++) {
        const struct group_list *list = &w->n->agenda.lists[w->kinds[i]];

        next[i] = w->at[i] < list->count ? list->groups[w->at[i]] : NULL;
    }
    second = next[0] == NULL ||
             (next[1] != NULL &&
              sorts_before_in_move_list(next[1], next[0]->agenda.priority, next[0]->group.id));
    if (next[second] != NULL)
        w->at[second]++;
    return next[second];
}

/* ------------------------------------------------------- consistency check */

static const char *verify_group_move_lists(const struct cluster *c, const struct group_record *g)
{
    const struct agenda_place *is = &g->agenda;
    struct agenda_place should = choose_move_lists_for_group(c, g);
    bool wish_may_differ = c->node_changes != c->node_changes_seen;

    MUST(is->priority == should.priority);
    MUST(is->returned == should.returned);
    MUST(is->away == should.away && is->back == should.back);
    for (unsigned i = 0; i < AGENDA_KINDS; i++)
        MUST(is->lists[i] == should.lists[i] || (i == AGENDA_FAILBACK && wish_may_differ));
    return NULL;
}

static const char *verify_move_list_order(const struct group_list *list)
{
    for (unsigned i = 1; i < list->count; i++)
        MUST(sorts_before_in_move_list(list->groups[i - 1], list->groups[i]->agenda.priority,
                                       list->groups[i]->group.id));
    return NULL;
}

const char *verify_move_lists(const struct cluster *c)
{
    const struct group_record *g;
    const char *fault = NULL;

    DL_FOREACH(c->groups, g)
    {
        if (fault == NULL && !g->agenda.noted)
            fault = verify_group_move_lists(c, g);
    }
    for (unsigned i = 0; i < c->node_count; i++)
        for (unsigned j = 0; fault == NULL && j < AGENDA_KINDS; j++)
            fault = verify_move_list_order(&c->nodes[i]->agenda.lists[j]);
    return fault;
}
