/* Encodes the disk fencing settings for the monitor process or a driver. Pure. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_DISK_ORDER_H
#define HOLDFAST_RESOURCES_SCHEMA_DISK_ORDER_H

#include "base/disk_guard.h"
#include "base/value.h"

/* Write the disk fencing settings as the entry `disk` of an open map. */
void disk_fencing_request_write(const struct disk_order *disk, struct sink *s);
/* Read the disk fencing settings from the map `order`; all zero if they are missing. Returns false
 * if they are malformed or ask for an unknown kind of fencing. */
bool disk_fencing_request_read(const struct value *order, struct disk_order *ret);

#endif
