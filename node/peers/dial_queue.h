/* Staggers the first connections to other nodes, unless something needs them at once.
 *
 * Each node keeps a connection to every other one, for reports. When 64 nodes start together, that
 * takes 4,032 handshakes. All at once, they would delay the few that elections and leases need,
 * until those time out and are begun again. The pause after a handshake is a multiple of its
 * duration, so the queue slows down when the machines are busy. Loop thread. */
#ifndef HOLDFAST_NODE_PEERS_DIAL_QUEUE_H
#define HOLDFAST_NODE_PEERS_DIAL_QUEUE_H

#include <stdint.h>

struct peers;
struct rpc_conn;

/* Like peers_get(), but only queue the first connection to a node, and begin no second attempt
 * beside a slow one. peers_get() still connects to such a node at once. */
struct rpc_conn *peers_get_or_queue_connection(struct peers *p, uint32_t id);
bool peer_connection_is_queued(struct peers *p, uint32_t id);

#endif
