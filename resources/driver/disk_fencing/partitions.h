/* Makes this node's partitions of a disk equal to its partition table. A part of refresh.h. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_PARTITIONS_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_PARTITIONS_H

#include "resources/driver/driver.h"

/* Reread the partitions of `disk`, a sysfs directory. In could_start(), only predict a failure. */
enum driver_outcome partitions_refresh(struct driver *d, const char *disk);

#endif
