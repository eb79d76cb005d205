/* Finds an address at which other nodes reach this one, if its own name is a loopback address on
 * this machine.
 *
 * Debian's installer writes into /etc/hosts that a machine's own name is 127.0.1.1. A node that has
 * that name among the peers would listen on that address, where no other node reaches it. So it
 * also listens on the address from which its machine sends to another node. Call this before the
 * loop runs. */
#ifndef HOLDFAST_NODE_HOST_IDENTITY_ADVERTISE_ADDRESS_H
#define HOLDFAST_NODE_HOST_IDENTITY_ADVERTISE_ADDRESS_H

#include "node/host/config/config.h"

/* Set c->reached to this node's external address; its host is "" if c->listen suffices. Returns 0,
 * or ERROR_HOST_UNREACHABLE with *ret_why (to free) while there is no route to any other node. May
 * block for two seconds for each node that cannot be looked up. */
[[nodiscard]] uint32_t advertise_address_find(struct config *c, char **ret_why);

#define ADVICE_ALL_ADDRESSES                                                                    \
    "If the addresses of all nodes have changed, list the new ones as `peers` in every node's " \
    "file: see docs/how-to/replace-node.md"

/* Warn if a member's address has changed or is missing on this machine. For a joining node, fail
 * with *ret_why (to free) if it cannot listen at its address: the join would use up the token, and
 * add an unreachable member. */
[[nodiscard]] uint32_t advertise_address_check(const struct config *c, char **ret_why);

#endif
