/* Runs another program for a driver (an agent, a script, fsck) and waits for it, within a time
 * limit. What the program leaves running, such as a daemon, stays below the resource's guardian,
 * and is killed with the resource. If the driver exits before the program, the program's whole
 * process group is killed. Blocks. */
#ifndef HOLDFAST_RESOURCES_DRIVER_PROGRAM_H
#define HOLDFAST_RESOURCES_DRIVER_PROGRAM_H

#include <stdint.h>
#include <sys/types.h>

#include "base/value.h"

struct driver;

enum { PROGRAM_TAIL_BYTES = 4096 };

struct program {
    const char *const *argv;        /* argv[0] is looked for in PATH; NULL after the last. */
    const char *const *environment; /* Variables added to the driver's environment, or NULL. */
    const char *user;               /* The user to run as; NULL: the driver's user. */
    const char *host_name;          /* The property HostName; NULL or "": the machine's name. */
    /* Timeout, after which the process group is killed. Under a guardian, the wait for a CPU does
     * not count while the node has its lease. */
    uint32_t limit_ms;
    /* A text for driver_progress(), or NULL. It is sent at the start and once a minute, so
     * that the default PendingTimeout does not cut a longer `limit_ms` short. */
    const char *progress;
    /* Not NULL: kill the program as soon as `limit_ms` would exceed this driver's TerminateBudget,
     * so that the caller can run it again with the time that is left. */
    const struct driver *within_budget;
};

struct program_result {
    int error;      /* The errno if the program could not be started, else 0. */
    bool timed_out; /* The program was killed at its time limit. */
    bool overtaken; /* With `timed_out`: killed early to meet the TerminateBudget. */
    int status;     /* The program's exit status; -1 if it has none. */
    int signal;     /* The signal that terminated it, or 0. */
    /* After a failure: the defect of the script file that script_flaw() has found, or NULL. */
    const char *flaw;
    /* The last output that the resource's log received while the program ran. */
    char tail[PROGRAM_TAIL_BYTES];
};

/* The program's output goes straight to the driver's standard error, the resource's log: a daemon
 * that inherits it must be able to write on when the driver is replaced. */
void program_run(const struct program *p, struct program_result *ret);
/* Keep all later programs in the driver's process group. For a driver without a guardian, whose
 * parent kills that group: the programs' children would otherwise outlive the driver. */
void program_share_process_group(void);
/* Replace this process by the program, for control() of struct driver_ops. Only `argv`,
 * `environment`, `user` and `host_name` count. If that fails, log why and return an exit status. */
int program_exec(const struct program *p);
/* Get the size of the resource's log, and read the last output after offset `from`. `tail` is
 * unchanged if there is no such output. */
off_t program_log_size(void);
void program_read_log(off_t from, char tail[PROGRAM_TAIL_BYTES]);
/* Get the last line of the tail that begins with `prefix`, without the prefix. "" as the prefix
 * finds the last line that is not empty. Returns "" if there is none. */
const char *program_last_line(const struct program_result *r, const char *prefix, struct arena *a);
/* Describe the result: "exited with status 3", "was killed by signal 9", "timed out", "cannot be
 * run: No such file or directory". */
const char *program_describe_result(const struct program_result *r, struct arena *a);

#endif
