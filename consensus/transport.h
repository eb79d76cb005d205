/* raft's connections, made through net/rpc.h.
 *
 * libraft's own TCP transport takes only IPv4 literals in the version that
 * Debian 12 has, trusts whoever connects, reads an address of unbounded length,
 * and has no time-outs: after a silent partition it goes on only when TCP's
 * back-off lets it (up to 120 s). Here a connection begins as an RPC connection
 * on the node's one port, with the call
 *
 *   raft.connect {cluster, id, address, disk, to, epoch, founders, origin, mark}
 *                  ->  {id, disk, origin, mark}
 *
 * in which each side learns the other's identity and may refuse it; only then
 * is the socket handed to libraft. Host names, IPv6, connect and write time-outs
 * (TCP_USER_TIMEOUT) are those of rpc_dial(). Loop thread only. */
#ifndef HOLDFAST_CONSENSUS_TRANSPORT_H
#define HOLDFAST_CONSENSUS_TRANSPORT_H

#include <raft.h>
#include <raft/uv.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/value.h"

struct transport;
struct rpc_conn;
struct rpc_request;
struct tls_key;
struct tls_peer;

struct transport_config {
    uv_loop_t *loop;
    const char *cluster; /* These three are borrowed until transport_free(). */
    const char *address;
    const char *disk;
    uint32_t id;
    uint32_t epoch;    /* Nodes of another epoch are refused, in both directions. */
    uint64_t founders; /* See founders.h; 0: none. */
    unsigned connect_timeout_ms;
    unsigned user_timeout_ms;
    const char *(*refuse_peer)(uint32_t id, const char *disk, void *data);
    uint64_t (*origin)(void *data); /* See founders.h. NULL: none. */
    /* See consensus_callbacks for these three. NULL: no marks. */
    const char *(*mark)(void *data);
    const char *(*refuse_mark)(uint32_t id, const char *mark, void *data);
    void (*outlived)(const char *message, void *data);
    /* See consensus_callbacks for these three, too. NULL: no keys. */
    struct tls_key *(*key_for)(uint32_t id, void *data);
    const struct bytes *(*vouchers)(void *data);
    const char *(*refuse_key)(uint32_t id, const struct tls_peer *peer,
                              const struct value *vouchers, void *data);
    /* Get where to dial server `id`, whose address in raft's configuration is `known`. This node's
     * own configuration may lack the server: a leader that was added later needs answers, too.
     * NULL: dial `known`. */
    const char *(*address_of)(uint32_t id, const char *known, void *data);
    void *data;
};

struct transport *transport_open(const struct transport_config *config);
/* Get the transport for raft_uv_init(). */
struct raft_uv_transport *transport_raft(struct transport *t);
/* Call it after raft has closed the transport. */
void transport_free(struct transport *t); /* NULL is fine. */

void transport_accept(struct transport *t, struct rpc_conn *conn, struct rpc_request *request,
                      const struct value *params);
/* See consensus_judge_connections(). */
void transport_judge(struct transport *t);

#endif
