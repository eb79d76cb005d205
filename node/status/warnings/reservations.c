#include "node/status/warnings/reservations.h"

#include <stdlib.h>

#include "base/memory.h"
#include "node/checks/standby_check.h"

bool node_stands_by_for(const struct node *n, const struct resource *r)
{
    return node_may_run_resource(n, r) &&
           (r->original != NULL || !resource_is_active_on_node(r, n->id));
}

/* Insert `one` behind the others of its kind. */
static void add(struct reservations *l, struct reservation one)
{
    unsigned at = l->count++;

    if (l->count > l->capacity) {
        l->capacity = 2 * l->capacity + 16;
        l->items = xrealloc(l->items, l->capacity * sizeof *l->items);
    }
    for (; at > 0 && l->items[at - 1].kind > one.kind; at--)
        l->items[at] = l->items[at - 1];
    l->items[at] = one;
}

static struct reservation describe_gap(const struct node *n, const struct resource *r,
                                       const struct check_result *gap, struct arena *a)
{
    const struct check_row *row = &check_table[gap->check];
    bool is_pending = gap->kind == RESULT_PENDING;

    if (result_is_fault(gap->kind))
        return (struct reservation){
            RESERVATION_FINDING, n->id, r->id,
            arena_printf(a, "%s %s resource %s", n->name, row->finding, r->name)};
    return (struct reservation){is_pending ? RESERVATION_PENDING : RESERVATION_UNSEEN, n->id, r->id,
                                arena_printf(a, "%s %s %s resource %s", n->name,
                                             is_pending ? "has yet to" : "could not", row->task,
                                             r->name)};
}

/* `whole` is the first result of `n` in `all`. Pending checks are the first to be omitted. */
static void add_gaps(struct reservations *l, const struct cluster *c, const struct node *n,
                     const struct check_results *all, const struct check_result *whole)
{
    enum reservation_kind kind_of_rest = RESERVATION_UNSEEN;
    unsigned total = whole->omitted;

    RESULTS_EACH (gap, all) {
        if (gap->node != n->id || gap->check < CHECK_PREREQUISITES || gap->check > CHECK_PROBE)
            continue;
        const struct resource *r = cluster_resource(c, gap->resource);

        total++;
        kind_of_rest = gap->kind == RESULT_PENDING ? RESERVATION_PENDING : kind_of_rest;
        if (r != NULL && node_stands_by_for(n, r))
            add(l, describe_gap(n, r, gap, &l->arena));
    }
    if (whole->omitted > 0)
        add(l, (struct reservation){
                   kind_of_rest, n->id, 0,
                   arena_printf(&l->arena, "%s has not proved that it is ready for %u resources",
                                n->name, total)});
}

/* A node has sent no gaps because it has just started.
 * That matters only if it stands by for a resource that has files to compare. */
static void add_node_without_gaps(struct reservations *l, const struct cluster *c,
                                  const struct node *n)
{
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;) {
        for (unsigned i = 0; i < g->resource_count; i++) {
            if (!check_is_expected(n, g->resources[i], CHECK_FILES) ||
                !node_stands_by_for(n, g->resources[i]))
                continue;
            add(l, (struct reservation){
                       RESERVATION_PENDING, n->id, 0,
                       arena_printf(&l->arena, "%s has yet to report its checks", n->name)});
            return;
        }
    }
}

void reservations_derive(const struct cluster *c, const struct check_record *rec,
                         struct reservations *ret)
{
    const struct check_results *all = check_record_list(rec, CHECK_RESOURCES);

    *ret = (struct reservations){0};
    for (const struct node *n = NULL; rec != NULL && (n = cluster_next_node(c, n)) != NULL;) {
        const struct check_result *whole = check_results_find(all, n->id, 0);

        if (n->state == NODE_DOWN || n->witness)
            continue;
        if (whole != NULL)
            add_gaps(ret, c, n, all, whole);
        else
            add_node_without_gaps(ret, c, n);
    }
}

void reservations_collect(const struct cluster *c, const struct standby *s,
                          struct reservations *ret)
{
    reservations_derive(c, standby_record(s), ret);
}

const char *reservation_describe(const struct reservation *first, unsigned count, struct arena *a)
{
    return arena_printf(a, "%s%s; " SEE_READINESS, first->text,
                        count > 1 ? ", among other things" : "");
}

void reservations_release(struct reservations *l)
{
    free(l->items);
    arena_release(&l->arena);
}
