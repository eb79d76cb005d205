/* Shares one loop among the connections that servers have accepted, so that no caller can keep the
 * loop from its other work, or take the memory that others need.
 *
 * The gate's owner gives each connection a rank and the name of a share: all connections of one
 * identity have one share. Other nodes (peers) bypass the gate: the loop serves them as soon as it
 * polls them. All other connections are served after the poll, share by share, for a limited time.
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
    RPC_RANK_UNAUTHORIZED, /* Not known yet, or without permissions. Every connection begins so. */
    RPC_RANK_CLIENT,
    RPC_RANK_LOCAL, /* A client for which capacity is kept: the machine's administrator. */
    RPC_RANK_PEER,
};

struct rpc_gate_limits {
    /* Clients may take three quarters of the connections, and one share half of them. */
    unsigned connections_max;
    /* A share at one of these three limits is not read from; nothing is refused. A connection may
     * always have one small request under way, so that it never waits for another connection. */
    unsigned share_requests_max;    /* Requests received and not answered. */
    size_t share_request_bytes_max; /* Total size of those requests. */
    size_t share_unread_bytes_max;  /* Buffers; pauses only connections whose socket is full. */
    /* Beyond one of these three limits for buffers, the connection that holds most is closed. */
    size_t share_bytes_max, clients_bytes_max, unauthorized_bytes_max;
    size_t unauthorized_frame_bytes_max;
    unsigned message_ms;  /* To send the first message, or the rest of one that was begun. */
    unsigned unauthorized_ms; /* An unauthorized client's time limit, from its first message. */
    unsigned unread_ms;   /* To take any byte of the output that waits. */
    unsigned idle_ms; /* Without a message or a request under way. See rpc_gate_add_subscriber(). */
};

struct rpc_gate_config {
    uv_loop_t *loop;
    struct rpc_gate_limits limits; /* None may be 0. */
    /* The first request of a plain peer has one of these methods; ends with NULL. A TLS peer says
     * in its handshake that it is one. An unauthorized client that claims to be a peer gets a share
     * of its own, so that its handshake does not wait behind those of clients. If a peer has come
     * from the same host before, that share is also served before all others. */
    const char *const *peer_methods;
    /* Called once the credentials of `c` are known, and again around each of its messages. May call
     * rpc_gate_rank(). */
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
/* Call it after rpc_server_close() of the gate's servers. `g` is freed once the loop has run. */
void rpc_gate_close(struct rpc_gate *g);
/* Let the connections that `s` accepts from now on go through `g`. */
void rpc_server_set_gate(struct rpc_server *s, struct rpc_gate *g);

/* Give `c` a rank. `share` names a client's share; an unauthorized client uses that of its host. A
 * peer stays a peer. Returns false, and changes nothing, if no slot is free for a client. */
bool rpc_gate_rank(struct rpc_conn *c, enum rpc_rank rank, const char *share);
/* Count `c` as a subscriber to events, which may be idle for any time. Returns false, and changes
 * nothing, if its share has `share_max` others. */
bool rpc_gate_add_subscriber(struct rpc_conn *c, unsigned share_max);

/* Call `work` once, in the time of the share that `r` came from. Use it to make an answer that has
 * waited for something: otherwise all such answers would be made in one loop iteration. `work` runs
 * at once if there is no gate. It also runs if the connection closes meanwhile. */
void rpc_gate_defer(struct rpc_request *r, void (*work)(void *data), void *data);

#endif
