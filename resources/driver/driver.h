/* Drivers: programs that manage one resource each, for types that have to wait for something
 * external (libvirt, systemd, an agent, a disk). A driver may block, hang or crash: it holds up
 * nothing but its own resource. Each directory resources/types/NAME/ makes the program
 * drivers/NAME, whose main() calls driver_main().
 *
 * A driver is plain sequential code. Three rules make that safe:
 *
 * 1. Write a cleanup record ("hold", resources/guardian/cleanup/holds.h) before creating an object.
 * The driver is killed when the lease expires, between any two instructions. Its guardian then
 * releases the holds, and kills all that the driver forked.
 * 2. Any call may be the first of its process, and may find the work of a former process half done.
 *    A driver that crashes or stays silent for too long is replaced, and the call is repeated. So
 *    is a driver that is busy when the resource is to go offline. What it manages keeps running.
 * 3. Announce a wait of more than DRIVER_SILENCE_MS with driver_progress(), and time it with
 *    driver_clock_ms().
 *
 * After lease expiry offline() has the TerminateBudget; with a HOLD_UNDO only three
 * quarters of it, so that clean_up() has time, too. A stop that keeps to
 * driver_cap_stop_timeout_ms() may have all of it: holds_set_stop_within_budget().
 *
 * A resource is suspended without its driver: the guardian kills the driver, freezes all that it
 * has forked, and calls freeze_cgroups_and_remove_ips(). To resume, the guardian thaws the cgroups,
 * and a new driver gets resume(). Otherwise it releases the holds and runs clean_up(), without
 * offline(), and perhaps long after the group has started elsewhere.
 *
 * In maintenance a failure stops nothing, so find(), check() and wake() must only report one. A new
 * driver then gets find() every few seconds, until that succeeds.
 *
 * Every reader sees a driver's answers, notices and other reports. Pass whatever comes from the
 * service's output or configuration files through quote_private() (resources/schema/quote.h): it
 * then goes only to the resource's log.
 *
 * A driver runs as the monitor's user and sees all processes of the machine. Its output goes to the
 * resource's log. One thread, unless the driver makes more for itself. */
#ifndef HOLDFAST_RESOURCES_DRIVER_H
#define HOLDFAST_RESOURCES_DRIVER_H

#include "base/disk_guard.h"
#include "base/guest_files.h"
#include "base/value.h"
#include "resources/driver/protocol.h"
#include "resources/guardian/cleanup/holds.h"
#include "resources/schema/copy.h"
#include "resources/schema/types.h"

struct service_use;

struct driver {
    const struct type *type;
    const char *type_name; /* The configured type name, such as "ocf:heartbeat:IPaddr2". */
    const char *node, *group, *resource;
    const char *dir; /* The monitor's directory. */
    uint64_t id;
    uint64_t token;         /* Fencing token of the group. */
    uint64_t run, last_run; /* Sequence numbers of this start and the last good one; 0: unknown. */
    uint32_t budget_ms;     /* TerminateBudget. */
    uint32_t kill_after_ms; /* Private; read it through driver_time_left_ms(). */
    bool must_stop;         /* Private; read it through driver_must_stop(). */
    bool heeds_locks;       /* Private; read it through driver_stop_obeys_locks(). */
    bool ignores_locks;     /* Private; read it through driver_ignores_locks(). */
    bool only_if_running;   /* online() must start nothing: see `online_probes`. */
    bool is_inherited;      /* `instruction` was given for a group that this one depends on. */
    struct disk_order disk; /* Disk fencing settings; use these, not the property DiskFencing. */
    struct copy_terms copy; /* Clone settings, with the current call's notify `lists`. */
    enum disk_guard guard;  /* Disk protection last reported in this run, by any driver. */
    const struct value *properties; /* The properties that the resource came online with. */
    const struct value *newest;     /* The current properties in offline(); else `properties`. */
    /* The option for this one start or stop, as from `--set vm=save`: number, text or NULL. */
    const struct value *instruction;
    /* In offline(): the node that the group moves to, and its host; NULL if it does not move. */
    const char *destination, *destination_host;
    /* An array of the recently used StatePath values, and then the name of the guest's directory
     * if it has one; NULL: none. The previous release's monitor would drop a separate field. */
    const struct value *state_paths;
    const struct value *question; /* The input of could_start() (standby_question.h). */
    int holds;                    /* Descriptor of the file of cleanup records (holds.h). */
    struct arena arena;           /* Memory that lives as long as the driver process. */
    struct arena call;            /* Memory that is freed after each driver call. */
};

/* The state of a service, as the driver's probe() finds it. */
enum presence {
    PRESENCE_UNKNOWN,
    PRESENCE_STOPPED,
    PRESENCE_RUNNING,
    PRESENCE_PROMOTED,
    PRESENCE_STATELESS, /* The resource type has no service that a probe could find. */
};

/* Each function returns DRIVER_DONE, or what driver_fail() or driver_set_answer() returns. After
 * DRIVER_FAILED, DRIVER_NOT_HERE, DRIVER_NOWHERE and DRIVER_ENDED the guardian kills everything. A
 * running resource that fails with ERROR_RESTART_APPLICATION is restarted in place, uncounted. */
struct driver_ops {
    /* Start the resource. If it runs already, take it over or fail: never start it twice. */
    enum driver_outcome (*online)(struct driver *d);
    /* Go on managing a resource that a previous driver process has started. Starts nothing. Adds
     * cleanup records for what an administrator has restarted or remounted in maintenance. */
    enum driver_outcome (*find)(struct driver *d);
    /* Like find(), after a suspension: also restore what the suspension removed (IP addresses). The
     * node has its lease again, and no other node has run the resource. NULL: use find(). */
    enum driver_outcome (*resume)(struct driver *d);
    /* Stop the resource gracefully, from any state, and remove its cleanup records. */
    enum driver_outcome (*offline)(struct driver *d);
    /* Check the resource. If the cheap check fails, the thorough one follows, and decides. If
     * the type has CheckFailures, it is repeated unless it returns driver_fail_without_recheck().
     */
    enum driver_outcome (*check)(struct driver *d, bool thorough);
    /* Add the evidence for the guard of the running service: service_guard.h. `pid` is the reported
     * process, or 0. NULL: the type reports its guard itself, or the lease is always enough. */
    void (*survey)(struct driver *d, struct service_use *u, pid_t pid);
    /* Promote, demote or notify a clone instance. Before a promote, the monitor process writes a
     * HOLD_ROLE cleanup record; the driver drops it once it knows that the instance is not
     * promoted. DRIVER_FAILED fails only the action; DRIVER_BROKEN and DRIVER_NOT_HERE fail the
     * instance; DRIVER_ENDED: demote has stopped it. A demote may use driver_deviate(), and with
     * `copy.heeds_locks` it may refuse as in driver_stop_obeys_locks(). May be NULL. */
    enum driver_outcome (*act)(struct driver *d, enum copy_action action);
    /* Handle a readable descriptor of driver_watch_fd(), or the timer of driver_schedule_wakeup().
     * Called only while the resource is online. May be NULL. */
    enum driver_outcome (*wake)(struct driver *d);
    /* Clean up, in a new process, after the guardian has killed the resource. While a HOLD_UNDO
     * cleanup record exists, the call is repeated. Without that record it gets two seconds, and is
     * skipped if the lease has expired. Starts nothing. May be NULL. */
    void (*clean_up)(struct driver *d);
    /* Handle a client's control request, in a separate process beside the running driver: see
     * resources/driver/handler/control_command.h for input, output and the exit status, which this
     * returns. It is killed after `time_ms`, and when the resource stops. It must not change
     * cleanup records: use program_exec(), not program_run(). Only for types with a
     * `control_property`. */
    int (*control)(struct driver *d, uint32_t function, uint32_t time_ms);
    /* Check whether the resource could start on this node, in a process of its own, while it may
     * run on another node. Returns DRIVER_DONE also if only a start can show it. Changes and locks
     * nothing, and is killed after DRIVER_SILENCE_MS. There are no cleanup records. Only a DNS
     * name, and an agent's thorough check (standby_question.h), have secret properties. May be
     * NULL. */
    enum driver_outcome (*could_start)(struct driver *d);
    /* Find out whether the service runs on this node outside the cluster, under the conditions of
     * could_start(). Fails with the reason if that stays unknown, or if online() would refuse to
     * take the running service over. NULL: it is unknown. */
    enum driver_outcome (*probe)(struct driver *d, enum presence *ret);
    /* Stop a service that runs on this node outside the cluster, under the conditions of
     * could_start(), but within the resource's own timeouts: unmanaged_task.h. DRIVER_STAYS_ONLINE:
     * nothing was tried, because a stop could do harm. NULL: it always could. */
    enum driver_outcome (*stop_unmanaged)(struct driver *d);
    /* probe() and stop_unmanaged() run a program of the user, which may see or reach the service of
     * another node. */
    bool runs_foreign_code;
    /* online() itself looks whether the service runs, and heeds `only_if_running`. Otherwise
     * probe() is asked first, in the driver's own process. */
    bool online_probes;
    /* Stop managing the service, but leave it running; called in place of offline(). After
     * DRIVER_DONE the cleanup records are dropped, and the guardian spares the service's processes.
     * Otherwise the resource stays online. NULL: the service cannot run without Holdfast. */
    enum driver_outcome (*release)(struct driver *d);
    /* Run a subcommand not meant for the monitor process; returns its status. May be NULL. */
    int (*command)(int argc, char **argv);
    /* Get alternative driver_ops for this resource; NULL: use these. May itself be NULL. */
    const struct driver_ops *(*variant)(struct driver *d);
};

int driver_main(int argc, char **argv, const struct driver_ops *ops);
/* Implements driver_ops.release for types whose service can be left running unchanged. */
enum driver_outcome driver_release_noop(struct driver *d);

/* Set the error code and message of the driver's reply to the current call, and return `outcome`.
 * The message is for operators: cause first, then the remedy. */
enum driver_outcome driver_set_answer(enum driver_outcome outcome, uint32_t code,
                                      const char *format, ...)
    __attribute__((format(printf, 3, 4)));
#define driver_fail(code, ...) driver_set_answer(DRIVER_FAILED, code, __VA_ARGS__)
/* Refuse the start on this node, because Holdfast lacks a privilege that `why` names. Returns
 * DRIVER_DONE if `why` is NULL. */
enum driver_outcome driver_refuse_unprivileged(const char *why);
/* Fail because a cleanup record (hold) could not be written. The errno is evaluated twice. */
#define driver_fail_to_hold(error) \
    driver_fail(error_from_errno(error), "cannot write cleanup record: %s", strerror(error))
/* Finish online() or offline() with success, but not as requested: the resource runs but has lost
 * state that it was to resume, or it has stopped in another way than the chosen one. The operation
 * fails with `code`, which is not 0. The text says what happened instead, and why. */
#define driver_deviate(code, ...) driver_set_answer(DRIVER_DONE, code, __VA_ARGS__)
/* Finish check() after driver_fail(), if the failure is permanent: the service has exited, or the
 * disk is another node's. */
enum driver_outcome driver_fail_without_recheck(bool thorough);
/* Get the answer of an online() with `only_if_running` that is sure that the service does not run.
 */
enum driver_outcome driver_found_nothing(void);
/* Log the reply's message in the resource's log even on success; failures are always logged. */
void driver_log_answer(void);
void driver_append_answer(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Report what the call waits for now, and that the next message may take `wait_ms` plus
 * DRIVER_SILENCE_MS. This counts as progress for PendingTimeout: call it once for each step, not
 * in a loop that may never finish. */
void driver_progress(uint32_t wait_ms, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Read the clock for time limits, which leaves out the time in which the resource has waited for a
 * CPU (resources/driver/handler/resource_clock.h). driver_progress() counts by it, too. It never
 * goes back, and never runs faster than clock_boot_ms(), with which it must not be compared. It
 * runs in real time once the lease has expired, and outside `serve`. Any
 * thread. */
uint64_t driver_clock_ms(void);
/* Wait up to `limit_ms` of that clock for `fd` to become readable; return whether it is. A wait
 * shorter than the clock's step counts real time, so that a caller that polls keeps its pace. */
bool driver_wait_readable(int fd, uint32_t limit_ms);
/* Have that clock watch a further process and its descendants; 0: none. It watches the driver, what
 * the driver has started, and the reported pid anyway. Repeats cost nothing. Any thread. */
void driver_report_helper(enum driver_helper helper, pid_t pid);
/* The clock watches only during calls. Have it watch for the next `ms`, too, while the driver
 * suspects a hang. Repeats with the same `ms` are cheap. Any thread. */
void driver_keep_clock_sampling(uint32_t ms);
/* Have the resource fail if the driver does not call this again within `ms`, because it hangs in
 * the kernel. A driver that is only slow fails nothing. 0 ends that. Repeats are cheap. */
void driver_promise_round(uint32_t ms);
void driver_report_pid(pid_t pid); /* The process to show to users; 0: none. */
/* Report that something within the resource has failed, or has recovered. */
void driver_report_embedded_failure(bool failed, const char *text);
/* Report what the resource's guest uses of its host: its memory, and its links, which are the names
 * of network devices between spaces. Placement goes by them. Repeats cost nothing. */
void driver_report_guest_use(uint32_t memory_mib, const char *links);
/* Report what StatePath has of the guest. The cluster learns it with the result of the present
 * start, run or stop. */
void driver_report_guest_files(enum guest_files files);
/* Lock the resource against stop requests that do not override locks. `reason` is a clause such as
 * "libvirt is running a backup of the guest"; NULL unlocks. The lock lasts until the resource
 * stops, so a replacement driver must report its current state. Repeats cost nothing. */
void driver_report_locked(const char *reason);
/* In online() of a clone instance: ask for notify actions about the other instances. */
void driver_request_notifications(void);
/* Report that the service may not be ready. In online(), a client that waits for the start then
 * watches the service a little longer; a promotable clone instance skips its readiness check
 * instead. In check(), for a restarting or paused service, this skips CheckTcp and the like. */
void driver_report_readiness_unknown(void);
/* Show operators a fact about the running resource, such as "the guest is paused". A warning needs
 * attention; no notice fails the resource. Each type numbers its topics, below DRIVER_TOPICS. A
 * notice lasts until it is replaced or dropped, or the resource stops. Repeats cost nothing, but
 * each new text is replicated. The notices of base/usability.h make calls wait or fail. */
void driver_report_notice(unsigned topic, enum notice_level level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void driver_drop_notice(unsigned topic);
/* Report the resource's disk protection; in could_start(), the one that a start would get. Report
 * it only once it is in force: other nodes rely on it. `why` says why no better one applies, or is
 * "". DISK_FLAG_VIRTUAL is added for the caller, as is DISK_FLAG_SOFTDOG in a run. */
void driver_report_disk_protection(struct driver *d, enum disk_guard guard, uint32_t flags,
                                   const char *why);
/* In online(), before anything writes to the disk: have the monitor process arm the node's watchdog
 * until this run ends. In could_start(): only predict whether it would. DISK_FENCING_AUTO requires
 * a physical machine. Returns NULL on success, else a clause such as "n1 is a virtual machine",
 * which lives as long as the call. May be repeated. */
const char *driver_arm_watchdog(struct driver *d);
/* Report whether the resource may stay frozen here while it starts on another node. The default is
 * SUSPEND_NEVER, so report before online() returns. The report outlasts the driver, and may be
 * replaced at any time. `why` is a clause such as "its disk has no reservation", or NULL. */
void driver_report_suspendable(enum suspend_rating rating, const char *why);
/* Decide whether a service may be suspended, by the shared file systems that it can write to. */
struct suspendability rate_suspension_by_file_systems(pid_t pid, struct arena *a);
/* Write a line, with the time, to the resource's log. */
void driver_log(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Have wake() called while `fd` is readable; up to four descriptors. */
void driver_watch_fd(int fd);
void driver_unwatch_fd(int fd);
/* Have the driver's wake() called once, in `ms`. Replaces an earlier timer. */
void driver_schedule_wakeup(uint32_t ms);

/* Get the stop timeout for clean_up(): `stop_ms`, or more after driver_extend_cleanup_timeout().
 * The timeout grows because a far too short StopTimeout cannot be changed during a stop, which
 * would then never end. Both functions need a HOLD_UNDO cleanup record. */
uint32_t driver_cleanup_stop_ms(const struct driver *d, uint32_t stop_ms);
void driver_extend_cleanup_timeout(const struct driver *d, uint32_t stop_ms);

/* In offline(): return whether the stop is unavoidable, so that DRIVER_STAYS_ONLINE would get the
 * resource killed. That is so when the node stops, the group fails over, or the lease has expired.
 * If the chosen way fails then, take the gentlest one that driver_time_left_ms() allows, and answer
 * with driver_deviate(). The result may become true during the call. If the driver misses that and
 * answers DRIVER_STAYS_ONLINE, offline() comes again with the same instruction. */
bool driver_must_stop(const struct driver *d);
/* In offline(): return whether this stop must be refused if the resource is locked. The monitor
 * process has checked the last reported lock. A driver that finds a newer lock reports it, and
 * answers DRIVER_STAYS_ONLINE with ERROR_CLUSTER_RESOURCE_LOCKED_STATUS and the reason. */
bool driver_stop_obeys_locks(const struct driver *d);
/* In offline(): return whether the driver may abort the work that locks the resource. May become
 * true during the call. */
bool driver_ignores_locks(const struct driver *d);
/* In offline(): get the time until the resource is killed, less a little for the answer. UINT32_MAX
 * until the lease expires: only the resource's own timeouts count then. The lease may expire during
 * a long step, so ask again every 100 ms or so. */
uint32_t driver_time_left_ms(const struct driver *d);

/* In offline(): return whether the group move that caused this stop was cancelled. A driver that
 * can interrupt its stop should then return DRIVER_STAYS_ONLINE. May become true in the call. */
bool driver_stop_is_cancelled(void);

/* Return whether the resource is in maintenance. wake() is called when that changes, if the driver
 * has asked for it with driver_wake_for_maintenance(). */
bool driver_in_maintenance(void);
void driver_wake_for_maintenance(void);
/* Return whether an operator or a service has locked the resource, and so may be working on it. The
 * driver may learn of a lock a moment after its holder. */
bool driver_has_client_lock(void);
/* Get when this process has last seen such a lock end, by clock_boot_ms(); 0: never. */
uint64_t driver_client_lock_ended_ms(void);

/* In probe(): return whether the probe serves unmanaged_task.h, so that only its `ret` counts. */
static inline bool driver_seeks_unmanaged(const struct driver *d)
{
    return value_get(d->question, "daemon") != NULL;
}

/* In could_start(): return whether another resource of the group may provide the file or device
 * `path` before this one starts. NULL stands for something without a path, such as a link. */
bool driver_provider_may_create(const struct driver *d, const char *path);

/* Get the deadline for stopping after lease expiry (TerminateBudget), by clock_boot_ms(). Returns 0
 * if the lease has not expired, there is no budget, or the deadline can no longer be met. */
uint64_t driver_budget_deadline_ms(const struct driver *d);
/* Get the timeout for a stop that begins now: `stop_ms`, or less if the TerminateBudget runs out
 * first. A little of the budget is kept for killing the processes left by a stop that times out. */
uint32_t driver_cap_stop_timeout_ms(const struct driver *d, uint32_t stop_ms);
/* Return whether the lease has expired and the time allowed for stopping (TerminateBudget) cannot
 * be met: the group may run elsewhere. A stop is then told a timeout of at most DRIVER_HURRY_MS,
 * but is not killed after it, or a slow stop would never succeed. The timeout is not 0, because the
 * agent Filesystem does not even try to unmount in less than 2 s. */
enum { DRIVER_HURRY_MS = 2000 };
bool driver_stop_is_overdue(const struct driver *d);
/* Return whether the lease has expired, and the TerminateBudget ends before boot time `at_ms`. */
bool driver_budget_ends_before(const struct driver *d, uint64_t at_ms);

/* Return whether the file /proc/PID/`name` contains `text`. */
bool process_file_has(pid_t pid, const char *name, const char *text);

/* Read a property that the resource came online with; see type_get_text(). The text lives as long
 * as the call. */
const char *driver_text(struct driver *d, const char *name);
uint32_t driver_number(const struct driver *d, const char *name);
const char **driver_list_property(struct driver *d, const char *name);

#endif
