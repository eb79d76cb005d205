/* The calls that belong to datagrams.h. Loop thread.
 *
 *   peer.datagram  {kind, payload} -> {kind, payload}: a message and its answer */
#ifndef HOLDFAST_NODE_PEERS_DATAGRAMS_SERVE_H
#define HOLDFAST_NODE_PEERS_DATAGRAMS_SERVE_H

#include "net/rpc/rpc.h"
#include "node/peers/datagrams.h"

void datagrams_serve_message(struct datagrams *d, struct rpc_request *r, uint32_t from,
                             const struct value *params);

#endif
