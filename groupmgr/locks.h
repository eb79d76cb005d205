/* Locks: a running resource must not be interrupted now. A lock refuses the calls that would stop
 * the resource, unless they have the flag to ignore it. It never holds up a failover or a shutdown.
 *
 * Invariants:
 * - A lock and a call that stops its resource exclude each other. Both are commands, so the log
 *   orders them: an earlier lock refuses the call, and a later lock is refused, because the call
 *   has planned all its stops. A driver cannot be refused. The owner refuses the stop instead:
 *   resource_stop_heeds_locks().
 * - Every lock ends with the run of its resource. A client's lock also has a deadline. */
#ifndef HOLDFAST_GROUPMGR_LOCKS_H
#define HOLDFAST_GROUPMGR_LOCKS_H

#include "groupmgr/objects.h"

enum {
    LOCKS_PER_HOLDER_MAX = 8, /* Of one resource, for each enum lock_holder. */
    LOCK_REASON_BYTES_MAX = 200,
    LOCK_MS_MAX = 7 * 24 * 3600 * 1000,
};

const char *lock_holder_name(enum lock_holder holder); /* "driver", "service", "operator" */

/* Return whether `r` is locked. An original has no locks of its own: check its copies. */
static inline bool resource_is_locked(const struct resource *r)
{
    return r->lock_count > 0;
}

/* Get since when `r` has had some lock without a break; 0: it has none, or the level is too low. */
uint64_t resource_locked_since_ms(const struct resource *r);
/* Get the lock that the owner has reported; NULL: none. */
const struct resource_lock *resource_driver_lock(const struct resource *r);
/* Get a locked resource that forbids a stop of `g`, which may be a set: one of its own, the copy
 * that it has promoted, or one of a group that would stop with it. NULL: none. */
const struct resource *group_stop_locked_by(const struct group *g);
/* Return whether the drain of `n` is in progress, and waits for locked groups. */
bool drain_waits_for_locks(const struct node *n);
/* Return whether the drain of `n` leaves locked groups alone, for now or permanently. */
bool drain_heeds_locks(const struct node *n);
/* Get a timer whose job is running, and would stop with `g`; NULL: none. A run cannot go on
 * elsewhere and is not repeated, so each drain waits for it, whatever its flags, unless the node is
 * shutting down. */
const struct resource *group_running_job(const struct group *g);
/* Get the timer that a drain of the owner of `g` waits for; NULL: none. */
const struct resource *drain_awaited_job(const struct group *g);
/* Return whether `r` is a timer that stops for a drain, of its node or a provider's, which must not
 * interrupt a run. */
bool drain_lets_job_finish(const struct resource *r);
/* Get the timer whose run must end before `r` begins one; NULL: none. Runs that always overlap
 * would hold up a drain or a queued move for ever. So runs that begin during that wait are
 * serialized, and the group leaves in the first gap between them. An earlier run, which may be
 * long, delays none. */
const struct resource *timer_blocking_job(const struct resource *r);
bool resource_is_timer(const struct resource *r);

#endif
