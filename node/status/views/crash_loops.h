/* Finds resources in a crash loop. A restart clears the resource's failed state, so this reads the
 * events in the cluster state, which are equal on all nodes. Pure. */
#ifndef HOLDFAST_NODE_STATUS_VIEWS_CRASH_LOOPS_H
#define HOLDFAST_NODE_STATUS_VIEWS_CRASH_LOOPS_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

enum {
    CRASH_LOOP_FAILURES_MIN = 3,
    CRASH_LOOP_QUIET_MS = 10 * 60 * 1000, /* A crash loop ends after this time without failure. */
};

/* Repeated failures of one resource. A manual start, or CRASH_LOOP_QUIET_MS of calm, ends them. */
struct crash_loop {
    uint64_t resource;
    unsigned count;
    uint64_t first_ms, last_ms;
    const struct event *last; /* The last failure event, borrowed; NULL: no longer kept. */
};

struct crash_loops {
    struct crash_loop *items;
    unsigned count;
};

/* Find the series of resource failures in the cluster's events. Allocates in the arena `a`. */
struct crash_loops crash_loops_find(const struct cluster *c, struct arena *a);

/* Get the longest crash loop among the group's resources that has CRASH_LOOP_FAILURES_MIN failures
 * and has not ended at `now_ms`. Returns false if there is none. */
bool crash_loop_of_group(const struct crash_loops *all, const struct group *g, uint64_t now_ms,
                         struct crash_loop *ret);

/* Return whether a resource of `g` fails soon after each start, although it has been moved or
 * retried. Such a service counts as down, even while it is Online. */
bool crash_loop_is_outage(const struct group *g, uint64_t now_ms);

#endif
