#include "net/client/client.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "net/client/stream.h"
#include "net/msgpack.h"

/* Limit for requests. A node closes the connection on a larger one, and the
 * call would look lost. */
#define NODE_FRAME_MAX ((size_t)4 << 20)
#define CLIENT_NOTIFICATIONS_MAX ((size_t)64 << 20)

struct client {
    struct client_stream *stream; /* Owned. */
    bool broken;                  /* The stream cannot be read any further: no more calls. */
    uint32_t call_id;
    char *peer;
    struct bytes in;
    size_t in_start;            /* Where the frame now being read begins. */
    struct msgpack_scan scan;   /* Scan of that frame. */
    struct bytes notifications; /* Whole frames that came during calls. */
    size_t notifications_start;
    client_meter meter; /* Or NULL. */
    uint32_t meter_code;
    const char *meter_message;
    uint32_t refused; /* The error that the server sent for the last call, or 0. */
    struct reason reason;
};

struct client *client_new(struct client_stream *stream, const struct address *peer)
{
    struct client *c = xcalloc(1, sizeof *c);
    char text[300];

    c->stream = stream;
    c->peer = xstrdup(address_format(peer, text, sizeof text));
    return c;
}

const struct client_stream *client_get_stream(const struct client *c)
{
    return c->stream;
}

void client_set_meter(struct client *c, client_meter meter)
{
    c->meter = meter;
}

void client_interrupt(struct client *c)
{
    client_stream_interrupt(c->stream);
}

void client_close(struct client *c)
{
    if (c == NULL)
        return;
    client_stream_free(c->stream);
    free(c->peer);
    bytes_release(&c->in);
    bytes_release(&c->notifications);
    free(c);
}

/* ------------------------------------------------------------------ frames */

/* Wait for a whole frame. Returns 0 with a frame that is valid until the next call, or an errno;
 * EBADMSG if the bytes are not a frame. */
static int receive_frame(struct client *c, uint64_t deadline_ms, const uint8_t **ret,
                         size_t *ret_len)
{
    for (;;) {
        enum msgpack_scan_result result = MSGPACK_SCAN_MORE;
        int rc;

        if (c->in.len > c->in_start)
            result = msgpack_scan(&c->scan, c->in.data + c->in_start, c->in.len - c->in_start,
                                  CLIENT_FRAME_MAX);
        if (result == MSGPACK_SCAN_BAD)
            return EBADMSG;
        if (c->meter != NULL &&
            (c->meter_code = c->meter(c->in.len - c->in_start, &c->meter_message)) != 0)
            return ECANCELED;
        if (result == MSGPACK_SCAN_DONE) {
            *ret = c->in.data + c->in_start;
            *ret_len = c->scan.position;
            c->in_start += c->scan.position;
            c->scan = (struct msgpack_scan){0};
            return 0;
        }
        bytes_consume(&c->in, c->in_start);
        c->in_start = 0;
        rc = client_stream_receive(c->stream, &c->in, deadline_ms);
        if (rc != 0)
            return rc;
    }
}

/* ---------------------------------------------------------------- messages */

static void call_encode(struct bytes *out, uint32_t id, const char *method,
                        const struct bytes *params)
{
    struct msgpack_sink m;

    msgpack_sink_init(&m, out);
    sink_array(&m.sink, 4);
    sink_uint(&m.sink, 0);
    sink_uint(&m.sink, id);
    sink_str(&m.sink, method);
    if (params == NULL || params->len == 0)
        sink_map(&m.sink, 0);
    else
        bytes_append(out, params->data, params->len);
}

/* True if the frame is an array of three items: only notifications are. */
static bool frame_is_notification(const uint8_t *frame, size_t len)
{
    return frame[0] == 0x93 || (len > 3 && frame[0] == 0xdc && frame[1] == 0 && frame[2] == 3) ||
           (len > 5 && memcmp(frame, "\xdd\0\0\0\3", 5) == 0);
}

/* Keep a notification for client_wait_notification(). */
static int notification_keep(struct client *c, const uint8_t *frame, size_t len)
{
    bytes_consume(&c->notifications, c->notifications_start);
    c->notifications_start = 0;
    if (c->notifications.len + len > CLIENT_NOTIFICATIONS_MAX)
        return ENOBUFS;
    bytes_append(&c->notifications, frame, len);
    return 0;
}

static uint32_t error_decode(struct client *c, const struct value *error, struct arena *a,
                             const char **ret_message)
{
    const struct value *text = value_get(error, "explanation");
    uint32_t code;

    if (text == NULL)
        text = value_get(error, "message");
    if (text != NULL && text->type == VALUE_STR)
        *ret_message = arena_strndup(a, text->str, text->len);
    if (!value_get_u32(error, "code", &code) || code == ERROR_SUCCESS)
        code = ERROR_INTERNAL_ERROR;
    c->refused = code;
    c->reason = reason_read(error, code, *ret_message);
    return code;
}

struct reason client_reason(const struct client *c, uint32_t code)
{
    return c != NULL && c->refused == code ? c->reason : reason_of_error(code, NULL);
}

/* Decode the response to the present call. False if the frame is not that response. */
static bool response_decode(struct client *c, const uint8_t *frame, size_t len, struct arena *a,
                            uint32_t *ret_code, const struct value **ret_result,
                            const char **ret_message)
{
    const struct value *v;

    if (msgpack_read(frame, len, a, &v) != ERROR_SUCCESS || v->type != VALUE_ARRAY || v->len != 4)
        return false;
    if (v->items[0].type != VALUE_UINT || v->items[0].uint != 1 || v->items[1].type != VALUE_UINT ||
        v->items[1].uint != c->call_id)
        return false;
    if (v->items[2].type == VALUE_MAP) {
        *ret_code = error_decode(c, &v->items[2], a, ret_message);
        return true;
    }
    if (v->items[2].type != VALUE_NIL)
        return false;
    *ret_code = ERROR_SUCCESS;
    *ret_result = &v->items[3];
    return true;
}

/* Wait for the response to the present call. Returns 0 with the answer decoded, or an errno. */
static int response_wait(struct client *c, uint64_t deadline_ms, struct arena *a,
                         uint32_t *ret_code, const struct value **ret_result,
                         const char **ret_message)
{
    for (;;) {
        const uint8_t *frame;
        size_t len;
        int rc = receive_frame(c, deadline_ms, &frame, &len);

        if (rc != 0)
            return rc;
        if (!frame_is_notification(frame, len))
            return response_decode(c, frame, len, a, ret_code, ret_result, ret_message) ? 0
                                                                                        : EBADMSG;
        rc = notification_keep(c, frame, len);
        if (rc != 0)
            return rc;
    }
}

/* Mark the connection as broken and describe the error `rc`. */
static uint32_t client_break(struct client *c, int rc, struct arena *a, const char **ret_message)
{
    c->broken = true;
    if (c->meter_code != 0) {
        *ret_message = c->meter_message;
        return c->meter_code;
    }
    *ret_message =
        arena_printf(a, "%s: %s", c->peer, rc == ETIMEDOUT ? "no answer in time" : strerror(rc));
    return rc == ETIMEDOUT ? (uint32_t)ERROR_TIMEOUT : (uint32_t)RPC_S_CALL_FAILED;
}

uint32_t client_call(struct client *c, const char *method, const struct bytes *params,
                     unsigned timeout_ms, struct arena *a, const struct value **ret_result,
                     const char **ret_message)
{
    uint64_t deadline_ms = clock_boot_ms() + timeout_ms;
    const struct value *result = NULL;
    [[gnu::cleanup(bytes_release)]] struct bytes frame = BYTES_INIT;
    const char *message = "";
    const char **message_at = ret_message != NULL ? ret_message : &message;
    uint32_t code = ERROR_SUCCESS;
    int rc = ENOTCONN;

    *message_at = "";
    c->refused = 0;
    if (c->broken)
        return client_break(c, rc, a, message_at);
    call_encode(&frame, ++c->call_id, method, params);
    if (frame.len > NODE_FRAME_MAX) {
        *message_at = "the request exceeds the limit of 4 MiB";
        return ERROR_INVALID_PARAMETER;
    }
    rc = client_stream_send(c->stream, &frame, deadline_ms);
    bytes_release(&frame); /* The wait may be long. */
    if (rc == 0)
        rc = response_wait(c, deadline_ms, a, &code, &result, message_at);
    if (rc != 0)
        return client_break(c, rc, a, message_at);
    if (code == ERROR_SUCCESS && ret_result != NULL)
        *ret_result = result;
    return code;
}

/* ----------------------------------------------------------- notifications */

/* Get the oldest notification kept, or else one that arrives in time. */
static int notification_next(struct client *c, uint64_t deadline_ms, const uint8_t **ret,
                             size_t *ret_len)
{
    struct msgpack_scan scan = {0};
    size_t start = c->notifications_start;
    enum msgpack_scan_result result;

    if (start == c->notifications.len) {
        int rc = receive_frame(c, deadline_ms, ret, ret_len);

        return rc == 0 && !frame_is_notification(*ret, *ret_len) ? EBADMSG : rc;
    }
    result = msgpack_scan(&scan, c->notifications.data + start, c->notifications.len - start,
                          CLIENT_FRAME_MAX);
    assert(result == MSGPACK_SCAN_DONE);
    *ret = c->notifications.data + start;
    *ret_len = scan.position;
    c->notifications_start += scan.position;
    return 0;
}

uint32_t client_wait_notification(struct client *c, unsigned timeout_ms, struct arena *a,
                                  const char **ret_method, const struct value **ret_params)
{
    const uint8_t *frame;
    const struct value *v;
    size_t len;
    int rc;

    if (c->broken)
        return RPC_S_CALL_FAILED;
    rc = notification_next(c, clock_boot_ms() + timeout_ms, &frame, &len);
    if (rc == ETIMEDOUT)
        return ERROR_TIMEOUT;
    if (rc == 0 && msgpack_read(frame, len, a, &v) == ERROR_SUCCESS &&
        v->items[0].type == VALUE_UINT && v->items[0].uint == 2 && v->items[1].type == VALUE_STR) {
        *ret_method = v->items[1].str;
        *ret_params = &v->items[2];
        return ERROR_SUCCESS;
    }
    c->broken = true;
    return RPC_S_CALL_FAILED;
}
