/* Locks ("claims") that keep two resources on one machine from managing the same mount, disk or the
 * like. Otherwise the second would take it over, and stop it while the first uses it. */
#ifndef HOLDFAST_RESOURCES_DRIVER_CLAIM_H
#define HOLDFAST_RESOURCES_DRIVER_CLAIM_H

#include "base/value.h"

/* Lock the object `name` (a mount, a disk) against other drivers, until this process exits. A
 * driver claims in online() and in find(), each name once. Returns false with EWOULDBLOCK if
 * another driver has claimed the object, or with another errno. */
bool claim_try_lock(const char *name);
bool claim_is_locked(const char *name);

/* printf() format of the name of the lock that a "File System" takes on its mount point. */
#define CLAIM_MOUNT "mount %s"
/* Return whether `file` is below a mount point that a "File System" resource has locked. */
bool file_is_on_claimed_mount(const char *file, struct arena *a);

#endif
