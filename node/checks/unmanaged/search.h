/* Has several nodes search for unmanaged services (unmanaged.h) now:
 *
 *   peer.unmanaged  {resources: [id]}  ->  {unmanaged: [{resource, text}]}
 *
 * If a node does not answer in time, its periodic findings count, which expire with its lease or
 * within 30 s. So the result has a finding only while its cause may still exist. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_UNMANAGED_SEARCH_H
#define HOLDFAST_NODE_CHECKS_UNMANAGED_SEARCH_H

#include "groupmgr/groupmgr.h"
#include "node/checks/unmanaged/probes.h"

constexpr unsigned SEARCH_PATIENCE_MS = 3000;

struct search_order {
    struct peers *peers;
    struct standby *standby; /* Needed only if `nodes` has `self`. */
    uint32_t self;
    const struct check_results *periodic;
    const struct resource *const *resources;
    uint32_t nodes[NODES_MAX];
    unsigned resource_count, node_count, limit_ms;
};

/* `peers` and `standby` are borrowed until `done`, which is called once, later, also in a shutdown.
 */
void search_on_nodes(const struct search_order *order, standby_found_unmanaged done, void *data);

#endif
