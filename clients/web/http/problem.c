/* Builds HTTP error responses as problem details (RFC 9457); see clients/web/http/http.h. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/error.h"
#include "base/format/json.h"
#include "clients/web/http/http.h"
#include "net/message.h"

enum { DETAIL_BYTES_MAX = 4096 };

unsigned http_status_of_error(uint32_t code)
{
    switch (code) {
    case ERROR_INVALID_DATA:
    case ERROR_INVALID_PARAMETER:
    case ERROR_INVALID_NAME:
    case ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND:
        return 400;
    case ERROR_ACCESS_DENIED:
        return 403;
    case ERROR_NOT_FOUND:
    case ERROR_GROUP_NOT_FOUND:
    case ERROR_RESOURCE_NOT_FOUND:
    case ERROR_CLUSTER_NODE_NOT_FOUND:
        return 404;
    case ERROR_INTERNAL_ERROR:
        return 500;
    case ERROR_NOT_READY:
    case ERROR_CLUSTER_NO_QUORUM:
    case RPC_S_SERVER_UNAVAILABLE:
    case RPC_S_SERVER_TOO_BUSY:
    case RPC_S_CALL_FAILED:
        return 503;
    case ERROR_SEM_TIMEOUT:
    case ERROR_TIMEOUT:
        return 504;
    case ERROR_DISK_FULL:
        return 507;
    default:
        return error_is_transient(code) ? 503 : 409;
    }
}

/* Advice for HTTP clients, which replaces the command-line advice of base/error.h. */
static const struct advice {
    uint32_t code;
    const char *text;
} advices[] = {
    {ERROR_ACCESS_DENIED, "log in with an account whose role allows it, or send a token that does "
                          "(`holdfast token create`)"},
    {ERROR_CLUSTER_NO_QUORUM,
     "restore quorum by starting more nodes; ?stale=true reads from this node's replica"},
    {RPC_S_SERVER_UNAVAILABLE, "ask another node, and check that holdfastd runs on this one"},
    {ERROR_TIMEOUT, "the request may still be in progress: check the state before you retry"},
    {ERROR_INVALID_PARAMETER, "api/v1/openapi.json says what each request takes"},
    {ERROR_INVALID_DATA, ""},
    {ERROR_FILE_NOT_FOUND, "check the name; GET of an object lists its properties"},
    {ERROR_CLUSTER_NODE_NOT_FOUND, "GET /api/v1/nodes lists the nodes"},
    {ERROR_GROUP_NOT_FOUND, "GET /api/v1/groups lists the groups"},
    {ERROR_RESOURCE_NOT_FOUND, "GET /api/v1/resources lists the resources"},
    {ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, "GET /api/v1/types lists the types"},
    {ERROR_HOST_NODE_NOT_AVAILABLE,
     "the node must be Up, and able to run all resources of the group"},
    {ERROR_HOST_NODE_NOT_RESOURCE_OWNER, "choose a node that is among the possible owners "
                                         "(`possible`) of each resource, and has its data"},
    {ERROR_CLUSTER_NODE_PAUSED, "resume the node with POST /api/v1/nodes/NODE/resume"},
    {ERROR_SHARING_PAUSED,
     "resume the node with POST /api/v1/nodes/NODE/resume, or wait until it has quorum"},
    {ERROR_CANT_EVICT_ACTIVE_NODE,
     "drain the node first: POST /api/v1/nodes/NODE/pause with `drain`"},
    {ERROR_CLUSTER_NODE_ISOLATED, "wait until the node is fenced or back"},
    {ERROR_DIR_NOT_EMPTY, "delete the group's resources first"},
    {ERROR_DEPENDENT_RESOURCE_EXISTS,
     "first delete the dependent resources, or their dependencies"},
    {ERROR_CLUSTER_GROUP_BUSY, "wait for the operation that GET /api/v1/operations lists"},
    {ERROR_CLUSTER_GROUP_MOVING, "wait for the move that GET /api/v1/operations lists"},
};

/* Returns "" if no advice for the error suits an HTTP client. */
static const char *get_advice_for_error(unsigned status, uint32_t code)
{
    /* These statuses are errors of HTTP itself, and their `detail` already has the remedy. */
    if (status == 405 || status == 413 || status == 415 || status == 421)
        return "";
    for (size_t i = 0; i < COUNT(advices); i++)
        if (advices[i].code == (status == 504 ? ERROR_TIMEOUT : code))
            return advices[i].text;
    const char *advice = error_advice(code);
    return strstr(advice, "`holdfast ") == NULL && strstr(advice, "--") == NULL ? advice : "";
}

void http_problem(struct exchange *x, unsigned status, uint32_t code, const char *format, ...)
{
    const struct reason reason = reason_of_error(code, NULL);
    char detail[DETAIL_BYTES_MAX];
    va_list args;

    va_start(args, format);
    vsnprintf(detail, sizeof detail, format, args);
    va_end(args);
    http_send_problem_reason(x, status, code, &reason, detail);
}

void http_send_problem_reason(struct exchange *x, unsigned status, uint32_t code,
                              const struct reason *reason, const char *detail)
{
    http_problem_with(x, status, code, reason, detail, &(struct value){.type = VALUE_MAP});
}

/* Answer with the error frame of docs/api/wire.md. */
static void answer_rpc_error(struct exchange *x, unsigned status, uint32_t code,
                             const struct reason *reason, const char *message)
{
    struct message m;
    struct sink *s = message_begin(&m);

    sink_array(s, 4);
    sink_uint(s, 1);
    sink_uint(s, x->rpc_id);
    sink_map_begin(s);
    sink_kv_uint(s, "code", code);
    sink_kv_str(s, "name", error_name(code));
    sink_kv_str(s, "message", message);
    reason_write(reason, s);
    sink_end(s);
    sink_nil(s);
    struct bytes body = message_take_bytes(&m);
    http_answer_bytes(x, status, HTTP_MSGPACK, &body);
}

void http_problem_with(struct exchange *x, unsigned status, uint32_t code,
                       const struct reason *reason, const char *detail, const struct value *more)
{
    struct bytes body = BYTES_INIT;
    struct json_sink j;

    if (status == 503)
        http_add_header(x, "Retry-After", "1");
    if (x->is_rpc) {
        answer_rpc_error(x, status, code, reason, detail);
        return;
    }
    json_sink_init(&j, &body);
    sink_map_begin(&j.sink);
    sink_kv_str(&j.sink, "type", arena_printf(x->arena, "urn:holdfast:error:%u", code));
    sink_kv_str(&j.sink, "title", error_name(code));
    sink_kv_uint(&j.sink, "status", status);
    sink_kv_str(&j.sink, "detail", arena_printf(x->arena, "%.*s", DETAIL_BYTES_MAX - 1, detail));
    sink_kv_uint(&j.sink, "code", code);
    sink_kv_str(&j.sink, "advice", get_advice_for_error(status, code));
    reason_write(reason, &j.sink);
    for (uint32_t i = 0; i < more->len; i++) {
        sink_value(&j.sink, &more->pairs[i].key);
        sink_value(&j.sink, &more->pairs[i].value);
    }
    sink_end(&j.sink);
    bytes_append(&body, "\n", 1);
    http_answer_bytes(x, status, "application/problem+json", &body);
}

void http_answer_error(struct exchange *x, uint32_t code, const char *message)
{
    http_problem(x, http_status_of_error(code), code, "%s",
                 message != NULL && message[0] != '\0' ? message : error_text(code));
}
