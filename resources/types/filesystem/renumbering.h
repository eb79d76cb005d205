/* A cleanup record (hold) names its device by number. A logical volume, iSCSI disk or image that is
 * detached in maintenance may come back under another number, and another disk may get the old one.
 * Cleanup would then miss the resource's file system, and unmount a foreign one.
 *
 * Both functions change `hold` and the table of holds together. They block. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_RENUMBERING_H
#define HOLDFAST_RESOURCES_FILESYSTEM_RENUMBERING_H

#include "resources/driver/driver.h"

/* If the device is gone, keep only the mount point in the cleanup record: HOLD_MOUNT_VACANT. */
void clear_missing_device_in_record(struct driver *d, struct hold *hold);
/* Update the cleanup record if the property Device now resolves to another block device. */
void update_renumbered_device_record(struct driver *d, struct hold *hold);

#endif
