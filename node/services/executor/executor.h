/* Carries out on this node what the state says, and reports the results.
 *
 * Level-triggered: for each resource, compares what is wanted (the replicated state) with what is
 * (the monitor's state), and turns the difference into an order to the monitor or a report to the
 * cluster. So a missed change does no harm: after a restart of the daemon or the monitor, or after
 * a snapshot, all resources are compared again.
 *
 * Each time a resource is to start or stop, it begins a new *life*, whose number is the index of
 * the command. A node starts a resource only while it is a member, and only in a life that its copy
 * of the state has. Its reports carry its incarnation and the resource's life, so that an old
 * report never counts. Loop thread. */
#ifndef HOLDFAST_NODE_SERVICES_EXECUTOR_EXECUTOR_H
#define HOLDFAST_NODE_SERVICES_EXECUTOR_EXECUTOR_H

#include <stdint.h>
#include <uv.h>

#include "groupmgr/groupmgr.h"
#include "node/services/executor/control_dedup.h"
#include "resources/monitor/link/monitor.h"

struct executor;
struct relay;
struct replica;

struct executor *executor_new(uv_loop_t *loop, struct replica *replica, struct relay *relay,
                              uint32_t self);
/* Stop reporting. Free the executor when the loop has ended. */
void executor_close(struct executor *x);
void executor_free(struct executor *x);

/* Follows the runs of resources on this node. */
struct executor_observer {
    /* The order to start `r` is about to be sent. */
    void (*starting)(const struct resource *r, void *data);
    /* The monitor has this state of a resource; it may be repeated. Only `id`, `operation`,
     * `state`, `text`, `guardian` and `disk.why` count. `r` is NULL if the replica lacks the
     * resource. */
    void (*reported)(const struct resource *r, const struct monitor_resource *m, void *data);
    /* All resources have stopped with their monitor. */
    void (*all_gone)(void *data);
    void *data;
};
void executor_set_observer(struct executor *x, struct executor_observer observer);
/* Hold back the report that `resource` has stopped or failed, or let it go. For the observer, which
 * has yet to note the last data of that run. */
void executor_hold_outcome(struct executor *x, uint64_t resource, bool is_held);

/* Have `begin` called once for each start, before the monitor gets it. If it returns true, the
 * start waits for executor_finish_start_check(). */
void executor_set_start_check(struct executor *x, bool (*begin)(const struct resource *, void *),
                              void *data);
/* Let the pending start of `r` go on, or with a `refusal` report it as `event` instead. */
void executor_finish_start_check(struct executor *x, const struct resource *r,
                                 enum report_event event, const char *refusal);

/* Note that `resource` has written data to `directory`, a canonical path of this node. The cluster
 * learns of it at once, and no later than of the next stop or failure (data_places.h). Notes that
 * change nothing are dropped, so they may be repeated. */
void executor_note_data(struct executor *x, uint64_t resource, const char *directory);
/* Return whether the mount at `point` has appeared during a start in the group of `resource`. */
bool executor_group_has_mounted(struct executor *x, uint64_t resource, const char *point);
/* Note that `path` on this node's own disk has no data of `resource` any more. */
void executor_forget_data(struct executor *x, uint64_t resource, const char *path);
/* Say whether this node's checks have confirmed that `resource` could not start here. The cluster
 * then chooses this node last. */
void executor_set_defect(struct executor *x, uint64_t resource, bool has_defect);

/* Handle what the monitor says, which the daemon passes on: see struct monitor_callbacks. */
void executor_on_ready(struct executor *x, struct monitor *m,
                       const struct monitor_resource *resources, unsigned count);
void executor_on_changed(struct executor *x, const struct monitor_resource *resource);
void executor_on_gone(struct executor *x);
void executor_on_stranded(struct executor *x);

/* Set the incarnation with which this node is a member. 0 means that it is not a member: the
 * executor then starts and reports nothing, and running resources keep running. It only passes on
 * their stop instructions (monitor_instruct()). */
void executor_set_incarnation(struct executor *x, uint64_t incarnation);
uint64_t executor_incarnation(const struct executor *x);
/* Get the newest life that ended because its monitor died; 0: none did.
 *
 * Invariant: a life begins at most once, also when monitor and daemon die one after the other. The
 * dead daemon's report that a life failed may still be on its way, and tells the cluster that
 * nothing of the resource runs. That report must stay true, so the daemon writes this number to a
 * file before it starts another monitor. Its successor starts no life up to that number. It reports
 * such a life as failed, unless the new monitor has the life. */
uint64_t executor_lost(const struct executor *x);
/* Set the number that a former daemon has written to the file. */
void executor_set_lost(struct executor *x, uint64_t life);
/* Count the lives that may still be starting as lost, because this daemon is about to end them
 * without the cluster. Returns whether executor_lost() has risen. */
bool executor_give_up_starts(struct executor *x);
/* A command was applied: look at what it has changed. */
void executor_on_command(struct executor *x);
/* Look at all resources, for example after the whole state was replaced. */
void executor_reconcile_all(struct executor *x);

/* End everything that the monitor runs; executor_is_idle() tells when that is done. */
void executor_terminate_all(struct executor *x);
bool executor_is_idle(struct executor *x);
/* Like these two, for the end of an incarnation: copies that continue without a lease run on. The
 * next incarnation adopts them, or stops them. */
void executor_terminate_leased(struct executor *x);
bool executor_runs_nothing_leased(struct executor *x);
/* Get a time, by clock_boot_ms(), since which no resource has ended here; 0: not known. */
uint64_t executor_last_end_ms(const struct executor *x);

/* Stop in order without the cluster: take all resources that run here offline, dependents first,
 * each with the instructions of an accepted call that was going to stop it. From now on the
 * executor starts and reports nothing, until executor_end_wind_down(). */
void executor_wind_down(struct executor *x);
/* Like executor_wind_down(), but the copies that continue without a lease run on. */
void executor_wind_down_leased(struct executor *x);
/* Return whether nothing runs here but such copies. */
bool executor_runs_only_continuing_copies(const struct executor *x);
/* Follow the state again. Call it only while the node is not a member. */
void executor_end_wind_down(struct executor *x);
/* Return whether an operation stops a resource of this node, and the executor still follows it.
 * Such an operation can end only while the executor does not wind down. */
bool executor_serves_a_stop(struct executor *x);

/* See monitor_try_watchdog(). */
void executor_try_watchdog(const struct executor *x, monitor_trial_done done, void *data);

enum { EXECUTOR_CONTROLS_MAX = 32 }; /* Controls that the monitor has not answered. */
/* Send a control to a resource of this node, unless the caller has sent it before; a caller whose
 * `client` is 0 is not remembered. The control is refused after `until_ms` of the cluster's time,
 * unless that is 0. The caller's `done` is called once, perhaps from inside this call. */
void executor_send_control(struct executor *x, uint64_t resource, const struct control *control,
                           uint64_t until_ms, const struct control_caller *caller);
/* Answer a control as executor_send_control() does, and return true, only if it was sent
 * here before. */
bool executor_handle_control_retry(struct executor *x, const struct control_caller *caller);

/* Get what the end of some resource here waits for, and that resource's id; NULL: no end waits.
 * Borrowed until the monitor next reports. */
const char *executor_obstacle(const struct executor *x, uint64_t *ret_resource);
/* Get a resource whose end waits here although the state has it running on another node, and the
 * number of such resources; NULL if there is none. */
const struct resource *executor_doubled(const struct executor *x, unsigned *ret_count);

/* Return whether the leader has yet to accept the report of a start, a stop or a failure. */
bool executor_has_unreported_outcome(const struct executor *x);

/* Count the resources that need no lease to run here. */
unsigned executor_count_running_without_lease(const struct executor *x);
/* Count the resources that are suspended here. */
unsigned executor_get_suspended_count(const struct executor *x);
uint64_t executor_resumption_count(const struct executor *x); /* How many suspensions have ended. */
bool executor_is_suspended(const struct executor *x, uint64_t resource);
/* Set why this node last lost its lease, for the events of resources that resume. */
void executor_set_lease_expiry_cause(struct executor *x, enum cause cause);

/* Show `text` after the notices of a resource that runs here. It is static; NULL drops it. */
void executor_set_resource_notice(struct executor *x, uint64_t resource, const char *text);

/* Return whether the monitor has reported what runs here. */
bool executor_has_monitor(const struct executor *x);
/* Return whether the monitor may have an instance of `resource`, in any state, or an order to start
 * one. That is so for all resources while the monitor has not reported. */
bool executor_may_run(const struct executor *x, uint64_t resource);
/* Return whether the monitor has `copy`, which may be NULL, as promoted. */
bool executor_runs_promoted(const struct executor *x, const struct resource *copy);
/* Process id of a resource's main process here; 0 if there is none. */
long executor_pid(const struct executor *x, uint64_t resource);

#endif
