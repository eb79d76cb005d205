/* A drill predicts the loss of a node, drains the node, tests its groups on their new nodes as a
 * client (drill_client.h), and resumes it with failback. The drill of a group moves only that
 * group away and back, with the groups that depend on it.
 *
 * Wherever the drill stops, one command undoes it: the cluster itself remembers which groups were
 * drained. A drain or move leaves locked groups alone, and takes back one that fails on its target.
 *
 * The caller zeroes the struct, sets up its routine and the members up to `run_check`, plans, may
 * ask the user, and runs. Planning can be repeated. See routine.h. */
#ifndef HOLDFAST_CLIENTS_ROUTINES_DRILL_H
#define HOLDFAST_CLIENTS_ROUTINES_DRILL_H

#include "clients/routines/drill_checks.h"
#include "clients/routines/drill_client.h"

struct drill {
    struct routine routine;
    const char *name;   /* The node to drill. With `group`, the planning sets it to the owner. */
    const char *group;  /* The only group to drill; NULL: all of the node. */
    const char *target; /* Where `group` moves; NULL: as in a failover. */
    uint64_t settle_ms; /* How long the groups are watched on their new nodes. */
    const char *check_command; /* The user's judge of the data; NULL: none. */
    /* Run that command with the four NAME=VALUE of `variables`. Returns NULL, or how it failed. */
    const char *(*run_check)(struct drill *d, const char *const *variables);

    const char *about, *undo_command;
    const char *asked_node; /* The node that has answered during the planning. */
    const struct value *node;
    const struct value *loss, *plan; /* Dry runs of the node's loss, and of its drain. */
    /* Parallel arrays: the affected running groups before the drill, and after the drain. */
    struct value before, away;
    struct value stayed; /* The groups that the drain has left on the node (drain_entries.h). */
    struct value groups; /* All groups, before the drill. */
    /* All resources before the drain, and after the resume. Empty if no group set is affected. */
    struct value resources_before, resources;
    struct drill_client *clients; /* One for each group in `before`. */
    struct action drain, resume;  /* With `group`: its two moves. */
    const char *fence_fault; /* Why the node's fence devices would fail; NULL: nothing is known. */
    struct failure_watch failures; /* Resource failures of the groups in `before`. */
    bool is_cut_short;             /* A resource failure has ended the --settle time early. */
};

bool drill_plan(struct drill *d);
/* Ask the node's fence devices for their status, since a dry run assumes that they work. */
void drill_test_fence_devices(struct drill *d);

/* Get the placement that `group`, of d->before, would have after a real loss of the node. */
struct value drill_predict_placement(const struct drill *d, const struct value *group);
/* Describe what the drill will do with `group`: "moves to n2 and back". */
const char *drill_describe_move(const struct drill *d, const struct value *group);
/* Print a warning if the node could not be fenced. Returns whether it has printed one. */
bool drill_warn_of_fencing(struct drill *d);
/* Print a warning if the loss of the node would cost quorum. */
void drill_warn_of_quorum(struct drill *d);

/* Run the planned drill. The result's document is {node, outcome, groups}. */
struct routine_result drill_run(struct drill *d);

#endif
