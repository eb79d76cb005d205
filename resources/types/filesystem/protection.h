/* Write-protects a block device while a read-only file system is being mounted from it. Such a
 * mount has no guard, but the kernel would replay its journal in spite of "ro".
 *
 * The protection outlives the driver, so a HOLD_UNDO names the device while it lasts. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_PROTECTION_H
#define HOLDFAST_RESOURCES_FILESYSTEM_PROTECTION_H

#include "resources/driver/driver.h"

enum driver_outcome protection_set_read_only(struct driver *d, const char *node);
/* Undo what this or a former driver has done, if anything. */
void protection_undo(struct driver *d);

#endif
