/* The numeric addresses of a node, one for each network that carries the cluster. */
#ifndef HOLDFAST_NODE_PEERS_NODE_ADDRESSES_H
#define HOLDFAST_NODE_PEERS_NODE_ADDRESSES_H

#include <stdint.h>

enum { NODE_ADDRESSES_MAX = 8 };

struct node_addresses {
    unsigned count; /* 0: the node is not known, or was removed. */
    uint16_t port;  /* The same on all networks. */
    /* The first is the configured address, or "" if that is a name that has not been resolved. */
    char hosts[NODE_ADDRESSES_MAX][46];
};

#endif
