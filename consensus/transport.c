#include "consensus/transport.h"

#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "consensus/handshake.h"
#include "consensus/lent_socket.h"
#include "net/rpc.h"

enum { REFUSALS_LOGGED_EVERY_MS = 10000 };

struct transport {
    struct raft_uv_transport raft; /* `data` belongs to raft_uv. */
    struct transport_config config;
    raft_uv_accept_cb accept; /* NULL until raft listens. */
    struct attempt *attempts; /* Connections being made. */
    struct incoming *incoming;
    struct lent *lent;
    raft_uv_transport_close_cb close_cb;
    bool closing;
    uv_async_t *closer; /* Reports the end from the loop, never from inside close. */
    uint64_t refusal_logged_ms;
};

/* A connection that raft_uv has, or had. */
struct lent {
    uint32_t id;
    struct lent_socket socket;
    struct lent *next;
};

void transport_judge(struct transport *t)
{
    for (struct lent **at = &t->lent, *l; (l = *at) != NULL;) {
        if (t->closing || handshake_key_fault(&t->config, l->id, NULL, NULL) != NULL)
            lent_socket_end(&l->socket);
        if (lent_socket_is_open(&l->socket)) {
            at = &l->next;
        } else {
            *at = l->next;
            free(l);
        }
    }
}

static void lend(struct transport *t, uint32_t id, uv_stream_t *stream)
{
    struct lent *l = xcalloc(1, sizeof *l);

    *l = (struct lent){.id = id, .socket = lent_socket_of(stream), .next = t->lent};
    t->lent = l;
    transport_judge(t);
}

static struct transport *transport_of(struct raft_uv_transport *t)
{
    return t->impl;
}

static int transport_init(struct raft_uv_transport *t, raft_id id, const char *address)
{
    (void)t;
    (void)id;
    (void)address;
    return 0;
}

static int transport_listen(struct raft_uv_transport *t, raft_uv_accept_cb cb)
{
    transport_of(t)->accept = cb;
    return 0;
}

/* ------------------------------------------------------------------ dialling */

/* A connection being made: dial, call raft.connect, detach. */
struct attempt {
    struct transport *transport;
    struct raft_uv_connect *req;
    uint32_t to;
    struct rpc_dial *dial;
    struct rpc_conn *conn;
    struct attempt *next;
};

static void finish_closing(struct transport *t);

/* End an attempt: answer raft, once, and free it. `stream` NULL: it failed. */
static void attempt_end(struct attempt *a, uv_stream_t *stream)
{
    struct transport *t = a->transport;
    struct raft_uv_connect *req = a->req;

    for (struct attempt **at = &t->attempts; *at != NULL; at = &(*at)->next) {
        if (*at == a) {
            *at = a->next;
            break;
        }
    }
    if (stream != NULL)
        lend(t, a->to, stream);
    free(a);
    if (t->closing && stream != NULL) {
        uv_close((uv_handle_t *)stream, (uv_close_cb)free);
        stream = NULL;
    }
    int status = stream != NULL ? 0 : t->closing ? RAFT_CANCELED : RAFT_NOCONNECTION;
    req->cb(req, (struct uv_stream_s *)stream, status);
    finish_closing(t);
}

static void attempt_detached(uv_stream_t *stream, void *data)
{
    attempt_end(data, stream);
}

static void log_refusal(struct transport *t, uint32_t id, const char *direction, const char *where,
                        const char *why)
{
    uint64_t now = uv_now(t->config.loop);

    /* libraft tries again ten times a second. */
    if (t->refusal_logged_ms != 0 && now - t->refusal_logged_ms < REFUSALS_LOGGED_EVERY_MS)
        return;
    t->refusal_logged_ms = now;
    log_warn("raft", "connection %s node %u refused %s: %s", direction, id, where, why);
}

static void attempt_answered(uint32_t code, const char *message, const struct value *result,
                             void *data)
{
    struct attempt *a = data;

    if (code == 0) {
        const char *fault = handshake_answer_fault(&a->transport->config, a->to, NULL, result);
        if (fault == NULL) {
            struct rpc_conn *conn = a->conn;
            a->conn = NULL;
            rpc_detach(conn, attempt_detached, a);
            return;
        }
        log_refusal(a->transport, a->to, "to", "by this node", fault);
    } else if (code == ERROR_ACCESS_DENIED || code == ERROR_CLUSTER_NODE_NOT_MEMBER) {
        log_refusal(a->transport, a->to, "to", "by that node", message);
    }
    if (code == ERROR_CLUSTER_NODE_NOT_MEMBER && a->transport->config.outlived != NULL)
        a->transport->config.outlived(message, a->transport->config.data);
    rpc_close(a->conn); /* No effect if the connection has ended. */
    attempt_end(a, NULL);
}

static void attempt_dialed(struct rpc_conn *conn, uint32_t code, void *data)
{
    struct attempt *a = data;
    const struct transport_config *c = &a->transport->config;
    struct bytes params = BYTES_INIT;

    a->dial = NULL;
    if (code != 0) {
        attempt_end(a, NULL);
        return;
    }
    a->conn = conn;
    handshake_write_call(c, a->to, &params);
    rpc_call(conn, "raft.connect", &params, c->connect_timeout_ms, attempt_answered, a);
    bytes_release(&params);
}

static int transport_connect(struct raft_uv_transport *raft, struct raft_uv_connect *req,
                             raft_id id, const char *address, raft_uv_connect_cb cb)
{
    static const struct rpc_handlers none;
    struct transport *t = transport_of(raft);
    struct address to;

    req->cb = cb;
    if (t->config.address_of != NULL)
        address = t->config.address_of((uint32_t)id, address, t->config.data);
    if (address == NULL || address_parse(address, 0, &to) != 0)
        return RAFT_NOCONNECTION;
    struct attempt *a = xcalloc(1, sizeof *a);
    a->transport = t;
    a->req = req;
    a->to = (uint32_t)id;
    a->next = t->attempts;
    t->attempts = a;
    struct rpc_dial_options options = {
        .handlers = &none,
        .data = a,
        .connect_timeout_ms = t->config.connect_timeout_ms,
        .lookup_timeout_ms = RPC_LOOKUP_PATIENT_MS,
        .user_timeout_ms = t->config.user_timeout_ms,
    };
    a->dial = rpc_dial(t->config.loop, &to, &options, attempt_dialed);
    return 0;
}

/* ----------------------------------------------------------------- accepting */

struct incoming {
    struct transport *transport;
    uint32_t id;
    char *address; /* Owned. */
    struct incoming *next;
};

static void incoming_detached(uv_stream_t *stream, void *data)
{
    struct incoming *in = data;
    struct transport *t = in->transport;

    for (struct incoming **at = &t->incoming; *at != NULL; at = &(*at)->next) {
        if (*at == in) {
            *at = in->next;
            break;
        }
    }
    if (stream != NULL)
        lend(t, in->id, stream);
    if (stream != NULL && t->closing)
        uv_close((uv_handle_t *)stream, (uv_close_cb)free);
    else if (stream != NULL)
        t->accept(&t->raft, in->id, in->address, (struct uv_stream_s *)stream);
    free(in->address);
    free(in);
    finish_closing(t);
}

void transport_accept(struct transport *t, struct rpc_conn *conn, struct rpc_request *request,
                      const struct value *params)
{
    struct bytes result = BYTES_INIT;
    struct handshake_caller caller = {0};

    if (t->closing || t->accept == NULL) {
        rpc_reply_error(request, ERROR_NOT_READY, NULL);
        rpc_close_after_writes(conn);
        return;
    }
    const char *fault = NULL;
    uint32_t code = handshake_judge_call(&t->config, NULL, params, &caller, &fault);
    if (code != 0) {
        log_refusal(t, caller.id, "from", "by this node", fault);
        rpc_reply_error(request, code, fault);
        rpc_close_after_writes(conn);
        return;
    }
    struct incoming *in = xcalloc(1, sizeof *in);
    in->transport = t;
    in->id = caller.id;
    in->address = xstrdup(caller.address);
    in->next = t->incoming;
    t->incoming = in;
    handshake_write_answer(&t->config, &result);
    rpc_reply(request, &result);
    bytes_release(&result);
    rpc_detach(conn, incoming_detached, in);
}

/* ------------------------------------------------------- opening and closing */

static void closer_closed(uv_handle_t *handle)
{
    struct transport *t = handle->data;
    raft_uv_transport_close_cb cb = t->close_cb;

    free(handle);
    t->closer = NULL;
    t->close_cb = NULL;
    cb(&t->raft);
}

/* Report the end to raft once nothing is left that could call it. */
static void finish_closing(struct transport *t)
{
    if (!t->closing || t->attempts != NULL || t->incoming != NULL || t->closer == NULL ||
        uv_is_closing((uv_handle_t *)t->closer))
        return;
    uv_close((uv_handle_t *)t->closer, closer_closed);
}

static void transport_close(struct raft_uv_transport *raft, raft_uv_transport_close_cb cb)
{
    struct transport *t = transport_of(raft);
    struct attempt *next;

    assert(!t->closing);
    t->closing = true;
    transport_judge(t);
    t->close_cb = cb;
    t->closer = xcalloc(1, sizeof *t->closer);
    uv_async_init(t->config.loop, t->closer, NULL);
    t->closer->data = t;
    /* Attempts that have called raft.connect end when their connection is closed. */
    for (struct attempt *a = t->attempts; a != NULL; a = next) {
        next = a->next;
        if (a->dial != NULL) {
            rpc_dial_cancel(a->dial);
            attempt_end(a, NULL);
        } else if (a->conn != NULL) {
            rpc_close(a->conn);
        }
    }
    finish_closing(t);
}

struct transport *transport_open(const struct transport_config *config)
{
    struct transport *t = xcalloc(1, sizeof *t);

    t->config = *config;
    t->raft.version = 1;
    t->raft.impl = t;
    t->raft.init = transport_init;
    t->raft.listen = transport_listen;
    t->raft.connect = transport_connect;
    t->raft.close = transport_close;
    return t;
}

struct raft_uv_transport *transport_raft(struct transport *t)
{
    return &t->raft;
}

void transport_free(struct transport *t)
{
    free(t);
}
