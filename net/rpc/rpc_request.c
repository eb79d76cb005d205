#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#include "base/error.h"
#include "base/format/reason.h"
#include "base/invariant.h"
#include "base/memory.h"
#include "net/rpc/rpc_private.h"

enum { REPLY_HEAD_MAX = 16 }; /* Bytes of a response before its result. */

void rpc_request_arrived(struct rpc_conn *c, const struct value *message, size_t frame_len)
{
    struct rpc_request *r = xcalloc(1, sizeof *r);

    r->conn = c;
    r->id = message->items[1].uint;
    DL_APPEND(c->requests, r);
    c->in_flight++;
    r->frame_len = frame_len;
    c->request_bytes += frame_len;
    if (c->handlers->request == NULL)
        rpc_reply_error(r, ERROR_CALL_NOT_IMPLEMENTED, NULL);
    else
        c->handlers->request(c, r, message->items[2].str, &message->items[3], c->data);
}

void rpc_requests_orphan(struct rpc_conn *c)
{
    struct rpc_request *r, *next;

    DL_FOREACH_SAFE(c->requests, r, next)
    {
        DL_DELETE(c->requests, r);
        r->conn = NULL;
        rpc_track_orphaned_request(c, r);
    }
    c->in_flight = 0;
    c->request_bytes = 0;
}

unsigned rpc_conn_unanswered(const struct rpc_conn *c)
{
    return c->in_flight;
}

struct rpc_conn *rpc_request_conn(const struct rpc_request *r)
{
    return r->conn;
}

void rpc_request_watch(struct rpc_request *r, void (*answered)(uint32_t code, void *data),
                       void *data)
{
    r->answered = answered;
    r->answered_data = data;
}

/* Take `r` off its connection and free it. Returns where the rest of the
 * response goes, NULL if nobody is there to get it. */
static struct bytes *reply_begin(struct rpc_request *r, uint32_t code, struct rpc_conn **ret_conn)
{
    struct rpc_conn *c = r->conn;
    struct bytes *out = NULL;
    uint64_t id = r->id;
    struct msgpack_sink m;

    if (r->answered != NULL)
        r->answered(code, r->answered_data);
    if (c != NULL) {
        DL_DELETE(c->requests, r);
        c->in_flight--;
        c->request_bytes -= r->frame_len;
        out = rpc_out(c);
    }
    rpc_release_orphaned_request(r);
    free(r);
    if (out == NULL)
        return NULL;
    msgpack_sink_init(&m, out);
    sink_array(&m.sink, 4);
    sink_uint(&m.sink, 1);
    sink_uint(&m.sink, id);
    *ret_conn = c;
    return out;
}

/* Refuse the request if its answer is larger than the connection may queue. Otherwise the peer
 * would be mistaken for one that does not read. Returns true if the request was refused. */
static bool refuse_large(struct rpc_request *r, const struct bytes *result)
{
    char message[160];

    if (r->conn == NULL || result == NULL ||
        result->len + REPLY_HEAD_MAX <= r->conn->limits.out_bytes_max)
        return false;
    snprintf(message, sizeof message,
             "the response of %zu MiB would exceed the limit of %zu MiB: ask for less at once",
             (result->len >> 20) + 1, r->conn->limits.out_bytes_max >> 20);
    rpc_reply_error(r, ERROR_MORE_DATA, message);
    return true;
}

void rpc_reply(struct rpc_request *r, const struct bytes *result)
{
    struct rpc_conn *c;
    struct bytes *out;
    struct msgpack_sink m;

    if (refuse_large(r, result))
        return;
    out = reply_begin(r, 0, &c);
    if (out == NULL)
        return;
    msgpack_sink_init(&m, out);
    sink_nil(&m.sink);
    if (result == NULL || result->len == 0) {
        sink_nil(&m.sink);
    } else {
        INVARIANT(msgpack_is_one_object(result->data, result->len));
        bytes_append(out, result->data, result->len);
    }
    rpc_out_queued(c);
}

void rpc_reply_error(struct rpc_request *r, uint32_t code, const char *message)
{
    rpc_reply_explained(r, code, message, NULL);
}

void rpc_reply_explained(struct rpc_request *r, uint32_t code, const char *message,
                         const char *explanation)
{
    struct rpc_conn *c;
    struct bytes *out = reply_begin(r, code, &c);
    const struct reason reason = reason_of_error(code, message);
    struct msgpack_sink m;

    if (out == NULL)
        return;
    msgpack_sink_init(&m, out);
    sink_map_begin(&m.sink);
    sink_kv_uint(&m.sink, "code", code);
    sink_kv_str(&m.sink, "name", error_name(code));
    sink_kv_str(&m.sink, "message", message != NULL ? message : error_text(code));
    reason_write(&reason, &m.sink);
    if (explanation != NULL)
        sink_kv_str(&m.sink, "explanation", explanation);
    sink_end(&m.sink);
    sink_nil(&m.sink);
    rpc_out_queued(c);
}
