/* Accepts with uv_poll instead of uv_listen: when descriptors run out, libuv accepts the waiting
 * connections, closes them, and does not report it. With uv_poll they stay in the backlog until
 * there is room. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/os/path_watch.h"
#include "net/housekeeping.h"
#include "net/rpc/rpc_private.h"
#include "net/rpc/server_address.h"

enum {
    ACCEPT_BATCH = 64, /* After so many, let the loop do other work. */
    ACCEPT_BATCH_GATED = 8,
    ACCEPT_PAUSE_MS = 100,
    COMPLAINT_MS = 1000,
    FILE_CHECK_MS = 500,
};

struct rpc_server {
    uv_loop_t *loop;
    const struct rpc_handlers *handlers;
    void (*accepted)(struct rpc_conn *c, void *data);
    void *data;
    struct rpc_limits limits;
    struct tls_key *key;   /* Held; NULL: connections are plain. */
    struct rpc_gate *gate; /* NULL: none. */
    struct rpc_listening listening;
    uv_poll_t polls[RPC_LISTENERS_MAX];
    uv_timer_t pause;
    struct path_watch file; /* Of a Unix socket. */
    mode_t file_mode;
    uv_timer_t file_check;
    unsigned handles_open;
    bool closing;
    uint64_t complaint_due_ms; /* Log no complaint before this time: one line a second. */
    struct rpc_conn *conns;
};

static void on_acceptable(uv_poll_t *poll, int status, int events);

static void polls_start(struct rpc_server *s)
{
    for (unsigned i = 0; i < s->listening.count; i++)
        uv_poll_start(&s->polls[i], UV_READABLE, on_acceptable);
}

static void on_pause_over(uv_timer_t *timer)
{
    polls_start(timer->data);
}

/* Stop accepting for a while: there is no room for another connection, and those in the backlog
 * would wake the loop again and again. */
static void accept_pause(struct rpc_server *s, int errnum)
{
    uint64_t now = uv_now(s->loop);

    if (now >= s->complaint_due_ms) {
        log_warn("net", "cannot accept connections: %s; will retry", strerror(errnum));
        s->complaint_due_ms = now + COMPLAINT_MS;
    }
    for (unsigned i = 0; i < s->listening.count; i++)
        uv_poll_stop(&s->polls[i]);
    uv_timer_start(&s->pause, on_pause_over, ACCEPT_PAUSE_MS, 0);
}

static void conn_accepted(struct rpc_server *s, int fd)
{
    struct rpc_conn *c = rpc_conn_from_fd(s->loop, fd, &s->limits, s->handlers, s->data);

    if (c->state == RPC_OPEN) {
        c->server = s;
        DL_APPEND(s->conns, c);
        if (s->key != NULL && !c->local)
            rpc_offer_optional_tls(c, s->key);
        if (s->gate != NULL)
            rpc_start_limiting_connection(c, s->gate);
        else
            c->deadline_ms = uv_now(s->loop) + c->limits.idle_ms;
        rpc_timer_update(c);
    }
    if (s->accepted != NULL)
        s->accepted(c, s->data);
    rpc_enforce_connection_limit(c);
}

/* True if an error of accept() concerns only the connection that it was about to return (accept(2)
 * lists the network errors that it passes on). */
static bool accept_may_repeat(int errnum)
{
    switch (errnum) {
    case EINTR:
    case ECONNABORTED:
    case EPERM:
    case EPROTO:
    case ENETDOWN:
    case ENOPROTOOPT:
    case EHOSTDOWN:
    case ENONET:
    case EHOSTUNREACH:
    case ENETUNREACH:
        return true;
    default:
        return false;
    }
}

static void on_acceptable(uv_poll_t *poll, int, int)
{
    struct rpc_server *s = poll->data;
    int listener = s->listening.fds[poll - s->polls];
    int batch = s->gate != NULL ? ACCEPT_BATCH_GATED : ACCEPT_BATCH;

    for (int i = 0; i < batch && !s->closing; i++) {
        int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd >= 0) {
            conn_accepted(s, fd);
        } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
            return;
        } else if (!accept_may_repeat(errno)) {
            accept_pause(s, errno);
            return;
        }
    }
}

void rpc_server_forget(struct rpc_conn *c)
{
    if (c->server == NULL)
        return;
    rpc_stop_limiting_connection(c);
    DL_DELETE(c->server->conns, c);
    c->server = NULL;
}

/* Listen again if the file of a Unix socket has vanished. Open connections stay. */
static void on_file_check(uv_timer_t *timer)
{
    struct rpc_server *s = timer->data;
    struct address address = {.is_unix = true};
    struct rpc_listening again;

    housekeeping_schedule(timer, on_file_check, FILE_CHECK_MS);
    if (!watched_file_has_vanished(&s->file))
        return;
    snprintf(address.host, sizeof address.host, "%s", s->listening.path);
    uint32_t code = rpc_listen(&address, s->file_mode, &again);
    if (code == ERROR_ADDRESS_IN_USE) /* The path belongs to another process now. */
        uv_timer_stop(timer);
    if (code != ERROR_SUCCESS)
        return;
    uv_poll_stop(&s->polls[0]);
    if (dup3(again.fds[0], s->listening.fds[0], O_CLOEXEC) < 0)
        abort(); /* Both descriptors are open. */
    close(again.fds[0]);
    again.fds[0] = s->listening.fds[0];
    free(s->listening.path);
    s->listening = again;
    polls_start(s);
    path_watch_set(&s->file, address.host);
    log_warn("net", "the socket %s has vanished: recreated it", address.host);
}

static void keep_file(struct rpc_server *s, mode_t mode)
{
    uv_timer_init(s->loop, &s->file_check);
    s->file_check.data = s;
    s->file_mode = mode;
    if (s->listening.path == NULL)
        return;
    path_watch_set(&s->file, s->listening.path);
    housekeeping_schedule(&s->file_check, on_file_check, FILE_CHECK_MS);
}

uint32_t rpc_server_open(uv_loop_t *loop, const struct address *address, mode_t mode,
                         const struct rpc_limits *limits, const struct rpc_handlers *handlers,
                         void (*accepted)(struct rpc_conn *c, void *data), void *data,
                         struct rpc_server **ret)
{
    struct rpc_server *s = xcalloc(1, sizeof *s);
    uint32_t code = rpc_listen(address, mode, &s->listening);

    if (code != ERROR_SUCCESS) {
        free(s);
        return code;
    }
    s->loop = loop;
    s->handlers = handlers;
    s->accepted = accepted;
    s->data = data;
    if (limits != NULL)
        s->limits = *limits;
    uv_timer_init(loop, &s->pause);
    s->pause.data = s;
    keep_file(s, mode);
    s->handles_open = 2 + s->listening.count;
    for (unsigned i = 0; i < s->listening.count; i++) {
        int rc = uv_poll_init(loop, &s->polls[i], s->listening.fds[i]);

        assert(rc == 0); /* A listening socket of ours can be polled. */
        (void)rc;
        s->polls[i].data = s;
    }
    polls_start(s);
    *ret = s;
    return ERROR_SUCCESS;
}

uint16_t rpc_server_port(const struct rpc_server *s)
{
    return s->listening.port;
}

bool rpc_server_address(const struct rpc_server *s, unsigned index, struct address *ret)
{
    struct sockaddr_storage name;
    socklen_t len = sizeof name;

    *ret = (struct address){.port = s->listening.port};
    return index < s->listening.count &&
           getsockname(s->listening.fds[index], (struct sockaddr *)&name, &len) == 0 &&
           getnameinfo((struct sockaddr *)&name, len, ret->host, sizeof ret->host, NULL, 0,
                       NI_NUMERICHOST) == 0;
}

void rpc_server_set_gate(struct rpc_server *s, struct rpc_gate *g)
{
    s->gate = g;
}

void rpc_server_set_key(struct rpc_server *s, struct tls_key *key)
{
    if (key != NULL)
        tls_engine_of_key(key)->key_hold(key);
    if (s->key != NULL)
        tls_engine_of_key(s->key)->key_drop(s->key);
    s->key = key;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct rpc_server *s = handle->data;

    if (--s->handles_open == 0)
        free(s);
}

void rpc_server_close(struct rpc_server *s)
{
    struct rpc_conn *c, *next;

    assert(!s->closing);
    s->closing = true;
    rpc_server_set_key(s, NULL);
    rpc_listening_release(&s->listening);
    for (unsigned i = 0; i < s->listening.count; i++) {
        uv_close((uv_handle_t *)&s->polls[i], on_handle_closed);
        close(s->listening.fds[i]); /* uv_close() has stopped the polling. */
    }
    uv_close((uv_handle_t *)&s->pause, on_handle_closed);
    uv_close((uv_handle_t *)&s->file_check, on_handle_closed);
    path_watch_release(&s->file);
    DL_FOREACH_SAFE(s->conns, c, next)
    rpc_close(c);
    assert(s->conns == NULL);
}
