/* Finds out which ports of this node the floating IPs use, and whom to ask there. Pure. */
#ifndef HOLDFAST_NODE_NETWORK_FLOATING_PORTS_H
#define HOLDFAST_NODE_NETWORK_FLOATING_PORTS_H

#include "groupmgr/groupmgr.h"

enum { PORT_TARGETS_MAX = 3 };

struct floating_port {
    char adapter[ADAPTER_BYTES_MAX + 1];
    /* The interface that the state has for the port; 0: none yet. */
    uint64_t interface;
    struct ip_address subnet; /* Of the first floating IP. Only for a port without an address. */
    /* Other nodes in the network, or for a port without an address the gateways in Routes. */
    struct ip_address targets[PORT_TARGETS_MAX];
    unsigned target_count;
    bool is_unnumbered;
};

struct floating_ports {
    struct floating_port items[NODE_INTERFACES_MAX];
    unsigned count;
};

/* List the ports of `self` for the groups that run or should run. The cluster's only network is
 * left out: the lease watches that. Takes time in proportion to the number of resources. */
void floating_ports_find(const struct cluster *c, const struct node *self,
                         struct floating_ports *ret);
/* Get the gateway of one item of an address's Routes; false if it has none. */
bool route_gateway(const char *item, struct ip_address *ret);

#endif
