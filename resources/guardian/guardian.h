/* Guardians: each process resource (a service) runs under a small process of its own, which the
 * monitor forks. This guardian makes sure that no process is left when the service stops.
 *
 * The guardian is the reaper of all that the service starts: a child that forks twice and calls
 * setsid() is still its descendant. The guardian kills the service when the monitor says so, when
 * the service's main process exits, or when the monitor itself dies (even by SIGKILL). For that it
 * kills every descendant, repeats until the kernel says that it has none, and only then reports
 * that nothing is left. If the guardian is killed, the monitor kills its descendants in the same
 * way.
 *
 * A service may leave things in the machine that are not processes (an address, a mount). Only its
 * own STOP command can undo them. So STOP runs when the service is to stop, and again after
 * everything was killed (but not after guardian_kill_at_once(), nor when the lease has expired).
 * Only then does the guardian report that nothing is left.
 *
 * The guardian also kills the service when the lease has expired and the monitor does not act,
 * because it is frozen or not given the CPU (lease_end.h). After guardian_allow_suspension() it
 * freezes the service instead.
 *
 * If guardians and monitor are killed at the same moment, the kernel kills the services, on
 * machines that allow them a PID namespace (pid_namespace.h).
 *
 * A resource whose type has a driver (resources/driver/driver.h) has a guardian, too, with three
 * differences. The main process is the driver, which may exit and be started again while the rest
 * keeps running. The guardian also releases what the driver holds (holds.h). And STOP, the driver's
 * clean-up, runs even after lease expiry if a hold asks for it.
 *
 * A one-shot command is a service that goes on when its main process has exited with 0. Only STOP
 * can stop it. So its guardian runs STOP also if the monitor is dead, or frozen at lease expiry.
 *
 * A guardian kills a service that harms the node: one that floods its log, or forks too much
 * (abuse_checks.c).
 *
 * A guardian keeps the monitor's lock file open: that lock is free only when the monitor and all
 * its guardians are gone, and with them all services.
 *
 * Use neither threads nor libuv between fork and exec here. The monitor is a process with one
 * thread, and must stay one. Loop thread only. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_H
#define HOLDFAST_RESOURCES_GUARDIAN_H

#include <stdint.h>
#include <sys/types.h>
#include <uv.h>

#include "base/bytes.h"
#include "resources/os/cgroup_limits.h"

struct lease_end;
struct rlimit_setting;
struct guardians; /* All guardians of one monitor. */
struct guardian;

enum guardian_command {
    GUARDIAN_MAIN,       /* The service itself. */
    GUARDIAN_STOP,       /* All but MAIN run beside the service, one of each at a time. */
    GUARDIAN_CONTROL,    /* Only by guardian_control(). */
    GUARDIAN_CHECK,      /* Checks run only by guardian_check(), and are not in the plan. */
    GUARDIAN_ROLE_CHECK, /* The check of a copy's promotion. */
    GUARDIAN_COMMAND_COUNT
};

enum {
    GUARDIAN_OUTPUT_MIB_S = 8,      /* The usual `output_mib_s`. */
    GUARDIAN_CONTINUES = INT32_MAX, /* For guardian_allow_suspension(). */
};

/* The descriptors that a driver is started with. */
enum { GUARDIAN_DRIVER_LINK = 3, GUARDIAN_DRIVER_HOLDS = 4 };

struct guardian_driver {
    int link_fd;            /* The driver's end of its link to the monitor; -1: none. */
    int holds_fd;           /* The file of holds. */
    const char *holds_file_path; /* The guardian removes the file if nothing is held any more. */
    bool promotable;        /* A HOLD_ROLE may come at any time. */
};

/* How a service runs: each command by /bin/sh -c, in a session of its own, with standard input from
 * /dev/null and its output appended to a file. The plan is borrowed until the first event. That
 * event may come long after guardian_start(), since only a few guardians start at a time. */
struct guardian_plan {
    const char *name; /* The service's name, for lists of processes; NULL: none. */
    const char *commands[GUARDIAN_COMMAND_COUNT]; /* NULL: none. MAIN is needed. */
    const char *directory;
    const char *user;               /* NULL: the monitor's own. */
    const char *const *environment; /* The whole environment, NULL after the last. */
    const char *log_dir;            /* Directory for the output; log_claim_path() names the file. */
    uint64_t id;                    /* The resource's id, written beside its log: owner.h. */
    uint64_t identity;              /* See successor.h. */
    const char *log_path; /* File for the output if `log_dir` is NULL. The guardian opens it:
                           * a disk that hangs must not hold up the monitor. */
    const char *cgroup;   /* Path of a cgroup to make; NULL: none. */
    bool host_processes;  /* Run it outside the PID namespace, so that it sees all processes. */
    uint32_t budget_ms;   /* Time to stop the service after lease expiry; 0: at once. */
    uint32_t undo_ms;     /* The longest time that STOP may run after everything was killed. */
    bool only_undo;       /* Run only STOP: the service died when its first guardian was killed. */
    bool ignores_lease;   /* With `only_undo`: STOP must run even after lease expiry. */
    /* Not NULL: the commands are the path of a driver, not commands of the shell. */
    const struct guardian_driver *driver;

    const char *group; /* NULL: the user's. */
    const char *host_name; /* For all commands but a driver; NULL or "": the machine's. */
    /* Read for each command, after `environment`. One with "-" before its path may be missing; for
     * STOP any may. NULL after the last; NULL: none. */
    const char *const *environment_files;
    /* The directory of secret_files.h, which the guardian removes at the end; NULL: none. */
    const char *secrets_dir;
    /* The items of the property Secrets, NULL after the last. MAIN reads them and fills the
     * directory before its command begins. NULL: none, or the driver does that. */
    const char *const *secrets;
    const struct rlimit_setting *rlimits;
    unsigned rlimit_count;
    uint32_t limits[LIMIT_COUNT]; /* 0: none. If one cannot be set, the service does not start. */
    bool any_tasks;               /* Do not kill the service for the number of its tasks. */
    uint32_t output_mib_s; /* Kill the service if it keeps writing more to its log; 0: never. */
    const char *check_scripts[2]; /* Commands of checks, whose flaws MAIN warns of; NULL: none. */
    /* With a driver, these replace `user` and `environment` for checks. */
    const char *check_user;
    const char *const *check_environment;
    int stop_signal;   /* Sent to the main process's group instead of SIGTERM; 0: SIGTERM. */
    bool one_shot;
    /* MAIN writes `note` to this file (resources/guardian/cleanup/start_note.h). The guardian
     * removes it if STOP has succeeded. NULL: there is none. */
    const char *note_path;
    struct bytes note;
    bool notify;          /* Give the main process a NOTIFY_SOCKET: sd_notify(3). */
    uint32_t watchdog_ms; /* With `notify`: the longest time between two WATCHDOG=1; 0: any. */
};

/* One run of CONTROL. It finds the code, its function number and its time in HOLDFAST_CONTROL_CODE,
 * HOLDFAST_CONTROL_FUNCTION and HOLDFAST_TIMEOUT_MS. */
struct guardian_control {
    uint32_t code;
    uint64_t until_ms; /* Do not start after this time of clock_boot_ms(). */
    int input, output; /* Standard input and output; the guardian gets copies. */
};

/* A health or readiness check. Its parts must pass in this order; "": there is no such part. */
struct guardian_check {
    const char *tcp, *http; /* See probe_parse.h. */
    const char *command;
    uint32_t probe_ms; /* The longest time for each of the first two. */
    const char *user;  /* Who runs `command`; "" or NULL: the service's user. */
};

/* `status` is that of waitpid(). `remark` says why a probe has not passed; "": all have. */
typedef void (*guardian_checked)(int status, const char *remark, void *data);

enum { GUARDIAN_NOT_RUN = -1 }; /* In place of a status of waitpid(). */

/* A summary of messages by sd_notify(3). The guardian gathers messages that come in quick
 * succession. */
struct guardian_notice {
    bool ready;         /* The service has said READY=1, now or earlier. */
    uint32_t extend_ms; /* Time that the service asks for, from now on; 0: none. */
    const char *status; /* The last STATUS; "": none. */
};

enum suspension_news {
    SUSPENSION_FROZEN, /* On an order, or because the guardian has found the lease expired. */
    SUSPENSION_RESUMED,
    SUSPENSION_ABANDONED, /* The service is being killed instead; a clause says why. */
    SUSPENSION_RATED,     /* Whether the service can be suspended may have changed. */
};

/* Any but gone() may be NULL. */
struct guardian_events {
    /* The main process now runs the command. */
    void (*started)(pid_t pid, void *data);
    /* The command could not be started; `text` says why. */
    void (*not_started)(uint32_t code, const char *text, void *data);
    /* The main process exited; `status` is that of waitpid(). The guardian now kills all other
     * processes of the service, unless guardian_stop() was called or the process was a driver. */
    void (*exited)(int status, void *data);
    /* The main process was a shell, which the stop signal killed. Now its program has exited. */
    void (*exited_behind_shell)(int status, void *data);
    /* A command that ran beside the service has finished. */
    void (*ran)(enum guardian_command command, int status, void *data);
    /* CONTROL has finished, or was not started: GUARDIAN_NOT_RUN. */
    void (*controlled)(int status, void *data);
    /* Which limit the service has hit; exited() follows. */
    void (*remark)(const char *text, void *data);
    /* A file of the service is ambiguous or flawed; the command is run all the same. */
    void (*warned)(const char *text, void *data);
    void (*notified)(const struct guardian_notice *notice, void *data);
    /* WATCHDOG=1 is late: `left_ms` of `watchdog_ms` remain. Comes when a quarter is left, when
     * nothing is left, and then repeatedly, with the same number `ping`. The guardian does nothing
     * else. */
    void (*stalled)(uint32_t ping, uint32_t left_ms, void *data);
    /* The service harms the node, and the guardian has begun to kill it as by guardian_kill(). */
    void (*exceeded)(const char *text, void *data);
    /* The lease has expired, and the guardian has begun to kill everything unprompted. */
    void (*expired)(void *data);
    /* FROZEN and RESUMED are left out if a newer order to suspend or resume is on its way. */
    void (*suspension)(enum suspension_news news, const char *text, void *data);
    /* The guardian itself was killed; the monitor is stopping the service. */
    void (*lost)(void *data);
    /* Always the last event: nothing of the service is left. */
    void (*gone)(void *data);
};

/* Make this process a subreaper and reap all its children: it must have no children but guardians.
 * `lock_fd` (-1: none) and `deadline` (NULL: none) are borrowed. Returns 0 or an error code. */
[[nodiscard]] uint32_t guardians_open(uv_loop_t *loop, int lock_fd,
                                      const struct lease_end *deadline, struct guardians **ret);
/* Run all services that are started from now on in a PID namespace, unless their plan says
 * otherwise. Call it before the first start. Returns false if this machine allows no PID namespace,
 * with cause and remedy in `why`. `dir`, the monitor's directory, is borrowed. */
bool guardians_use_pid_namespace(struct guardians *gs, const char *dir, char *why, size_t size);
/* Call it only when all guardians are gone. `gs` is freed once the loop has run. */
void guardians_close(struct guardians *gs);

/* Start a guardian and its service, at once or when its turn comes. Events are called from the
 * loop, never from inside these functions. A guardian that is asked to stop or kill before its turn
 * is never forked: only gone() follows. Call guardian_free() after gone(). */
struct guardian *guardian_start(struct guardians *gs, const struct guardian_plan *plan,
                                const struct guardian_events *events, void *data);
/* Run STOP beside the service; ran() follows. A command that is already
 * running is not started again. GUARDIAN_MAIN starts a driver again, after exited(). */
void guardian_run(struct guardian *g, enum guardian_command command);
/* Run CONTROL beside a service that has started; controlled() follows. The run before must have
 * finished or been killed. Returns false, and runs nothing, if the guardian is behind with its
 * orders. The guardian does not start the command after the end of the lease. */
bool guardian_control(struct guardian *g, const struct guardian_control *control);
/* Kill the process group of CONTROL; controlled() does not follow. */
void guardian_kill_control_command(struct guardian *g);
/* Run a check as `command`, beside a service that has started; `pid` is its HOLDFAST_PID. `done`
 * follows, unless the service is frozen or gone first. Returns false as guardian_control() does. */
bool guardian_check(struct guardian *g, enum guardian_command command,
                    const struct guardian_check *check, pid_t pid, guardian_checked done,
                    void *data);
/* Kill the check that runs as `command`, if there is one; `done` does not follow. */
void guardian_kill_check(struct guardian *g, enum guardian_command command);
/* Kill the driver and nothing else; exited() follows. */
void guardian_kill_driver(struct guardian *g);
/* Replace the plan's undo_ms. If STOP is already running after a kill, it keeps its old time
 * limit. */
void guardian_set_undo(struct guardian *g, uint32_t undo_ms);
/* Stop gracefully: processes that outlive the main process may go on until guardian_kill(). With
 * `terminate`, send the stop signal to the main process's group now. */
void guardian_stop(struct guardian *g, bool terminate);
/* Take back guardian_stop(g, false), because the service keeps running. Otherwise the guardian of a
 * frozen monitor would begin to stop the service only when its budget is used up. */
void guardian_go_on(struct guardian *g);
/* Kill everything, and then run STOP, even if it has run before: that run may have relied on the
 * main process to clean up, but the main process was killed. */
void guardian_kill(struct guardian *g);
/* Kill everything, STOP included, and run no STOP after it. */
void guardian_kill_at_once(struct guardian *g);
/* Have the next kill spare the daemons that a driver has started. They then belong to no guardian.
 */
void guardian_release(struct guardian *g);
/* Have a service that has started frozen at lease expiry, and killed `limit_ms` after it; 0: no
 * longer. Freezing kills a driver, checks and CONTROL; no report of their end follows. A
 * frozen service cannot be stopped gracefully. With GUARDIAN_CONTINUES the lease does not concern
 * the service at all. It still dies with the monitor. */
void guardian_allow_suspension(struct guardian *g, uint32_t limit_ms);
void guardian_suspend(struct guardian *g);
/* Thaw the service if the lease of the present incarnation is still valid then; FROZEN follows
 * otherwise. At RESUMED no driver runs. */
void guardian_resume(struct guardian *g);
/* Call guardian_kill_at_once() for all guardians that have no budget and may not suspend. This is
 * the first thing to do when a lease expires, before anything is logged or reported. */
void guardians_kill(struct guardians *gs);
/* Return whether this node mounts a writable network or cluster file system. */
bool guardians_see_shared_storage(const struct guardians *gs);
/* Count the guardians that were forked and are not gone. */
unsigned guardians_count(const struct guardians *gs);
pid_t guardian_pid(const struct guardian *g);
/* Free a guardian after gone(), from inside it or later. */
void guardian_free(struct guardian *g);

#endif
