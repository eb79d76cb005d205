/* Reads what sysfs says about block devices, without any I/O on them. A device is named by its
 * directory in sysfs. Results live in `a`. */
#ifndef HOLDFAST_RESOURCES_FILESYSTEM_BLOCK_H
#define HOLDFAST_RESOURCES_FILESYSTEM_BLOCK_H

#include <sys/types.h>

#include "base/value.h"

const char *block_directory(dev_t device, struct arena *a);
/* Get the first line of an attribute such as "dm/uuid"; "" if there is none. */
const char *block_attribute(const char *directory, const char *name, struct arena *a);
/* List the paths in the subdirectory `name`, such as "slaves" or "holders"; NULL after the last. */
const char **block_list(const char *directory, const char *name, struct arena *a);
/* List the names of the topmost logical volumes of LVM that the device is, or lies on, as in
 * /dev/mapper; NULL after the last. */
const char **block_logical_volumes(dev_t device, struct arena *a);
/* Return whether the device is a RAID or mirror volume of LVM, or lies on one. */
bool block_is_on_lvm_raid(const char *directory, struct arena *a);

#endif
