/* Finds resources that fail again and again. A restart wipes a failure from the state, so this
 * reads the events that the state keeps; they are equal on all nodes. Pure. */
#ifndef HOLDFAST_NODE_VIEWS_CRASH_LOOPS_H
#define HOLDFAST_NODE_VIEWS_CRASH_LOOPS_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"

enum {
    CRASH_LOOP_FAILURES_MIN = 3,
    CRASH_LOOP_QUIET_MS = 10 * 60 * 1000, /* A streak is over after this time without a failure. */
};

/* One resource's streak of failures. CRASH_LOOP_QUIET_MS without one, or a manual start, ends
 * it. */
struct crash_loop {
    uint64_t resource;
    unsigned count;
    uint64_t first_ms, last_ms;
    const struct event *last; /* Borrowed from the state; NULL: not kept any more. */
};

struct crash_loops {
    struct crash_loop *items;
    unsigned count;
};

/* Find the failure streaks in the events of `c`. The result is in `a`. */
struct crash_loops crash_loops_find(const struct cluster *c, struct arena *a);

/* Get the longest streak in `g` that has CRASH_LOOP_FAILURES_MIN failures and is not over at
 * `now_ms`. Returns false if there is none. */
bool crash_loop_of_group(const struct crash_loops *all, const struct group *g, uint64_t now_ms,
                         struct crash_loop *ret);

/* Return whether a resource of `g` fails soon after each start, although it has been moved or
 * retried. Such a service counts as down, even while it is Online. */
bool crash_loop_is_outage(const struct group *g, uint64_t now_ms);

#endif
