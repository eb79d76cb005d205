/* The monitor process's records of its guardian processes. Private to resources/guardian/. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_PRIVATE_H
#define HOLDFAST_RESOURCES_GUARDIAN_PRIVATE_H

#include "base/os/tree.h"
#include "net/loop_timer.h"
#include "resources/guardian/pace.h"
#include "resources/guardian/protocol.h"

/* Whether a guardian watches for lease expiry with a timer of its own (lease_end.h). */
enum guardian_duty { DUTY_NOT_YET, DUTY_LOOKS_OUT, DUTY_RESTS, DUTY_OVER };

struct guardian {
    struct turn turn; /* Must be first. Start slot, held from fork until the command runs. */
    struct guardians *all;
    struct guardian *next;
    const struct guardian_events *events;
    void *data;
    struct guardian_plan plan; /* What to run. Its pointers are borrowed until the command runs. */
    char *cgroup;              /* Path of the service's cgroup (owned); NULL: none. */
    pid_t pid;                 /* The guardian process; 0: not forked yet. */
    int fd;
    uv_poll_t poll;
    enum guardian_duty duty;
    uint32_t control_number; /* Number of the current control; exits of others are ignored. */
    struct {
        uint32_t number;       /* Number of the current check. */
        guardian_checked done; /* NULL: no check runs. */
        void *data;
    } checks[GUARDIAN_COMMAND_COUNT];
    uint32_t suspension_number; /* Sequence number of the last suspend or resume request. */
    uint32_t suspension_ms;     /* As given to guardian_allow_suspension(). */
    int log_watch;              /* The inotify watch on the service's log; 0: none. */
    bool said_gone;             /* The guardian has reported that nothing of its service is left. */
    bool lost;      /* The guardian process was killed; the monitor kills its orphans. */
    bool ended;     /* The event handler gone() has been called. */
    bool cancelled; /* The start was cancelled: do not fork the guardian process. */
};

struct guardians_watch {
    struct loop_timer tick;
    uv_check_t wakeup;
    uint64_t counted_ms; /* When the tasks were last counted, by the loop's clock. */
    uint32_t tasks_max;
    uint16_t tasks;     /* The machine's task count at the last tick, modulo 65536. */
    unsigned grown;     /* Rise of `tasks` above its minimum since guardians last counted. */
    int logs;           /* inotify(7); -1: not open. */
    uv_poll_t poll;     /* Initialized if `logs` is open. */
    int unclaimed;      /* The newest inotify watch that fired before its guardian reported it. */
    int mounts;         /* The table of mounts; -1: not open. */
    uint64_t mounts_ms; /* When the mount table was last checked, by the loop's clock. */
    bool shares_storage;
};

struct guardians {
    uv_loop_t *loop;
    int lock_fd;
    const struct lease_end *deadline; /* The shared lease expiry time; NULL: none. */
    /* State directory, if services run in a PID namespace; else NULL. */
    const char *dir;
    struct pid_namespace *space; /* The services' PID namespace, opened on demand; or NULL. */
    uv_signal_t child;
    uv_signal_t woken; /* Handles the SIGCONT that wakes a stopped monitor at lease expiry. */
    uv_timer_t sweep;
    uv_timer_t relief; /* Moves lease timers from stopping or dead guardians to other ones. */
    unsigned lookouts;
    struct pace pace;
    struct guardians_watch watch;
    struct guardian *first;
    unsigned count; /* See guardians_count(). */
    struct tree tree;
    unsigned open_handles;
};

/* events.c */

void guardian_on_readable(uv_poll_t *poll, int status, int events);
/* Handle one message of a guardian. Returns false if no message was waiting. */
bool guardian_receive_message(struct guardian *g);

/* guardian.c */

void guardian_send_order(struct guardian *g, enum guardian_order order, int command);

/* lease_timers.c */

/* Let a guardian whose service has started rely on the shared lease timer, if enough other
 * guardians have a timer of their own. */
void guardian_assign_lease_timer(struct guardian *g);
/* Stop relying on the lease timer of a guardian that is stopping its service, or is dead. */
void guardian_unassign_lease_timer(struct guardian *g);

/* abuse_checks.c */

void guardians_limit_checks_init(struct guardians *gs);
/* Start the task count timer and inotify, before a guardian process is forked. */
void guardians_limit_checks_start(struct guardians *gs);
/* Calls `closed` for each handle that is counted in `open_handles`. */
void guardians_limit_checks_close(struct guardians *gs, uv_close_cb closed);
void guardian_set_log_watch(struct guardian *g, int watch);

/* shared_storage.c */

/* Look for shared storage mounts, at most once a second unless `now`. May call event handlers. */
void guardians_poll_mounts(struct guardians *gs, bool now);

/* reap.c */

void guardian_report_processes_gone(struct guardian *g);
void guardians_on_sigchld(uv_signal_t *handle, int signal_number);

#endif
