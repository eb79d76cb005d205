/* Asks a neighbour for its hardware address, by ARP or neighbour discovery, and reads the answers.
 * The kernel's own probes are too rare for a quick verdict, and need an address on the port. Needs
 * CAP_NET_RAW. Never blocks. */
#ifndef HOLDFAST_NODE_NETWORK_LINK_PROBE_H
#define HOLDFAST_NODE_NETWORK_LINK_PROBE_H

#include <net/ethernet.h>

#include "groupmgr/state/nodes/networks.h"

/* One socket for each family serves all adapters. Each is -1 until it is first needed. */
struct link_sockets {
    int arp, icmpv6;
};

struct link_question {
    unsigned adapter; /* The adapter's index. */
    const struct interface_facts *own;
    const struct ip_address *target;
    const uint8_t *hardware; /* Where to send an ARP request; NULL: to all. */
};

struct link_answer {
    unsigned adapter;
    struct ip_address from;
    uint8_t hardware[ETH_ALEN]; /* Only for ARP. */
};

/* Get the index of the adapter `name`; 0: there is none. */
unsigned link_adapter_index(const char *name);
/* Returns false if nothing was sent, so that silence proves nothing. */
bool link_probe_send(struct link_sockets *s, const struct link_question *q);
/* Get the next answer that has arrived; false: there is none. */
bool link_probe_receive(const struct link_sockets *s, struct link_answer *ret);
void link_sockets_close(struct link_sockets *s);

#endif
