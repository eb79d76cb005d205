/* Makes a new owner forget what it learned about shared storage as a standby: sizes, write caches,
 * partitions, and the mappings of multipath and LVM. Each step has a time limit. Blocks.
 *
 * Invariant: after a refresh, no partition or logical volume within `scope` leads to other blocks
 * than the disk's metadata says. What is merely too small, or cannot flush, raises a warning.
 * The caller has locked the former owners out, and drops the page cache afterwards. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_REFRESH_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_REFRESH_H

#include "resources/driver/driver.h"

enum refresh_scope {
    REFRESH_BELOW, /* The device, and all devices below it. */
    REFRESH_ABOVE, /* Also all devices stacked on it, and all volumes of its volume group. */
};

enum driver_outcome refresh_storage(struct driver *d, dev_t device, enum refresh_scope scope);
/* Dry run of refresh_storage(): fail if it would fail, or would deactivate an existing volume. */
enum driver_outcome check_storage_refreshable(struct driver *d, dev_t device,
                                              enum refresh_scope scope);
/* Rescan the disks below a device, which is named as in resources/os/reservations/block.h. */
enum driver_outcome refresh_disks(struct driver *d, const char *directory);
/* Return whether a refresh gives the device the size that it has on other nodes. */
bool can_refresh_device_size(dev_t device, struct arena *a);

#endif
