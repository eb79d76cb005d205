/* Decides which interfaces of this node are Unreachable, from the probes of its paths.
 *
 * If no other node answers over an interface, its node reports the interface as isolated. The other
 * nodes ignore an interface that is isolated or has no link; they wait longer, so that this report
 * comes first. A finding counts once it has lasted for seconds. The end of an isolation counts at
 * once, since the node's groups are about to leave (groupmgr/rules/placement/dead_port.h). Pure. */
#ifndef HOLDFAST_NODE_PATHS_REACHABILITY_H
#define HOLDFAST_NODE_PATHS_REACHABILITY_H

#include "groupmgr/groupmgr.h"
#include "node/paths/route.h"

enum { REACH_HOLD_MS = 3000, REACH_PARTIAL_HOLD_MS = 7000 };

/* The reachability of each network interface of this node. All zero at first. */
struct reach_findings {
    struct reach_finding {
        uint64_t interface;
        uint32_t unreached; /* A node that answers only over other interfaces; 0: none. */
        bool is_isolated;
        bool has_lasted;
        uint64_t since_ms;
    } items[NODE_INTERFACES_MAX];
};

typedef enum path_verdict (*reach_verdict_of)(const struct net_interface *to, const void *data);

/* Re-evaluate the reachability of this node's interfaces. Call this about once a second. */
void reachability_update(struct reach_findings *r, const struct cluster *c, const struct node *self,
                         uint64_t now_ms, reach_verdict_of verdict_of, const void *data);
/* Set in `facts` whether other nodes are reachable over that interface of `self`. Use a stable
 * probe result, or else the cluster state. If probing is off (!`is_probed`), report no failure. */
void reachability_fill_interface_report(const struct reach_findings *r, const struct node *self,
                                        bool is_probed, struct interface_facts *facts);

#endif
