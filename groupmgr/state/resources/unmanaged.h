/* Decides whether a node may stop an unmanaged instance: a service of a resource that runs on that
 * node although the cluster has not started it there. The node finds and stops the instance itself
 * (node/checks/unmanaged/probes.h), so no rule of the cluster waits for that. It then reports:
 *
 *   REPORT_UNMANAGED_STOP  from any node. `code` is 0 if the instance is gone, and `text` says what
 *                          was found where. The report only records an event.
 *
 * Pure. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCES_UNMANAGED_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCES_UNMANAGED_H

#include "groupmgr/state/cluster.h"

/* The property UnmanagedAction. */
enum unmanaged_action {
    UNMANAGED_WARN,
    UNMANAGED_STOP_AT_BOOT, /* Stop an instance that came with its node's boot or join. */
    UNMANAGED_STOP,         /* Also stop one that somebody has started later. */
};

enum unmanaged_verdict {
    UNMANAGED_STAYS,    /* The instance may be meant, or the cluster may yet take it over. */
    UNMANAGED_DOUBLES,  /* The cluster's own instance is Online on another node. */
    UNMANAGED_UNWANTED, /* The cluster has run the resource, and keeps it stopped now. */
};

/* Judge an unmanaged instance of `r` on `n`, whenever it was started. The verdict is always
 * UNMANAGED_STAYS while the cluster starts, runs or stops `r` on `n`. */
enum unmanaged_verdict unmanaged_judge_instance(const struct cluster *c, const struct resource *r,
                                                const struct node *n);

#endif
