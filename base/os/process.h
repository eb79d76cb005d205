/* Inspects processes through /proc, and starts programs without an event loop. Any thread. */
#ifndef HOLDFAST_BASE_OS_PROCESS_H
#define HOLDFAST_BASE_OS_PROCESS_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Fields of /proc/PID/stat. */
struct process_stat {
    bool is_zombie; /* The main thread has exited. Other threads may still run. */
    pid_t parent, group;
    unsigned threads;
    uint64_t start_ticks; /* The process's start time, in clock ticks since boot. */
    uint64_t virtual_bytes, resident_pages;
};

/* Read /proc/PID/stat without allocating. Returns false with errno; ESRCH: no such process. */
bool process_stat(pid_t pid, struct process_stat *ret);
bool process_read_stat_file(const char *path, struct process_stat *ret);

/* Get the directory of this program, without a final slash. On failure `ret` is empty. */
bool process_get_exe_directory(char ret[PATH_MAX]);

struct process_plan {
    const char *path;             /* A name without a slash is searched in PATH. */
    const char *const *arguments; /* argv, with argv[0] and a final NULL. NULL: no arguments. */
    char *const *environment;     /* NULL: inherit this process's environment. */
    int input;                    /* -1: /dev/null. */
    int output;                   /* Descriptor for stdout and stderr; -1: inherit both. */
    bool keeps_stderr;            /* Redirect only stdout to `output`, not stderr. */
    bool own_group, own_session;  /* New process group, or new session; not both. */
};

/* Start a program with no signal blocked or ignored, and no other descriptors. The caller reaps it.
 * Returns 0 or an errno. */
int process_spawn(const struct process_plan *plan, pid_t *ret);

#endif
