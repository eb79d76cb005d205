/* COMPAT(level 2): a dialled connection that raft_uv writes to: wire 1 of transport.h.
 *
 * raft_uv asks for a stream when it has none, and keeps its messages until it is answered. Here it
 * is given messages only while there is a stream for it, and its request waits until there is one.
 * So raft_uv never dials itself, and the peer may come back with either wire. Loop thread. */
#ifndef HOLDFAST_CONSENSUS_TRANSPORT_WIRE1_OUTBOUND_H
#define HOLDFAST_CONSENSUS_TRANSPORT_WIRE1_OUTBOUND_H

#include "consensus/transport/transport.h"
#include "consensus/transport/wire1_socket.h"

/* A wire 1 connection to a peer. To initialize, zero the struct and set `config` and `id`. */
struct wire1_outbound {
    const struct transport_config *config;
    uint32_t id;
    bool is_open;
    struct wire1_socket socket;
    uv_stream_t *spare;            /* The connected stream, owned until raft_uv takes it. */
    struct raft_uv_connect *asked; /* raft_uv's request for a stream; NULL: none. */
    bool may_hold;                 /* raft_uv may be holding unsent messages from libraft. */
};

void wire1_outbound_open(struct wire1_outbound *l, uv_stream_t *stream); /* Takes `stream`. */
/* Pass a message to raft_uv, which must have an open stream. `req` may be NULL. Returns false if
 * raft_uv has not taken it, and will not answer `req`. */
bool wire1_outbound_send(struct wire1_outbound *l, const struct raft_message *m,
                         struct raft_io_send *req);
/* Record raft_uv's request for a stream to the peer, and close its former, broken stream. */
void wire1_outbound_request_stream(struct wire1_outbound *l, struct raft_uv_connect *req);
/* Hand raft_uv the stream that it has requested, if any. Do not call it from inside raft_uv. */
void wire1_outbound_deliver_stream(struct wire1_outbound *l);
bool wire1_raft_waits_for_stream(const struct wire1_outbound *l);
/* Fail raft_uv's request for a stream, and make it drop its unsent messages, so that libraft can
 * free their log entries (hazard pinned-entries). Do not call this from inside raft_uv. */
void wire1_outbound_fail_request(struct wire1_outbound *l);
void wire1_outbound_disconnect(struct wire1_outbound *l);
/* Close the stream, and cancel raft_uv's request: raft_uv is closing. */
void wire1_outbound_close(struct wire1_outbound *l);

#endif
