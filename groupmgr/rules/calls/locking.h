/* Takes and releases the locks of resources (groupmgr/locks.h), and finds those that count. */
#ifndef HOLDFAST_GROUPMGR_RULES_LOCKING_H
#define HOLDFAST_GROUPMGR_RULES_LOCKING_H

#include "groupmgr/state/resources/lock_list.h"

/* Lock `r`, which runs. `reason` is copied, and may be NULL for a driver. */
struct resource_lock *lock_take(struct cluster *c, struct resource_record *r,
                                enum lock_holder holder, const char *reason);
/* Remove a lock, because of CAUSE_UNLOCKED or CAUSE_LOCK_EXPIRED. */
void lock_drop(struct cluster *c, struct resource_record *r, struct resource_lock *lock,
               enum cause cause);
/* Take or release the driver's lock as the owner has reported, or change its reason. */
void driver_lock_update(struct cluster *c, struct resource_record *r, bool locked,
                        const char *reason);
/* Handle the timer `unlock`. */
void locks_expire(struct cluster *c, struct resource_record *r);

/* Get a locked resource of `g`; NULL: none. If the call `stops` the group, the lock of a copy that
 * the group has promoted counts, too. */
const struct resource *group_locked_resource(const struct group_record *g, bool stops);
/* Get a locked resource that forbids an online or else a stop in `g`, on its present owner; NULL:
 * none. With `marked`, the call is only for the resources that are marked in the present walk
 * (dependency.h). An online that has nothing to start is allowed. */
const struct resource *call_locked_resource(const struct group *g, bool stops, bool marked);
/* Return whether the online, offline or restart `cmd` has the flag that ignores locks. */
bool command_ignores_locks(const struct cluster *c, const struct command *cmd);
/* Refuse a call because of `locked`, unless that is NULL. */
uint32_t refuse_if_locked(const struct resource *locked, struct reply *reply);
/* Return whether `g` may not preempt or displace a locked group. A client's online may not, unless
 * it has the flag, and neither may an additional copy or a group that was preempted itself. A start
 * that restores a service may. */
bool start_heeds_locks(const struct group_record *g);

#endif
