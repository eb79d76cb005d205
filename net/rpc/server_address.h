/* Where a TCP server listens, once its host name has been looked up. Loop thread. */
#ifndef HOLDFAST_NET_RPC_SERVER_ADDRESS_H
#define HOLDFAST_NET_RPC_SERVER_ADDRESS_H

#include "net/rpc/rpc.h"

/* Get the IP address and port of socket `index`, from 0. Returns false after the last one. */
bool rpc_server_address(const struct rpc_server *s, unsigned index, struct address *ret);

#endif
