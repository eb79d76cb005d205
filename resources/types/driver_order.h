/* Writes the orders that drivers read (driver_link.h). */
#ifndef HOLDFAST_RESOURCES_DRIVER_ORDER_H
#define HOLDFAST_RESOURCES_DRIVER_ORDER_H

#include "resources/types/handler.h"

/* Append an order with the newest properties of `c`, and with the instruction for its type if the
 * property list has one, to the file of holds `fd`. Returns its offset, or 0 with errno.
 * `preset`, unless it is NULL, is the instruction if the list has none for the type. */
uint64_t driver_order_append(int fd, const struct handler_context *c, const uint8_t *instructions,
                             size_t len, const struct value *preset);

#endif
