/* The server side of datagrams.h: UDP listeners, TCP fallback and statistics. Loop thread.
 *
 *   peer.datagram      {kind, payload, blocked} -> {kind, payload}: a message and its answer;
 *                      `blocked` says that the caller's UDP packets get no answer
 *   peer.datagram_key  {share} -> {share, number, cookie}: see net/datagram/packet.h */
#ifndef HOLDFAST_NODE_PEERS_DATAGRAMS_SERVE_H
#define HOLDFAST_NODE_PEERS_DATAGRAMS_SERVE_H

#include "net/rpc/rpc.h"
#include "node/peers/datagrams.h"

/* Receive UDP at the addresses and the port of `server`. A port that is taken is logged, and is
 * tried again whenever a node asks for a key. */
void datagrams_listen(struct datagrams *d, const struct rpc_server *server);
/* Like datagrams_listen(), for a numeric address that this machine does not have yet. */
void datagrams_listen_on_absent_address(struct datagrams *d, const struct address *address);

void datagrams_handle_tcp_fallback(struct datagrams *d, struct rpc_request *r, uint32_t from,
                                   const struct value *params);
void datagrams_answer_key_request(struct datagrams *d, struct rpc_request *r, uint32_t from,
                                  const struct value *params);

/* Return whether node `id` has for seconds answered over TCP, but not by UDP. For this node's own
 * id: whether another node has reported that about this node. */
bool udp_to_node_is_blocked(const struct datagrams *d, uint32_t id);

/* Messages and answers that have arrived since the daemon started. */
struct datagram_counts {
    uint64_t udp, tcp;
    uint64_t rejected; /* Malformed, forged, repeated, or of an unknown or refused key. */
};
struct datagram_counts datagrams_get_counters(const struct datagrams *d);

#endif
