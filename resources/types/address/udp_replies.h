/* A UDP server on the wildcard address answers from the node's own address, unless it asks the
 * kernel where each request went. Clients of a floating IP drop such replies. The kernel does not
 * show whether a socket asks, so only the configuration of a known server can tell. Blocks. */
#ifndef HOLDFAST_RESOURCES_ADDRESS_UDP_REPLIES_H
#define HOLDFAST_RESOURCES_ADDRESS_UDP_REPLIES_H

#include "base/value.h"

/* Return whether Unbound is configured to answer from the wrong address of `family`. Only for a
 * standby check: it replaces the process's standard error. */
bool unbound_replies_from_node_address(uint8_t family, struct arena *a);

#endif
