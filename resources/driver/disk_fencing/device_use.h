/* Finds out how this machine uses a block device, its partitions and the volumes on them. A device
 * is named by its directory in sysfs. Texts live in `a`. Needs root. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_DEVICE_USE_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_DEVICE_USE_H

#include "base/value.h"

/* Describe something that may write to the device; NULL: nothing. Readers such as udev, and
 * mappings that only pass writes on, do not count. Briefly opens each device with O_EXCL. */
const char *describe_device_use(const char *directory, struct arena *a);
/* Like describe_device_use(), but find only layers such as a RAID or a thin pool, which write even
 * when unused, and cache their metadata in memory. Opens no device. */
const char *describe_active_raid_or_pool(const char *directory, struct arena *a);
/* Write out and drop the cache of one device in /dev. Returns 0 or an errno. Blocks. */
int device_drop_cache(const char *node);
/* Drop the page cache of the device, and of all partitions and volumes on it. */
int device_drop_caches(const char *directory, struct arena *a);

#endif
