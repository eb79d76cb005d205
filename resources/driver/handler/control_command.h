/* Handles a control request (ClusterResourceControl) by running a program under the guardian. The
 * program reads the input from its standard input, and writes the output to its standard output.
 *
 *   exit status 0             success
 *   CONTROL_STATUS_UNKNOWN    ERROR_INVALID_FUNCTION
 *   any other end             a failure. The output is its text; a number at the start of the text
 *                             is its code, which is ERROR_GEN_FAILURE otherwise
 *
 * Loop thread only. */
#ifndef HOLDFAST_RESOURCES_DRIVER_HANDLER_CONTROL_COMMAND_H
#define HOLDFAST_RESOURCES_DRIVER_HANDLER_CONTROL_COMMAND_H

#include "resources/driver/handler/handler.h"

/* State of a running control command. A resource's handler embeds it, zeroed. */
struct control_command {
    struct control_run *run; /* NULL: no control runs. */
};

/* Start a control command, for handler_ops.control. `context` and `g` are borrowed until the reply,
 * or until control_command_cancel(). */
bool control_command_start(struct control_command *c, const struct handler_context *context,
                           struct guardian *g, const struct control *control,
                           struct control_answer *ret);
/* Reply to the control request with its command's result. Call it on the event controlled(). */
void control_command_on_exit(struct control_command *c, int wait_status);
/* Kill the control command; no reply follows. `g` is NULL if the guardian process is gone. */
void control_command_cancel(struct control_command *c, struct guardian *g);

/* Build the reply for a control command that has exited with `wait_status` and printed `output`,
 * which is untrusted. The reply borrows from `output` and `text`. */
struct control_answer control_answer_from_exit_status(int wait_status, const struct bytes *output,
                                                      char text[CONTROL_TEXT_BYTES_MAX]);

#endif
