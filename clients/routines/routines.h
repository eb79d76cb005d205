/* The routines that all programs offer. The caller zeroes the struct, and sets up its routine. Then
 * it plans, may ask its user, and runs. A plan can be repeated. routine.h has the rules. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_ROUTINES_H
#define HOLDFAST_CLIENTS_ROUTINES_ROUTINES_H

#include "clients/routines/schedule.h"

enum { LOCK_POLL_MS = 500 };

bool cluster_stop_plan(struct schedule *s);
/* Refuse the plan if a group is locked, unless the routine ignores locks or waits for them. */
bool cluster_stop_check_locks(struct schedule *s);
/* Print what the plan would do. */
void cluster_stop_announce(struct schedule *s);
/* Describe a lock in `status`, an answer to cluster.status; NULL: no group is locked. */
const char *cluster_stop_find_lock(struct arena *a, const struct value *status);
struct routine_result cluster_stop_run(struct schedule *s);
/* Take the groups offline, for a stop or a release. `done` is as for schedule_run(). Returns false
 * if the routine was halted before it stopped anything. */
bool cluster_stop_take_offline(struct schedule *s, const char *done);

/* boot_wait.h has the wait that comes before the plan of a start. */
bool cluster_start_plan(struct schedule *s);
/* Print what the plan would do. Returns whether a node is down, for which the user might wait. */
bool cluster_start_announce(struct schedule *s);
struct routine_result cluster_start_run(struct schedule *s);

/* All members but the routine are private. */
struct restart {
    struct routine routine;
    const char *name, *about;
    const struct value *before; /* group.get */
    struct value resources;     /* The resources that were Online. */
    struct value roots;         /* The names of the roots among them. */
    struct value dependents;    /* The running groups that stop with this one. */
    struct setback failure;     /* The first failure. */
};

/* `group` is an answer to group.get. */
bool group_restart_plan(struct restart *s, const struct value *group);
/* Print what the plan would do. Only for a dry run: group_restart_run() must not follow. */
void group_restart_announce(struct restart *s);
struct routine_result group_restart_run(struct restart *s);

/* Restart the copies of `resource`, an answer to resource.get, one at a time. It has no plan. */
struct routine_result rolling_restart_run(struct routine *r, const struct value *resource);

#endif
