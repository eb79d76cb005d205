/* Connections of the simulation, as their files share them. */
#ifndef HOLDFAST_SIM_SOCKET_H
#define HOLDFAST_SIM_SOCKET_H

#include "net/rpc/rpc.h"
#include "net/tls/tls.h"
#include "tests/sim/sim.h"

/* One end of a connection. Kept until the history is over. */
struct rpc_conn {
    struct process *owner;
    struct rpc_conn *other;
    const struct rpc_handlers *handlers;
    void *data, *user;
    bool closing; /* closed() is planned or was called. */
    bool is_local;
    struct tls_peer tls; /* All zero: plain. */
    uint64_t arrival_ns; /* Of the last frame that was sent. */
    struct frame *waiting, **waiting_tail;
    uint64_t waiting_since_ns;
    unsigned tries; /* To send what waits. */
    unsigned user_timeout_ms;
    uint64_t last_id;
    unsigned unanswered; /* Requests of the other side. */
    struct call *calls;
    struct rpc_server *server;
    struct rpc_conn *next;
};

struct rpc_server {
    struct process *owner;
    struct address address;
    const struct rpc_handlers *handlers;
    void (*accepted)(struct rpc_conn *c, void *data);
    void *data;
    bool closed;
    struct key_id key; /* None: it speaks no TLS. */
    struct rpc_server *next;
};

/* rpc.c. The other end is the caller's to set. */
struct rpc_conn *conn_new(struct process *owner, const struct rpc_handlers *handlers, void *data,
                          unsigned user_timeout_ms);
void server_conns_close(struct rpc_server *s);
/* tls.c: `dialled` shows `key`, and `accepted` the key of its server. */
void tls_shake_hands(struct rpc_conn *dialled, const struct key_id *key, struct rpc_conn *accepted);
/* rpc_connect.c */
void servers_of_process_close(struct process *p);
void servers_release(void);
/* Let a firewall drop the new connections from one machine to another, or allow all again. */
void dials_block(uint32_t from, uint32_t to);
void dials_allow(void);
bool dials_are_blocked(void);
/* udp.c */
void udp_sockets_release(void);

#endif
