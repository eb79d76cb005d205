/* Keeps two resources of one machine from managing the same object. Without a claim the second one
 * would find the object running, take it over, and stop it under the first. */
#ifndef HOLDFAST_RESOURCES_DRIVER_CLAIM_H
#define HOLDFAST_RESOURCES_DRIVER_CLAIM_H

#include <stdbool.h>

#include "base/value.h"

/* Lock the object `name` (a mount, a disk) against other drivers, until this process exits. A
 * driver claims in online() and in find(), each name once. Returns false with EWOULDBLOCK if
 * another driver has claimed the object, or with another errno. */
bool claim_try_lock(const char *name);
bool claim_is_locked(const char *name);

/* The name under which a "File System" claims its Directory, for printf(). */
#define CLAIM_MOUNT "mount %s"
/* Return whether `file` is below a directory with a CLAIM_MOUNT. */
bool file_is_on_claimed_mount(const char *file, struct arena *a);

#endif
