/* Encodes struct disk_order as the member `disk` of an order to a monitor or a driver. Pure. */
#ifndef HOLDFAST_RESOURCES_SCHEMA_DISK_ORDER_H
#define HOLDFAST_RESOURCES_SCHEMA_DISK_ORDER_H

#include "base/disk_guard.h"
#include "base/value.h"

/* Write one member of a map: key and value. */
void disk_order_write(const struct disk_order *disk, struct sink *s);
/* Read the member from the map `order`; all zero if it is missing. Returns false if it is malformed
 * or asks for an unknown kind of fencing. */
bool disk_order_read(const struct value *order, struct disk_order *ret);

#endif
