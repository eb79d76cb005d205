/* Stores the nodes' extra addresses in the redundant networks (the property ClusterNetworks).
 *
 * They come from the interfaces in the state. A daemon that starts has no current state until it
 * has reached the others, perhaps over these very addresses, so it keeps them in DATA/addresses:
 *
 *   state EPOCH INDEX    the replica that they were taken from; an older one does not count
 *   facing ADDRESS       this node's config.reached, if it has one
 *   ID ADDRESS           a line for each address
 *
 * An outdated line costs only a connection: peer.hello and the keys prove who answers. Loop
 * thread. */
#ifndef HOLDFAST_NODE_PEERS_PATHS_ADDRESS_BOOK_H
#define HOLDFAST_NODE_PEERS_PATHS_ADDRESS_BOOK_H

#include "groupmgr/groupmgr.h"
#include "node/host/config/config.h"
#include "node/peers/node_addresses.h"

struct address_book;

/* Load the nodes' extra addresses from DATA/addresses. Blocks. `config` is borrowed. */
struct address_book *address_book_open(const struct config *config);
void address_book_close(struct address_book *b);

/* Copy from the cluster state `c` the nodes' addresses in the networks that node `self` is on.
 * Returns whether the addresses have changed. */
bool address_book_update(struct address_book *b, const struct cluster *c, uint32_t self);
/* Get the lowest node id above `after` that has an extra address; 0: none. */
uint32_t address_book_next_node_id(const struct address_book *b, uint32_t after);
/* Get all addresses of node `id`, whose configured HOST:PORT is `configured`; that may be NULL. */
void address_book_get(const struct address_book *b, uint32_t id, const char *configured,
                      struct node_addresses *ret);

/* If the primary network is down at startup, detecting this node's address fails (`has_failed`), or
 * finds one in another network. Then set config->reached to the address saved by the last run, and
 * return true. */
bool address_book_restore_own_address(const struct address_book *b, struct config *config,
                                      bool has_failed);

#endif
