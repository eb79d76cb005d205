/* Carries out a control by a program, the command CONTROL of a resource's guardian. The program
 * reads the input from its standard input, and writes the output to its standard output.
 *
 *   exit status 0             success
 *   CONTROL_STATUS_UNKNOWN    ERROR_INVALID_FUNCTION
 *   any other end             a failure. The output is its text; a number at the start of the text
 *                             is its code, which is ERROR_GEN_FAILURE otherwise
 *
 * Loop thread only. */
#ifndef HOLDFAST_RESOURCES_CONTROL_COMMAND_H
#define HOLDFAST_RESOURCES_CONTROL_COMMAND_H

#include "resources/handler/handler.h"

/* A handler embeds this, zeroed. */
struct control_command {
    struct control_run *run; /* NULL: no control runs. */
};

/* Do what control() of struct handler_ops does. `context` and `g` are borrowed until the answer, or
 * until control_command_cancel(). */
bool control_command_start(struct control_command *c, const struct handler_context *context,
                           struct guardian *g, const struct control *control,
                           struct control_answer *ret);
/* Answer the control. Call this for the guardian's event controlled(). */
void control_command_on_exit(struct control_command *c, int wait_status);
/* Kill the program; no answer follows. `g` is NULL if the guardian is gone. */
void control_command_cancel(struct control_command *c, struct guardian *g);

/* Get the answer of a program that has exited with `wait_status`, and has written `output`, which
 * may hold anything. The answer borrows from `output` and `text`. */
struct control_answer control_command_answer(int wait_status, const struct bytes *output,
                                             char text[CONTROL_TEXT_BYTES_MAX]);

#endif
