/* Long-running HTTP requests: event streams, and handlers that wait (clients/web/http/http.h). */
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "clients/web/http/connection_limits.h"
#include "clients/web/http/memory_limit.h"
#include "clients/web/http/private.h"

enum {
    BLOCK_BYTES = 4096,
    /* Keepalive interval: only a write detects a lost client, and proxies close idle streams. */
    SILENCE_MS = 15000,
    /* An event stream's lifetime. The browser then reconnects, and its login is rechecked. */
    STREAM_MS_MAX = 10 * 60 * 1000,
    SESSION_CHECK_MS = 1000,
};

struct stream {
    struct http_source source;
    struct connection_slot *slot;
    struct bytes unsent;
    uint64_t end_ms;
    bool over;
    const struct web *web;
    struct http_session session;
    uint64_t check_ms; /* When the session is checked next. */
};

static bool login_session_has_ended(struct stream *s)
{
    if (s->session.holds == NULL || clock_boot_ms() < s->check_ms)
        return false;
    s->check_ms = clock_boot_ms() + SESSION_CHECK_MS;
    return !s->session.holds(s->web, &s->session.id);
}

static ssize_t stream_read(void *user, uint64_t, char *buffer, size_t size)
{
    struct stream *s = user;
    uint64_t keepalive_ms = clock_boot_ms() + SILENCE_MS;

    while (s->unsent.len == 0) {
        if (s->over || clock_boot_ms() > s->end_ms || connection_slot_is_closed(s->slot) ||
            login_session_has_ended(s))
            return MHD_CONTENT_READER_END_OF_STREAM;
        s->over = !s->source.next(s->source.state, &s->unsent);
        if (s->unsent.len == 0 && clock_boot_ms() > keepalive_ms)
            bytes_printf(&s->unsent, ":\n\n");
    }
    size_t len = s->unsent.len < size ? s->unsent.len : size;
    memcpy(buffer, s->unsent.data, len);
    bytes_consume(&s->unsent, len);
    return (ssize_t)len;
}

static void stream_free(void *user)
{
    struct stream *s = user;

    s->source.release(s->source.state);
    bytes_release(&s->unsent);
    free(s);
}

void http_answer_with_stream(struct exchange *x, struct http_source source)
{
    struct request *r = exchange_to_request(x);
    struct stream *s = xmalloc(sizeof *s);

    *s = (struct stream){.source = source,
                         .slot = r->slot,
                         .end_ms = x->is_rpc ? UINT64_MAX : clock_boot_ms() + STREAM_MS_MAX,
                         .web = x->web,
                         .session = x->session,
                         .check_ms = clock_boot_ms() + SESSION_CHECK_MS};
    if (connection_slot_set_state(r->slot, CONNECTION_SLOT_STREAMING))
        r->stream = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES, stream_read, s,
                                                      stream_free);
    if (r->stream == NULL) {
        stream_free(s);
        http_add_header(x, "Connection", "close");
        http_problem(x, 503, RPC_S_SERVER_TOO_BUSY,
                     "too many streams are open: at most %d, and %d from one address", STREAMS_MAX,
                     STREAMS_PER_PEER_MAX);
        return;
    }
    http_add_header(x, "X-Accel-Buffering", "no"); /* Makes nginx pass each event on at once. */
    http_answer(x, 200, x->is_rpc ? HTTP_MSGPACK : "text/event-stream", NULL, 0);
}

bool http_try_begin_long_poll(struct exchange *x)
{
    struct connection_slot *slot = exchange_to_request(x)->slot;

    memory_limit_unreserve();
    if (!connection_slot_is_closed(slot) &&
        connection_slot_set_state(slot, CONNECTION_SLOT_AWAITING))
        return true;
    http_problem(x, 503, RPC_S_SERVER_TOO_BUSY,
                 "too many requests are waiting: at most %d, and %d from one address", WAITERS_MAX,
                 WAITERS_PER_PEER_MAX);
    return false;
}

bool http_client_has_gone(struct exchange *x)
{
    return connection_slot_is_closed(exchange_to_request(x)->slot);
}
