#include "resources/types/vm/held/cluster.h"

#include <stdlib.h>

#include "base/error.h"
#include "net/message.h"
#include "resources/driver/daemon_call.h"

enum { CALL_MS = 3000 };

static struct sink *begin_params(struct message *params, uint64_t resource)
{
    struct sink *s = message_begin_map(params);

    sink_kv_uint(s, "resource", resource);
    return s;
}

/* Make the call, and release `params`. */
static struct held_answer call(const char *method, struct message *params, struct arena *a)
{
    const char *socket = getenv(DAEMON_SOCKET_VARIABLE);
    const struct daemon_request request = {.socket = socket != NULL ? socket : "",
                                           .method = method,
                                           .params = message_bytes(params),
                                           .limit_ms = CALL_MS};
    const struct daemon_answer answer = daemon_call(&request, a);

    message_release(params);
    return (struct held_answer){
        .code = answer.code,
        .message = answer.message,
        .held = {.version = value_number(answer.result, "version"),
                 .xml = value_text_or(answer.result, "xml", SIZE_MAX, ""),
                 .defined_on = value_text_or(answer.result, "defined_on", SIZE_MAX, ""),
                 .files = (enum guest_files)value_number(answer.result, "files"),
                 .storage = value_text_or(answer.result, "storage", SIZE_MAX, nullptr),
                 .owner = value_text_or(answer.result, "owner", SIZE_MAX, "")}};
}

static struct held_answer query(uint64_t resource, bool may_be_stale, struct arena *a)
{
    struct message params;

    sink_kv_bool(begin_params(&params, resource), "stale", may_be_stale);
    struct held_answer answer = call("guest.local", &params, a);

    if (answer.code == ERROR_RESOURCE_NOT_FOUND || getenv(DAEMON_SOCKET_VARIABLE) == NULL)
        answer.code = 0;
    return answer;
}

struct held_answer held_query_replica(uint64_t resource, struct arena *a)
{
    return query(resource, true, a);
}

struct held_answer held_query_cluster(uint64_t resource, struct arena *a)
{
    return query(resource, false, a);
}

struct held_answer held_claim(uint64_t resource, enum held_claim how, struct arena *a)
{
    struct message params;
    struct sink *s = begin_params(&params, resource);

    sink_kv_bool(s, "force", how == HELD_FORCE_CLAIM);
    sink_kv_bool(s, "give_up", how == HELD_GIVE_UP);
    if (how >= HELD_HAS_DIRECTORY) /* The previous release's daemon refuses this parameter. */
        sink_kv_uint(s, "files", how == HELD_IS_SAVED ? GUEST_FILES_SAVED : GUEST_FILES_DIRECTORY);
    return call("guest.claim", &params, a);
}

struct held_answer held_report_storage(uint64_t resource, const char *xml, struct arena *a)
{
    struct message params;

    sink_kv_str(begin_params(&params, resource), "storage", xml);
    return call("guest.claim", &params, a);
}

struct held_answer held_hand_in(uint64_t resource, uint64_t base, const char *xml, struct arena *a)
{
    struct message params;
    struct sink *s = begin_params(&params, resource);

    sink_kv_uint(s, "base", base);
    sink_kv_str(s, "xml", xml);
    return call("guest.hand_in", &params, a);
}
