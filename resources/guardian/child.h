/* The state of a guardian, inside the guardian process. Private to child.c and child_*.c. No libuv,
 * and nothing that waits for a disk once the service runs. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_CHILD_H
#define HOLDFAST_RESOURCES_GUARDIAN_CHILD_H

#include "resources/guardian/exec.h"
#include "resources/guardian/protocol.h"
#include "resources/os/secret_values.h"

/* How long killed processes may take to die before the guardian process searches for them again. */
enum { KILL_ROUND_MS = 20, KILL_ROUND_MS_MAX = 500 };

/* The service's messages by sd_notify(3). Times are of clock_boot_ms(); 0: none. */
struct child_notify {
    int socket; /* The service's NOTIFY_SOCKET; -1: none. */
    char address[16];
    bool ready;
    char status[GUARDIAN_TEXT_BYTES];
    uint64_t extended_ms; /* Deadline from EXTEND_TIMEOUT_USEC, not yet sent to the monitor. */
    uint64_t send_ms;     /* When to send the next summary to the monitor process. */
    uint64_t reported_ms;
    uint64_t stall_ms; /* When WATCHDOG=1 is overdue. */
    uint64_t late_ms;  /* When it was last reported as late. */
};

struct child_output {
    int watcher;      /* The monitor's inotify(7); -1: none. */
    uint64_t size;    /* Size of the log at the last check. */
    uint64_t surplus; /* Bytes beyond the allowed rate. */
    uint64_t checked_ms;
    uint64_t next_check_ms; /* Next log rate check; 0: when the monitor process asks. */
};

struct child_suspension {
    uint32_t allowed_ms;    /* Time limit of the next suspension; 0: kill the service instead. */
    uint32_t limit_ms;      /* Time limit of the current suspension; 0: not suspended. */
    uint64_t next_check_ms; /* When to check the freeze or the thaw again; 0: never. */
    unsigned polls;
    uint64_t number, incarnation; /* Copied from the last suspend or resume request. */
    bool resumes;                 /* A resume request has not been answered yet. */
    int successor; /* Readable when another node on this machine starts the same resource. */
};

struct child {
    const struct guardian_plan *plan;
    const struct lease_end *deadline;  /* The shared lease expiry time; NULL: none. */
    const struct pid_namespace *space; /* The guardian's PID namespace; NULL: none. */
    int link, signals, log;
    int timer; /* The guardian's own lease timer; -1: none. */
    uint64_t armed_ms;
    bool rests; /* The guardian relies on the shared lease timer: lease_end.h. */
    /* Pipe that reports whether the main process's exec() worked; -1 once it has been read. */
    int exec;
    pid_t main; /* The service's main process; 0 once it has exited. */
    pid_t main_group;
    /* The shell's only child when the stop signal was sent: the real service; 0: none. */
    pid_t behind_shell;
    pid_t beside[GUARDIAN_COMMAND_COUNT];  /* Pids of stop, check and control commands; 0: none. */
    pid_t dropped[GUARDIAN_COMMAND_COUNT]; /* The last cancelled command of each kind. */
    uint64_t numbers[GUARDIAN_COMMAND_COUNT]; /* Number of the last request of each kind. */
    const char *cgroup; /* The cgroup v2 with all processes of the service; NULL: none. */
    struct cgroup_limits limits;
    struct child_notify notify;
    struct child_output output;
    struct child_suspension suspension;
    struct secrets secrets; /* Redacted from the service's STATUS. */
    uint32_t tasks_max;
    bool remains;    /* A one-shot start command has succeeded, and the stop has not begun. */
    bool stopping;   /* A graceful stop runs: other processes may outlive the main one. */
    bool terminated; /* The stop signal was sent to the main process's group, or is due. */
    bool killing;
    bool releases;          /* Leave the service running on exit: guardian_release(). */
    bool stop_ran;          /* The stop command was started at least once. */
    bool is_undone;         /* The stop command's last run has succeeded, or MAIN never ran. */
    bool at_once;           /* There is no time to run the stop command after the kill. */
    uint32_t undo_limit_ms; /* Time limit of the stop command after the kill. */
    uint64_t undo_ms;       /* Deadline of the stop command after the kill; 0: not begun. */
};

/* child.c */

void child_send_event(const struct child *w, enum guardian_news news, int value, int detail);
void child_send(const struct child *w, const struct guardian_message *m);
/* Return whether the stop command that cleans up after a kill has finished or timed out. */
bool child_clean_up_is_over(const struct child *w);

/* child_start.c */

/* Open the file for the service's output. Returns the descriptor, or -1 with errno. */
int child_open_log(const struct guardian_plan *plan);
void child_start_main(struct child *w);
/* Remove the cgroups that child_start_main() has made. No process may be left. */
void child_remove_cgroups(struct child *w);
void child_read_exec_result(struct child *w);
void child_run_helper_command(struct child *w, enum guardian_command command);
/* Fork a process for the command in `order`, whose common fields this function fills in. Returns
 * the process id, or -1 with errno. */
pid_t child_spawn(const struct child *w, struct exec_order order);

/* child_control.c */

/* Receive a request from the monitor process as recv() does, and any descriptors with it (-1:
 * none). The caller closes the descriptors. */
ssize_t child_receive_request(const struct child *w, struct guardian_request *ret, int ret_fds[2]);
void child_run_control_command(struct child *w, const struct guardian_request *r, const int fds[2]);
void child_run_check(struct child *w, const struct guardian_request *r, int fd);
void child_report_command_exit(const struct child *w, enum guardian_command command, int status);
/* Kill a control command or a health check, if it runs. Its exit is not reported. */
void child_cancel_command(struct child *w, enum guardian_command command);

/* child_kill.c */

/* Reap children that have exited. False once there are none: the guardian is the reaper of all
 * descendants, so then there are no descendants either. */
bool child_reap(struct child *w);
/* Send the stop signal, as soon as the service's main process has done its exec(). */
void child_send_stop_signal(struct child *w);
void child_kill_helper_command(const struct child *w, enum guardian_command command);
bool child_wait_for_sigchld(int timeout_ms);
/* Kill the process groups that this guardian has started, and the cgroup, each with one call.
 * Nearly always, these are all processes of the service. */
void child_kill_known_process_groups(const struct child *w);
/* Kill all descendants. The walk over /proc, which costs far more, finds what
 * child_kill_known_process_groups() does not. */
void child_kill_everything(struct child *w);
/* Kill only the driver and its checks, and leave the service's processes running. */
void child_leave_service_running(struct child *w);

/* child_lease.c */

/* Set the guardian's own lease timer, unless the timer that all guardians share is enough. Returns
 * the shared timer, which the caller must poll, too; -1 if it has fired already. A lease renewal
 * moves the deadline without a message, so the timer may fire for an outdated one. It uses
 * CLOCK_BOOTTIME, and so fires at once when a suspended machine wakes up. */
int child_watch_lease(struct child *w);
bool child_lease_deadline_passed(const struct child *w);
/* Get when to kill a possibly promoted clone instance, by clock_boot_ms(); UINT64_MAX: never. */
uint64_t child_promoted_kill_deadline(const struct child *w);
/* If the lease has expired, store the expiry time where the resource's driver can read it. */
void child_record_lease_expiry(const struct child *w);
/* Return whether the lease has expired, as when a slow disk has delayed the service's start. The
 * TerminateBudget is for stopping a service, not for starting one. */
bool child_lease_has_expired(const struct child *w);

/* child_suspension.c: each may set `killing`. */

static inline bool child_is_suspended(const struct child *w)
{
    return w->suspension.limit_ms != 0;
}
bool child_may_suspend(const struct child *w);
void child_suspend(struct child *w);
/* Kill a service that is suspended or being suspended, without running its stop command. */
void child_kill_suspended(struct child *w, const char *why);
void child_on_suspend_or_resume(struct child *w, const struct guardian_request *r);
/* Confirm the freeze, or thaw the service, if that is due. */
void child_advance_suspension(struct child *w);

/* child_holds.c */

/* After the driver's processes are gone, undo its cleanup records and run its clean_up(). */
void child_clean_up_after_driver(struct child *w);

/* child_abuse.c: over a limit, these functions send GUARDIAN_EXCEEDED and set `killing`. */

/* Start measuring how fast the service writes to its log, which must be open. */
void child_watch_log(struct child *w);
void child_check_log_rate(struct child *w);
void child_check_task_count(struct child *w);
void child_report_limit_hits(const struct child *w);

/* child_sd_notify.c */

/* Open the socket for sd_notify(3); false with errno. */
bool child_open_sd_notify_socket(struct child *w);
/* Get when to report that WATCHDOG=1 is late; 0: never. */
uint64_t child_watchdog_report_ms(const struct child *w);
/* Read a batch of the service's sd_notify(3) messages, and send the monitor process a summary if
 * one is due; with `now`, send any pending summary at once. */
void child_read_sd_notify(struct child *w, bool now);

#endif
