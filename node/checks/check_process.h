/* Runs a program for a check, and collects its output. standby_close() kills all that still run.
 * Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_CHECK_PROCESS_H
#define HOLDFAST_NODE_CHECKS_CHECK_PROCESS_H

#include "net/message.h"

struct check_process;
struct standby;

struct check_program {
    const char *driver; /* The program is holdfast-monitor if this is null, or not installed. */
    const char *verb;
    unsigned limit_ms;
    size_t output_bytes_max; /* Longer output is cut, but no sooner than this. */
    /* Called once, later. It borrows the standard output, to which a NUL has been appended. */
    void (*done)(bool has_succeeded, char *output, size_t len, void *data);
};

/* Start `program` with `input`, which is taken. */
struct check_process *check_process_start(struct standby *s, struct check_program program,
                                          struct message *input, void *data);
void check_process_kill(struct check_process *p);
void check_process_kill_all(struct standby *s);

#endif
