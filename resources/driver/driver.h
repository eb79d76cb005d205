/* Drivers: programs that manage one resource each, for types that have to wait for something
 * external (libvirt, systemd, an agent, a disk). A driver may block, hang or crash: it holds up
 * nothing but its own resource. Each directory resources/types/NAME/ makes the program
 * drivers/NAME, whose main() calls driver_main().
 *
 * A driver is plain sequential code. Three rules make that safe:
 *
 * 1. Hold first (resources/holds/holds.h). The driver is killed when the lease expires, between any
 * two instructions. Its guardian then releases the holds, and kills all that the driver forked.
 * 2. Any call may be the first of its process, and may find the work of a former process half done.
 *    A driver that crashes or stays silent for too long is replaced, and the call is repeated. So
 *    is one that is busy when the resource is to go offline. What it manages keeps running.
 * 3. Announce a wait of more than DRIVER_SILENCE_MS with driver_progress().
 *
 * After lease expiry offline() has the TerminateBudget; with a HOLD_UNDO only three
 * quarters of it, so that clean_up() has time, too. A stop that keeps to driver_stop_ms() may have
 * all of it: holds_record_timely_stop().
 *
 * A resource is suspended without its driver: the guardian kills the driver, freezes all that it
 * has forked, and calls holds_suspend(). To resume, the guardian thaws the cgroups, and a new
 * driver gets resume(). Otherwise it releases the holds and runs clean_up(), without offline(), and
 * perhaps long after the group has started elsewhere.
 *
 * In maintenance a failure stops nothing, so find(), check() and wake() must only report one. A new
 * driver then gets find() every few seconds, until that succeeds.
 *
 * A driver runs as the monitor's user and sees all processes of the machine. Its output goes to the
 * resource's log. One thread, unless the driver makes more for itself. */
#ifndef HOLDFAST_RESOURCES_DRIVER_H
#define HOLDFAST_RESOURCES_DRIVER_H

#include "base/disk_guard.h"
#include "base/value.h"
#include "resources/driver/protocol.h"
#include "resources/holds/holds.h"
#include "resources/schema/copy.h"
#include "resources/schema/types.h"

struct driver {
    const struct type *type;
    const char *type_name; /* As the resource has it, such as "ocf:heartbeat:IPaddr2". */
    const char *node, *group, *resource;
    const char *dir; /* The monitor's directory. */
    uint64_t id;
    uint64_t token;                 /* Fencing token of the group. */
    uint64_t run, last_run;         /* As in struct handler_context; 0 from an old monitor. */
    uint32_t budget_ms;             /* TerminateBudget. */
    uint32_t kill_after_ms;         /* Use driver_time_left_ms(). */
    bool must_stop;                 /* Use driver_must_stop(). */
    bool heeds_locks;               /* Use driver_heeds_locks(). */
    bool ignores_locks;             /* Use driver_ignores_locks(). */
    bool is_inherited;              /* The instruction is that of a call for a provider group. */
    struct disk_order disk;         /* Obey this, not the property DiskFencing. */
    struct copy_terms copy;         /* With the `lists` of the present call, if it has any. */
    enum disk_guard guard;          /* As last reported in this run, also by a former driver. */
    const struct value *properties; /* The properties that the resource came online with. */
    const struct value *newest;     /* The current properties in offline(); else `properties`. */
    /* The instruction for this type in the call's property list, a number or a text; NULL: none. */
    const struct value *instruction;
    /* In offline(): the node that the group moves to, and its host; NULL if it does not move. */
    const char *destination, *destination_host;
    const struct value *state_paths; /* Texts, as in struct handler_context; NULL: none. */
    const struct value *question;    /* In could_start(); use driver_may_be_provided(). */
    int holds;          /* The file of holds. */
    struct arena arena; /* Lives as long as the process. */
    struct arena call;  /* Emptied after each call. */
};

/* What probe() finds of a service. */
enum presence {
    PRESENCE_UNKNOWN,
    PRESENCE_STOPPED,
    PRESENCE_RUNNING,
    PRESENCE_PROMOTED,
    PRESENCE_STATELESS, /* The type leaves nothing on a node that could be found, or be doubled. */
};

/* Each function returns DRIVER_DONE, or what driver_fail() or driver_set_answer() returns. After
 * DRIVER_FAILED, DRIVER_NOT_HERE, DRIVER_NOWHERE and DRIVER_ENDED the guardian kills everything. */
struct driver_ops {
    /* Bring the resource online. If it runs already, take it over or fail: never double it. */
    enum driver_outcome (*online)(struct driver *d);
    /* Go on managing a resource that a former driver has brought online. Starts nothing. Takes over
     * and holds what an administrator has restarted or mounted again in maintenance. */
    enum driver_outcome (*find)(struct driver *d);
    /* Like find(), after a suspension: also put back what holds_suspend() has taken away. The node
     * has its lease again, and no other node has run the resource. NULL: find() is called. */
    enum driver_outcome (*resume)(struct driver *d);
    /* Stop gracefully, and drop the holds. The resource may be in any state. */
    enum driver_outcome (*offline)(struct driver *d);
    /* Check the resource. If the cheap check fails, the thorough one follows, and decides. If
     * the type has CheckFailures, it is repeated unless it returns driver_no_recheck(). */
    enum driver_outcome (*check)(struct driver *d, bool thorough);
    /* Promote, demote or notify a copy. The monitor has taken a HOLD_ROLE for a promote; the driver
     * drops it once it knows that the copy is not promoted. DRIVER_FAILED fails only the action;
     * DRIVER_BROKEN and DRIVER_NOT_HERE fail the copy; DRIVER_ENDED: demote has stopped it. May be
     * NULL. */
    enum driver_outcome (*act)(struct driver *d, enum copy_action action);
    /* Handle a descriptor of driver_watch(), or the time of driver_wake_in(). Comes only while the
     * resource is online. May be NULL. */
    enum driver_outcome (*wake)(struct driver *d);
    /* Tidy up, in a new process, after the guardian has killed everything. With a HOLD_UNDO it is
     * repeated until it drops that hold. Without one it gets two seconds, and is left out when the
     * lease has expired. Starts nothing. May be NULL. */
    void (*clean_up)(struct driver *d);
    /* Carry out a control, in a process of its own beside the one that serves the resource: see
     * resources/handler/control_command.h for input, output and the exit status, which this
     * returns. It is killed after `time_ms`, and when the resource stops. It must neither take nor
     * drop holds: use program_exec(), not program_run(). Only for types with a
     * `control_property`. */
    int (*control)(struct driver *d, uint32_t function, uint32_t time_ms);
    /* Check whether the resource could start on this node, in a process of its own, while it may
     * run on another node. Returns DRIVER_DONE also if only a start can show it. Changes and locks
     * nothing, and is killed after DRIVER_SILENCE_MS. There are no holds. Only an agent's thorough
     * question (standby_question.h) has secret properties. May be NULL. */
    enum driver_outcome (*could_start)(struct driver *d);
    /* Find out whether the service runs on this node outside the cluster, under the conditions of
     * could_start(). Fails with the reason if that stays unknown, or if online() would refuse to
     * take the running service over. NULL: it is unknown. */
    enum driver_outcome (*probe)(struct driver *d, enum presence *ret);
    /* In place of offline(): undo all that ties the running service to Holdfast. After DRIVER_DONE
     * the holds are dropped, and the guardian spares the service's processes. Otherwise the
     * resource stays online. NULL: the service cannot outlive its run. */
    enum driver_outcome (*release)(struct driver *d);
    /* Serve a command line other than the monitor's; returns the exit status. May be NULL. */
    int (*command)(int argc, char **argv);
    /* Get other functions that serve this resource in place of these; NULL: none. May be NULL. */
    const struct driver_ops *(*variant)(struct driver *d);
};

int driver_main(int argc, char **argv, const struct driver_ops *ops);
/* A release() for types that have nothing to undo. */
enum driver_outcome driver_release_as_is(struct driver *d);

/* Set code and text of the answer, and return `outcome`. The text is for operators: cause first,
 * then the remedy. */
enum driver_outcome driver_set_answer(enum driver_outcome outcome, uint32_t code,
                                      const char *format, ...)
    __attribute__((format(printf, 3, 4)));
#define driver_fail(code, ...) driver_set_answer(DRIVER_FAILED, code, __VA_ARGS__)
/* Fail because a hold could not be taken. `error` is an errno, and is evaluated twice. */
#define driver_fail_to_hold(error) \
    driver_fail(error_from_errno(error), "cannot write cleanup record: %s", strerror(error))
/* Finish online() or offline() with success, but not as requested: the resource runs but has lost
 * state that it was to resume, or it has stopped in another way than the chosen one. The operation
 * fails with `code`, which is not 0. The text says what happened instead, and why. A monitor of
 * 0.1.0 (level 3) passes on only the text. */
#define driver_deviate(code, ...) driver_set_answer(DRIVER_DONE, code, __VA_ARGS__)
/* Finish check() after driver_fail(), if the failure is permanent: the service has exited, or the
 * disk is another node's. */
enum driver_outcome driver_no_recheck(bool thorough);
/* Have the text of the answer written to the resource's log, as that of a failure always is. */
void driver_log_answer(void);
/* Append to the text of the answer. */
void driver_append_answer(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Report what the call waits for now, and that the next message may take `wait_ms` plus
 * DRIVER_SILENCE_MS. This counts as progress for PendingTimeout: call it once for each step, not
 * in a loop that may never finish. */
void driver_progress(uint32_t wait_ms, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void driver_report_pid(pid_t pid); /* The process to show to users; 0: none. */
/* Report that something within the resource has failed, or has recovered. */
void driver_report_embedded(bool failed, const char *text);
/* Lock the resource, so that calls without the flag do not stop it. `reason` is a clause such as
 * "libvirt is running a backup of the guest"; NULL unlocks. The lock outlasts the driver, so a new
 * one must report it again, or its removal. The lock does not outlast the run. Repeats cost
 * nothing. */
void driver_report_locked(const char *reason);
/* In online() of a copy: ask for notifications. */
void driver_report_listening(void);
/* In online(): the service has been started, but may not work, so a caller that waits watches it a
 * little longer; a promotable copy skips its readiness check instead. In check(): the service is
 * restarting or paused, so CheckTcp and the like are skipped. */
void driver_report_unproved(void);
/* Show operators a fact about the running resource, such as "the guest is paused". A warning needs
 * attention; no notice fails the resource. Each type numbers its topics, below DRIVER_TOPICS. A
 * notice lasts until it is replaced or dropped, or the resource stops. Repeats cost nothing, but
 * each new text is replicated. */
void driver_report_notice(unsigned topic, enum notice_level level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void driver_drop_notice(unsigned topic);
/* Report what guards the resource's disk; in could_start(), what would guard it. Report a guard
 * only once it is in force: the other nodes rely on it. `why` says why no better guard applies, or
 * is "". DISK_FLAG_VIRTUAL is added for the caller, and so is DISK_FLAG_SOFTDOG in a run. */
void driver_report_guard(struct driver *d, enum disk_guard guard, uint32_t flags, const char *why);
/* In online(), before anything writes to the disk: have the monitor hold the node's watchdog until
 * this run has ended. In could_start(): only predict whether it would. With DISK_FENCING_AUTO that
 * needs a physical machine. Returns NULL on success, else a clause such as "n1 is a virtual
 * machine", which lives as long as the call. May be repeated. */
const char *driver_hold_watchdog(struct driver *d);
/* Report whether holds_suspend() makes this run harmless to a successor. Until the first report it
 * is SUSPEND_NEVER, so report before online() returns. The report outlasts the driver, and may be
 * replaced at any time. `why` is a clause such as "its disk has no reservation", or NULL. */
void driver_report_suspendable(enum suspend_rating rating, const char *why);
/* Rate the suspension of a service by the file systems that its process can write to. */
struct suspendability shared_storage_rate(pid_t pid, struct arena *a);
/* Write a line, with the time, to the resource's log. */
void driver_log(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Have wake() called while `fd` is readable; up to four descriptors. */
void driver_watch(int fd);
void driver_unwatch(int fd);
/* Have wake() called once, in `ms`. Replaces an earlier time. */
void driver_wake_in(uint32_t ms);

/* Get the time for a stop in clean_up(): `stop_ms`, or more once driver_undo_timed_out() has said
 * that this is too little. A StopTimeout that is far too short cannot be corrected for a resource
 * that is stopping, and would keep it forever. Both need a HOLD_UNDO. */
uint32_t driver_undo_ms(const struct driver *d, uint32_t stop_ms);
void driver_undo_timed_out(const struct driver *d, uint32_t stop_ms);

/* In offline(): return whether the stop is unavoidable, so that DRIVER_STAYS_ONLINE would get the
 * resource killed. That is so when the node stops, the group fails over, or the lease has expired.
 * If the chosen way fails then, take the gentlest one that driver_time_left_ms() allows, and answer
 * with driver_deviate(). The result may become true during the call. If the driver misses that and
 * answers DRIVER_STAYS_ONLINE, offline() comes again with the same instruction. */
bool driver_must_stop(const struct driver *d);
/* In offline(): return whether a lock forbids this stop. The monitor has checked the lock that was
 * last reported. A driver that finds a newer one reports it, and answers DRIVER_STAYS_ONLINE with
 * ERROR_CLUSTER_RESOURCE_LOCKED_STATUS and the reason. */
bool driver_heeds_locks(const struct driver *d);
/* In offline(): return whether the driver may abort the work that locks the resource. The result
 * may become true during the call. COMPAT(level 4): neither this nor the above is true if the
 * monitor, the daemon or the functional level is too old to say. Then abort and refuse nothing. */
bool driver_ignores_locks(const struct driver *d);
/* In offline(): get the time until the resource is killed, less a little for the answer. UINT32_MAX
 * until the lease expires: only the resource's own timeouts count then. The lease may expire during
 * a long step, so ask again every 100 ms or so. */
uint32_t driver_time_left_ms(const struct driver *d);

/* In offline(): return whether the move that the stop is for was cancelled or undone. A driver that
 * can interrupt its stop should then answer DRIVER_STAYS_ONLINE. May become true during the call.
 */
bool driver_stop_is_withdrawn(void);

/* Return whether the resource is in maintenance. wake() is called when that changes, if the driver
 * has asked for it with driver_wake_for_maintenance(). */
bool driver_in_maintenance(void);
void driver_wake_for_maintenance(void);

/* In could_start(): return whether another resource of the group may provide the file or device
 * `path` before this one starts. NULL stands for something without a path, such as a link. */
bool driver_may_be_provided(const struct driver *d, const char *path);

/* Get when the TerminateBudget is used up, by clock_boot_ms(). 0: the lease has not expired, there
 * is no budget, or it is too late to keep it. */
uint64_t driver_budget_deadline_ms(const struct driver *d);
/* Get the time for a stop that begins now: `stop_ms`, or less if the budget runs out before that. A
 * little of the budget is kept for killing what a stop leaves that runs into its timeout. */
uint32_t driver_stop_ms(const struct driver *d, uint32_t stop_ms);
/* Return whether the lease has expired and it is too late to keep the budget: the group may run
 * elsewhere. A stop is then given DRIVER_HURRY_MS at most, so that it waits for nothing. It is not
 * killed at that time, or a slow stop would never succeed. The time is not 0: the agent Filesystem
 * does not even try to unmount in less than 2 s. */
enum { DRIVER_HURRY_MS = 2000 };
bool driver_is_overdue(const struct driver *d);
/* Return whether the lease has expired, and the budget is over before `at_ms` (clock_boot_ms()). */
bool driver_budget_ends_before(const struct driver *d, uint64_t at_ms);

/* Return whether the file /proc/PID/`name` contains `text`. */
bool process_file_has(pid_t pid, const char *name, const char *text);

/* Read a property that the resource came online with; see type_get_text(). The text lives as long
 * as the call. */
const char *driver_text(struct driver *d, const char *name);
uint32_t driver_number(const struct driver *d, const char *name);
const char **driver_strings(struct driver *d, const char *name);

#endif
