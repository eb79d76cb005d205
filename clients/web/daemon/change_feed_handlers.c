/* The handlers of clients/web/daemon/change_feed.h. */
#include <poll.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/json.h"
#include "base/memory.h"
#include "clients/web/daemon/change_feed.h"

enum { EVENT_GAP_MS = 100, WAIT_MS = 1000 };

static void change_write(const struct change *change, struct bytes *out)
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

static bool listener_next(void *state, struct bytes *out)
{
    struct listener *l = state;
    uint64_t now_ms = clock_boot_ms(), serial = l->sent.serial;

    if (now_ms < l->quiet_until_ms)
        poll(NULL, 0, (int)(l->quiet_until_ms - now_ms));
    if (!changes_wait(l->changes, WAIT_MS, &l->sent))
        return false;
    if (l->sent.serial == serial)
        return true;
    if (serial == 0) /* A browser would wait some seconds before it connects again. */
        bytes_printf(out, "retry: 1000\n");
    bytes_printf(out, "data: ");
    change_write(&l->sent, out);
    bytes_printf(out, "\n");
    /* The first event is no change, and must not delay one. */
    l->quiet_until_ms = serial == 0 ? 0 : clock_boot_ms() + EVENT_GAP_MS;
    return true;
}

void changes_handle_stream(struct exchange *x)
{
    if (!http_require_get(x))
        return;
    struct listener *l = xmalloc(sizeof *l);
    *l = (struct listener){.changes = x->web->changes};
    http_stream(x, (struct http_source){listener_next, free, l});
}

/* Just after the start, wait for the follower's first poll. */
static struct change current_state(struct exchange *x)
{
    struct change now = {.why = ""};

    changes_wait(x->web->changes, LINK_READ_MS, &now);
    return now;
}

static void answer_state(struct exchange *x, const struct change *now)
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

void changes_handle_health(struct exchange *x)
{
    struct change now = current_state(x);

    if (require_get_or_options(x))
        answer_state(x, &now);
}

void changes_handle_ready(struct exchange *x)
{
    struct change now = current_state(x);

    if (!require_get_or_options(x))
        return;
    if (!now.daemon)
        http_refusal(x, RPC_S_SERVER_UNAVAILABLE, now.why);
    else if (!now.quorum)
        http_refusal(x, ERROR_CLUSTER_NO_QUORUM, "this node has no quorum");
    else
        answer_state(x, &now);
}
