/* Shared by the files of the executor only: executor.c (its life cycle, and the monitor's
 * callbacks), locals.c (what runs here), queue.c (which resources are reconciled, and when),
 * reconcile.c (compares the desired with the actual state), reports.c (reports to the leader),
 * controls.c and monitor_commands.c (orders to the monitor, winding down), data.c and hangs.c. */
#ifndef HOLDFAST_NODE_SERVICES_EXECUTOR_EXECUTOR_PRIVATE_H
#define HOLDFAST_NODE_SERVICES_EXECUTOR_EXECUTOR_PRIVATE_H

#include <uthash.h>
#include <utlist.h>

#include "net/loop_timer.h"
#include "node/replica/replica.h"
#include "node/services/executor/executor.h"

enum { REPORT_TIMEOUT_MS = 10000, REPORTS_PER_COMMAND_MAX = 64, STUCK_POLL_MS = 500 };

/* Set in the number of each life with which executor_wind_down() takes a resource offline: the
 * state knows no such life. */
#define WIND_DOWN_LIFE (1ull << 63)

struct local_suspension {
    struct monitor_suspension terms; /* As this daemon has last sent them. */
    bool lasts;
    bool continues;         /* As in struct monitor_resource. */
    bool is_orphan;         /* A copy that runs on from a former incarnation, not yet adopted. */
    uint32_t unreported_ms; /* Length of a past suspension that has no event yet; 0: none. */
    char *obstacle;         /* `unsuspendable` of struct monitor_resource. */
};

/* See executor_set_start_check(). */
struct local_start_check {
    uint64_t operation; /* The life whose start was last checked; 0: none. */
    bool is_running;
    enum report_event event;
    uint32_t code;
    char *refusal; /* NULL: none. */
};

/* State of one resource in the monitor, and orders and reports for it. */
/* The rules of earlier functional levels know no guard of a service. */
constexpr uint32_t SERVICE_GUARDS_LEVEL = 8;

struct local {
    uint64_t id;
    uint64_t operation;
    enum monitor_resource_state state;
    uint64_t since_ms; /* When this daemon first saw that state, by clock_boot_ms(). */
    char *lock;        /* The reason of the handler's lock, perhaps ""; NULL: it is not locked. */
    uint32_t code;
    enum monitor_refusal refusal;
    bool embedded_failure;
    enum { TOLD_NOTHING, TOLD_FAILED, TOLD_WELL } embedded_told; /* Last report of this life. */
    bool unwatched;
    bool client_locked;
    bool probing;
    bool ailing;         /* As in struct monitor_resource. */
    uint64_t ailed;      /* The life that was ailing when it was last Online. */
    uint64_t refused;    /* The last life that was refused for an ailing provider. */
    bool startable_told; /* The repair of its provider was reported. */
    uint64_t walk,
        ailing_provider; /* The last result of executor_provider_failed_in_maintenance(). */
    bool ended;          /* The resource has stopped without a request. */
    char *obstacle;      /* Reason why the resource cannot end yet; NULL: none. */
    char *notice;        /* As in struct monitor_resource. */
    bool notice_warns;
    uint32_t guest_memory_mib; /* Likewise. */
    char *guest_links;
    uint32_t guest_files;
    const char *own_notice; /* See executor_set_resource_notice(). */
    bool seems_hung;        /* Set by hangs.c. */
    bool promoted, listens; /* As in struct monitor_resource. */
    uint64_t notified;
    uint64_t notifying;    /* The last notification that this daemon has ordered. */
    enum disk_guard guard; /* As in struct disk_report. */
    uint32_t guard_flags;
    char *guard_why;
    struct local_suspension suspension;
    struct local_start_check check;
    char *text;
    long pid, guardian;
    uint64_t ordered;    /* Life of the last order to the monitor; 0: none. */
    bool ordered_online; /* That order was to start the resource. */
    uint64_t lost;       /* Newest life that ended because its monitor died; 0: none. */
    unsigned reporting;  /* Number of reports under way for this resource. */
    uint64_t reported;   /* Index in the log of the last report; this copy may not have it yet. */
    enum report_event told; /* The last report; 0: none. */
    bool owes_outcome;      /* An outcome is under way, or waits for the report that is. */
    bool awaits_observer;   /* See executor_hold_outcome(). */
    bool held;              /* The start waits for the end of a provider. */
    /* Nothing of the resource runs, the state knows that, and no start was ordered since. So a stop
     * has nothing to do, and cannot be cut short. */
    bool idle;
    bool instructions_told;   /* This daemon has given the monitor the next stop's instructions, */
    uint64_t instructions_of; /* and they were of this operation; 0: there were none. */
    bool stop_timeout_told;   /* This daemon has given the monitor the StopTimeout, */
    uint32_t stop_timeout_ms; /* and this was its value. */
    uint64_t configured;      /* The `changed_index` of the resource at that time. */
    uint64_t withdrawn;       /* The last stop that this daemon has withdrawn; 0: none. */
    UT_hash_handle hh;
    /* The last operation for which the monitor has reported `state_lost`; 0: none. */
    uint64_t state_lost;
};

struct queued_report {
    struct report report;
    char *text; /* Owned copy behind report.text. */
};

struct sent_reports {
    struct executor *executor;
    uint64_t index; /* Index in the log at which the reports were applied. */
    struct sent_reports *next;
    uint64_t ids[REPORTS_PER_COMMAND_MAX];
    unsigned count;
};

/* A resource to look at, or a group with all its resources. */
struct look {
    uint64_t id;
    enum look_kind {
        LOOK_RESOURCE,
        LOOK_FOREIGN, /* A resource of another node: it needs a look only if it was here. */
        LOOK_GROUP,
    } kind;
};

struct looks {
    struct look *items;
    size_t next, count, room;
};

enum { LOCAL_SLOTS = 65536 };

struct executor {
    struct replica *replica;
    struct relay *relay;
    struct executor_observer observer;                               /* Zeroed: there is none. */
    bool (*begin_start_check)(const struct resource *r, void *data); /* NULL: there is none. */
    void *start_check;
    uint32_t self;
    uint64_t incarnation;
    struct monitor *monitor;   /* NULL unless it is ready. */
    uint64_t wound_down_index; /* The latest start whose run a former daemon has wound down. */
    bool winding_down;
    bool spares_copies; /* The winding down leaves out the copies that continue without a lease. */
    uint64_t lost;      /* Newest life that ended because its monitor died, */
    uint64_t lost_by_former;        /* and the newest of those under a former daemon. */
    struct sent_reports *unapplied; /* Answered, but not applied by this copy yet. */
    struct local *locals;           /* By id. */
    struct observed *observed;      /* By id: data.c. */
    struct mounts *mounts;
    uint16_t in_slot[LOCAL_SLOTS]; /* Number of locals for each value of id % LOCAL_SLOTS. */
    unsigned held;                 /* Number of locals whose start waits for a provider. */
    unsigned owing;                /* Number of locals that owe an outcome. */
    unsigned ailing;               /* Number of locals that have failed in maintenance. */
    unsigned suspended;            /* Number of locals that are suspended. */
    uint64_t resumptions;          /* See executor_resumption_count(). */
    enum cause lapse;              /* See executor_set_lease_expiry_cause(). */
    uint64_t walk;        /* Counts the calls of executor_provider_failed_in_maintenance(). */
    unsigned obstacles;   /* Number of locals whose end waits for something. */
    uint64_t running;     /* A resource that ran at the last executor_is_idle(); 0:
                           * none. */
    uint64_t stopping;    /* The group that executor_serves_a_stop() found last; 0: none. */
    uint64_t last_end_ms; /* See executor_last_end_ms(). */
    struct queued_report queue[REPORTS_PER_COMMAND_MAX];
    unsigned queued;
    struct looks looks;      /* Looks that are not made yet. */
    struct loop_timer later; /* Sends the queue and goes on looking at the end of the turn. */
    struct loop_timer stuck; /* Looks at held starts again, for promotion_target_stop_hangs(). */
    struct control_dedup controls;
    unsigned controls_running;
    bool closing;
};

static inline struct cluster *executor_state(const struct executor *x)
{
    return replica_cluster(x->replica);
}

static inline bool local_runs(const struct local *l)
{
    return l->state != MONITOR_OFFLINE && l->state != MONITOR_FAILED;
}

/* Return whether the resource runs, or an order to start it is on its way. */
static inline bool local_may_run(const struct local *l)
{
    return local_runs(l) || (l->ordered_online && l->ordered > l->operation);
}

static inline bool is_wind_down(uint64_t life)
{
    return (life & WIND_DOWN_LIFE) != 0;
}

struct local *executor_local(const struct executor *x, uint64_t id); /* NULL if there is none. */
struct local *local_find_or_add(struct executor *x, uint64_t id); /* Creates it if there is none. */
void local_free(struct executor *x, struct local *l);
void local_update_from_monitor(struct executor *x, const struct monitor_resource *m);
/* Pass the state of `l` on to the observer. */
void local_notify_observer(const struct executor *x, const struct local *l);
void local_set_start_deferred(struct executor *x, struct local *l, bool held);
void local_set_outcome_unreported(struct executor *x, struct local *l, bool owes);
void executor_free_locals(struct executor *x);
/* Forget what the monitor had, but remember which lives ended because their monitor died. */
void executor_clear_monitor_states(struct executor *x, bool lost);

/* Get a resource that `r` needs, directly or not, and that has failed in maintenance; else NULL. */
const struct resource *executor_provider_failed_in_maintenance(struct executor *x,
                                                               const struct resource *r);
/* Find an Online resource of a group on this node that `g` cannot do without. */
const struct resource *executor_find_in_provider_groups(const struct executor *x,
                                                        const struct group *g,
                                                        bool (*holds)(const struct local *));
/* Return whether a group that needs `g` runs anything on this node. */
bool executor_runs_dependent_group(const struct executor *x, const struct group *g);
/* Fail all that runs on this node of the groups that need `g`, directly or not. */
void executor_fail_dependent_groups(struct executor *x, const struct group *g, const char *why);
/* If `disk`, which is Online in the state, is a failed disk that waits for its users: fail them. */
void executor_fail_disk_dependents(struct executor *x, const struct local *l,
                                   const struct resource *disk);

void executor_send_reports(struct executor *x);
bool report_is_failure(enum report_event event);
/* Return whether the cluster has answered the last report, and this copy has not applied it. */
bool local_has_unapplied_report(const struct executor *x, const struct local *l);
/* Queue a report. Returns false if it must wait for an earlier report; the resource is looked at
 * again after that. */
bool local_report(struct executor *x, struct local *l, enum report_event event, uint32_t code,
                  const char *text, uint64_t operation);

/* Fill in what an order to start `r` says about a copy or promotion. Texts are in `a`. */
void executor_add_clone_settings(const struct executor *x, const struct resource *r,
                                 struct arena *a, struct monitor_order *order);
/* Get the `lists` of struct copy_terms for an action of `r`, in `a`; NULL outside a step. */
const char *executor_format_notify_lists(const struct executor *x, const struct resource *r,
                                         struct arena *a);
/* Order or report the notification that `copy` owes. */
void executor_send_clone_notification(struct executor *x, struct local *l,
                                      const struct resource *copy);
/* Return whether a check has found `r` promoted, although no promotion runs here. */
bool instance_is_unexpectedly_promoted(const struct local *l, const struct resource *r);
/* Pause or resume the checks of `r`. Those of a copy are also its promotion's. */
void executor_sync_maintenance_mode(const struct executor *x, const struct resource *r);
/* Return whether `r` is a promotion whose copy is stopping, and the state does not know that. */
bool executor_promotion_target_is_stopping(const struct executor *x, const struct resource *r);
/* Return whether `id` is a promotion whose stop or failure must not be reported yet. */
bool executor_promotion_awaits_demote(const struct executor *x, uint64_t id);
/* Pass a change of `r` on to its copy, or to its promotion. */
void executor_reconcile_instance_or_promotion(struct executor *x, const struct resource *r);

/* Fill in what an order to start `r` says about suspension. */
void executor_add_suspension_settings(const struct executor *x, struct local *l,
                                      const struct resource *r, struct monitor_order *order);
/* Store what the monitor says about suspension; with NULL, forget it. */
void executor_record_suspension_state(struct executor *x, struct local *l,
                                      const struct monitor_resource *m);
/* Keep monitor and state up to date about the suspension of `r`, which may be running. */
void executor_reconcile_suspension(struct executor *x, struct local *l, const struct resource *r);

/* Keep an orphan for the start of `r`, or else stop it. Both may be NULL. Returns whether that is
 * all that is to be done for the resource now. */
bool executor_reconcile_orphan(struct executor *x, struct local *l, const struct resource *r);

/* Compare resource `id` with what the state wants, and do or report what is missing. */
void executor_reconcile(struct executor *x, uint64_t id);
/* This copy has applied a command: look at resources whose reports waited for that. */
void executor_on_reports_applied(struct executor *x);
/* Send what is queued, and go on looking, at the end of this turn of the loop. */
void executor_schedule_pending_work(struct executor *x);

void executor_queue_pass(struct executor *x, uint64_t resource);
bool executor_has_queued_passes(const struct executor *x);
void executor_run_queued_passes(struct executor *x);

/* Order the monitor to start `r`, or to take it offline, in the life that the state gives it. */
void executor_order_online(struct executor *x, struct local *l, const struct resource *r);
void executor_order_offline(struct executor *x, struct local *l, const struct resource *r);
/* If the move for which `r` is stopping was cancelled or undone, tell the monitor, once. */
void executor_withdraw_stop(struct executor *x, struct local *l, const struct resource *r);
/* If the monitor does not have the present StopTimeout of `r`, give it the properties of `r`. Call
 * this for a resource that may be running. */
void executor_tell_stop_timeout(struct executor *x, struct local *l, const struct resource *r);
/* If the monitor does not have the instructions for the next stop of `r`, give it them: it needs
 * them if the lease ends first. Call this for a resource that may be running. */
void executor_tell_instructions(struct executor *x, struct local *l, const struct resource *r);
/* While winding down, take offline every resource that no running one depends on. */
void executor_wind_down_step(struct executor *x);
/* Like executor_wind_down_step(), but look only at the group of `id`, the only resource that has
 * changed. `id` may have been the last resource that depended on another one in that group. */
void executor_wind_down_after(struct executor *x, uint64_t id);

/* Queue a report without any check. The queue must have room. */
void local_enqueue_report(struct executor *x, struct local *l, struct report report);

/* data.c */
void executor_on_mounts_changed(void *executor);
/* Queue a reconcile pass for each resource of any node that has data places or a defect. */
void executor_queue_observed_resources(struct executor *x);
/* Report the new data places of `r`, and this node's fitness for it. `r` is NULL if `id` is gone.
 */
void executor_reconcile_data(struct executor *x, uint64_t id, const struct resource *r);
/* Queue the reports of changed data places of `l`, and leave room for `more` reports. */
void executor_enqueue_data_places(struct executor *x, struct local *l, unsigned more);
void executor_forget_notes(struct executor *x, uint64_t resource);
/* Get why this node lacks the storage of `r`; NULL: it has all mounts. The caller frees it. The
 * mounts that come with the group are wanted only if `r` has started. */
char *executor_explain_missing_storage(const struct executor *x, const struct resource *r,
                                       bool has_started);
/* Return whether `r` has data on this node's own disk that the cluster's level cannot store. */
bool executor_would_pin_at_next_level(const struct executor *x, const struct resource *r);
void executor_free_observed(struct executor *x);

#endif
