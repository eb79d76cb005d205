/* The problem details of web/http.h. */
#include <stdarg.h>
#include <stdio.h>

#include "base/error.h"
#include "web/http.h"
#include "web/json.h"

enum { DETAIL_BYTES_MAX = 4096 };

unsigned http_status_of(uint32_t code)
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

/* The table's advice is for users of the command. */
static const char *advice_over_http(uint32_t code)
{
    if (code == ERROR_ACCESS_DENIED)
        return "log in with an account whose role allows it, or send a token that does "
               "(`holdfast token create`)";
    if (code == ERROR_CLUSTER_NO_QUORUM)
        return "bring a majority of the nodes back; with ?stale=true a read is answered from this "
               "node's copy";
    return error_advice(code);
}

void http_problem(struct exchange *x, unsigned status, uint32_t code, const char *format, ...)
{
    char detail[DETAIL_BYTES_MAX];
    struct bytes body = BYTES_INIT;
    struct json_sink j;
    va_list args;

    va_start(args, format);
    vsnprintf(detail, sizeof detail, format, args);
    va_end(args);

    json_sink_init(&j, &body);
    sink_map(&j.sink, 6);
    sink_kv_str(&j.sink, "type", arena_printf(x->arena, "urn:holdfast:error:%u", code));
    sink_kv_str(&j.sink, "title", error_name(code));
    sink_kv_uint(&j.sink, "status", status);
    sink_kv_str(&j.sink, "detail", detail);
    sink_kv_uint(&j.sink, "code", code);
    sink_kv_str(&j.sink, "advice", advice_over_http(code));
    bytes_append(&body, "\n", 1);
    if (status == 503)
        http_add_header(x, "Retry-After", "1");
    http_answer_bytes(x, status, "application/problem+json", &body);
}

void http_refusal(struct exchange *x, uint32_t code, const char *message)
{
    http_problem(x, http_status_of(code), code, "%s",
                 message != NULL && message[0] != '\0' ? message : error_text(code));
}
