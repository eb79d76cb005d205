/* Finds out which machines this node's interfaces reach, where the cluster's own traffic cannot
 * show it (docs/reference/networks.md). It probes (neighbour_probe.h) twice a second:
 *
 * - the other nodes, in a network that has a floating IP and does not carry the cluster;
 * - machines outside the cluster, while an interface with a floating IP reaches no other node, and
 *   while the witness disk is contested. Two nodes that cannot reach each other have no other way
 *   to find out whose port is dead.
 *
 * Otherwise nothing runs here. No result bears on safety. Loop thread. */
#ifndef HOLDFAST_NODE_NETWORK_NEIGHBOUR_WATCH_H
#define HOLDFAST_NODE_NETWORK_NEIGHBOUR_WATCH_H

#include "node/network/adapters.h"
#include "node/peers/paths/reachability.h"

/* Highest connectivity rating; it must fit into 4 bits of the witness disk's reservation key. */
enum { NEIGHBOUR_RANK_MAX = 12 };

struct neighbour_watch;
struct replica;

struct neighbour_watch_config { /* All pointers are borrowed. */
    uv_loop_t *loop;
    struct replica *replica;
    const struct adapters *adapters;
    const struct reach_findings *reach;
    uint32_t self;
    void (*probed)(void *data); /* The results may have changed. */
    void *data;
};

struct neighbour_watch *neighbour_watch_open(const struct neighbour_watch_config *config);
void neighbour_watch_close(struct neighbour_watch *h);
void neighbour_watch_free(struct neighbour_watch *h); /* Call after the event loop has exited. */
/* Schedule probes if needed. Call when the state, adapters or reachability may have changed. */
void neighbour_watch_schedule_probes(struct neighbour_watch *h);

bool neighbour_watch_is_probing_peers(const struct neighbour_watch *h,
                                      const struct interface_facts *own);
/* Get whether an interface of another node answers; PATH_UNUSED if it is not probed here. */
enum path_verdict neighbour_watch_path_state(const struct neighbour_watch *h,
                                             const struct net_interface *to);
/* Set facts->hearing: what the interface still receives. Call this after
 * reachability_fill_interface_report(), whose findings it overrides just after a start. */
void neighbour_watch_fill_report(const struct neighbour_watch *h, struct interface_facts *facts);
/* Rate how well clients can reach this node; 0: it has no link. The neighbour probes for the rating
 * begin with the first call, and end some seconds after the last call. */
unsigned neighbour_watch_rate_reachability(struct neighbour_watch *h);
/* Return whether a port with a floating IP has no link, or is known to be cut off. */
bool neighbour_watch_has_dead_port(const struct neighbour_watch *h);

#endif
