/* Writes the start, stop and action requests that drivers read (resources/driver/protocol.h). */
#ifndef HOLDFAST_RESOURCES_DRIVER_HANDLER_DRIVER_ORDER_H
#define HOLDFAST_RESOURCES_DRIVER_HANDLER_DRIVER_ORDER_H

#include "resources/driver/handler/handler.h"

/* Write the start request to the new cleanup file `fd`, and reserve space for the stop request:
 * /run may be full by then. Returns the offset of that space, or 0 with errno. `ret_clock` gets the
 * offset of a space for the resource's clock. */
uint64_t driver_write_start_request(int fd, const struct handler_context *c,
                                    const uint8_t *instructions, size_t len, uint64_t *ret_clock);

/* Write the driver's stop request at `offset`, with the newest properties of `c`. Its stop
 * instruction is the one for the resource's type in `instructions`, or else `preset`,
 * which may be NULL; never that of an earlier call. Returns 0, or an error code if the request is
 * incomplete; the static `*ret_why` then says what is missing. */
[[nodiscard]] uint32_t driver_write_stop_request(int fd, uint64_t offset,
                                                 const struct handler_context *c,
                                                 const uint8_t *instructions, size_t len,
                                                 const struct value *preset, const char **ret_why);

/* Write a promote, demote or notify request in the stop request's space; false if /run is full. */
bool driver_write_action_request(int fd, uint64_t offset, const struct copy_terms *terms);

#endif
