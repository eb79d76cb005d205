/* TLS between a connection's socket and its buffers `in` and `out`. */
#include "base/error.h"
#include "net/rpc/rpc_private.h"

/* Encrypt at most this much at once, so that a large answer does not hold up the loop. */
#define SEAL_BYTES_MAX ((size_t)256 << 10)

void rpc_offer_optional_tls(struct rpc_conn *c, struct tls_key *key)
{
    c->tls.engine = tls_engine_of_key(key);
    c->tls.offer = c->tls.engine->key_hold(key);
    c->tls.phase = RPC_UNDECIDED;
}

static void tls_open(struct rpc_conn *c, struct tls_key *key, enum tls_side side)
{
    c->tls.engine = tls_engine_of_key(key);
    c->tls.session = c->tls.engine->open(key, side);
    c->tls.phase = RPC_SHAKING;
}

static void release_server_key(struct rpc_conn *c)
{
    if (c->tls.offer != NULL)
        c->tls.engine->key_drop(c->tls.offer);
    c->tls.offer = NULL;
}

void rpc_tls_release(struct rpc_conn *c)
{
    release_server_key(c);
    if (c->tls.session != NULL)
        c->tls.engine->close(c->tls.session);
    bytes_release(&c->tls.wire);
}

static void on_handshake_failed(struct rpc_conn *c, enum tls_result result)
{
    uv_buf_t alert = {.base = (char *)c->tls.wire.data, .len = c->tls.wire.len};

    if (alert.len > 0)
        uv_try_write(c->stream, &alert, 1);
    if (result == TLS_FOREIGN)
        rpc_end(c, ERROR_NOT_SUPPORTED);
    else
        rpc_fault(c, "failed the TLS 1.3 handshake (%s)", c->tls.engine->why(c->tls.session));
}

static void tls_decrypt(struct rpc_conn *c)
{
    enum tls_result result = c->tls.engine->read(c->tls.session, &c->in, &c->tls.wire);

    if (result == TLS_FAILED)
        rpc_fault(c, "sent invalid TLS data (%s)", c->tls.engine->why(c->tls.session));
    c->tls.peer_finished = result == TLS_CLOSED;
    if (c->tls.wire.len > 0)
        rpc_out_queued(c);
}

static void continue_handshake(struct rpc_conn *c)
{
    enum tls_result result = c->tls.engine->shake(c->tls.session, &c->tls.wire);

    if (result != TLS_OK && result != TLS_MORE) {
        on_handshake_failed(c, result);
        return;
    }
    rpc_turn_schedule(c);
    if (result == TLS_MORE)
        return;
    c->tls.phase = RPC_SECURE;
    if (c->tls.shaken != NULL)
        c->tls.shaken(c, c->data);
    if (c->state == RPC_OPEN)
        tls_decrypt(c);
}

void rpc_tls_begin(struct rpc_conn *c, struct tls_key *key,
                   void (*shaken)(struct rpc_conn *c, void *data))
{
    if (c->state != RPC_OPEN)
        return;
    c->tls.shaken = shaken;
    tls_open(c, key, TLS_PEER);
    continue_handshake(c);
}

void rpc_tls_handle_received_bytes(struct rpc_conn *c, size_t len)
{
    const uint8_t *data = c->in.data + c->in.len;

    if (c->tls.phase == RPC_UNDECIDED) {
        c->tls.phase = RPC_PLAIN;
        if (data[0] == TLS_FIRST_BYTE)
            tls_open(c, c->tls.offer, TLS_SERVER);
        release_server_key(c);
        rpc_turn_schedule(c); /* Send the output that waited until TLS or plain TCP was detected. */
    }
    if (c->tls.phase == RPC_PLAIN) {
        c->in.len += len;
        return;
    }
    c->tls.engine->feed(c->tls.session, data, len);
    if (c->tls.phase == RPC_SHAKING)
        continue_handshake(c);
    else
        tls_decrypt(c);
}

void rpc_tls_encrypt(struct rpc_conn *c)
{
    struct rpc_tls *t = &c->tls;
    size_t len = c->out.len - t->sealed;

    if (t->phase != RPC_SECURE)
        return;
    if (len > SEAL_BYTES_MAX)
        len = SEAL_BYTES_MAX;
    if (len > 0 && t->engine->write(t->session, c->out.data + t->sealed, len, &t->wire) != TLS_OK) {
        rpc_end(c, ERROR_CONNECTION_ABORTED);
        return;
    }
    t->sealed += len;
    /* Compact the output buffer only when half is encrypted, so each byte moves once at most. */
    if (t->sealed >= c->out.len - t->sealed) {
        bytes_consume(&c->out, t->sealed);
        t->sealed = 0;
    }
    if (c->state == RPC_DRAINING && c->out.len == 0 && !t->finished) {
        t->finished = true;
        t->engine->finish(t->session, &t->wire);
    }
}

bool rpc_tls_peer_sent_nothing(const struct rpc_conn *c)
{
    return c->tls.session != NULL && !c->tls.engine->has_heard(c->tls.session);
}

const struct tls_peer *rpc_conn_tls(const struct rpc_conn *c)
{
    return c->tls.session != NULL ? c->tls.engine->peer(c->tls.session) : NULL;
}
