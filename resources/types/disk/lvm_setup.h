/* Checks, without starting the resource, whether this node's LVM could use a disk's PVs. */
#ifndef HOLDFAST_RESOURCES_TYPES_DISK_LVM_SETUP_H
#define HOLDFAST_RESOURCES_TYPES_DISK_LVM_SETUP_H

#include "resources/driver/driver.h"

/* Check that LVM could use the disk whose sysfs directory is `directory`. */
enum driver_outcome lvm_setup_check(struct driver *d, const char *directory);

#endif
