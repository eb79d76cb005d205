/* Builds the answer to cluster.validate from the nodes' results and cluster state. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_VALIDATE_VERDICT_H
#define HOLDFAST_NODE_CALLS_VALIDATE_VERDICT_H

#include "node/calls/validate/agreement.h"
#include "node/calls/validate/findings.h"
#include "node/checks/check_results.h"
#include "node/checks/drift.h"
#include "node/status/views/views.h"

struct node_result {
    uint32_t id;
    const char *name;
    bool is_checked; /* The node has answered peer.validate. */
    bool is_witness, has_clock, has_sync;
    struct agreement agreement;
    struct clock_offset clock;
    uint64_t sync_ms, paths, resources, fence_devices;
};

struct validation {
    struct findings findings;
    struct check_results guards; /* The predicted protection of each disk on each node. */
    struct check_results guests; /* The summaries of each guest's definition on each node. */
    struct check_results probes; /* For cluster.probe: each service's state on each node. */
    struct node_result nodes[NODES_MAX];
    unsigned count;
    uint64_t begun_ms; /* By clock_boot_ms(). */
};

/* Add the findings that compare nodes or come from the cluster state; write the call's answer. */
void write_validation_result(struct validation *all, const struct view *v, struct sink *s);
void write_cluster_probe_result(struct validation *all, const struct view *v, struct sink *s);

#endif
