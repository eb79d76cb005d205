/* Shared by the source files of the transport; see transport.h.
 *
 *   transport.c   what raft_uv and consensus.c call; opening and closing
 *   channel.c     one dialled connection, from dialling to its end
 *   outbound.c      all that goes to one peer
 *   inbound.c       one accepted connection
 *
 * A channel or an inlet that is given up belongs to its connection, and is freed with that. So the
 * transport closes without waiting for any peer. */
#ifndef HOLDFAST_CONSENSUS_TRANSPORT_PRIVATE_H
#define HOLDFAST_CONSENSUS_TRANSPORT_PRIVATE_H

#include "consensus/transport/send_queue.h"
#include "consensus/transport/snapshot_receive.h"
#include "consensus/transport/transport.h"

struct transport {
    struct raft_uv_transport raft; /* `data` belongs to raft_uv. */
    struct transport_config config;
    raft_uv_accept_cb accept; /* NULL until raft listens. */
    struct outlet *outlets;
    struct inlet *inlets; /* Newest first. */
    struct snapshot_receive assembly;
    struct receipts receipts;
    struct bytes encoded; /* Buffer for the message that is being sent. */
    raft_uv_transport_close_cb close_cb;
    bool closing;
    uv_timer_t closer;     /* Reports the end from the loop, never from inside close. */
    unsigned handles_open; /* Counted once closing has begun. */
    uint64_t refusal_logged_ms;
};

/* Log that the connection "to" or "from" node `id` was refused, once in a while. */
void transport_log_refusal(struct transport *t, uint32_t id, const char *direction,
                           const char *where, const char *why);
/* Close `timer`, and report the transport's closure if it was the last. */
void transport_close_timer(struct transport *t, uv_timer_t *timer);

/* ------------------------------------------------------------------ channel.c */

struct channel;

/* A channel's callbacks. Each is called from the loop. */
struct channel_events {
    void (*ready)(struct rpc_conn *conn, void *data); /* Wire 2. */
    /* The channel is gone. `stream` is the caller's, for wire 1; NULL: failed or broken. */
    void (*gone)(struct channel *c, uv_stream_t *stream, void *data);
};

/* Dial node `id`, and call raft.connect. Returns NULL if the node has no address. */
struct channel *channel_open(struct transport *t, uint32_t id, const char *known_address,
                             const struct channel_events *events, void *data);
/* Give a channel up; no event follows. `gently`: the peer gets what was sent, if it reads. */
void channel_close(struct channel *c, bool gently);

/* ------------------------------------------------------------------- outbound.c */

/* Get the outlet to node `id`; make it if there is none. It lives as long as the transport. */
struct outlet *outlet_of(struct transport *t, uint32_t id);
void outlet_send(struct outlet *o, const struct raft_message *m, struct raft_io_send *req);
/* Note that raft_uv asks for a stream. */
void outlet_ask(struct outlet *o, struct raft_uv_connect *req);
/* Note that node `id` has connected: it is worth dialling at once. */
void outlets_hurry(struct transport *t, uint32_t id);
void outlets_judge(struct transport *t);
void outlets_close(struct transport *t);
void outlets_free(struct transport *t);

/* -------------------------------------------------------------------- inbound.c */

/* Take `conn` over, whose raft.connect has been answered. */
void inlet_open(struct transport *t, struct rpc_conn *conn, uint32_t id, const char *address,
                bool is_detached);
void inlets_judge(struct transport *t);
void inlets_close(struct transport *t);

#endif
