/* One resource in the monitor, and the orders about it.
 *
 * A `struct life` is one run of the resource: from an online order until none of its processes is
 * left. Each order to go online or offline has an operation number, which only rises. An order
 * whose number is not higher than the last one changes nothing, so orders may be repeated. A new
 * run begins only when the one before is over. A run that stays online against an order to go
 * offline goes on under the number of that order.
 *
 * Invariant: a run that has been online answers an order to go offline with OFFLINE and code 0
 * only if its handler has said so, or if it has exited cleanly on its own. Loop thread only. */
#ifndef HOLDFAST_RESOURCES_UNIT_H
#define HOLDFAST_RESOURCES_UNIT_H

#include <stdint.h>
#include <uv.h>

#include "resources/guardian/guardian.h"
#include "resources/monitor/link/monitor.h"

struct life;
struct sampling_turns;
struct unit;

struct unit_refusal {
    enum monitor_refusal refusal;
    uint32_t code;
    const char *text;
};

/* Shared by all units. Borrowed as long as a unit exists. */
struct unit_env {
    uv_loop_t *loop;
    struct check_timers *check_timers;
    struct guardians *guardians;
    struct sampling_turns *sampling_turns;
    const char *dir;
    const char *node;
    const char *cgroup_prefix; /* Start of the path of each run's cgroup; NULL: no cgroups. */
    /* The monitor is shutting down. Units are forgotten when they have stopped, whatever orders
     * came since. may_start() refuses everything. */
    bool ending;
    /* Return whether a run may begin now. If not, *ret says why; its text is valid until the next
     * call. */
    bool (*may_start)(const struct life *life, struct unit_refusal *ret, void *data);
    /* Hold the watchdog for a disk, as self_fencing_admit_disk() does. changed() must follow. */
    uint32_t (*hold_watchdog)(uint32_t budget_ms, uint32_t *ret_flags, char *message, size_t size,
                              void *data);
    struct unit *(*find)(uint64_t id, void *data); /* NULL if there is none. */
    void (*changed)(const struct unit *u, void *data);
    /* The unit has stopped and need not be remembered: call unit_free(). */
    void (*forgotten)(struct unit *u, void *data);
    void *data;
};

struct unit *unit_new(const struct unit_env *env, uint64_t id, const char *name);
void unit_free(struct unit *u); /* Only if it is not live. It is freed once the loop has run. */

void unit_online(struct unit *u, const struct monitor_order *order);
void unit_offline(struct unit *u, const struct monitor_stop *stop);
/* Store the current properties, to use them at the next stop. A stop that is under way keeps those
 * that it began with. The intervals are those of monitor_configure(). */
void unit_configure(struct unit *u, const uint8_t *properties, size_t len, uint32_t looks_alive_ms,
                    uint32_t is_alive_ms);
/* Store the instructions for a stop at the end of the lease. A stop that is under way keeps its
 * own. See monitor_instruct(). */
void unit_instruct(struct unit *u, const struct monitor_instructions *next);
/* See monitor_withdraw(). Does nothing unless the stop `operation` is under way. */
void unit_withdraw(struct unit *u, uint64_t operation);
/* See monitor_notify() and monitor_demote(). */
void unit_queue_notify_action(struct unit *u, uint64_t number, const char *lists);
void unit_demote(struct unit *u);
/* Terminate the resource, then report FAILED. Does nothing if `operation` is not the present
 * one. */
void unit_fail(struct unit *u, uint64_t operation, uint32_t code, const char *text);
/* Stop the resource because the lease expired at `end_ms` (lease_now_ms()), and drop an order that
 * waits. A resource with a budget (TerminateBudget) is stopped gracefully, and has until
 * unit_hard_ms() for that. Any other is killed at once. */
void unit_expire(struct unit *u, uint64_t end_ms, uint32_t code, const char *text);
/* Get when unit_kill_overdue() is due, on the clock of lease_now_ms(); 0: the resource is not being
 * stopped within a budget. */
uint64_t unit_hard_ms(const struct unit *u);
/* Kill the resource if it is still being stopped within its budget. */
void unit_kill_overdue(struct unit *u);
/* Return whether the resource is being killed because the lease has expired: it should have stopped
 * by now. */
bool unit_is_expired(const struct unit *u);
/* Return whether the resource has SelfFencing and may run: then only a reset of the node is sure to
 * stop it. If so, also get its budget. */
bool unit_needs_watchdog(const struct unit *u, uint32_t *ret_budget_ms);
/* Pause or resume the alive checks, if `operation` is the present one. */
void unit_watch(struct unit *u, uint64_t operation, bool watched);
void unit_set_client_lock(struct unit *u, uint64_t operation, bool locked);
/* Terminate the resource. A report of OFFLINE and forgotten() follow, perhaps from inside this
 * call. */
void unit_terminate(struct unit *u);
/* Pass a control on to the handler, when its turn comes. `control` is copied. `done` is called
 * once, perhaps from inside this call, and must not call the unit. */
void unit_control(struct unit *u, const struct control *control, control_done done, void *data);

/* For suspension.h. A suspended resource keeps its state. It takes an order to go offline, but
 * stops only once it has resumed. */
void unit_set_suspension(struct unit *u, const struct monitor_suspension *terms);
struct monitor_suspension unit_suspension_settings(const struct unit *u); /* All 0 unless live. */
bool unit_can_suspend(const struct unit *u);
bool unit_runs_without_lease(const struct unit *u); /* Lease expiry does not concern this run. */
/* Pass on whether the whole group of this live resource can be suspended. */
void unit_allow_suspension(struct unit *u, bool allowed);
/* Suspend the resource, `late_ms` after lease expiry. unit_report_suspension() must follow. */
void unit_suspend(struct unit *u, uint64_t late_ms);
bool unit_is_suspended(const struct unit *u);    /* Also while it resumes. */
bool unit_stays_suspended(const struct unit *u); /* It is suspended, and its group allows that. */
bool unit_resumes_first(const struct unit *u);   /* Its type says so, and it has not resumed. */
/* These three do nothing for a resource that was not suspended. */
void unit_report_suspension(struct unit *u);
void unit_resume(struct unit *u);
/* Like unit_expire(), but the budget counts from `now_ms`, and serves only the clean-up. */
void unit_kill_suspended(struct unit *u, uint64_t now_ms, const char *why);

bool unit_is_live(const struct unit *u); /* Whether its processes may be running. */
uint64_t unit_id(const struct unit *u);
uint64_t unit_operation(const struct unit *u);
/* Borrowed until the unit changes. */
void unit_describe(const struct unit *u, struct monitor_resource *ret);

const char *monitor_state_name(enum monitor_resource_state state);

#endif
