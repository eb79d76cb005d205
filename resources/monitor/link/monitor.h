/* The daemon's link to this node's monitor: the process that hosts the resource handlers and
 * outlives the daemon.
 *
 * monitor_open() finds the monitor that a former daemon left behind (by its socket in `dir`) or
 * starts one. An order names the wanted state, and a report the present one, so it is harmless to
 * repeat either. After every connection the monitor reports the state of all its resources. Loop
 * thread only; no call blocks.
 *
 * Invariant: the monitor reports a resource as offline or failed only when none of its processes
 * runs any more. No new monitor is started while services of a dead one may still run. */
#ifndef HOLDFAST_RESOURCES_MONITOR_LINK_MONITOR_H
#define HOLDFAST_RESOURCES_MONITOR_LINK_MONITOR_H

#include <stdint.h>
#include <uv.h>

#include "base/disk_guard.h"
#include "base/value.h"
#include "resources/schema/control.h"
#include "resources/schema/copy.h"

struct monitor;

/* State of a resource in the monitor. */
enum monitor_resource_state {
    MONITOR_ONLINE_PENDING = 1,
    MONITOR_ONLINE,
    MONITOR_OFFLINE_PENDING,
    MONITOR_OFFLINE,
    MONITOR_FAILED, /* Failed and no longer running: `code` and `text` say why. */
    MONITOR_TERMINATING,
};

/* Where a failed resource cannot come online, according to its handler. */
enum monitor_refusal {
    MONITOR_REFUSES_NOTHING,
    MONITOR_REFUSES_NODE,  /* It cannot come online on this node. */
    MONITOR_REFUSES_NODES, /* It cannot come online on any node. */
};

struct monitor_resource {
    uint64_t id;        /* The resource's id. */
    uint64_t operation; /* Number of the last order, online or offline, that it has followed. */
    enum monitor_resource_state state;
    bool locked;
    const char *lock_reason; /* NULL: it is not locked. */
    /* In FAILED: why. In OFFLINE: it has not ended as it was told. In ONLINE: it has lost state at
     * its start, or has stayed online against an order; ERROR_IO_PENDING: it may not work yet. */
    uint32_t code;
    const char *text; /* "" if none. */
    long pid;         /* Process id of its main process; 0: none. */
    long guardian;    /* Process id of its guardian; 0: none. */
    enum monitor_refusal refusal;
    bool embedded_failure; /* Runs, but something within it failed: see `text`. */
    bool unwatched;        /* Health checks are paused: monitor_watch(). */
    bool client_locked;    /* The monitor knows of a client's lock: monitor_set_client_lock(). */
    bool ailing;           /* The resource failed in maintenance, and is left so. */
    bool probing;          /* No check has passed yet since the checks were resumed. */
    bool ended;            /* In OFFLINE: it has stopped by itself, in good order. */
    bool state_lost;       /* This life came online without the state that it was to resume. */
    const char *obstacle;  /* Reason why the resource cannot end yet; NULL: none. */
    const char *notice;    /* The notices of its handler, joined; NULL: none. */
    bool notice_warns;     /* A notice is a warning. */
    /* The guard of the present or last run; unknown after each start until the driver reports it.
     * DISK_GUARD_WATCHDOG means that the monitor holds the watchdog until this run has ended. */
    struct disk_report disk;
    /* resources/monitor/suspension.h. A suspended resource keeps its `state`. */
    bool suspended;
    bool continues;            /* This run needs no lease. */
    uint32_t suspended_ms;     /* How long the last suspension of this run has lasted. */
    const char *unsuspendable; /* Why this run cannot be suspended as ordered; NULL: no reason. */
    bool promoted;             /* A copy that may be promoted. */
    bool listens;              /* An online copy that takes notifications. */
    uint64_t notified;         /* The last number of monitor_notify() that is done. */
    uint32_t guest_memory_mib; /* What the guest of this run uses of its host; 0: not reported. */
    const char *guest_links;   /* Names of network devices, between spaces; may be NULL. */
    uint32_t guest_files;      /* The enum guest_files that was reported during `operation`. */
};

enum { MONITOR_OBSTACLE_BYTES_MAX = 800, MONITOR_NOTICE_BYTES_MAX = 800 };
enum { MONITOR_LOCK_REASON_BYTES_MAX = 200 };

struct monitor_callbacks {
    /* The link is connected. `resources` is all that the monitor has; it runs no others.
     * `incarnation` is the one last given by monitor_set_lease(), or 0 for a new monitor. Every
     * other callback comes after this one. */
    void (*ready)(uint64_t incarnation, const struct monitor_resource *resources, unsigned count,
                  void *data);
    /* One resource changed. */
    void (*changed)(const struct monitor_resource *resource, void *data);
    /* The monitor's process and everything that it ran are gone. A new monitor is being started;
     * ready() follows. */
    void (*gone)(void *data);
    /* The monitor's process is gone, but perhaps not all that it ran (base/os/reset_mark.h). Called
     * instead of gone(), or of the first ready(). No other monitor is started, and no other
     * callback follows. */
    void (*stranded)(void *data);
    /* No monitor can be reached or started: `message` says why. The link tries again every
     * second. */
    void (*failed)(uint32_t code, const char *message, void *data);
};

struct monitor_config {
    const char *dir;     /* Existing folder for monitor.sock, monitor.log, monitor.pid and
                          * resources' logs. */
    const char *program; /* Path of holdfast-monitor. */
    const char *node_name;
    const char *self_fence; /* auto, none, watchdog or reboot; NULL: none. */
    const char *watchdog;   /* The watchdog's device; NULL: the monitor chooses. */
    const char *log_format; /* text, json or journal; NULL: text. */
};

/* What becomes of a resource when the lease expires. All 0: it is stopped. */
struct monitor_suspension {
    uint64_t group;    /* Resources with the same number are suspended only together. */
    uint32_t limit_ms; /* SuspendTimeout; 0: stop the resource, and so its group. */
    bool requested;    /* LeaseLossAction=suspend */
    /* Once it is online, the resource needs no lease, and a newer order to start it in the same way
     * adopts it. `limit_ms` is 0. */
    bool continues;
    bool is_outdated; /* A changed property waits for a restart, so the run is not adopted. */
};

/* An order to bring a resource online. Everything is copied. */
struct monitor_order {
    uint64_t id;
    uint64_t operation;
    uint64_t token; /* Fencing token, HOLDFAST_TOKEN. */
    const char *name;
    const char *group;
    const char *type;
    uint32_t pending_timeout_ms;
    uint32_t looks_alive_ms; /* Poll intervals; 0xFFFFFFFF: the type's own. */
    uint32_t is_alive_ms;
    uint32_t budget_ms; /* TerminateBudget: how long it may take to end after the lease. */
    bool self_fencing;  /* Run it only while the monitor feeds the node's watchdog (self_fencing.h).
                         */
    const struct bytes *properties; /* Encoded map: name -> string, integer or array of strings. */
    const uint8_t *instructions;    /* 16-bit property list; NULL. */
    size_t instructions_len;
    /* As in struct handler_context. */
    const struct value *state_paths;
    uint64_t last_run;
    /* Only take over a service that runs already; else fail with ERROR_SERVICE_NOT_ACTIVE. */
    bool only_if_running;
    struct disk_order disk;
    /* Under DISK_GUARD_WATCHDOG the budget is the largest of this, `budget_ms` and
     * DISK_WATCHDOG_BUDGET_MS. The other nodes must wait as long. */
    uint32_t watchdog_budget_ms;
    struct monitor_suspension suspension;
    uint64_t identity; /* Of the resource among all clusters: resources/guardian/successor.h. */
    /* A promotion has only the `lists`. */
    struct copy_terms copy;
    uint64_t promotes; /* Of a promotion: the id of its copy. */
};

/* The instructions for the next stop of a resource. Everything is copied. */
struct monitor_instructions {
    const uint8_t *data;
    size_t len;       /* 0: there are none any more. */
    uint64_t index;   /* The index of the cluster state that they come from. */
    bool is_unjoined; /* The daemon has not joined, so it may be replaying old commands. */
};

/* An order to take a resource offline. Everything is copied. */
struct monitor_stop {
    uint64_t id;
    uint64_t next; /* Number of this order; later reports carry this number. */
    uint32_t pending_timeout_ms;
    /* The current properties, encoded as in the online order; NULL: those of that order. */
    const struct bytes *properties;
    const uint8_t *instructions;
    size_t instructions_len;
    /* The index of the state that `instructions` come from, if the daemon has not joined; else 0.
     * If that state is stale (monitor_instruct()), the stop follows the instructions that the
     * monitor has already. */
    uint64_t unjoined_index;
    const char *destination, *destination_host; /* As in struct handler_context. */
    /* If the resource cannot stop and works on, let it: it is reported ONLINE under the number
     * `next`, with a code. Otherwise it is terminated and reported FAILED. */
    bool may_stay;
    /* With `may_stay`: a locked resource stays online, with ERROR_CLUSTER_RESOURCE_LOCKED_STATUS
     * and the lock's reason. */
    bool heeds_locks;
    bool ignores_locks; /* The handler may abort the work that locks the resource. */
    bool is_inherited;  /* The instructions are those of a call for a provider of the group. */
    /* Let go of an online resource, and leave its service running. */
    bool releases;
    /* The resource has stayed online against the order `next`, and now must stop after all: obey
     * that order again. */
    bool insists;
    const char *lists; /* As in struct copy_terms. */
};

[[nodiscard]] uint32_t monitor_open(uv_loop_t *loop, const struct monitor_config *config,
                                    const struct monitor_callbacks *callbacks, void *data,
                                    struct monitor **ret);
/* Close the link: the monitor and its resources go on. `m` is freed once the loop has run. */
void monitor_close(struct monitor *m);
bool monitor_is_ready(const struct monitor *m);
/* Get how long this node has been without a working monitor. Either the monitor has not answered
 * since it was given a lease, or it has died and no new one is ready. 0: nothing is overdue. */
uint64_t monitor_silent_ms(const struct monitor *m);

/* Get a text that says why this node's services would keep running if all its Holdfast processes
 * were killed at once, and how to fix that. NULL: the services would end, or this is not known.
 * Borrowed until the next ready(). */
const char *monitor_exposed(const struct monitor *m);
/* Return whether the monitor was started before an upgrade, and so runs a different program from
 * the installed one. The answer is from the time of the last ready(). */
bool monitor_is_old(const struct monitor *m);
/* Return whether the monitor replaced one that did not exit cleanly. This is true only if the
 * monitor had not yet been given a lease at the last ready(). */
bool monitor_follows_crash(const struct monitor *m);

/* While the link is down, orders are dropped. So after ready(), compare all resources and order
 * again. */
void monitor_online(struct monitor *m, const struct monitor_order *order);
void monitor_offline(struct monitor *m, const struct monitor_stop *stop);
/* Send the current `properties` of a resource that is starting or running, encoded as in the online
 * order. They apply to a stop that comes without an offline order: after a failure, or at the end
 * of the lease. Their checks and these intervals apply at once. */
void monitor_configure(struct monitor *m, uint64_t id, const struct bytes *properties,
                       uint32_t looks_alive_ms, uint32_t is_alive_ms);
/* Send the instructions for the next stop of a resource that is starting or running. They apply if
 * the lease ends before an offline order comes.
 *
 * Invariant: the instructions of a run never go back to an earlier state of the cluster. A
 * restarted daemon replays calls that were finished or cancelled long ago, and cannot know how far
 * its predecessor had come. The monitor knows that. From a daemon that has not joined, it ignores
 * the instructions of a state that is older than the run, or than the instructions that it has. So
 * the monitor is never behind what it would have if the daemon had only been slow. */
void monitor_instruct(struct monitor *m, uint64_t id, const struct monitor_instructions *next);
/* Replace `suspension` of the online order. */
void monitor_set_suspension(struct monitor *m, uint64_t id, const struct monitor_suspension *terms);
/* Say that the move for which a resource is stopping, by the order `operation`, was cancelled or
 * undone. The handler may then abort the stop, and stay online. */
void monitor_withdraw(struct monitor *m, uint64_t id, uint64_t operation);
/* Notify an online copy, unless the last order had this `number`. `lists`: see copy.h. */
void monitor_notify(struct monitor *m, uint64_t id, uint64_t number, const char *lists);
/* Demote a copy that has kept its role at its start, unless a promotion has taken it over. */
void monitor_demote(struct monitor *m, uint64_t id);
/* Treat the resource as failed: terminate it, then report FAILED. */
void monitor_fail(struct monitor *m, uint64_t id, uint64_t operation);
/* Likewise, with the text to report. */
void monitor_fail_with(struct monitor *m, uint64_t id, uint64_t operation, const char *text);
/* Pause or resume the alive checks of a resource (maintenance), if `operation` is the order that it
 * follows. After each start, checks run. */
void monitor_watch(struct monitor *m, uint64_t id, uint64_t operation, bool watched);
/* Report whether an operator or a service has locked the online resource, if `operation` is the
 * order that it follows. Its driver then expects that the lock's holder works on the service. */
void monitor_set_client_lock(struct monitor *m, uint64_t id, uint64_t operation, bool locked);
/* End the resource at once, whatever its state, and forget it. changed() reports OFFLINE when it
 * has ended. */
void monitor_terminate(struct monitor *m, uint64_t id);

enum {
    MONITOR_CONTROL_GRACE_MS = 200, /* For the monitor's answer, after the control's time. */
    MONITOR_CONTROL_BACKLOG_BYTES_MAX = 512 * 1024, /* With more unsent, controls are refused. */
};
/* Send a control to the handler of a resource. `done` is called once, perhaps from inside this
 * call, and MONITOR_CONTROL_GRACE_MS after the control's time at the latest; also after
 * monitor_close(). A control may overtake orders that wait. */
void monitor_send_control_code(struct monitor *m, uint64_t id, const struct control *control,
                               control_done done, void *data);

/* Test whether the watchdog resets this node: feed it once more and then stop feeding it, whatever
 * runs here. The reset is due within `timeout_ms`. If the node has not been reset after `lasts_ms`,
 * the test is over, and everything goes on as before. No resource is started during the test.
 * `done` is called once, perhaps from inside this call: with 0 when the test has begun, or with an
 * error code and a message. */
struct monitor_trial {
    uint32_t timeout_ms, lasts_ms;
};
typedef void (*monitor_trial_done)(uint32_t code, const char *message,
                                   const struct monitor_trial *trial, void *data);
void monitor_try_watchdog(struct monitor *m, monitor_trial_done done, void *data);

/* Tell the monitor that the node holds its lease for `incarnation` until `deadline_ms`; 0: the
 * lease is not enforced. The node asked for this renewal at `asked_ms`. Both times are of
 * clock_boot_ms(). If the deadline passes before a later one arrives, the monitor suspends or
 * terminates everything, whatever the daemon does. */
void monitor_set_lease(struct monitor *m, uint64_t incarnation, uint64_t asked_ms,
                       uint64_t deadline_ms);

/* Terminate everything, end the monitor's process, then call `done`. */
void monitor_shutdown(struct monitor *m, void (*done)(void *data), void *data);

#endif
