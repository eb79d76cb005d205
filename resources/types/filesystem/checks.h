/* Health checks of a mounted "File System". Each returns DRIVER_DONE, or fails with a message. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_CHECKS_H
#define HOLDFAST_RESOURCES_FILESYSTEM_CHECKS_H

#include "resources/driver/driver.h"

/* Check that the file system is mounted, and writable unless Options contain "ro". */
enum driver_outcome check_mounted(struct driver *d, const struct hold *hold);
/* Read from the device and the file system, and write to it, bypassing all caches. Blocks. */
enum driver_outcome check_read_write(struct driver *d, const struct hold *hold);

#endif
