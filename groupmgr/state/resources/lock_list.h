/* Stores the locks of a resource (groupmgr/locks.h), the oldest first. */
#ifndef HOLDFAST_GROUPMGR_STATE_LOCK_LIST_H
#define HOLDFAST_GROUPMGR_STATE_LOCK_LIST_H

#include "groupmgr/locks.h"
#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* Find the lock with this id; NULL: none. Valid until the locks of `r` change. */
struct resource_lock *lock_find(const struct resource *r, uint64_t id);
unsigned locks_count(const struct resource *r, enum lock_holder holder);
/* Add a lock without a deadline. `reason` is copied and may be NULL. */
struct resource_lock *lock_insert(struct cluster *c, struct resource_record *r,
                                  enum lock_holder holder, const char *reason);
/* Let a client's lock expire `ms` from now. */
void lock_extend(struct cluster *c, struct resource_record *r, struct resource_lock *lock,
                 uint32_t ms);
void lock_remove(struct cluster *c, struct resource_record *r, struct resource_lock *lock);
/* Remove all locks, without events. */
void locks_clear(struct cluster *c, struct resource_record *r);
/* Keep the remaining time of each lock after the cluster's time was set back by `back_ms`. */
void locks_on_clock_setback(struct cluster *c, struct resource_record *r, uint64_t back_ms);
/* Give the driver's lock a start time, on entering LOCKS_LEVEL. */
void locks_migrate(struct cluster *c, struct resource_record *r);
void locks_release(struct resource *r);

void locks_write(const struct resource *r, struct field_writer *w);
void locks_read(struct cluster *c, struct field_reader *reader, struct resource_record *r);
/* Returns what is wrong with the locks of `r`, or NULL. */
const char *locks_fault(const struct resource_record *r);

#endif
