/* Writes the orders that drivers read (protocol.h). */
#ifndef HOLDFAST_RESOURCES_DRIVER_ORDER_H
#define HOLDFAST_RESOURCES_DRIVER_ORDER_H

#include "resources/handler/handler.h"

/* Write the order to come online to the new file of holds `fd`, and reserve space for the order to
 * stop: /run may be full by then. Returns the offset of that space, or 0 with errno. */
uint64_t driver_order_start(int fd, const struct handler_context *c, const uint8_t *instructions,
                            size_t len);

/* Write the order to stop at `offset`, with the newest properties of `c`, and with the instruction
 * for its type if the property list has one. `preset`, unless it is NULL, is the instruction if the
 * list has none. The order never has the instruction of another call.
 *
 * Returns 0, or a code if the order lacks something; the static `*ret_why` then says what. */
uint32_t driver_order_stop(int fd, uint64_t offset, const struct handler_context *c,
                           const uint8_t *instructions, size_t len, const struct value *preset,
                           const char **ret_why);

/* Write the order for an action of a copy into the same space; false if /run is full. */
bool driver_order_act(int fd, uint64_t offset, const struct copy_terms *terms);

#endif
