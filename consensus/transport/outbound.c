/* All that raft sends to one peer: the messages that wait, the connection, and the snapshot that is
 * on its way.
 *
 * Invariant: messages leave in the order in which raft sent them, since a heartbeat that overtakes
 * entries is rejected. Only a snapshot is overtaken: see unanchor(). */
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/invariant.h"
#include "base/memory.h"
#include "consensus/transport/handshake.h"
#include "consensus/transport/inflight.h"
#include "consensus/transport/private.h"
#include "consensus/transport/snapshot_send.h"
#include "consensus/transport/wire1_outbound.h"
#include "net/rpc/rpc.h"
#include "net/tls/tls.h"

/* With this much unwritten in the connection, further messages wait here, where they are not
 * copied. That also bounds what one loop iteration encodes and encrypts. */
#define UNWRITTEN_BYTES_MAX ((size_t)512 << 10)

enum { LOOK_AGAIN_MS = 1 };

struct outlet {
    struct transport *transport;
    uint32_t id;
    char *address; /* Owned. The newest that raft has named; NULL: none. */
    struct send_queue outbox;
    struct channel *coming;  /* Being made. */
    struct channel *serving; /* Wire 2, */
    struct rpc_conn *conn;   /* and its connection. */
    struct wire1_outbound loan;     /* COMPAT(level 2): wire 1. */
    struct snapshot_chunks *pieces; /* The snapshot on its way, */
    struct letter snapshot;  /* and its message. */
    struct inflight underway;
    uint64_t dial_due_ms;
    uv_timer_t timer;
    struct outlet *next;
};

static void go_on(struct outlet *o);

static uint64_t now_of(const struct outlet *o)
{
    return uv_now(o->transport->config.loop);
}

static void on_timer(uv_timer_t *timer)
{
    go_on(timer->data);
}

/* Have go_on() called from the loop. It sets the timer again for whatever is left to do. */
static void go_on_in(struct outlet *o, uint64_t ms)
{
    uv_timer_start(&o->timer, on_timer, ms, 0);
}

/* ------------------------------------------------------------------ snapshots */

static void snapshot_end(struct outlet *o)
{
    if (o->pieces == NULL)
        return;
    snapshot_chunks_cancel(o->pieces);
    o->pieces = NULL;
    receipts_add(&o->transport->receipts, o->snapshot.req);
}

static void on_snapshot_done(uint32_t code, void *data)
{
    struct outlet *o = data;

    snapshot_end(o);
    if (code == ERROR_TIMEOUT)
        rpc_close(o->conn); /* Then the follower frees its part, too. */
}

/* libraft sends a snapshot again after 5 s, or a newer one. Beginning again each time, a slow link
 * would never carry a whole one. Only a snapshot of a former term is of no use. */
static void snapshot_begin(struct outlet *o, const struct letter *l)
{
    if (o->pieces != NULL &&
        o->snapshot.message.install_snapshot.term >= l->message.install_snapshot.term) {
        receipts_add(&o->transport->receipts, l->req);
        return;
    }
    snapshot_end(o);
    o->snapshot = *l;
    o->pieces = snapshot_chunks_send(o->conn, &l->message, on_snapshot_done, o);
}

/* A leader anchors its heartbeats at the snapshot that it sends. The follower would reject one that
 * overtakes the snapshot; libraft takes that for the end of the transfer, and reads the snapshot
 * again (progress.c, progressMaybeDecrement). A heartbeat at index 0 is always accepted, and proves
 * nothing but that both nodes live. */
static void unanchor(struct raft_append_entries *heartbeat)
{
    heartbeat->prev_log_index = 0;
    heartbeat->prev_log_term = 0;
    heartbeat->leader_commit = 0;
}

/* -------------------------------------------------------------------- sending */

static bool has_room(const struct outlet *o)
{
    return o->loan.is_open || (o->conn != NULL && rpc_conn_waiting(o->conn) < UNWRITTEN_BYTES_MAX);
}

static void post(struct outlet *o, struct letter *l)
{
    struct transport *t = o->transport;
    struct raft_message *m = &l->message;

    INVARIANT(has_room(o));
    if (o->loan.is_open) {
        if (!wire1_outbound_send(&o->loan, m, l->req))
            receipts_add(&t->receipts, l->req);
        return;
    }
    if (m->type == RAFT_INSTALL_SNAPSHOT) {
        snapshot_begin(o, l);
        return;
    }
    if (o->pieces != NULL && m->type == RAFT_APPEND_ENTRIES && m->append_entries.n_entries == 0 &&
        m->append_entries.term == o->snapshot.message.install_snapshot.term)
        unanchor(&m->append_entries);
    bytes_clear(&t->encoded);
    wire_write(m, &t->encoded);
    rpc_notify(o->conn, "raft.message", &t->encoded);
    receipts_add(&t->receipts, l->req);
}

/* ---------------------------------------------------------------- connections */

static bool is_connected(const struct outlet *o)
{
    return o->conn != NULL || o->loan.is_open;
}

static const struct tls_peer *peer_of(const struct outlet *o)
{
    return o->conn != NULL ? rpc_conn_tls(o->conn) : NULL;
}

/* Return whether the connection shows another key than the node would dial with now. */
static bool is_outdated(const struct outlet *o)
{
    const struct transport_config *c = &o->transport->config;
    const struct tls_key *key = c->key_for != NULL ? c->key_for(o->id, c->data) : NULL;
    const struct tls_peer *peer = peer_of(o);

    return key != NULL && (peer == NULL || !key_id_equal(&peer->own, tls_key_id(key)));
}

static void disconnect(struct outlet *o, bool gently)
{
    snapshot_end(o);
    if (o->serving != NULL)
        channel_close(o->serving, gently);
    o->serving = NULL;
    o->conn = NULL;
    o->underway = (struct inflight){0};
    wire1_outbound_end(&o->loan);
}

static void dial_failed(struct outlet *o)
{
    const struct transport_config *c = &o->transport->config;
    uint64_t now = now_of(o);

    o->dial_due_ms = now + c->retry_ms;
    if (!is_connected(o))
        send_queue_thin(&o->outbox, now > c->user_timeout_ms ? now - c->user_timeout_ms : 0);
}

static void on_ready(struct rpc_conn *conn, void *data)
{
    struct outlet *o = data;

    INVARIANT(o->coming != NULL);
    disconnect(o, true);
    o->serving = o->coming;
    o->coming = NULL;
    o->conn = conn;
    go_on(o);
}

static void judge(struct outlet *o)
{
    if (is_connected(o) &&
        handshake_key_fault(&o->transport->config, o->id, peer_of(o), NULL) != NULL)
        disconnect(o, false);
}

static void on_gone(struct channel *c, uv_stream_t *stream, void *data)
{
    struct outlet *o = data;

    INVARIANT(c == o->serving || c == o->coming);
    if (c == o->serving) {
        o->serving = NULL;
        disconnect(o, false);
        /* The entries that wait follow a gap now. The peer would reject them all before it gets
         * the missing ones, so on a slow link that breaks again and again it would get none. */
        send_queue_thin(&o->outbox, 0);
    } else if (stream == NULL) {
        o->coming = NULL;
        dial_failed(o);
    } else {
        o->coming = NULL;
        disconnect(o, true);
        wire1_outbound_open(&o->loan, stream);
        judge(o); /* Detaching takes a loop iteration. */
    }
    go_on(o);
}

static void dial_if_due(struct outlet *o)
{
    static const struct channel_events events = {.ready = on_ready, .gone = on_gone};
    uint64_t now = now_of(o);

    if (now >= o->dial_due_ms) {
        o->dial_due_ms = now + o->transport->config.retry_ms; /* Also if it breaks at once. */
        o->coming = channel_open(o->transport, o->id, o->address, &events, o);
        if (o->coming != NULL)
            return;
        dial_failed(o);
    }
    go_on_in(o, o->dial_due_ms - now);
}

/* Do all that can be done now. Never called from inside raft_uv. */
static void go_on(struct outlet *o)
{
    struct letter l;

    while (has_room(o) && send_queue_take(&o->outbox, &l))
        post(o, &l);
    wire1_outbound_answer(&o->loan);
    if (o->coming == NULL &&
        (is_connected(o) ? is_outdated(o)
                         : o->outbox.count > 0 || wire1_outbound_is_awaited(&o->loan)))
        dial_if_due(o);
    if (o->coming == NULL && wire1_outbound_is_awaited(&o->loan))
        wire1_outbound_disappoint(&o->loan);
    if (o->conn != NULL && o->outbox.count > 0)
        go_on_in(o, LOOK_AGAIN_MS);
}

/* ------------------------------------------------------------------ the calls */

struct outlet *outlet_of(struct transport *t, uint32_t id)
{
    struct outlet *o = t->outlets;

    while (o != NULL && o->id != id)
        o = o->next;
    if (o != NULL)
        return o;
    o = xcalloc(1, sizeof *o);
    o->transport = t;
    o->id = id;
    o->outbox.receipts = &t->receipts;
    o->loan = (struct wire1_outbound){.config = &t->config, .id = id};
    uv_timer_init(t->config.loop, &o->timer);
    o->timer.data = o;
    o->next = t->outlets;
    t->outlets = o;
    return o;
}

void outlet_send(struct outlet *o, const struct raft_message *m, struct raft_io_send *req)
{
    struct letter l = {.message = *m, .req = req};
    bool must_wait = o->outbox.count > 0 || !has_room(o);

    if (o->address == NULL || strcmp(o->address, m->server_address) != 0) {
        free(o->address);
        o->address = xstrdup(m->server_address);
    }
    if (m->type == RAFT_APPEND_ENTRIES && o->conn != NULL &&
        !inflight_trim(&o->underway, &l.message.append_entries, must_wait)) {
        receipts_add(&o->transport->receipts, req);
        return;
    }
    if (!must_wait) {
        post(o, &l);
        return;
    }
    send_queue_put(&o->outbox, &l.message, req, now_of(o));
    if (o->outbox.count == 1)
        go_on_in(o, 0);
}

void outlet_ask(struct outlet *o, struct raft_uv_connect *req)
{
    wire1_outbound_ask(&o->loan, req);
    go_on_in(o, 0);
}

void outlets_hurry(struct transport *t, uint32_t id)
{
    struct outlet *o = outlet_of(t, id);

    if (is_connected(o))
        return;
    o->dial_due_ms = 0;
    go_on_in(o, 0);
}

void transport_redial(struct transport *t, uint32_t id)
{
    if (t->closing)
        return;
    struct outlet *o = outlet_of(t, id);

    disconnect(o, false);
    if (o->coming != NULL)
        channel_close(o->coming, false);
    o->coming = NULL;
    outlets_hurry(t, id);
}

void outlets_judge(struct transport *t)
{
    for (struct outlet *o = t->outlets; o != NULL; o = o->next) {
        judge(o);
        o->dial_due_ms = 0; /* The cause of the last failed dial may be gone. */
        go_on_in(o, 0);
    }
}

void outlets_close(struct transport *t)
{
    for (struct outlet *o = t->outlets; o != NULL; o = o->next) {
        if (o->conn != NULL)
            rpc_flush(o->conn); /* A leader's last word may be that another is to take over. */
        disconnect(o, false);
        if (o->coming != NULL)
            channel_close(o->coming, false);
        o->coming = NULL;
        wire1_outbound_close(&o->loan);
        send_queue_thin(&o->outbox, UINT64_MAX);
        transport_close_timer(t, &o->timer);
    }
}

void outlets_free(struct transport *t)
{
    while (t->outlets != NULL) {
        struct outlet *o = t->outlets;
        t->outlets = o->next;
        free(o->address);
        free(o);
    }
}
