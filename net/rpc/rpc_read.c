#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "base/error.h"
#include "base/log/log.h"
#include "net/rpc/rpc_private.h"

#define READ_SIZE ((size_t)16 << 10)
#define READ_SIZE_MAX ((size_t)64 << 10)
#define READ_ROOM_MIN ((size_t)4 << 10)

/* Decoding cannot be interrupted, and costs time and memory for each value, even for one of a
 * single byte. This many take about 10 ms. The limit holds for callers, not for peers. */
enum { CALLER_VALUES_MAX = 128 << 10 };

static void read_ended(struct rpc_conn *c, int rc);

bool rpc_is_stalled(const struct rpc_conn *c)
{
    return c->in_flight >= c->limits.in_flight_max ||
           (c->slot.share != NULL && rpc_quota_pauses_reading(c));
}

/* --------------------------------------------------------------- messages */

/* Some clients send a method's name as bytes. The decoder ends those with a NUL, too. */
static bool is_name(const struct value *v)
{
    return (v->type == VALUE_STR || v->type == VALUE_BIN) && memchr(v->str, '\0', v->len) == NULL;
}

static bool is_params(const struct value *v)
{
    return v->type == VALUE_MAP || v->type == VALUE_ARRAY || v->type == VALUE_NIL;
}

static const char *request_dispatch(struct rpc_conn *c, const struct value *message, size_t len)
{
    const struct value *items = message->items;

    if (message->len != 4 || items[1].type != VALUE_UINT || !is_name(&items[2]))
        return "a request must be [0, id, method, params]";
    if (!is_params(&items[3]))
        return "the params of a request must be a map, an array or nil";
    c->wants_arrays |= items[3].type == VALUE_ARRAY;
    rpc_request_arrived(c, message, len);
    return NULL;
}

static const char *notification_dispatch(struct rpc_conn *c, const struct value *message)
{
    const struct value *items = message->items;

    if (message->len != 3 || !is_name(&items[1]))
        return "a notification must be [2, method, params]";
    if (!is_params(&items[2]))
        return "the params of a notification must be a map, an array or nil";
    if (c->handlers->notification != NULL)
        c->handlers->notification(c, items[1].str, &items[2], c->data);
    return NULL;
}

/* Handle a message. Returns NULL, or what is wrong with it. */
static const char *message_dispatch(struct rpc_conn *c, const struct value *message, size_t len)
{
    if (message->type != VALUE_ARRAY || message->len == 0 || message->items[0].type != VALUE_UINT)
        return "a message must be an array that begins with its kind";
    switch (message->items[0].uint) {
    case 0:
        return request_dispatch(c, message, len);
    case 1:
        return rpc_call_answered(c, message);
    case 2:
        return notification_dispatch(c, message);
    default:
        return "unknown message kind";
    }
}

static void frame_dispatch(struct rpc_conn *c, const uint8_t *frame, size_t len)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value *message;
    const char *wrong = "not MessagePack";

    if (msgpack_read(frame, len, &a, &message) == ERROR_SUCCESS)
        wrong = message_dispatch(c, message, len);
    if (wrong != NULL)
        rpc_fault(c, "sent an invalid message: %s", wrong);
    else if (c->state == RPC_OPEN)
        c->deadline_ms = 0; /* The peer has sent a valid message in time. */
    c->slot.spoke = true;
    c->slot.message_ms = c->slot.idle_ms = 0;
    rpc_reclassify_connection(c);
    rpc_update_quota_usage(c);
}

/* Handle one frame at the start of `data`. Returns its length, or 0 if the
 * frame is not whole yet. */
static size_t frame_take(struct rpc_conn *c, const uint8_t *data, size_t len)
{
    enum msgpack_scan_result result = msgpack_scan(&c->scan, data, len, rpc_frame_bytes_max(c));
    size_t frame_len;

    if (c->slot.share != NULL && c->scan.values > CALLER_VALUES_MAX) {
        rpc_fault(c, "sent a message of more than %d values", CALLER_VALUES_MAX);
        return 0;
    }
    switch (result) {
    case MSGPACK_SCAN_MORE:
        return 0;
    case MSGPACK_SCAN_BAD:
        rpc_fault(c,
                  "sent data that is not MessagePack, exceeds %zu bytes, or nests deeper than %d",
                  rpc_frame_bytes_max(c), MSGPACK_DEPTH_MAX);
        return 0;
    case MSGPACK_SCAN_DONE:
        break;
    }
    frame_len = c->scan.position;
    c->scan = (struct msgpack_scan){0};
    frame_dispatch(c, data, frame_len);
    return frame_len;
}

void rpc_dispatch(struct rpc_conn *c)
{
    size_t start = 0, taken = 1;

    assert(!c->dispatching);
    c->dispatching = true;
    rpc_reclassify_connection(c);
    while (c->state == RPC_OPEN && start < c->in.len && taken > 0 && !rpc_is_stalled(c) &&
           (start == 0 || rpc_time_slice_remains(c))) {
        taken = frame_take(c, c->in.data + start, c->in.len - start);
        start += taken;
    }
    c->dispatching = false;
    c->has_backlog = start < c->in.len && taken > 0;

    if (c->state == RPC_DETACHING && start < c->in.len)
        rpc_fault(c, "sent more data before the handshake finished");
    bytes_consume(&c->in, start);
    /* An idle connection costs no buffer. */
    if (c->in.len == 0)
        bytes_release(&c->in);
    if (c->state != RPC_OPEN)
        return;
    if (rpc_is_stalled(c))
        uv_read_stop(c->stream);
    else if (c->has_backlog)
        rpc_turn_schedule(c);
    else if (c->tls.peer_finished)
        read_ended(c, UV_EOF);
    else
        rpc_read_start(c);
}

/* ----------------------------------------------------------------- reading */

static uv_buf_t read_room(struct rpc_conn *c)
{
    /* The buffer of a large frame grows only with the bytes that have arrived, whatever the
     * frame's header announced. */
    if (c->in.size - c->in.len < READ_ROOM_MIN)
        bytes_reserve(&c->in, READ_SIZE);
    return (uv_buf_t){.base = (char *)c->in.data + c->in.len, .len = c->in.size - c->in.len};
}

/* A connection in a gate gets no buffer. libuv then reads nothing, and reports UV_ENOBUFS. */
static void on_alloc(uv_handle_t *handle, size_t, uv_buf_t *buf)
{
    struct rpc_conn *c = handle->data;

    *buf = c->slot.share != NULL ? uv_buf_init(NULL, 0) : read_room(c);
}

static void read_ended(struct rpc_conn *c, int rc)
{
    if (c->state == RPC_DRAINING)
        rpc_end(c, ERROR_OPERATION_ABORTED);
    else if (rpc_tls_peer_sent_nothing(c))
        rpc_end(c, ERROR_NOT_SUPPORTED); /* A server without TLS takes a handshake for garbage. */
    else if (c->in.len > 0)
        rpc_fault(c, "disconnected in the middle of a message (%s)", uv_err_name(rc));
    else
        rpc_end(c, rc == UV_EOF ? (uint32_t)ERROR_SUCCESS : rpc_error_from_uv(rc));
}

static void read_done(struct rpc_conn *c, ssize_t nread)
{
    if (nread < 0) {
        read_ended(c, (int)nread);
        return;
    }
    /* A draining connection needs only the end of the handshake, so that its output can leave. */
    if (nread == 0 ||
        (c->state == RPC_DRAINING && (c->tls.phase == RPC_PLAIN || c->tls.phase == RPC_SECURE)))
        return;
    rpc_tls_handle_received_bytes(c, (size_t)nread);
    rpc_dispatch(c);
}

static void on_read(uv_stream_t *stream, ssize_t nread, const uv_buf_t *)
{
    struct rpc_conn *c = stream->data;

    if (nread == UV_ENOBUFS && c->slot.share != NULL)
        rpc_queue_readable_connection(c);
    else
        read_done(c, nread);
}

void rpc_read_now(struct rpc_conn *c)
{
    /* Most requests are short, and a large buffer for each would cost more than a copy. */
    __attribute__((uninitialized)) char first[READ_SIZE];
    uv_buf_t room = c->in.size == 0 ? uv_buf_init(first, sizeof first) : read_room(c);
    uv_os_fd_t fd = -1;
    ssize_t n;

    uv_fileno((uv_handle_t *)c->stream, &fd);
    n = recv(fd, room.base, room.len < READ_SIZE_MAX ? room.len : READ_SIZE_MAX, MSG_DONTWAIT);
    if (n > 0 && room.base == first)
        memcpy(bytes_reserve(&c->in, (size_t)n), first, (size_t)n);
    if (n >= 0)
        read_done(c, n > 0 ? n : UV_EOF);
    else if (errno != EAGAIN && errno != EINTR)
        read_done(c, -errno);
}

void rpc_read_start(struct rpc_conn *c)
{
    int rc = uv_read_start(c->stream, on_alloc, on_read);

    if (rc != 0 && rc != UV_EALREADY)
        rpc_end(c, rpc_error_from_uv(rc));
}
