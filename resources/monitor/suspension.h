/* Suspends groups when the lease expires, instead of stopping them, and resumes or kills them
 * later.
 *
 * A group is suspended only if each of its live resources can be (unit_can_suspend()). The
 * guardians get that decision in advance, so they also freeze their services if the monitor does
 * not act. An outdated decision is safe, since a service runs neither frozen nor killed. If one
 * resource is killed while there is no lease, or one that resumes first fails to, the rest of its
 * group follows.
 *
 * Invariant: a resource resumes only under a valid lease of the incarnation in which it started. A
 * group goes to another node only after its owner has reported its stop or was declared down, and
 * an incarnation that is down gets no renewal. So no other node has run the group meanwhile.
 *
 * A resource that may run without a lease (groupmgr/state/resources/continuation.h) is neither
 * suspended nor stopped.
 *
 * Loop thread only. */
#ifndef HOLDFAST_RESOURCES_MONITOR_SUSPENSION_H
#define HOLDFAST_RESOURCES_MONITOR_SUSPENSION_H

#include <stdint.h>

#include "net/loop_timer.h"

struct entry;
struct host;
struct live_group;

struct suspension { /* Part of struct host. Only suspension.c uses the members. */
    struct live_group *groups;
    struct live_group *changed; /* The groups that `timer` is going to reconcile. */
    struct loop_timer timer;
    bool has_expired; /* The lease has expired since the last suspension_on_lease(). */
};

void suspension_init(struct host *h);
void suspension_close(struct host *h); /* Call only after all resources have stopped. */
/* Call this after each change of a resource. Its group is reconciled later, from the loop. */
void suspension_update_resource(struct host *h, struct entry *e);
/* The lease has expired: suspend the groups that can be. Logs and reports only later. */
void suspend_groups_on_lease_expiry(struct host *h);
/* Resume or kill the suspended groups after a lease renewal. Call this after lease_set(). */
void suspension_on_lease(struct host *h);
/* Get when the resource is killed unless the lease returns, by lease_now_ms(); 0: never. */
uint64_t suspension_kill_time_ms(const struct host *h, const struct entry *e);

#endif
