/* Finds out whether a label or UUID names more than one disk, as after a disk was cloned. Blocks.
 */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_DUPLICATE_LABELS_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_DUPLICATE_LABELS_H

#include "resources/driver/driver.h"

/* Refuse the block device `node` if Device fits another disk of this node as well. Other paths to
 * the same disk, members of the same RAID or btrfs, and snapshots of LVM do not count. */
enum driver_outcome duplicate_labels_check(struct driver *d, const char *node, dev_t number);

#endif
