/* The inside of net/rpc/rpc.h: one struct rpc_conn, worked on by
 *
 *   rpc_conn.c    from a stream to closed(); detaching; the timer
 *   rpc_read.c    bytes to messages to handlers
 *   rpc_write.c   the output queue and the end of the loop's turn
 *   tls.c     TLS between the socket and those two
 *   rpc_call.c    calls of this side, their answers and time-outs
 *   rpc_request.c requests of the peer and this side's replies
 *   rpc_server.c  accepting; rpc_listen.c makes the sockets
 *   rpc_dial.c    connecting
 *   rpc_gate*.c   when an accepted connection is served, and its limits
 *
 * A connection is freed only by the close callback of its last handle, so whatever a handler does
 * to it, `c` stays valid until control is back in the loop. After each call of a handler only
 * `c->state` must be read again. */
#ifndef HOLDFAST_NET_RPC_RPC_PRIVATE_H
#define HOLDFAST_NET_RPC_RPC_PRIVATE_H

#include "net/msgpack.h"
#include "net/rpc/gate.h"
#include "net/rpc/rpc.h"
#include "net/tls/session.h"

enum rpc_state {
    RPC_OPEN,      /* Frames are read and dispatched. */
    RPC_DRAINING,  /* rpc_close_after_writes(): input is thrown away. */
    RPC_DETACHING, /* rpc_detach(): nothing is read, output is being written. */
    RPC_DETACHED,  /* All handles except the stream are closing. */
    RPC_ENDED,     /* All handles are closing. */
    RPC_STATE_COUNT,
};

enum {
    /* When a connection is closed or detached, the peer has RPC_DRAIN_MS to read the queued output.
     * After a close, it then has RPC_LINGER_MS to close its own side. */
    RPC_DRAIN_MS = 5000,
    RPC_LINGER_MS = 1000,
};

struct call; /* rpc_call.c */

struct rpc_request {
    struct rpc_conn *conn; /* NULL once the connection has ended. */
    uint64_t id;
    size_t frame_len;
    struct rpc_share *share; /* Counts the request after its connection has ended; or NULL. */
    void (*answered)(uint32_t code, void *data); /* May be NULL. */
    void *answered_data;
    struct rpc_request *prev, *next;
};

enum rpc_tls_phase {
    RPC_PLAIN,
    RPC_UNDECIDED, /* Accepted by a server with a key; the first byte has not arrived. */
    RPC_SHAKING,
    RPC_SECURE,
};

/* Output stays in `out` while the phase is RPC_UNDECIDED or RPC_SHAKING. */
struct rpc_tls {
    enum rpc_tls_phase phase;
    const struct tls_engine *engine;
    struct tls_key *offer; /* RPC_UNDECIDED: the server's key, held. */
    struct tls_session *session;
    struct bytes wire;            /* Encrypted, not yet given to the kernel. */
    size_t sealed;                /* Bytes at the start of `out` that have been encrypted. */
    bool finished, peer_finished; /* This side, or the peer, has said that it sends no more. */
    void (*shaken)(struct rpc_conn *c, void *data);
};

/* A connection's place in a gate. */
struct rpc_slot {
    struct rpc_gate *gate;   /* NULL: none, or the connection has ended. */
    struct rpc_share *share; /* NULL if `gate` is, and for a peer. */
    enum rpc_rank rank;
    struct rpc_conn *prev, *next, *ready_prev, *ready_next; /* In the share's lists. */
    struct rpc_work *works;
    bool queued;
    bool readable;     /* The poll has said so, and the socket has not been read since. */
    bool greeted;      /* The first bytes have been looked at. */
    bool spoke;        /* A whole message has arrived. */
    bool kept;         /* See rpc_gate_add_subscriber(). */
    unsigned services; /* Counts the first few reads. */
    /* This connection's part of the share's sums. */
    unsigned requests;
    size_t request_bytes, held_bytes;
    /* For how long each limit of time has been running. */
    unsigned message_ms, unauthorized_ms, unread_ms, idle_ms;
    size_t unwritten; /* Of the write under way, at the last sweep. */
};

struct rpc_conn {
    uv_loop_t *loop;
    uv_stream_t *stream; /* Owned; a block of its own, so that it can be handed out. */
    uv_idle_t idle;      /* Idle and check run only while there is work for the end of the turn. */
    uv_check_t check;
    uv_timer_t timer;
    unsigned handles_open;

    enum rpc_state state;
    uint32_t code; /* Why the connection ended. */
    const struct rpc_handlers *handlers;
    void *data;
    void *user;
    struct rpc_limits limits; /* With the defaults filled in. */
    char *peer;
    long uid, pid;
    uint32_t *gids;
    unsigned gid_count;
    bool local;
    struct rpc_tls tls;
    struct rpc_slot slot;

    struct rpc_server *server; /* NULL if dialled, ended or detached. */
    struct rpc_conn *prev, *next;

    struct bytes in;
    struct msgpack_scan scan; /* Scan of the frame at the start of `in`. */
    bool wants_arrays;        /* The peer has sent a request whose params were an array. */
    bool dispatching;
    bool has_backlog; /* `in` may hold whole frames. */
    struct rpc_request *requests;
    unsigned in_flight;
    size_t request_bytes; /* Frames of the requests in flight. */

    struct bytes out;     /* Queued, not yet given to the kernel. */
    struct bytes writing; /* Given to libuv; empty when no write is under way. */
    uv_write_t write;
    bool turn_pending;
    bool finished_writing; /* RPC_DRAINING: our side of the stream is shut. */

    struct call *calls; /* By id. */
    uint32_t call_id;
    uint64_t calls_given_up; /* Timed out; their answers may still come. */

    uint64_t timer_due_ms; /* When the timer is due, 0 if it is not set. */
    uint64_t deadline_ms;  /* Limit to send a first frame, or to drain; 0: none. */
    uint64_t calls_due_ms; /* Not later than the first time-out; 0: none. */

    void (*detached)(uv_stream_t *stream, void *data);
    void *detached_data;
};

/* ------------------------------------------------------------- rpc_conn.c */

/* Make a connection over a connected stream from rpc_stream_alloc(). The connection owns the
 * stream. Reading begins at once. */
struct rpc_conn *rpc_conn_new(uv_loop_t *loop, uv_stream_t *stream, const struct rpc_limits *limits,
                              const struct rpc_handlers *handlers, void *data);
/* Allocate a block that fits a uv_tcp_t or a uv_pipe_t. */
uv_stream_t *rpc_stream_alloc(void);
/* End the connection. May be called from anywhere, and does nothing once it has ended. */
void rpc_end(struct rpc_conn *c, uint32_t code);
/* The peer broke a rule: log it and end. */
void rpc_fault(struct rpc_conn *c, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Like rpc_fault(), for a peer that has passed a limit; the literal `topic` names the limit. */
void rpc_drop(struct rpc_conn *c, const char *topic, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Go on with draining or detaching: all output has been written. */
void rpc_drained(struct rpc_conn *c);
/* Set the timer to the earliest of the deadlines. */
void rpc_timer_update(struct rpc_conn *c);
/* Take the connection off its server's list. */
void rpc_server_forget(struct rpc_conn *c);

/* ------------------------------------------------------------- rpc_read.c */

void rpc_read_start(struct rpc_conn *c);
/* Read what the socket has, once, and dispatch it. */
void rpc_read_now(struct rpc_conn *c);
/* Dispatch the whole frames in `c->in`, as far as the limit allows. */
void rpc_dispatch(struct rpc_conn *c);
bool rpc_is_stalled(const struct rpc_conn *c);

/* ------------------------------------------------------------ rpc_write.c */

/* Get the buffer to append a message to; then call rpc_out_queued(). NULL if the connection takes
 * no more output. */
struct bytes *rpc_out(struct rpc_conn *c);
void rpc_out_queued(struct rpc_conn *c);
/* Have on_iteration_end() of rpc_write.c run in this turn of the loop, before the loop blocks. */
void rpc_turn_schedule(struct rpc_conn *c);
void rpc_turn_init(struct rpc_conn *c);
/* Give the queued output to the kernel, or its next piece. */
void rpc_write_out(struct rpc_conn *c);

/* ------------------------------------------------------------ rpc_gate*.c */

/* A server calls the first before its `accepted` callback, and the second after it. */
void rpc_start_limiting_connection(struct rpc_conn *c, struct rpc_gate *g);
void rpc_enforce_connection_limit(struct rpc_conn *c);
void rpc_stop_limiting_connection(struct rpc_conn *c);
/* Let a request count in its share until it is answered, although its connection ends. Otherwise a
 * caller could leave any number of requests behind. */
void rpc_track_orphaned_request(struct rpc_conn *c, struct rpc_request *r);
void rpc_release_orphaned_request(struct rpc_request *r);
void rpc_gate_finish_deferred_work(struct rpc_conn *c);
/* Calls that also take a connection without a share. */
void rpc_reclassify_connection(struct rpc_conn *c);
bool rpc_time_slice_remains(const struct rpc_conn *c);
size_t rpc_frame_bytes_max(const struct rpc_conn *c);
/* Bring the share's sums up to date. May end any connection of the gate. */
void rpc_update_quota_usage(struct rpc_conn *c);
/* Calls that need a share. */
void rpc_queue_readable_connection(struct rpc_conn *c);
void rpc_queue_connection_for_service(struct rpc_conn *c);
bool rpc_quota_pauses_reading(const struct rpc_conn *c);
void rpc_report_dropped_connection(struct rpc_conn *c, const char *topic, const char *reason);

/* -------------------------------------------------------------- tls.c */

/* Let the first byte of an accepted connection decide whether it speaks TLS. */
void rpc_offer_optional_tls(struct rpc_conn *c, struct tls_key *key);
/* Begin a client's handshake. `shaken` is called at its end, before any message is dispatched. */
void rpc_tls_begin(struct rpc_conn *c, struct tls_key *key,
                   void (*shaken)(struct rpc_conn *c, void *data));
/* Take `len` bytes that were read to the end of `c->in`, and leave there what they mean. */
void rpc_tls_handle_received_bytes(struct rpc_conn *c, size_t len);
/* Encrypt a piece of `c->out` into `c->tls.wire`. */
void rpc_tls_encrypt(struct rpc_conn *c);
/* Return whether this side has begun a handshake, and the peer has not sent a byte. */
bool rpc_tls_peer_sent_nothing(const struct rpc_conn *c);
void rpc_tls_release(struct rpc_conn *c);

/* ------------------------------------------------------------- rpc_call.c */

/* Handle a response. Returns NULL, or what is wrong with it. */
const char *rpc_call_answered(struct rpc_conn *c, const struct value *message);
void rpc_calls_expire(struct rpc_conn *c);
/* Answer all calls with ERROR_CONNECTION_ABORTED; new calls that the callbacks make stay
 * pending. */
void rpc_calls_abort(struct rpc_conn *c);

/* ---------------------------------------------------------- rpc_request.c */

void rpc_request_arrived(struct rpc_conn *c, const struct value *message, size_t frame_len);
/* Separate the peer's requests from a connection that ends. Replies to them are dropped. */
void rpc_requests_orphan(struct rpc_conn *c);

/* ----------------------------------------------------------- rpc_listen.c */

enum { RPC_LISTENERS_MAX = 8 };

struct rpc_listening {
    int fds[RPC_LISTENERS_MAX];
    unsigned count;
    uint16_t port;
    char *path; /* Path of a Unix socket, owned, with the file's identity. */
    dev_t device;
    ino_t inode;
};

/* Open non-blocking listening sockets on all addresses that `address` means; `l` is
 * written only on success. */
[[nodiscard]] uint32_t rpc_listen(const struct address *address, mode_t mode,
                                  struct rpc_listening *l);
/* Remove the Unix socket's file if it is still ours. The caller closes the sockets. */
void rpc_listening_release(struct rpc_listening *l);

[[nodiscard]] uint32_t rpc_error_from_uv(int rc);

#endif
