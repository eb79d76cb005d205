#include "node/status/views/crash_loops.h"

#include "base/error.h"
#include "node/status/views/parts.h"

static struct crash_loop *find_resource_crash_loop(const struct crash_loops *all, uint64_t resource)
{
    for (unsigned i = 0; i < all->count; i++)
        if (all->items[i].resource == resource)
            return &all->items[i];
    return NULL;
}

/* A service that was stopped for a lost lease, or by planned work, is not at fault. */
static bool event_is_resource_failure(const struct event *e)
{
    return e->object == OBJECT_RESOURCE && e->to == RESOURCE_FAILED && e->from != e->to &&
           e->code != ERROR_CLUSTER_NODE_DOWN && e->code != ERROR_RESTART_APPLICATION;
}

static void count_failure_event(struct crash_loops *all, const struct event *e)
{
    struct crash_loop *s = find_resource_crash_loop(all, e->id);

    if (s == NULL)
        s = &all->items[all->count++];
    if (s->count == 0 || e->stamp_ms >= s->last_ms + CRASH_LOOP_QUIET_MS)
        *s = (struct crash_loop){.resource = e->id, .first_ms = e->stamp_ms};
    s->count++;
    s->last_ms = e->stamp_ms;
    s->last = e;
}

struct crash_loops crash_loops_find(const struct cluster *c, struct arena *a)
{
    unsigned events = cluster_event_count(c), failures = 0;

    for (unsigned i = 0; i < events; i++)
        failures += event_is_resource_failure(cluster_event(c, i));
    struct crash_loops all = {.items = arena_alloc(a, (failures + 1) * sizeof *all.items)};
    for (unsigned i = 0; failures > 0 && i < events; i++) {
        const struct event *e = cluster_event(c, i);
        struct crash_loop *s;

        if (event_is_resource_failure(e))
            count_failure_event(&all, e);
        else if (e->object == OBJECT_RESOURCE && e->cause == CAUSE_REQUESTED_ONLINE &&
                 (s = find_resource_crash_loop(&all, e->id)) != NULL)
            s->count = 0;
    }
    return all;
}

static struct crash_loop make_crash_loop_from_counters(const struct resource *r,
                                                       const struct crash_loop *kept,
                                                       unsigned count, uint64_t first_ms)
{
    return (struct crash_loop){.resource = r->id,
                               .count = count,
                               .first_ms = first_ms,
                               .last_ms = kept != NULL ? kept->last_ms : r->verdict.stamp_ms,
                               .last = kept != NULL ? kept->last : NULL};
}

/* Get the crash loop of `r` from the retained events. A busy cluster may have dropped those, so
 * fall back on the resource's counters, unless they imply a pause of CRASH_LOOP_QUIET_MS. */
static struct crash_loop compute_resource_crash_loop(const struct crash_loops *all,
                                                     const struct resource *r)
{
    const struct crash_loop *kept = find_resource_crash_loop(all, r->id);
    bool are_rare = r->verdict.stamp_ms + CRASH_LOOP_QUIET_MS >=
                    r->restarts_since_ms + (uint64_t)r->restarts * CRASH_LOOP_QUIET_MS;

    if (r->failures > r->restarts && (kept == NULL || r->failures > kept->count))
        return make_crash_loop_from_counters(r, kept, r->failures, r->failures_since_ms);
    if (are_rare && kept == NULL)
        return (struct crash_loop){0};
    if (kept != NULL &&
        (are_rare || kept->count >= r->restarts || kept->first_ms <= r->restarts_since_ms))
        return *kept;
    return make_crash_loop_from_counters(r, kept, r->restarts, r->restarts_since_ms);
}

bool crash_loop_of_group(const struct crash_loops *all, const struct group *g, uint64_t now_ms,
                         struct crash_loop *ret)
{
    struct crash_loop longest = {0};

    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];

        if (now_ms >= r->verdict.stamp_ms + CRASH_LOOP_QUIET_MS || r->maintenance ||
            !view_resource_is_wanted(r))
            continue;
        const struct crash_loop s = compute_resource_crash_loop(all, r);
        if (s.count > longest.count && now_ms < s.last_ms + CRASH_LOOP_QUIET_MS)
            longest = s;
    }
    if (longest.count < CRASH_LOOP_FAILURES_MIN)
        return false;
    *ret = longest;
    return true;
}

bool crash_loop_is_outage(const struct group *g, uint64_t now_ms)
{
    /* A crash loop is no outage if restarts on the same node have always helped. For a clone
     * instance that is unknown: its `tried_count` is reset whenever it is chosen to run again. */
    if (g->tried_count == 0 && g->set == NULL)
        return false;
    for (unsigned i = 0; i < g->resource_count; i++) {
        const struct resource *r = g->resources[i];

        if (r->failures >= CRASH_LOOP_FAILURES_MIN && r->failures - 1 > r->restarts &&
            now_ms < r->verdict.stamp_ms + CRASH_LOOP_QUIET_MS && view_resource_is_wanted(r) &&
            (r->state != RESOURCE_ONLINE || now_ms < r->since_ms + STABLE_RUN_MS))
            return true;
    }
    return false;
}
