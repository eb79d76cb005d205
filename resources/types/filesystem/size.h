/* Compares the size of a file system with that of its block device. Blocks. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_SIZE_H
#define HOLDFAST_RESOURCES_FILESYSTEM_SIZE_H

#include "resources/types/filesystem/source.h"

/* Refuse an ext or XFS file system that is larger than the device's size as this node sees it, as
 * after both were grown on another node. fsck would report it as damaged. */
enum driver_outcome size_check_fits_device(struct driver *d, const struct source *s);

#endif
