#include "node/views/crash_loops.h"

#include "base/error.h"
#include "node/views/private.h"

static struct streak *streak_of(const struct streaks *all, uint64_t resource)
{
    for (unsigned i = 0; i < all->count; i++)
        if (all->items[i].resource == resource)
            return &all->items[i];
    return NULL;
}

/* A service that was ended because its node had lost its lease is not at fault. */
static bool is_failure(const struct event *e)
{
    return e->object == OBJECT_RESOURCE && e->to == RESOURCE_FAILED && e->from != e->to &&
           e->code != ERROR_CLUSTER_NODE_DOWN;
}

static void note_failure(struct streaks *all, const struct event *e)
{
    struct streak *s = streak_of(all, e->id);

    if (s == NULL)
        s = &all->items[all->count++];
    if (s->count == 0 || e->stamp_ms >= s->last_ms + STREAK_QUIET_MS)
        *s = (struct streak){.resource = e->id, .first_ms = e->stamp_ms};
    s->count++;
    s->last_ms = e->stamp_ms;
    s->last = e;
}

struct streaks streaks_find(const struct cluster *c, struct arena *a)
{
    unsigned events = cluster_event_count(c), failures = 0;

    for (unsigned i = 0; i < events; i++)
        failures += is_failure(cluster_event(c, i));
    struct streaks all = {.items = arena_alloc(a, (failures + 1) * sizeof *all.items)};
    for (unsigned i = 0; failures > 0 && i < events; i++) {
        const struct event *e = cluster_event(c, i);
        struct streak *s;

        if (is_failure(e))
            note_failure(&all, e);
        else if (e->object == OBJECT_RESOURCE && e->cause == CAUSE_REQUESTED_ONLINE &&
                 (s = streak_of(&all, e->id)) != NULL)
            s->count = 0;
    }
    return all;
}

/* In a busy cluster the events may not reach far back. The state's own count of restarts then
 * stands in for them, unless those restarts were so rare that a quiet time lay between two. */
static struct streak streak_of_resource(const struct streaks *all, const struct resource *r)
{
    const struct streak *kept = streak_of(all, r->id);
    bool are_rare = r->verdict.stamp_ms + STREAK_QUIET_MS >=
                    r->restarts_since_ms + (uint64_t)r->restarts * STREAK_QUIET_MS;

    if (are_rare && kept == NULL)
        return (struct streak){0};
    if (kept != NULL &&
        (are_rare || kept->count >= r->restarts || kept->first_ms <= r->restarts_since_ms))
        return *kept;
    return (struct streak){.resource = r->id,
                           .count = r->restarts,
                           .first_ms = r->restarts_since_ms,
                           .last_ms = kept != NULL ? kept->last_ms : r->verdict.stamp_ms,
                           .last = kept != NULL ? kept->last : NULL};
}

bool streak_of_group(const struct streaks *all, const struct group *g, uint64_t now_ms,
                     struct streak *ret)
{
    struct streak longest = {0};

    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];

        if (now_ms >= r->verdict.stamp_ms + STREAK_QUIET_MS || r->maintenance ||
            !view_resource_is_wanted(r))
            continue;
        const struct streak s = streak_of_resource(all, r);
        if (s.count > longest.count && now_ms < s.last_ms + STREAK_QUIET_MS)
            longest = s;
    }
    if (longest.count < STREAK_FAILURES_MIN)
        return false;
    *ret = longest;
    return true;
}
