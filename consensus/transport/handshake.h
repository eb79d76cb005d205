/* The handshake of two nodes before raft may use a connection, and the reasons for a refusal.
 *
 *   raft.connect {cluster, id, address, disk, to, to_disk, epoch, founders, origin, mark, vouchers,
 *                 wire}  ->  {id, disk, origin, mark, vouchers, wire}
 *
 * No I/O; the callbacks of transport_config are asked. Loop thread only. */
#ifndef HOLDFAST_CONSENSUS_TRANSPORT_HANDSHAKE_H
#define HOLDFAST_CONSENSUS_TRANSPORT_HANDSHAKE_H

#include "consensus/transport/transport.h"

/* The calling node, as it describes itself. `address` is borrowed from the call. */
struct handshake_caller {
    uint32_t id;
    const char *address;
};

/* Add the pairs of the call, or of the answer to `call`, to an open map. */
void handshake_write_call(const struct transport_config *c, uint32_t to, struct sink *s);
void handshake_write_answer(const struct transport_config *c, const struct value *call,
                            struct sink *s);
/* Return whether the sender of this call or answer knows protocol version 2 (`wire`). */
bool handshake_keeps_rpc(const struct value *handshake);

/* Check a call; `peer` is NULL for a plain connection. Returns 0, or an error code with
 * *ret_fault. `caller` is filled as far as the call could be read. */
uint32_t handshake_check_call(const struct transport_config *c, const struct tls_peer *peer,
                              const struct value *params, struct handshake_caller *caller,
                              const char **ret_fault);
/* Get what is wrong with the answer of node `to`, or NULL: another node may have answered. */
const char *handshake_answer_fault(const struct transport_config *c, uint32_t to,
                                   const struct tls_peer *peer, const struct value *result);
/* Get why `peer` is refused as node `id`, or NULL. `handshake` is its call or answer, or NULL. */
const char *handshake_key_fault(const struct transport_config *c, uint32_t id,
                                const struct tls_peer *peer, const struct value *handshake);

#endif
