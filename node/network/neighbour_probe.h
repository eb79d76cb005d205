/* Probes the neighbours of one interface. The kernel does that, by ARP or neighbour discovery, for
 * the entries of its neighbour table and for the gateway. No address is guessed. Needs root; may
 * block, so not for the loop thread. */
#ifndef HOLDFAST_NODE_NETWORK_NEIGHBOUR_PROBE_H
#define HOLDFAST_NODE_NETWORK_NEIGHBOUR_PROBE_H

#include "groupmgr/groupmgr.h"

enum { PROBE_PEERS_MAX = 7, PROBE_ANSWER_MS = 2500 };

struct neighbour_probe {
    struct interface_facts own;
    /* The other nodes' interfaces in this subnet. The first `peer_count` are probed. */
    struct interface_facts members[NODES_MAX];
    unsigned member_count, peer_count;
    /* Maximum age of a valid reply from a machine outside the cluster; 0: probe none. */
    uint32_t outside_ms;

    /* The results; all zero at first. */
    bool has_failed;
    bool peer_answers[PROBE_PEERS_MAX]; /* Each peer has replied within PROBE_ANSWER_MS. */
    bool knows_outsider;                /* A machine outside the cluster is known and probed. */
    enum interface_hearing heard;       /* HEARING_NEIGHBOUR or HEARING_GATEWAY, if one answers. */
    uint64_t packets;                   /* Packets received by the interface, without multicasts. */
};

/* Read the replies to earlier ARP or NDP probes, and send new probes. Does not wait. */
void neighbour_probe_run(struct neighbour_probe *p);

#endif
