/* Full-screen terminal output and unbuffered keyboard input. Signals that would kill or stop the
 * process are read from a descriptor, so that the terminal is always restored. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_TERMINAL_H
#define HOLDFAST_CLIENTS_CLI_WATCH_TERMINAL_H

#include <signal.h>
#include <termios.h>

#include "clients/cli/watch/sheet.h"

struct terminal {
    int in, out;
    int signals;            /* Readable when terminal_handle_signal() has work. */
    unsigned columns, rows; /* The terminal's size; each is at least 1. */
    struct termios modes_before;
    sigset_t mask_before;
    struct bytes *shown; /* The text of each row; NULL: not known. */
};

/* Switch to full screen. Returns false, having changed nothing, if `in` is no terminal. */
bool terminal_open(struct terminal *t, int in, int out);
/* Restore the terminal. If `signal` is not 0, the process then dies of that signal. */
void terminal_close(struct terminal *t, int signal);
/* Handle a signal: read the new size, or suspend the process until it is continued. Returns the
 * signal if it asks the process to exit, else 0. */
int terminal_handle_signal(struct terminal *t);
/* Read the terminal's size again, and have the next frame written in full. */
void terminal_invalidate_screen(struct terminal *t);
/* Write the lines of `frame` that differ from those on screen. `frame` must have t->rows lines. */
void terminal_draw_frame(struct terminal *t, const struct sheet *frame, enum paint paint,
                         const char *selected);

#endif
