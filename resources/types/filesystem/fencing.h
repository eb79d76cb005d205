/* Applies DiskFencing to the source of a "File System" (resources/driver/disk_fencing/guard.h).
 * Blocks. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_FENCING_H
#define HOLDFAST_RESOURCES_FILESYSTEM_FENCING_H

#include "resources/types/filesystem/source.h"

/* Apply disk protection, or predict it in could_start(). `found` is the mount that is taken over;
 * if it is NULL, the caller has found the device unclaimed. Sets `is_unique` and `doubt` of `s`. */
enum driver_outcome fencing_protect_device(struct driver *d, struct source *s,
                                           const struct mount_entry *found);
/* Return whether the mount skips disk protection only because of "ro", so it must not write. */
bool fencing_forbids_writes(struct driver *d);

#endif
