/* Decides which interfaces of this node are Unreachable, from the probes of its paths.
 *
 * If no other node answers over an interface, its node reports the interface as isolated. The other
 * nodes ignore an interface that is isolated or has no link; they wait longer, so that this report
 * comes first. A finding counts once it has lasted for seconds. The end of an isolation counts at
 * once, since the node's groups are about to leave (groupmgr/rules/placement/dead_port.h).
 *
 * Isolations add up, unless the port works equally long between them. A port that is isolated again
 * before that *flaps*, and then its recovery must last, too. Pure. */
#ifndef HOLDFAST_NODE_PEERS_PATHS_REACHABILITY_H
#define HOLDFAST_NODE_PEERS_PATHS_REACHABILITY_H

#include "groupmgr/groupmgr.h"
#include "node/peers/paths/route.h"

enum {
    REACH_HOLD_MS = 3000,
    /* The same if frequent probes go unanswered, too, but at most three of their rounds. The paths
     * to a node that has died fail one after another, and for that moment it seems to answer
     * elsewhere. */
    REACH_SILENT_HOLD_MS = 150,
    REACH_PARTIAL_HOLD_MS = 7000,
    REACH_OUTAGE_MS_MAX = 10000,
    /* Within this time a new port has either answered, or is reported as isolated. */
    REACH_FIRST_PROBE_MS_MAX = 10000,
};

/* The reachability of each network interface of this node. All zero at first. */
struct reach_findings {
    struct reach_finding {
        uint64_t interface;
        uint32_t unreached; /* A node that answers only over other interfaces; 0: none. */
        bool is_isolated;
        bool has_answer; /* Some node answers over the interface. */
        bool has_lasted;
        uint64_t since_ms;
    } items[NODE_INTERFACES_MAX];
    struct port_history {
        uint64_t updated_ms;
        uint64_t
            outage_ms; /* Time of isolation, less the time for which the port has worked since. */
        bool flaps;
        uint64_t awaits_probe_since_ms; /* 0: the cluster state does not say that it awaits one. */
        bool is_probed;
    } ports[NODE_INTERFACES_MAX];
    /* Set by the caller, a bit for each interface: what node/network/link_watch.h has found. */
    uint32_t doubtful, silent;
};

typedef enum path_verdict (*reach_verdict_of)(const struct net_interface *to, const void *data);

/* Re-evaluate the reachability of this node's interfaces. Call this about once a second. */
void reachability_update(struct reach_findings *r, const struct cluster *c, const struct node *self,
                         uint64_t now_ms, reach_verdict_of verdict_of, const void *data);
/* Set in `facts` whether other nodes are reachable over that interface of `self`. Use a stable
 * probe result, or else the cluster state. If probing is off (!`is_probed`), report no failure. */
void reachability_fill_interface_report(const struct reach_findings *r, const struct node *self,
                                        bool is_probed, struct interface_facts *facts);
/* Set `facts->awaits_probe`, and keep the worst `facts->hearing` of a port that flaps. Call this
 * last. */
void reachability_fill_port_report(const struct reach_findings *r, const struct cluster *c,
                                   const struct node *self, struct interface_facts *facts);

#endif
