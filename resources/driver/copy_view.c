#include "resources/driver/copy_view.h"

#include <stdlib.h>
#include <string.h>

#include "net/message.h"
#include "resources/driver/daemon_call.h"

/* Send an API request to this node's daemon, and release `params`. */
static struct daemon_answer call_daemon(const char *method, struct message *params, struct arena *a)
{
    const char *socket = getenv(DAEMON_SOCKET_VARIABLE);
    const struct daemon_request request = {.socket = socket != nullptr ? socket : "",
                                           .method = method,
                                           .params = message_bytes(params),
                                           .limit_ms = COPY_VIEW_CALL_MS};
    struct daemon_answer answer = daemon_call(&request, a);

    message_release(params);
    return answer;
}

static const char *attribute_name(const struct driver *d, const char *prefix, struct arena *a)
{
    return arena_printf(a, "%s%s", prefix, d->copy.instance);
}

const struct value *copy_view_request(const struct driver *d, struct arena *a)
{
    struct message params;

    sink_kv_str(message_begin_map(&params), "copy", d->resource);
    return call_daemon("attribute.view", &params, a).result;
}

const char *copy_view_attribute(const struct driver *d, const struct value *owner,
                                const char *prefix, struct arena *a)
{
    return value_text(value_get(owner, "attributes"), attribute_name(d, prefix, a));
}

const char *copy_view_commit(const struct driver *d, const struct value *view,
                             struct copy_attribute attribute, const char *value,
                             uint64_t *ret_index, struct arena *a)
{
    const struct value *copy = attribute.copy;
    const char *old = copy_view_attribute(d, copy != nullptr ? copy : view, attribute.prefix, a);
    struct message params;

    if (holds_lease_expiry_ms(d->holds) != 0)
        return "this node has lost its lease";
    if (strcmp(old, value) == 0)
        return nullptr;
    struct sink *out = message_begin_map(&params);

    sink_kv_str(out, "name", attribute_name(d, attribute.prefix, a));
    sink_kv_str(out, "node", copy != nullptr ? value_text(copy, "node") : nullptr);
    sink_kv_str(out, "lifetime", attribute.is_transient ? "reboot" : "forever");
    sink_kv_str(out, "if_value", old);
    sink_kv_str(out, "writer", d->node);
    sink_kv_uint(out, "incarnation", value_number(view, "incarnation"));
    sink_kv_uint(out, "timeout_ms", COPY_VIEW_CALL_MS);
    if (value[0] != '\0')
        sink_kv_str(out, "value", value);
    const struct daemon_answer answer =
        call_daemon(value[0] != '\0' ? "attribute.set" : "attribute.delete", &params, a);

    if (answer.code != 0)
        return answer.message;
    *ret_index = value_number(answer.result, "index");
    return nullptr;
}
