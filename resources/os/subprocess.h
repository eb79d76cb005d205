/* Drives a child of base/os/spawn.h from a libuv loop. For programs that answer a question or do
 * one thing: fence agents, and drivers that describe their types.
 *
 * The program is a child of this process in a session of its own. Its process group is killed when
 * the program has exited or its time is over. Feeding it and reading it never block the loop.
 * SIGPIPE must be ignored. Loop thread only. */
#ifndef HOLDFAST_RESOURCES_OS_SUBPROCESS_H
#define HOLDFAST_RESOURCES_OS_SUBPROCESS_H

#include <stddef.h>
#include <uv.h>

#include "base/bytes.h"

/* The result of a subprocess: the program's exit status, or one of these. */
enum { SUBPROCESS_NOT_STARTED = -1, SUBPROCESS_SIGNALLED = -2, SUBPROCESS_TIMED_OUT = -3 };

enum { SUBPROCESS_PASSED_FD = 3 };

struct subprocess_plan {
    char **args;               /* The program's path first. Borrowed during subprocess_start(). */
    char **environment;        /* Borrowed like `args`. NULL: inherit the environment. */
    const struct bytes *input; /* Borrowed until done(). NULL: none. */
    int passed_fd;             /* The program gets a copy as SUBPROCESS_PASSED_FD. 0: none. */
    unsigned timeout_ms;
    /* The output goes to one of the next three. Standard output is appended to `output` until that
     * has `output_bytes_max` or more. Or it is appended to the string `text`, as far as it fits
     * into `text_size`. Or printed() gets each piece of it, and of standard error. */
    struct bytes *output;
    size_t output_bytes_max;
    char *text;
    size_t text_size;
    void (*printed)(bool is_error, const char *text, size_t len, void *data);
    /* Called exactly once, later, with the exit status, also if the program cannot be started. The
     * subprocess is freed then. */
    void (*done)(int end, void *data);
    void *data;
};

struct subprocess;

/* Start the program. Returns 0, or libuv's error if it cannot be run. *ret is set either way. */
int subprocess_start(uv_loop_t *loop, const struct subprocess_plan *plan, struct subprocess **ret);
/* Kill the program, and stop reading its output. done() follows when it has been reaped. */
void subprocess_kill(struct subprocess *e);
/* Like subprocess_kill(), but done() follows even if the program cannot be killed. It is never
 * reaped, so this is only for a process that is about to exit. */
void subprocess_abandon(struct subprocess *e);

#endif
