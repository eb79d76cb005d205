/* The HTTP handlers for the stream of changes and the health checks (change_feed.h). */
#include <poll.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/json.h"
#include "base/memory.h"
#include "clients/web/daemon/change_feed.h"

enum { EVENT_GAP_MS = 100, WAIT_MS = 1000 };

static void write_change_as_json(const struct change *change, struct bytes *out)
{
    struct json_sink j;

    json_sink_init(&j, out);
    sink_map(&j.sink, 3);
    sink_kv_uint(&j.sink, "index", change->index);
    sink_kv_bool(&j.sink, "daemon", change->daemon);
    sink_kv_bool(&j.sink, "quorum", change->quorum);
    bytes_append(out, "\n", 1);
}

struct listener {
    struct changes *changes;
    struct change sent;
    uint64_t quiet_until_ms;
};

static bool wait_for_next_change_event(void *state, struct bytes *out)
{
    struct listener *l = state;
    uint64_t now_ms = clock_boot_ms(), serial = l->sent.serial;

    if (now_ms < l->quiet_until_ms)
        poll(NULL, 0, (int)(l->quiet_until_ms - now_ms));
    if (!change_feed_wait(l->changes, WAIT_MS, &l->sent))
        return false;
    if (l->sent.serial == serial)
        return true;
    if (serial == 0) /* By default a browser waits several seconds before reconnecting. */
        bytes_printf(out, "retry: 1000\n");
    bytes_printf(out, "data: ");
    write_change_as_json(&l->sent, out);
    bytes_printf(out, "\n");
    /* Rate-limit events, except after the first one, which only reports the initial state. */
    l->quiet_until_ms = serial == 0 ? 0 : clock_boot_ms() + EVENT_GAP_MS;
    return true;
}

void serve_change_stream(struct exchange *x)
{
    if (!http_require_get(x))
        return;
    struct listener *l = xmalloc(sizeof *l);
    *l = (struct listener){.changes = x->web->changes};
    http_answer_with_stream(x, (struct http_source){wait_for_next_change_event, free, l});
}

/* Just after holdfast-web starts, this waits for the first poll of the daemon. */
static struct change get_daemon_health(struct exchange *x)
{
    struct change now = {.why = ""};

    change_feed_wait(x->web->changes, LINK_READ_MS, &now);
    return now;
}

static void reply_with_daemon_health(struct exchange *x, const struct change *now)
{
    struct bytes body = BYTES_INIT;

    bytes_printf(&body, "{\"daemon\":%s,\"quorum\":%s}\n", now->daemon ? "true" : "false",
                 now->quorum ? "true" : "false");
    http_answer_bytes(x, 200, "application/json", &body);
}

/* HAProxy asks with OPTIONS unless its configuration names a method. */
static bool require_get_or_options(struct exchange *x)
{
    return strcmp(x->method, "OPTIONS") == 0 || http_require_get(x);
}

void serve_health_check(struct exchange *x)
{
    struct change now = get_daemon_health(x);

    if (require_get_or_options(x))
        reply_with_daemon_health(x, &now);
}

void serve_readiness_check(struct exchange *x)
{
    struct change now = get_daemon_health(x);

    if (!require_get_or_options(x))
        return;
    if (!now.daemon)
        http_answer_error(x, RPC_S_SERVER_UNAVAILABLE, now.why);
    else if (!now.quorum)
        http_answer_error(x, ERROR_CLUSTER_NO_QUORUM, "this node has no quorum");
    else
        reply_with_daemon_health(x, &now);
}
