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
    uint64_t start_ticks; /* Since the boot. */
    uint64_t virtual_bytes, resident_pages;
};

/* Returns false with errno on failure; ESRCH: there is no such process. Allocates no memory. */
bool process_stat(pid_t pid, struct process_stat *ret);
bool process_stat_file(const char *path, struct process_stat *ret);

/* Get the directory of this program, without a final slash. On failure `ret` is empty. */
bool process_own_directory(char ret[PATH_MAX]);

struct process_plan {
    const char *path;             /* A name without a slash is searched in PATH. */
    const char *const *arguments; /* With the program's name, and a final NULL. NULL: none. */
    char *const *environment;     /* NULL: that of this process. */
    int input;                    /* -1: /dev/null. */
    int output;                   /* Standard output and error; -1: those of this process. */
    bool keeps_stderr;            /* `output` is only the standard output. */
    bool own_group, own_session;  /* At most one of them. */
};

/* Start a program with no signal blocked or ignored, and no other descriptors. The caller reaps it.
 * Returns 0 or an errno. */
int process_spawn(const struct process_plan *plan, pid_t *ret);

#endif
