/* Shared by the files unit*.c. */
#ifndef HOLDFAST_RESOURCES_UNIT_PRIVATE_H
#define HOLDFAST_RESOURCES_UNIT_PRIVATE_H

#include "net/loop_timer.h"
#include "resources/monitor/check_timer.h"
#include "resources/monitor/life.h"
#include "resources/monitor/unit.h"

#define NEVER INT64_C(-1) /* No limit: the resource may be pending forever. */

/* The first two are the handler's. CHECK_PROBE is the health check of the resource's properties. */
enum unit_check { CHECK_NONE, CHECK_LOOKS_ALIVE, CHECK_IS_ALIVE, CHECK_PROBE };

struct unit_probe {
    bool runs;
    bool has_passed;            /* The health check has passed in this run. */
    bool is_awaited;            /* A copy's first health check is pending; set by
                                   unit_set_awaiting_health_check(). */
    uint64_t began_ms, took_ms; /* Of the wait for readiness, by the loop's clock. */
    /* The handler's answer to online(), until the readiness check passes; NULL: none waits. */
    char *online_text;
    uint32_t online_code;
};

struct unit_notice {
    char *text; /* NULL: none. */
    bool warns;
};

struct unit_suspension {
    enum { PHASE_RUNNING, PHASE_FROZEN, PHASE_RESUMING, PHASE_KILLED } phase;
    uint32_t allowed_ms; /* As last given to the handler. */
    bool is_news;        /* Not logged yet. */
    uint64_t since_ms;   /* By clock_boot_ms(). */
    uint32_t lasted_ms;
};

struct unit_copy {
    struct unit *promotion;                     /* The live promotion of this run; NULL: none. */
    bool promoted;                              /* As last reported. */
    enum copy_action running;                   /* The action that the handler has not answered. */
    enum copy_action wanted;                    /* The change of role that waits for its turn. */
    uint64_t notification, notifying, notified; /* The last one that was ordered, begun, done. */
    char *lists;                                /* Of `notification`. */
};

struct unit {
    const struct unit_env *env;
    uint64_t id;
    char *name;
    char *group;             /* As of its last start, for the log; NULL: there was none. */
    const struct type *type; /* As of its last start; NULL: there was none. */
    uint64_t operation;      /* The operation number in its reports. */
    enum monitor_resource_state state;
    uint32_t code;
    char *text; /* NULL: "". */
    char *lock; /* The reason of the handler's lock; NULL: it is not locked. */
    bool embedded_failure;
    uint32_t guest_memory_mib; /* These two are as in struct monitor_resource. */
    char *guest_links;
    uint32_t guest_files; /* Reported during `guest_files_operation`; outlasts the run. */
    uint64_t guest_files_operation;
    bool unwatched;
    bool probing;
    bool state_lost;              /* Outlasts the run: the daemon may be away meanwhile. */
    enum monitor_refusal refusal; /* In FAILED: where it is useless to try again. */
    bool may_stay;                /* In OFFLINE_PENDING: see struct monitor_stop. */
    bool may_retry;               /* The handler's offline() came without `must_stop`. */
    bool was_online;              /* The present or last run has come online. */
    bool must_end;  /* `operation` is an order to go offline, and the run has not stayed. */
    bool ended;     /* In TERMINATING and OFFLINE: it has stopped on its own, cleanly. */
    char *obstacle; /* Reason why the resource cannot stop yet; NULL: none is known. */
    long pid;
    uint32_t checkpoint;
    struct unit_notice topics[HANDLER_TOPICS];
    struct unit_notice notice; /* All topics, joined. */
    enum disk_guard guard;     /* These three outlast the run: the daemon may be away meanwhile. */
    uint32_t guard_flags;
    char *guard_why;
    struct unit_suspension suspension;
    struct unit_copy copy;

    struct life *life;       /* The present run; NULL when nothing runs. */
    struct handler *handler; /* NULL when nothing runs. */
    struct life *waiting;    /* Begins when the present run is over; NULL: none. */
    bool forget;             /* Free the unit when its run is over. */
    uint64_t hard_ms;        /* In TERMINATING: see unit_hard_ms(). */
    bool expired;            /* In TERMINATING: killed because the lease has expired. */
    bool terminated;         /* The handler's terminate() was called. */
    /* The state after TERMINATING. */
    enum monitor_resource_state end_state;
    uint32_t end_code;
    char *end_text;

    int64_t pending_ms; /* How long `limit` runs; NEVER: no limit. */
    struct resource_clock clock;
    struct resource_timer limit; /* Runs for PendingTimeout, or for a check. */
    struct check_timer looks_alive;
    struct check_timer is_alive;
    enum unit_check check; /* The check that has not been answered. */
    bool check_waits;      /* The handler gets `check` after the control or action that runs. */
    struct unit_probe probe;
    char *check_failure; /* Why the last health or readiness check failed; NULL: it did not. */
    struct loop_timer overdue;     /* Runs until a check passes, or while a termination lasts. */
    uint64_t doubted_ms;           /* When it was started, by the loop's clock. */
    uint64_t took_ms[2];           /* The last run time of the thorough and of the cheap check. */
    struct unit_control *controls; /* In the order of their arrival. */
    unsigned open_handles;
};

/* Terminate the resource, then enter `state`. If it is terminating already, change only the state
 * that it enters afterwards. */
void unit_end(struct unit *u, enum monitor_resource_state state, uint32_t code, const char *text);
/* Like unit_end(), but without a call to the handler: the caller chooses how the handler stops the
 * resource. */
void unit_begin_end(struct unit *u, enum monitor_resource_state state, uint32_t code,
                    const char *text);

long unit_guardian_pid(const struct unit *u); /* 0: it has no guardian. */

/* Enter ONLINE, after a start. */
void unit_come_online(struct unit *u, uint32_t code, const char *text);

/* Have the handler stop the resource gracefully, with the run's `stop_instructions`. */
void unit_request_stop(struct unit *u);

/* Note what the end of the resource waits for. Logs and reports only a new text. */
void unit_on_stop_blocked(const char *text, void *data);
/* Note that the termination which begins now takes long, if it does. */
void unit_arm_slow_stop_timer(struct unit *u);

/* Called with a notice of the handler. Logs and reports only a change. */
void unit_on_notice(unsigned topic, bool warns, const char *text, void *data);
void unit_drop_notices(struct unit *u);
/* Drop one notice without a report: the caller must send one. */
void unit_drop_notice(struct unit *u, unsigned topic);
/* Begin or end the notice PROBE_AWAITED_NOTICE, likewise without a report. */
void unit_set_awaiting_health_check(struct unit *u, bool awaits);

/* Called with the handler's lock. Logs and reports only a change. */
void unit_on_lock_changed(const char *reason, void *data);
/* Refuse a stop that heeds the resource's lock, or an impossible release. Returns whether it was
 * refused. */
bool unit_refuse_stop_if_forbidden(struct unit *u, const struct monitor_stop *stop);

/* Callbacks guard() and hold_watchdog() of struct handler_events. */
void unit_on_disk_protection(const struct disk_report *report, void *data);
[[nodiscard]] uint32_t unit_on_watchdog_request(char *message, size_t size, void *data);

void unit_on_suspension_event(enum suspension_news news, const char *text, void *data);
/* Answer the order `life` with the present run, if that continues and is what the order asks for.
 */
bool unit_adopt_surviving_run(struct unit *u, const struct life *life);
/* Fail a suspended resource. That counts as a loss of the lease, not against the resource. */
void unit_fail_suspended(struct unit *u, const char *why);
const char *unit_why_not_suspendable(const struct unit *u); /* As in struct monitor_resource. */

void unit_init_clock(struct unit *u);
/* Stop the limit and the checks, and forget the check that is under way. */
void unit_stop_timers(struct unit *u);
/* Set how long the resource may take to start without reporting progress. */
void unit_set_start_timeout(struct unit *u, uint32_t pending_timeout_ms);
/* Set how long it may take to stop without reporting progress. The handler's own time to stop
 * (stop_ms()) is added. */
void unit_set_stop_timeout(struct unit *u, uint32_t pending_timeout_ms);
/* Restart the timer of the limit. Call this at each start and stop, each progress report, and each
 * check. */
void unit_arm_timeout(struct unit *u);

/* Start the alive checks of an online resource. */
void unit_plan_checks(struct unit *u);
/* Have the handler check the resource, at once or after the control that runs. */
void unit_begin_check(struct unit *u, enum unit_check check);
/* Run the health check at once, and often until it passes. It fails nothing for `ms`. */
void unit_spare(struct unit *u, uint64_t ms);
/* Bring the next cheap check forward. */
void unit_check_within(struct unit *u, uint32_t ms);
/* Plan no more checks, and ignore the result of the one under way. */
void unit_pause_checks(struct unit *u);
void unit_resume_checks(struct unit *u);
/* Called with the handler's answer to a check. */
void unit_on_alive(bool alive, const char *text, void *data);
/* Finish CHECK_PROBE. `failure` is NULL unless it has found the service unhealthy. */
void unit_on_probed(struct unit *u, const char *failure);
/* Forget the failed checks, and CHECK_PROBE if it is under way. Sends no report. */
void unit_reset_checks(struct unit *u);
/* Apply the checks of the `newest` properties, and these intervals, to a live resource. */
void unit_change_checks(struct unit *u, uint32_t looks_alive_ms, uint32_t is_alive_ms);

/* unit_probe.c */

/* Get the resource that runs the checks of `u`: a promotion's clone instance, else `u` itself. */
const struct unit *unit_that_runs_checks(const struct unit *u);
bool probe_is_set(const struct guardian_check *check);
bool probe_differs(const struct guardian_check *a, const struct guardian_check *b);
/* Give an online service that was restarted in place the time to start. */
void unit_on_restarted(struct unit *u);
/* Take the handler's HANDLER_ONLINE. The resource comes online when it is ready. */
void unit_await_readiness(struct unit *u, uint32_t code, const char *text);
/* Run the readiness check that the resource waits for, or else CHECK_PROBE. */
void unit_run_probe(void *data);
void unit_kill_probe(struct unit *u);
/* Describe the check that the resource waits for, in `a`; NULL: it waits for its handler. */
const char *unit_describe_pending_probe(const struct unit *u, struct arena *a);

bool unit_is_running_control(const struct unit *u);
/* Give the handler the action, check or control that has waited for it. */
void unit_start_queued_work(struct unit *u);
/* Give the handler the next action or control, unless it is busy. */
void unit_start_next_control(struct unit *u);
/* Kill the control that runs, and refuse those that wait. */
void unit_abort_controls(struct unit *u);
/* Called with the handler's answer to a control. */
void unit_on_control_done(const struct control_answer *answer, void *data);

/* unit_copy.c */

bool unit_takes_notifications(const struct unit *u);
bool unit_is_promoted(const struct unit *u);
/* Ask the handler whether the copy may be promoted, and report a change. */
void unit_update_role(struct unit *u);
/* Have an online copy promoted or demoted when its turn comes. */
void unit_request_role_change(struct unit *u, enum copy_action action);
void unit_start_next_copy_action(struct unit *u);
void unit_on_action_done(uint32_t code, const char *text, void *data);
void unit_on_demote_deviation(uint32_t code, const char *text, void *data);
/* Forget all actions, and notify the promotion. Call this after each change of state. */
void unit_clear_copy_actions(struct unit *u);

/* unit_promotion.c: a copy calls these for its promotion, which acts later, from the loop. */

void promotion_schedule_reconcile(struct unit *promotion); /* NULL is fine. */
void promotion_on_promoted(struct unit *promotion, uint32_t code, const char *text);
/* Record that the copy was demoted, but not as instructed; or that its lock has refused the demote.
 * `promotion` may be NULL. */
void promotion_on_demote_deviation(struct unit *promotion, uint32_t code, const char *text);
void promotion_on_demote_refused(struct unit *promotion, const char *reason);
void promotion_on_copy_state_change(struct unit *promotion);

#endif
