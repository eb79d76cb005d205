/* Forecasts what would happen to each group, its "fate", if one node were lost now
 * (node/status/forecast/prediction.h). Pure; any thread. */
#ifndef HOLDFAST_NODE_STATUS_FORECAST_FORECAST_H
#define HOLDFAST_NODE_STATUS_FORECAST_FORECAST_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"
#include "node/status/forecast/prediction.h"

enum { FORECAST_NAMES_MAX = 8 };

/* What happens to a running or starting group when a node is lost. A failed group is included if it
 * would be started again. */
enum fate {
    FATE_STRANDED,    /* No node can take the group. */
    FATE_FAILS,       /* Bad properties, or missing prerequisites, rule out a start. */
    FATE_UNWANTED,    /* The group runs and should be Offline, so nothing restarts it. */
    FATE_UNSTARTED,   /* A node takes the group and does not start it: Priority 0. */
    FATE_PREEMPTED,   /* A group of another node is taken offline to free capacity. */
    FATE_WAITS,       /* The group waits for a ResiliencyPeriod or a TerminateBudget. */
    FATE_MOVES,       /* The group fails over, after its wait if it has one. */
    FATE_RETRIED,     /* The group has failed permanently, and the next owner tries it again. */
    FATE_INTERRUPTED, /* A group of another node stops until its provider is back. */
    FATE_OVERCOMMITS, /* A group of FATE_MOVES whose guests exceed the next owner's memory. */
    FATE_COUNT
};

struct fated_group {
    const char *name;
    const char *to;   /* FATE_MOVES: the next owner. */
    enum cause wait;  /* For FATE_WAITS: CAUSE_ISOLATED or CAUSE_ENDING, the longer wait. */
    uint64_t wait_ms; /* Length of that wait. */
};

struct fated {
    struct fated_group first[FORECAST_NAMES_MAX]; /* In order of creation. */
    unsigned count;                               /* Number of groups, even beyond `first`. */
};

struct forecast {
    uint32_t node;
    bool in_maintenance;       /* Cluster maintenance is on, so no group fails over. */
    enum fencing_step fencing; /* The fencing that the forecast assumes, even if manual. */
    bool devices_fail;
    bool test_fails;   /* A test of the devices has failed, not a fencing. */
    bool is_late;      /* A group still waits when the simulation ends. */
    struct fated held; /* Groups whose disks need manual fencing, unless all groups need it. */
    struct fated fates[FATE_COUNT];
};

/* Return whether the loss of node `n` would stop a group. If not, its forecast is empty. */
bool forecast_is_needed(const struct node *n);
/* Simulate the loss of the running node `id` on `copy`, a copy of the cluster state. Names go in
 * the arena `a`. A start fails where `lacks` (may be NULL) or a recorded refusal predicts it. */
void forecast_make(struct cluster *copy, const struct check_results *lacks, uint32_t id,
                   struct arena *a, struct forecast *ret);

#endif
