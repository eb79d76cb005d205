/* The one way to start a child process: a program or a function, with its descriptors, its time
 * limit, its output and its end.
 *
 * Start it with spawn_start() or spawn_fork(). A caller that may block then uses spawn_wait(). A
 * loop calls spawn_poll(s, 0) whenever `fd` is readable or spawn_idle_ms() has passed, and so never
 * waits for the child; resources/os/subprocess.h does that for libuv. Input, output and the time
 * limit advance only within these calls.
 *
 * Invariant: no signal reaches an unrelated process that has got the child's id. It holds because
 * the kernel keeps that id until the child is reaped, and `pid` is cleared at that moment. So other
 * code must not reap the child. If SIGCHLD is ignored, the start gives it its default action.
 *
 * Any thread, but one at a time for each child. */
#ifndef HOLDFAST_BASE_OS_SPAWN_H
#define HOLDFAST_BASE_OS_SPAWN_H

#include <signal.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "base/os/limit_clock.h"

struct arena;

#define SPAWN_FOREVER UINT32_MAX

/* A stream of the child is a descriptor of the caller, which stays open, or one of these. */
enum {
    SPAWN_INHERIT = 0,
    SPAWN_NULL = -1,      /* /dev/null. */
    SPAWN_PIPE = -2,      /* As input it carries `feed`. As any other stream it is captured. */
    SPAWN_TERMINAL = -3,  /* Captured through a pseudo-terminal. */
    SPAWN_TO_OUTPUT = -4, /* Only for `errors`: wherever `output` goes. */
    SPAWN_FD_0 = -5,      /* See spawn_fd(). */
};

/* Name a descriptor that may be 0, as in a program that was started without standard input. */
static inline int spawn_fd(int fd)
{
    return fd == 0 ? SPAWN_FD_0 : fd;
}

enum { SPAWN_PASSED_FD = 3, SPAWN_STREAMS = 4 };
enum { SPAWN_NOT_RUN = 127 };  /* The exit status of a child whose set-up or exec has failed. */
enum { SPAWN_DYING_MS = 100 }; /* The usual `give_up_ms`. */

/* The pointers are borrowed during the start, except for `feed` and for the `data` of printed(). */
struct spawn_plan {
    /* The program, unless this is for spawn_fork(). It starts with no signal blocked or ignored,
     * unless `keeps_signals`. */
    const char *const *argv;  /* NULL after the last. */
    const char *path;         /* NULL: argv[0]. It is found and run as by execvp(), */
    bool is_exact_path;       /* or as by execv(): without PATH, and without a fallback to sh. */
    char *const *environment; /* NULL: the caller's. */
    bool keeps_signals;
    /* Optional, and the last step of the child's set-up: a change of the user, for example. Returns
     * NULL, or a string literal that says what has failed, with errno. */
    const char *(*prepare)(void *data);
    void *data;

    int input, output, errors;
    int passed;         /* Becomes SPAWN_PASSED_FD. For spawn_fork(), this needs `closes_others`. */
    bool closes_others; /* Close all other descriptors: a hung child then holds no file lock. */
    const char *directory;    /* The working directory; NULL: the caller's. */
    const struct bytes *feed; /* SIGPIPE must be ignored. */
    /* The first `output_bytes_max` of the captured output, or the last ones, are kept in `output`.
     * Or all goes to printed(), with the child's descriptor. printed() may call spawn_kill(). */
    size_t output_bytes_max;
    bool keeps_last_output;
    void (*printed)(int fd, const char *text, size_t len, void *data);

    enum { SPAWN_SAME_GROUP, SPAWN_OWN_GROUP, SPAWN_OWN_SESSION } group;
    int parent_death_signal; /* Sent when the calling thread exits, also after a change of user. */
    /* The work is done by a grandchild, which nobody here has to reap. The child exits at once. */
    bool is_detached;
    /* Skip the handlers of pthread_atfork(), for a caller that has closed libuv's descriptors:
     * libuv's handler would close their numbers again. No other thread may hold a lock of libc. */
    bool skips_fork_handlers;

    uint32_t limit_ms; /* Then the child is killed. 0 is a limit, too; SPAWN_FOREVER is none. */
    /* Count `limit_ms` by base/os/limit_clock.h, which leaves out the wait for a CPU. For a limit
     * that is meant to find a hang; never for one that a lease or another process relies on. */
    bool excuses_cpu_wait;
    /* How long to wait for a killed child, which may hang in the kernel. If it outlasts that, only
     * spawn_reap_all() reaps it. 0: wait until it has exited. */
    uint32_t give_up_ms;
    bool kills_leftovers; /* Kill the child's own process group when the child has exited. */
    uint32_t drain_ms;    /* How long after the exit to wait for the output of descendants. */
};

/* A zeroed struct has finished. A finished one holds no descriptor. */
struct spawn {
    pid_t pid; /* 0: reaped, given up, or never started. */
    int fd;    /* Until it has finished: readable when spawn_poll() has work. */
    struct bytes output;

    /* The result, once it has finished. */
    int status;              /* The exit status; -1 if there is none. */
    int signal;              /* The signal that has terminated the child, or 0. */
    bool timed_out;          /* The child was killed at `limit_ms`. */
    int error;               /* The errno if the child could not be set up or executed, or 0. */
    const char *failed_step; /* With `error`: the text of prepare(), or else "cannot be run". */

    /* Private. */
    enum { SPAWN_FINISHED, SPAWN_RUNNING, SPAWN_DYING, SPAWN_DRAINING } state;
    struct spawn_plan plan;
    int watched[SPAWN_STREAMS + 2];
    size_t fed;
    struct time_limit limit;
    uint64_t deadline_ms; /* The end of the state, or of a step of `limit`. */
};

/* Start a program. Returns 0, or the errno if no process can be made; `s` has then finished. A
 * failure within the child shows up in the result. */
int spawn_start(struct spawn *s, const struct spawn_plan *plan);
/* Start a child that goes on with the caller's code, signal mask and handlers. Returns true in the
 * child, which must not use `s`, and must exit instead of returning. In the parent, `error` is then
 * what spawn_start() would have returned. */
bool spawn_fork(struct spawn *s, const struct spawn_plan *plan);
/* Start a program, and block until it is set up and executed, without a time limit. Returns
 * `error`; unless that is 0, `s` has finished.
 *
 * A fork costs time for each page of the caller, and afterwards a fault in each page that the
 * caller writes. This function avoids both with vfork(), unless the plan has `environment`,
 * `prepare`, `is_detached` or `keeps_signals`. */
int spawn_start_and_await(struct spawn *s, const struct spawn_plan *plan);
/* Wait up to `wait_ms` for the next event, and handle it. Returns whether `s` has finished. */
bool spawn_poll(struct spawn *s, uint32_t wait_ms);
/* Get the time after which spawn_poll() is due although `fd` is silent. */
uint32_t spawn_idle_ms(const struct spawn *s);
/* Wait up to `wait_ms` until `s` has finished, and return whether it has. */
bool spawn_wait(struct spawn *s, uint32_t wait_ms);
/* Start a program, and wait until it has finished. Returns whether it has exited with status 0. */
bool spawn_run(struct spawn *s, const struct spawn_plan *plan);

/* Send SIGKILL to the child, and to the process group that it leads. No more output is read. */
void spawn_kill(struct spawn *s);
/* Free the output; the result stays. A child that still runs is neither killed nor reaped. */
void spawn_release(struct spawn *s);
/* Kill the child, wait until it has finished, and release it. */
void spawn_stop(struct spawn *s);
/* Reap all children that have exited: orphans, and those given up or released. `s`, which may be
 * NULL, must be the only unfinished spawn, and gets its result. Returns whether a child is left. */
bool spawn_reap_all(struct spawn *s);

/* Get the collected output as a string, valid until the next call with `s`. */
const char *spawn_output(const struct spawn *s);
/* Get the status as a shell reports it: 128 plus the number for a signal. */
int spawn_shell_status(const struct spawn *s);
/* Describe the result: "cannot be run: Permission denied", "timed out", "was killed by signal 9" or
 * "exited with status 3". Returns NULL after a success. */
const char *spawn_describe_failure(const struct spawn *s, struct arena *a);

#endif
