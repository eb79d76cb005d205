/* Checks in could_start() whether this node's LVM could use the physical volumes on a disk. */
#ifndef HOLDFAST_RESOURCES_TYPES_DISK_LVM_SETUP_H
#define HOLDFAST_RESOURCES_TYPES_DISK_LVM_SETUP_H

#include "resources/driver/driver.h"

/* `directory` is the disk's directory in sysfs, as in resources/disk/block.h. */
enum driver_outcome lvm_setup_check(struct driver *d, const char *directory);

#endif
