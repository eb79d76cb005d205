/* Makes this node's partitions of a disk equal to its partition table. A part of refresh.h. */
#ifndef HOLDFAST_RESOURCES_GUARD_PARTITIONS_H
#define HOLDFAST_RESOURCES_GUARD_PARTITIONS_H

#include "resources/driver/driver.h"

/* `disk` is named as in resources/disk/block.h. In could_start(), this only predicts a failure. */
enum driver_outcome partitions_refresh(struct driver *d, const char *disk);

#endif
