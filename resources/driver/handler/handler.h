/* Handlers of resource types: the interface between the monitor and the code for each type, the
 * counterpart of a Windows resource DLL.
 *
 * One struct handler is one run of a resource, which is one run of it: open, online, perhaps
 * offline, perhaps terminate, close. No call blocks: each returns at once, and the handler reports
 * by the callbacks of struct handler_events, on the monitor's loop and never from inside a call
 * (only locked() may come from inside control()). The monitor may call terminate() or close() from
 * inside a callback, so a handler must do nothing after it has called back. Loop thread only. */
#ifndef HOLDFAST_RESOURCES_DRIVER_HANDLER_HANDLER_H
#define HOLDFAST_RESOURCES_DRIVER_HANDLER_HANDLER_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/disk_guard.h"
#include "base/proplist.h"
#include "base/value.h"
#include "resources/driver/handler/resource_clock.h"
#include "resources/guardian/guardian.h"
#include "resources/schema/control.h"
#include "resources/schema/copy.h"
#include "resources/schema/types.h"

struct handler;

enum handler_status {
    /* Answers online(). With a `code`, the resource runs, but has lost state that it was to resume.
     * The operation then fails with that code and `text`. */
    HANDLER_ONLINE,
    /* Answers offline() and terminate(): no process of the resource is left. With a `code` in
     * answer to offline(), the resource has not stopped as requested: it was killed, or a harder
     * way was taken. `text` says what happened instead, and the operation fails with both. */
    HANDLER_OFFLINE,
    HANDLER_FAILED, /* May come at any time: the resource failed, `code` and `text` say how. Its
                     * processes may still run: the monitor always answers with terminate(). */
    /* As HANDLER_FAILED, but only in answer to online(), or from an online copy: */
    HANDLER_CANNOT_ONLINE_HERE,     /* A retry is useless on this node
                                     * (ClusterResourceCannotComeOnlineOnThisNode). */
    HANDLER_CANNOT_ONLINE_ANYWHERE, /* A retry is useless on any node (...OnAnyNode). */
    /* Only in answer to offline(): the resource could not be stopped as asked, and works on. `code`
     * and `text` say why. If offline() came with `must_stop`, the monitor answers with terminate().
     * Otherwise the run goes on as after HANDLER_ONLINE, and offline() may come again. */
    HANDLER_STAYS_ONLINE,
    /* Only while online: the resource has stopped on its own, and that is no failure. The monitor
     * answers with terminate(). */
    HANDLER_ENDED,
};

enum {
    HANDLER_TOPIC_AILMENT = 4, /* The resource has failed in maintenance. */
    HANDLER_TOPIC_OVERDUE,     /* From here on, the monitor's own; three are about checks. */
    HANDLER_TOPIC_UNCHECKED,
    HANDLER_TOPIC_SEEN_DOWN, /* A check has failed in maintenance. */
    HANDLER_TOPIC_STARVED,   /* The resource's time limits are being extended. */
    HANDLER_TOPICS
};

enum { HANDLER_PROCESSES_MAX = CPU_WAIT_ROOTS_MAX - 2 };

#define HANDLER_NO_FREEZER \
    "its node cannot create cgroups, which needs root, cgroup v2 and Linux 5.14"

struct handler_events {
    void (*status)(enum handler_status status, uint32_t code, const char *text, void *data);
    /* Progress of a pending online or offline. A number that is not higher than the last one is
     * ignored. */
    void (*checkpoint)(uint32_t checkpoint, void *data);
    /* Lock the resource against stops that heed locks, or replace the lock's reason. NULL unlocks.
     * The lock ends with the run. */
    void (*locked)(const char *reason, void *data);
    /* Something inside the resource, such as a guest, has failed (`failed`) or recovered, while the
     * resource itself runs. Ignored unless the resource is online. */
    void (*embedded)(bool failed, const char *text, void *data);
    /* Report what a guest uses of its host: see driver_report_guest_use(). */
    void (*guest_use)(uint32_t memory_mib, const char *links, void *data);
    void (*guest_files)(uint32_t files, void *data); /* See driver_report_guest_files(). */
    /* Answers looks_alive() and is_alive(); `text` says what is wrong. */
    void (*alive)(bool alive, const char *text, void *data);
    /* Answers a control() that has returned false. */
    void (*controlled)(const struct control_answer *answer, void *data);
    /* Answers act(). After a demote with a `code` the monitor terminates the resource, unless the
     * code is ERROR_CLUSTER_RESOURCE_LOCKED_STATUS: the copy has refused, and is still promoted. */
    void (*acted)(uint32_t code, const char *text, void *data);
    /* Comes before acted() if a demote has succeeded, but not as it was instructed. */
    void (*demote_deviated)(uint32_t code, const char *text, void *data);
    /* The process id to show to people; 0 for none. */
    void (*pid)(long pid, void *data);
    /* Report why the stop of the resource takes long: "waits for the mount /srv". Operators see the
     * last text until the resource has stopped. The same text may come again and again. */
    void (*note)(const char *text, void *data);
    /* Show operators a fact about the running resource; "" drops it. There is one notice for each
     * `topic` below HANDLER_TOPICS. A warning needs attention. May come from inside a call. */
    void (*notice)(unsigned topic, bool warns, const char *text, void *data);
    /* Report what guards the resource's disk. The report is copied. */
    void (*guard)(const struct disk_report *report, void *data);
    /* Hold the node's watchdog until this run has ended, which may raise the context's budget.
     * Returns 0 or an error as self_fencing_admit_disk() does. Calls nothing of the handler. */
    uint32_t (*hold_watchdog)(char *message, size_t size, void *data);
    /* FROZEN may also come without suspend(), or in answer to resume(); suspend() then follows. */
    void (*suspension)(enum suspension_news news, const char *text, void *data);
};

/* The context of one run. Borrowed until close() returns. */
struct handler_context {
    uv_loop_t *loop;
    struct guardians *guardians;  /* For types that run processes. */
    struct resource_clock *clock; /* For every time limit that fails or kills something. */
    const char *dir;              /* The monitor's directory. */
    const char *node;
    const char *group;
    const char *resource;
    uint64_t id;
    uint64_t identity;    /* For the guardian's plan. */
    uint64_t token;       /* Fencing token of the group. */
    uint64_t run;         /* A number that rises with each start of the resource. */
    uint64_t last_run;    /* The last `run` that came online, or 0: resource_last_run_number(). */
    bool only_if_running; /* online() only takes over a service that runs already. */
    const char *cgroup;   /* Path of a cgroup that this run may make; NULL: none. */
    uint32_t budget_ms;   /* Time to stop the resource after lease expiry; 0: at once. */
    /* When the monitor kills the resource, counted from the end of the lease; at most `budget_ms`.
     */
    uint32_t kill_after_ms;
    struct disk_order disk;
    struct copy_terms copy; /* Its `lists` are those of the online() or offline() under way. */
    /* During offline(): the stop is unavoidable, for example because the node stops or the lease
     * has expired. If the chosen way fails, take the gentlest one that is left, and report OFFLINE
     * with a code. If this becomes true during a stop that ends with STAYS_ONLINE, offline() comes
     * again from inside that callback, with the same instructions. */
    bool must_stop;
    /* During offline(), unless `must_stop`: a handler that finds a lock only now reports it, and
     * answers with STAYS_ONLINE, ERROR_CLUSTER_RESOURCE_LOCKED_STATUS and the reason. */
    bool heeds_locks;
    bool ignores_locks, is_inherited, releases; /* During offline(): as in struct monitor_stop. */
    const struct type *type;
    const char *type_name; /* As the resource has it: a member of a family has its own name. */
    /* During offline(): the node that the group moves to, and its host. NULL: it does not move.
     * This is the plan when the stop begins: if that node fails, the group goes elsewhere. */
    const char *destination, *destination_host;
    bool withdrawn; /* During offline(): the move to `destination` was cancelled or undone. */
    /* An array of texts: the values of StatePath with which the resource may have run or stopped
     * since it last came online. NULL: none. */
    const struct value *state_paths;
    const struct value *properties; /* Checked against the type, required ones are there. */
    const struct value *newest;     /* The properties as they were last set before the stop. If a
                                     * property takes effect with the next stop, read it from
                                     * here. */
    bool was_ready; /* The run has come online: after HANDLER_ONLINE, and its readiness check. */
    bool unwatched; /* The resource is in maintenance: a handler's own checks must not fail it. */
    bool client_locked; /* An operator or a service has locked the resource. */
    bool suspended;     /* From suspend() until RESUMED: likewise. */
    const struct handler_events *events;
    void *data; /* For the events. */
};

/* Instructions are a property list in the 16-bit layout (base/proplist.h), NULL
 * if there are none, and are borrowed during the call: a handler looks for the
 * names it knows and ignores the rest. */
struct handler_ops {
    const char *type;    /* Canonical name of the type; NULL: all types with a driver. */
    bool takes_over;     /* online() heeds the context's `only_if_running`. */
    bool cannot_release; /* offline() ignores the context's `releases`. */
    /* Never fails: errors are reported when the resource goes online. */
    struct handler *(*open)(const struct handler_context *context);
    /* Start. Ends with ONLINE or FAILED. The monitor then runs the readiness check. */
    void (*online)(struct handler *h, const uint8_t *instructions, size_t len);
    /* The context's `newest` properties were replaced while the resource starts or runs. May be
     * NULL. */
    void (*configured)(struct handler *h);
    /* The context's `unwatched` or `client_locked` has changed. May be NULL. */
    void (*watch_changed)(struct handler *h);
    /* Stop gracefully. Ends with OFFLINE, FAILED or STAYS_ONLINE. May come while online() is
     * still going on: then report nothing for online() any more. If the instructions are malformed,
     * ends with FAILED and ERROR_INVALID_DATA. */
    void (*offline)(struct handler *h, const uint8_t *instructions, size_t len);
    /* The context's `withdrawn` has become true. A handler that can abort its stop does so, and
     * answers offline() with STAYS_ONLINE. May be NULL. */
    void (*withdraw)(struct handler *h);
    /* Get the time, in ms, that the resource's properties allow for stopping after offline(). The
     * monitor expects no progress during this time. NULL: 0. */
    uint64_t (*stop_ms)(const struct handler *h);
    /* Describe what the pending online(), offline() or check is waiting for. The text is allocated
     * in `a`, and goes into the message about a timeout. The function, or its result, is NULL if
     * there is nothing to say. */
    const char *(*waits_for)(const struct handler *h, struct arena *a);
    /* Get the guardian of this run, which also runs its checks. The function, or its result, is
     * NULL if there is none. */
    struct guardian *(*guardian)(const struct handler *h);
    /* Name up to HANDLER_PROCESSES_MAX processes whose wait for a CPU delays the resource, besides
     * the guardian and the reported pid. Returns their number. May be NULL. */
    size_t (*processes)(const struct handler *h, pid_t *ret);
    /* The offset of the context's `clock` has changed. May come from inside a call. May be NULL. */
    void (*clock_changed)(struct handler *h);
    /* Kill everything at once. Cannot fail. Comes at most once, at any time after online(). One
     * OFFLINE follows when no process is left; other events are ignored. */
    void (*terminate)(struct handler *h);
    /* Stop undoing what the resource has left in the machine, because there is no time. Comes only
     * after terminate(). NULL: terminate() undoes nothing. */
    void (*hurry)(struct handler *h);
    /* The looks-alive and the is-alive check of an online resource, one at a time; NULL for types
     * that notice failures without polling. */
    void (*looks_alive)(struct handler *h);
    void (*is_alive)(struct handler *h);
    /* Return whether the last answer to online() or is_alive() only says that the service has been
     * started, or is restarting or paused. NULL: never. */
    bool (*is_unproved)(const struct handler *h);
    /* Get clauses in `a`, each after "; ", that may explain why a health or readiness check does
     * not pass. `command` is the one that has failed, or NULL. May be NULL. */
    const char *(*explain_check)(const struct handler *h, const char *command, struct arena *a);
    /* Carry out a control (resources/schema/control.h). Comes only while the resource is online,
     * and neither a check nor another control is under way. Returns true with the answer in *ret,
     * which is zeroed before and may borrow from `control` and the handler; or false, and
     * controlled() follows. The answer to an unknown code is ERROR_INVALID_FUNCTION. NULL: the type
     * has none. */
    bool (*control)(struct handler *h, const struct control *control, struct control_answer *ret);
    /* Kill the control that is under way, at once; controlled() does not follow. May come from
     * inside any callback. NULL if control() always returns true. */
    void (*cancel_control)(struct handler *h);
    /* Promote, demote or notify an online copy; `terms` are borrowed during the call. Comes only
     * while no check, control or other action is under way. Ends with acted(); with FAILED; or with
     * ENDED, if demote has stopped the copy. offline() and terminate() abort it. May be NULL. */
    void (*act)(struct handler *h, enum copy_action action, const struct copy_terms *terms);
    /* Return whether the copy may be promoted: from act(), or from a start with `keeps_role`, until
     * the handler knows otherwise. offline() demotes such a copy first. Needed with act(). */
    bool (*is_promoted)(const struct handler *h);
    /* Return whether the online copy takes notifications. NULL: it does, if there is act(). */
    bool (*listens)(const struct handler *h);
    /* Rate this run, beyond what its type says. NULL: there is nothing to add. */
    struct suspendability (*suspendability)(const struct handler *h);
    /* See guardian_allow_suspension(). May be NULL. */
    void (*allow_suspension)(struct handler *h, uint32_t limit_ms);
    /* Freeze the online resource, and drop the check that is under way. Until resume() is answered
     * with RESUMED, the monitor asks for no check, control or graceful stop. May come again before
     * that answer, which is then left out. Both are needed if the type has `suspension`. */
    void (*suspend)(struct handler *h);
    void (*resume)(struct handler *h);
    /* Free the handler: before online(), or after OFFLINE. No event follows. */
    void (*close)(struct handler *h);
};

/* resources/types/handlers.c: get the handler of a type; NULL if this program has none. */
const struct handler_ops *handler_find(const struct type *type);

#endif
