/* The node's TCP listeners: at its configured address, and in each of the ClusterNetworks. An
 * address that the machine does not have yet is tried until it appears. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_SERVER_TCP_LISTENERS_H
#define HOLDFAST_NODE_CALLS_SERVER_TCP_LISTENERS_H

#include "net/rpc/rpc.h"
#include "node/peers/node_addresses.h"

struct api;

/* Open a->listeners; a->gate must be set. Fails if the configured address cannot be used, unless it
 * is only missing and the node has others. Returns 0, or a code with *ret_why (to free). */
[[nodiscard]] uint32_t tcp_listeners_open(struct api *a, const struct rpc_handlers *handlers,
                                          void (*accepted)(struct rpc_conn *c, void *data),
                                          char **ret_why);
/* Listen on the node's addresses `own`, and close the connections at addresses it has lost. */
void tcp_listeners_update(struct api *a, const struct node_addresses *own);
void tcp_listeners_on_keys_changed(struct api *a);
void tcp_listeners_close(struct api *a);

#endif
