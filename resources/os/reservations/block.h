/* Reads what sysfs says about block devices, without any I/O on them. A device is named by its
 * directory in sysfs. Results are allocated in the arena. */
#ifndef HOLDFAST_RESOURCES_OS_RESERVATIONS_BLOCK_H
#define HOLDFAST_RESOURCES_OS_RESERVATIONS_BLOCK_H

#include <sys/types.h>

#include "base/value.h"

const char *block_directory(dev_t device, struct arena *a);
/* Get the first line of an attribute such as "dm/uuid"; "" if there is none. */
const char *block_attribute(const char *directory, const char *name, struct arena *a);
/* List the paths in the subdirectory `name`, such as "slaves" or "holders"; NULL after the last. */
const char **block_list_dir(const char *directory, const char *name, struct arena *a);
/* Return whether the device is a device-mapper one whose UUID begins with `prefix` ("CRYPT-"). */
bool block_has_dm_uuid_prefix(const char *directory, const char *prefix, struct arena *a);
uint64_t block_sectors(const char *directory, struct arena *a); /* Size in 512-byte sectors. */
/* Return whether the kernel knows of a write cache. Otherwise it drops the device's flushes. */
bool block_has_write_cache(const char *directory, struct arena *a);
/* List the topmost logical volumes of LVM that the device is, or lies on; NULL after the last. */
const char **block_logical_volumes(dev_t device, struct arena *a);
/* Return whether the device is a RAID or mirror volume of LVM, or lies on one. */
bool block_is_on_lvm_raid(const char *directory, struct arena *a);

dev_t block_device_number(const char *directory, struct arena *a); /* 0: the device is gone. */
/* Get the device's path in /dev. If it has none, the result does not exist. */
const char *block_device_path(const char *directory, struct arena *a);
bool block_is_partition(const char *directory, struct arena *a);
/* List the device, and then all partitions and volumes that lie on it; NULL after the last. */
const char **block_list_above(const char *directory, struct arena *a);
/* List the whole disks below partitions, mappings and md arrays: at least one, and NULL after the
 * last. A multipath map counts as a disk, as does DRBD, whose replica is on another node. */
const char **block_underlying_disks(const char *directory, struct arena *a);
/* Return whether the device is a whole disk, or the only partition of one. */
bool block_is_sole_user_of_disk(const char *directory, struct arena *a);
/* Return whether the device keeps its data on other devices. A multipath map does not count. */
bool block_is_stacked(const char *directory, struct arena *a);
/* Return whether the device may be the disk whose WWID is `id`, as in struct disk. */
bool block_may_have_id(const char *directory, const char *id, struct arena *a);

#endif
