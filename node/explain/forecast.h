/* Forecasts what would happen to each group, its "fate", if one node were lost now
 * (node/explain/prediction.h). Pure; any thread. */
#ifndef HOLDFAST_NODE_EXPLAIN_FORECAST_H
#define HOLDFAST_NODE_EXPLAIN_FORECAST_H

#include "base/value.h"
#include "groupmgr/groupmgr.h"
#include "node/explain/prediction.h"

enum { FORECAST_NAMES_MAX = 8 };

/* Only a group that runs or is starting has a fate. A failed group has one if it would be
 * started again. */
enum fate {
    FATE_STRANDED,    /* No node can take the group. */
    FATE_FAILS,       /* Bad properties, or what the other nodes lack, rule out a start. */
    FATE_UNWANTED,    /* The group runs and should be Offline, so nothing restarts it. */
    FATE_UNSTARTED,   /* A node takes the group and does not start it: Priority 0. */
    FATE_PREEMPTED,   /* A group of another node is taken offline to free capacity. */
    FATE_WAITS,       /* The group waits for a ResiliencyPeriod or a TerminateBudget. */
    FATE_MOVES,       /* The group fails over, after its wait if it has one. */
    FATE_RETRIED,     /* The group has failed permanently, and the next owner tries it again. */
    FATE_INTERRUPTED, /* A group of another node stops until its provider is back. */
    FATE_COUNT
};

struct fated_group {
    const char *name;
    const char *to;   /* FATE_MOVES: the next owner. */
    enum cause wait;  /* FATE_WAITS: CAUSE_ISOLATED or CAUSE_ENDING, whichever lasts longer, */
    uint64_t wait_ms; /* and for how long. */
};

struct fated {
    struct fated_group first[FORECAST_NAMES_MAX]; /* In order of creation. */
    unsigned count;                               /* All groups, named or not. */
};

struct forecast {
    uint32_t node;
    bool in_maintenance;       /* In cluster maintenance, all groups are stranded. */
    enum fencing_step fencing; /* The fates assume this step, even if it is manual. */
    bool devices_fail;
    bool is_late;      /* A group of FATE_WAITS still waits at the horizon. */
    struct fated held; /* If any: only these groups need an operator, because of their disks. */
    struct fated fates[FATE_COUNT];
};

/* Return whether the loss of `n` would stop a group. If not, its forecast has no fates. */
bool forecast_is_needed(const struct cluster *c, const struct node *n);
/* Simulate the loss of node `id`, which is up. `copy` is changed. Names are copied to `a`.
 * A start fails where `lacks` (standby checks; may be NULL) or a recorded refusal says
 * so. */
void forecast_make(struct cluster *copy, const struct lacks *lacks, uint32_t id, struct arena *a,
                   struct forecast *ret);

#endif
