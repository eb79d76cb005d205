/* Cluster stop, start and restarts, for the CLI and REST. The caller zeroes the struct, sets up its
 * routine, plans, may ask the user, and runs. Planning can be repeated. See routine.h. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_ROUTINES_H
#define HOLDFAST_CLIENTS_ROUTINES_ROUTINES_H

#include "clients/routines/schedule.h"

enum { LOCK_POLL_MS = 500 };

bool cluster_stop_plan(struct schedule *s);
/* Report an error if a group is locked, unless the stop ignores locks or waits for them. */
bool cluster_stop_check_locks(struct schedule *s);
void cluster_stop_print_plan(struct schedule *s);
/* Describe a lock in `status`, an answer to cluster.status; NULL: no group is locked. */
const char *cluster_stop_find_lock(struct arena *a, const struct value *status);
struct routine_result cluster_stop_run(struct schedule *s);
/* Take the groups offline, for `cluster stop` or `release`. `done` is printed for each group.
 * Returns false if the routine was halted before it stopped anything. */
bool cluster_stop_take_offline(struct schedule *s, const char *done);

/* Plan `cluster start`. The caller first waits for the nodes to boot (boot_wait.h). */
bool cluster_start_plan(struct schedule *s);
/* Print the groups to start. Returns whether a node is down, for which the user might wait. */
bool cluster_start_print_plan(struct schedule *s);
struct routine_result cluster_start_run(struct schedule *s);

/* The state of a `group restart`. All members but `routine` are private. */
struct restart {
    struct routine routine;
    const char *name, *about;
    const struct value *before; /* The reply to group.get from before the restart. */
    struct value resources;     /* The resources that were Online. */
    struct value roots;         /* The names of the Online resources without dependencies. */
    struct value dependents;    /* The running groups that stop with the restarted group. */
    struct setback failure;     /* The first failure. */
    struct setback unusable;    /* A resource is not usable. That must not stop the restart. */
};

/* Plan the restart of `group`, an answer to group.get. */
bool group_restart_plan(struct restart *s, const struct value *group);
/* Print what a restart would do. Only for a dry run: group_restart_run() must not follow. */
void group_restart_print_plan(struct restart *s);
struct routine_result group_restart_run(struct restart *s);

/* Restart the clone instances of `resource` (from resource.get) one by one. Needs no planning. */
struct routine_result rolling_restart_run(struct routine *r, const struct value *resource);
/* Print the steps of that restart, for a dry run; or return why it would be refused. */
struct setback rolling_restart_print_plan(struct routine *r, const struct value *resource);

#endif
