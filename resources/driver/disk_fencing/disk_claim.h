/* The locks (resources/driver/claim.h) by which a running "Physical Disk" shows the other drivers
 * of its node which disk it protects. `directory` names a device as in
 * resources/os/reservations/block.h. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_DISK_CLAIM_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_DISK_CLAIM_H

#include <sys/types.h>

#include "base/value.h"

/* Get the device to lock for `device`: the whole disk, if `device` is its only partition. */
dev_t disk_device_to_lock(dev_t device, struct arena *a);
/* Lock the device (`key` is 0), or show other drivers its reservation key. See claim_try_lock(). */
bool disk_claim_take(dev_t device, uint64_t key, struct arena *a);
bool disk_claim_has_key(const char *directory, uint64_t key, struct arena *a);
/* Return whether the block device `path` is, or lies on, one that a "Physical Disk" has locked. */
bool path_is_on_locked_disk(const char *path, struct arena *a);

#endif
