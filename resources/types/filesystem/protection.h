/* Write-protects a block device while a read-only file system is being mounted from it. Such a
 * mount has no disk reservation, but the kernel would replay its journal in spite of "ro". The
 * read-only flag outlives the driver, so a HOLD_UNDO names the device while the flag is set. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_PROTECTION_H
#define HOLDFAST_RESOURCES_FILESYSTEM_PROTECTION_H

#include "resources/driver/driver.h"

enum driver_outcome protection_set_read_only(struct driver *d, const char *node);
/* Make the block device writable again, if this or a former driver has write-protected it. */
void protection_clear_read_only(struct driver *d);

#endif
