#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "net/name_cache.h"
#include "net/rpc/rpc_private.h"
#include "net/socket.h"

#define CONNECT_TIMEOUT_MS 2000

/* An attempt is allocated separately from the dial: libuv may use it after the dial is freed. */
struct attempt {
    uv_connect_t request;
    uv_stream_t *stream;   /* Owned, until a connection takes it. */
    struct rpc_dial *dial; /* NULL once the dial needs no result. */
};

struct rpc_dial {
    uv_loop_t *loop;
    struct address address;
    struct rpc_dial_options options;
    struct rpc_limits limits;
    rpc_dialed done;
    uv_timer_t timer;
    bool started;
    uint64_t deadline_ms;
    uint32_t code; /* Error of the last address that failed. */
    struct attempt *attempt;
    struct rpc_conn *shaking; /* Connected, and in its handshake. */
    struct addrinfo *list; /* Owned. */
    struct addrinfo *next; /* To be tried after the present one. */
};

static void on_timer(uv_timer_t *timer);

/* --------------------------------------------------------------------- end */

static void on_attempt_closed(uv_handle_t *handle)
{
    free(handle);
}

static void attempt_drop(struct rpc_dial *d)
{
    struct attempt *attempt = d->attempt;

    if (attempt == NULL)
        return;
    d->attempt = NULL;
    attempt->dial = NULL;
    /* on_connected() is still called, with ECANCELED, and frees the attempt. */
    uv_close((uv_handle_t *)attempt->stream, on_attempt_closed);
}

static void on_dial_closed(uv_handle_t *timer)
{
    struct rpc_dial *d = timer->data;

    if (d->list != NULL)
        freeaddrinfo(d->list);
    if (d->options.key != NULL)
        tls_engine_of_key(d->options.key)->key_drop(d->options.key);
    free(d);
}

static void dial_end(struct rpc_dial *d)
{
    attempt_drop(d);
    if (d->shaking != NULL) {
        d->shaking->data = NULL;
        rpc_close(d->shaking);
        d->shaking = NULL;
    }
    uv_close((uv_handle_t *)&d->timer, on_dial_closed);
}

static void dial_fail(struct rpc_dial *d, uint32_t code)
{
    rpc_dialed done = d->done;
    void *data = d->options.data;

    assert(code != ERROR_SUCCESS);
    dial_end(d);
    done(NULL, code, data);
}

/* Hand the connection over to the caller. */
static void dial_succeed(struct rpc_conn *c, void *dial)
{
    struct rpc_dial *d = dial;

    c->handlers = d->options.handlers;
    c->data = d->options.data;
    d->shaking = NULL;
    dial_end(d);
    d->done(c, ERROR_SUCCESS, c->data); /* `d` lives until its timer has closed. */
}

static void on_closed_while_shaking(struct rpc_conn *, uint32_t code, void *dial)
{
    struct rpc_dial *d = dial;

    if (d == NULL)
        return; /* The dial has ended first. */
    d->shaking = NULL;
    dial_fail(d, code != ERROR_SUCCESS ? code : (uint32_t)ERROR_CONNECTION_ABORTED);
}

/* The attempt has succeeded: its stream becomes a connection. */
static void dial_connected(struct rpc_dial *d, uv_stream_t *stream)
{
    static const struct rpc_handlers while_shaking = {.closed = on_closed_while_shaking};
    struct rpc_conn *c = rpc_conn_new(d->loop, stream, &d->limits, &while_shaking, d);
    uint64_t now = uv_now(d->loop);

    if (d->options.key == NULL) {
        dial_succeed(c, d);
        return;
    }
    d->shaking = c;
    if (d->options.handshake_timeout_ms != 0)
        d->deadline_ms = now + d->options.handshake_timeout_ms;
    uv_timer_start(&d->timer, on_timer, d->deadline_ms > now ? d->deadline_ms - now : 0, 0);
    rpc_tls_begin(c, d->options.key, dial_succeed);
}

void rpc_dial_cancel(struct rpc_dial *d)
{
    dial_end(d);
}

/* ---------------------------------------------------------------- connect */

static void dial_next(struct rpc_dial *d);

static void on_connected(uv_connect_t *request, int status)
{
    struct attempt *attempt = request->data;
    struct rpc_dial *d = attempt->dial;
    uv_stream_t *stream = attempt->stream;
    uv_os_fd_t fd = -1;

    free(attempt);
    if (d == NULL)
        return; /* Dropped: the stream is being closed. */
    d->attempt = NULL;
    if (status == 0) {
        uv_fileno((uv_handle_t *)stream, &fd);
        if (socket_is_self_connected(fd))
            status = UV_ECONNREFUSED;
    }
    if (status != 0) {
        d->code = rpc_error_from_uv(status);
        uv_close((uv_handle_t *)stream, on_attempt_closed);
        dial_next(d);
        return;
    }
    if (!d->address.is_unix)
        socket_tune_tcp(fd, d->options.user_timeout_ms);
    dial_connected(d, stream);
}

static struct attempt *attempt_new(struct rpc_dial *d)
{
    struct attempt *attempt = xcalloc(1, sizeof *attempt);

    attempt->dial = d;
    attempt->request.data = attempt;
    attempt->stream = rpc_stream_alloc();
    return attempt;
}

static void connect_unix(struct rpc_dial *d)
{
    struct socket_path path;
    /* libuv would cut a long path short. */
    uint32_t code = socket_path_open(d->address.host, &path);

    if (code != ERROR_SUCCESS) {
        dial_fail(d, code);
        return;
    }
    d->attempt = attempt_new(d);
    uv_pipe_init(d->loop, (uv_pipe_t *)d->attempt->stream, 0);
    uv_pipe_connect(&d->attempt->request, (uv_pipe_t *)d->attempt->stream, path.name.sun_path,
                    on_connected);
    socket_path_close(&path);
}

/* Start with one address. Returns 0 or libuv's error. */
static int connect_tcp(struct rpc_dial *d, const struct addrinfo *ai)
{
    struct attempt *attempt = attempt_new(d);
    uv_tcp_t *tcp = (uv_tcp_t *)attempt->stream;
    int rc;

    uv_tcp_init(d->loop, tcp);
    rc = uv_tcp_connect(&attempt->request, tcp, ai->ai_addr, on_connected);
    if (rc != 0) {
        uv_close((uv_handle_t *)tcp, on_attempt_closed);
        free(attempt);
        return rc;
    }
    d->attempt = attempt;
    return 0;
}

/* Give each address its share of the time that is left, so that the next address is still tried if
 * one never answers. */
static uint64_t dial_share_ms(const struct rpc_dial *d, const struct addrinfo *rest)
{
    uint64_t now = uv_now(d->loop);
    unsigned count = 0;

    for (; rest != NULL; rest = rest->ai_next)
        count++;
    return d->deadline_ms > now ? (d->deadline_ms - now) / count : 0;
}

static void dial_next(struct rpc_dial *d)
{
    while (d->next != NULL) {
        struct addrinfo *ai = d->next;
        int rc;

        d->next = ai->ai_next;
        rc = connect_tcp(d, ai);
        if (rc == 0) {
            uv_timer_start(&d->timer, on_timer, dial_share_ms(d, ai), 0);
            return;
        }
        d->code = rpc_error_from_uv(rc);
    }
    dial_fail(d, d->code);
}

/* ----------------------------------------------------------------- look up */

static unsigned connect_timeout_ms(const struct rpc_dial *d)
{
    return d->options.connect_timeout_ms != 0 ? d->options.connect_timeout_ms : CONNECT_TIMEOUT_MS;
}

static void dial_limit(struct rpc_dial *d, unsigned ms)
{
    d->deadline_ms = uv_now(d->loop) + ms;
    uv_timer_start(&d->timer, on_timer, ms, 0);
}

static void dial_found(struct rpc_dial *d, struct addrinfo *list)
{
    if (d->options.lookup_timeout_ms != 0)
        dial_limit(d, connect_timeout_ms(d));
    d->list = list;
    d->next = list;
    dial_next(d);
}

static void await_name(uv_timer_t *timer)
{
    struct rpc_dial *d = timer->data;
    bool is_pending = name_cache_is_pending(d->address.host);
    struct addrinfo *list = is_pending ? NULL : name_cache_get(d->address.host, d->address.port);

    if (list != NULL)
        dial_found(d, list);
    else if (!is_pending)
        dial_fail(d, rpc_error_from_uv(UV_EAI_NONAME));
    else if (uv_now(d->loop) >= d->deadline_ms)
        dial_fail(d, ERROR_TIMEOUT);
    else
        uv_timer_start(timer, await_name, NAME_CACHE_POLL_MS, 0);
}

static void dial_look_up(struct rpc_dial *d)
{
    if (d->options.lookup_timeout_ms != 0)
        dial_limit(d, d->options.lookup_timeout_ms);
    name_cache_refresh(d->address.host);
    await_name(&d->timer);
}

/* ------------------------------------------------------------------- timer */

static void dial_start(struct rpc_dial *d)
{
    d->started = true;
    dial_limit(d, connect_timeout_ms(d));
    if (d->address.is_unix)
        connect_unix(d);
    else
        dial_look_up(d);
}

static void on_timer(uv_timer_t *timer)
{
    struct rpc_dial *d = timer->data;

    if (!d->started) {
        dial_start(d);
        return;
    }
    d->code = ERROR_TIMEOUT;
    attempt_drop(d);
    if (d->shaking == NULL && uv_now(d->loop) < d->deadline_ms)
        dial_next(d);
    else
        dial_fail(d, ERROR_TIMEOUT);
}

/* Everything begins in the first timer callback, so that nothing can fail and call `done` before
 * this function has returned. */
struct rpc_dial *rpc_dial(uv_loop_t *loop, const struct address *address,
                          const struct rpc_dial_options *options, rpc_dialed done)
{
    struct rpc_dial *d = xcalloc(1, sizeof *d);

    d->loop = loop;
    d->address = *address;
    d->options = *options;
    if (options->limits != NULL)
        d->limits = *options->limits;
    d->options.limits = NULL;
    if (options->key != NULL)
        tls_engine_of_key(options->key)->key_hold(options->key);
    d->done = done;
    uv_timer_init(loop, &d->timer);
    d->timer.data = d;
    uv_timer_start(&d->timer, on_timer, 0, 0);
    return d;
}
