/* Shares one loop among the connections that servers have accepted, so that no caller can keep the
 * loop from its other work, or take the memory that others need.
 *
 * The gate is this scheduler. Its owner gives each connection a rank (priority class) and a share:
 * the quota of all connections of one identity. Other nodes (peers) bypass the gate: the loop
 * serves them as soon as it polls them. All other connections are served after the poll, share by
 * share, for a limited time.
 *
 * Invariants:
 * - Time. Between two polls, the gate works for at most twice RPC_GATE_TURN_US, and the calls or
 *   handshakes that were under way when that time ended. Shares of one rank get equal time.
 *   Unauthorized clients together get a quarter of the loop's time, even if it is idle. A share
 *   with many calls gets a quarter while a client with few calls is busy.
 * - Slots. At most `connections_max` connections are not peers'. Callers with permissions never
 *   take all of these slots, and an unauthorized client is dropped for a newer connection. So a
 *   peer or the local administrator always gets in.
 * - Memory. The buffers of a share, and of all shares together, have a limit.
 *
 * Loop thread. */
#ifndef HOLDFAST_NET_RPC_GATE_H
#define HOLDFAST_NET_RPC_GATE_H

#include "net/rpc/rpc.h"

struct rpc_gate;

enum { RPC_GATE_TURN_US = 4000 };

enum rpc_rank {
    RPC_RANK_UNAUTHORIZED, /* Unidentified, or without permissions. The initial rank. */
    RPC_RANK_CLIENT,
    RPC_RANK_LOCAL, /* The local administrator, for whom connection slots are reserved. */
    RPC_RANK_PEER,
};

struct rpc_gate_limits {
    /* Connection limit. All clients may use three quarters of it, and one identity half. */
    unsigned connections_max;
    /* When one identity's connections reach one of these three limits, reading pauses; nothing is
     * refused. Each connection may always have one small request in progress. */
    unsigned share_requests_max;    /* Requests received and not answered. */
    size_t share_request_bytes_max; /* Total size of those requests. */
    size_t share_unread_bytes_max;  /* Buffered bytes; pauses only clients that do not read. */
    /* If buffers exceed one of these three limits, the connection that uses most is closed. */
    size_t share_bytes_max, clients_bytes_max, unauthorized_bytes_max;
    size_t unauthorized_frame_bytes_max;
    unsigned message_ms; /* Timeout for the first message, and for the rest of a partial one. */
    unsigned unauthorized_ms; /* An unauthorized client's time limit, from its first message. */
    unsigned unread_ms;       /* Timeout for a client that reads none of its pending output. */
    unsigned idle_ms; /* Timeout for a connection without requests; subscribers are exempt. */
};

struct rpc_gate_config {
    uv_loop_t *loop;
    struct rpc_gate_limits limits; /* Every limit must be above 0. */
    /* The RPC methods with which a cluster node (peer) begins a connection without TLS; ends with
     * NULL. With TLS, a peer says so in its handshake. An unauthorized client that claims to be a
     * peer gets a quota of its own, so that its handshake does not wait behind those of clients. If
     * a peer has come from the same host before, that quota is also served before all others. */
    const char *const *peer_methods;
    /* Authorizes a connection by calling rpc_set_connection_class(). Called once the credentials of
     * `c` are known, and again around each of its messages. */
    void (*judge)(struct rpc_conn *c, void *data);
    /* Called, instead of logging, when `c` is closed for a fault or a limit. `topic` is one of a
     * few literals, for counting. */
    void (*dropped)(struct rpc_conn *c, const char *topic, const char *reason, void *data);
    /* Called when memory can go back to the system: when the connections hold megabytes less than
     * they did a moment ago, and when hundreds have come and gone. May be NULL. */
    void (*relieved)(void *data);
    void *data;
};

struct rpc_gate *rpc_gate_open(const struct rpc_gate_config *config);
/* Close the connection scheduler, after all its servers. `g` is freed in a later loop iteration. */
void rpc_gate_close(struct rpc_gate *g);
/* Apply the limits and fair scheduling of `g` to the connections that `s` accepts from now on. */
void rpc_server_set_gate(struct rpc_server *s, struct rpc_gate *g);

/* Set the priority class of connection `c`. `share` names a client's quota group; an unauthorized
 * client uses its host's. A peer stays a peer. Returns false if no client slot is free. */
bool rpc_set_connection_class(struct rpc_conn *c, enum rpc_rank rank, const char *share);
/* Mark `c` as an event subscriber, which has no idle timeout. Returns false, and changes nothing,
 * if its identity already has `share_max` subscribers. */
bool rpc_gate_add_subscriber(struct rpc_conn *c, unsigned share_max);

/* Call `work` once, within the CPU quota of the client that sent `r`. Use this for a delayed reply:
 * otherwise all such replies would be built in one loop iteration. `work` runs at once if the
 * connection has no quota. It also runs if the connection closes meanwhile. */
void rpc_defer_work_within_quota(struct rpc_request *r, void (*work)(void *data), void *data);

#endif
