#include "clients/web/rpc_gateway.h"

#include <stdlib.h>

#include "api/calls.h"
#include "base/error.h"
#include "base/format/json.h"
#include "base/memory.h"
#include "clients/common/tree.h"
#include "clients/web/daemon/change_feed.h"
#include "clients/web/http/server.h"
#include "clients/web/login/login.h"
#include "net/message.h"

enum {
    CALL_MS = 35000, /* Longer than the daemon's own call timeout of 30 s. */
    /* The interval of keepalive frames. A blocking read of WinHTTP cannot be interrupted safely; a
     * frame lets the read return, so that a program can close its notification port. */
    ALIVE_MS = 250,
};

enum frame_kind { FRAME_REQUEST, FRAME_RESPONSE, FRAME_NOTIFICATION };

void rpc_gateway_authenticate(struct exchange *x, const struct bytes *body)
{
    const struct value *token;

    if (strcmp(x->method, "POST") != 0) {
        http_add_header(x, "Allow", "POST");
        http_problem(x, 405, ERROR_NOT_SUPPORTED, "%s takes only POST", x->path);
    } else if (!http_body_has_type(x, HTTP_MSGPACK)) {
        http_problem(x, 415, ERROR_INVALID_PARAMETER, "send Content-Type: " HTTP_MSGPACK);
    } else {
        bool has_token = body->len >= ROUTE_TOKEN_BYTES &&
                         msgpack_read(body->data, ROUTE_TOKEN_BYTES, x->arena, &token) == 0 &&
                         token->type == VALUE_STR;

        login_by_token(x, has_token ? token->str : "");
        login_require_role(x, ROLE_READ);
    }
}

static bool frame_is_rpc_request(const struct value *frame)
{
    const struct value *items = frame->items;

    return frame->type == VALUE_ARRAY && frame->len == 4 && items[0].type == VALUE_UINT &&
           items[0].uint == FRAME_REQUEST && items[1].type == VALUE_UINT &&
           items[2].type == VALUE_STR && items[3].type == VALUE_MAP;
}

/* Parse the MessagePack-RPC request after the token; if invalid, answer 400 and return NULL. */
static const struct value *read_request(struct exchange *x)
{
    const uint8_t *data = (const uint8_t *)x->body + ROUTE_TOKEN_BYTES;
    size_t len = x->body_len - ROUTE_TOKEN_BYTES;
    struct msgpack_scan scan = {0};
    const struct value *frame;

    if (msgpack_scan(&scan, data, len, len) == MSGPACK_SCAN_DONE &&
        scan.values <= JSON_READ_VALUES_MAX && msgpack_read(data, len, x->arena, &frame) == 0 &&
        frame_is_rpc_request(frame))
        return frame->items;
    http_problem(x, 400, ERROR_INVALID_DATA,
                 "the token must be followed by one request [0, id, method, {parameters}] of at "
                 "most %d values",
                 JSON_READ_VALUES_MAX);
    return NULL;
}

struct follower {
    struct changes *changes; /* Used only to learn that holdfast-web is stopping. */
    struct client *client;
    struct bytes response; /* The response to events.follow; empty once sent. */
    bool is_idle;          /* The last frame was `alive`. */
};

static bool wait_for_next_notification(void *state, struct bytes *out)
{
    struct follower *f = state;
    const struct value *params = &TREE_MAP;
    const char *method = "alive";
    struct msgpack_sink m;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (f->response.len > 0) {
        bytes_append(out, f->response.data, f->response.len);
        bytes_clear(&f->response);
        return true;
    }
    /* Wine delivers an HTTP chunk only when the next begins, so send a keepalive after events. */
    unsigned wait_ms = f->is_idle ? ALIVE_MS : 0;
    uint32_t code = client_wait_notification(f->client, wait_ms, &a, &method, &params);
    f->is_idle = code != 0;
    msgpack_sink_init(&m, out);
    sink_array(&m.sink, 3);
    sink_uint(&m.sink, FRAME_NOTIFICATION);
    sink_str(&m.sink, method);
    sink_value(&m.sink, params);
    return (code == 0 || code == ERROR_TIMEOUT) &&
           change_feed_wait(f->changes, 0, &(struct change){0});
}

static void event_subscriber_free(void *state)
{
    struct follower *f = state;

    client_close(f->client);
    bytes_release(&f->response);
    free(f);
}

/* Stream `response` and then the notifications of `client`. Takes ownership of both. */
static void stream_notifications(struct exchange *x, struct client *client, struct bytes response)
{
    struct follower *f = xmalloc(sizeof *f);

    *f = (struct follower){.changes = x->web->changes, .client = client, .response = response};
    http_answer_with_stream(
        x, (struct http_source){wait_for_next_notification, event_subscriber_free, f});
}

static uint32_t call_daemon(struct exchange *x, const struct method *m, const struct value *params,
                            struct client **ret_client, const struct value **ret_result,
                            const char **ret_message)
{
    uint32_t code = daemon_link_open(x->web->link, &x->user, x->arena, ret_client, ret_message);

    if (code != 0)
        return code;
    /* Skip the memory limit for a change: a "too busy" error would hide that it was applied. */
    if (m->does == CHANGES)
        client_set_meter(*ret_client, NULL);
    return request_call(*ret_client, m->name, params, CALL_MS, x->arena, ret_result, ret_message);
}

static void forward_call(struct exchange *x, const struct method *m, const struct value *params)
{
    struct client *client = NULL;
    const struct value *result;
    const char *message = "";
    struct message frame;
    uint32_t code = call_daemon(x, m, params, &client, &result, &message);

    if (code != 0) {
        const struct reason reason = client_reason(client, code);

        http_send_problem_reason(x, 200, code, &reason, message);
        client_close(client);
        return;
    }
    struct sink *s = message_begin(&frame);
    sink_array(s, 4);
    sink_uint(s, FRAME_RESPONSE);
    sink_uint(s, x->rpc_id);
    sink_nil(s);
    sink_value(s, result);
    struct bytes response = message_take_bytes(&frame);
    if (strcmp(m->name, "events.follow") == 0) {
        stream_notifications(x, client, response);
        return;
    }
    http_answer_bytes(x, 200, HTTP_MSGPACK, &response);
    client_close(client);
}

void rpc_gateway_handle(struct exchange *x)
{
    const struct value *request = read_request(x);

    if (request == NULL)
        return;
    const struct value *name = &request[2], *params = &request[3];
    const struct method *m = method_find(name->str, false);
    x->rpc_id = request[1].uint;
    if (m == NULL || !value_is_str(name, m->name)) {
        http_problem(x, 200, ERROR_INVALID_FUNCTION, "there is no such method");
        return;
    }
    /* The Windows Cluster API has no `operate` role, so its changes all need full access. */
    if (m->right != RIGHT_OPERATE || login_require_role(x, ROLE_FULL))
        forward_call(x, m, params);
}
