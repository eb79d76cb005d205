#include "node/calls/server/permission_recheck.h"

#include "node/calls/server/connection.h"
#include "node/calls/server/deferred.h"
#include "node/calls/server/server.h"
#include "node/peers/relay/relay.h"

enum {
    PAUSE_MS = 100,
    RECHECK_MS = 800, /* Timeout; below the 1 s that clients wait for a first answer. */
    WAITING_BYTES_MAX = 2 << 20,
    CALL_BYTES = 8 << 10, /* Memory of a call without its parameters. */
};

/* Estimate the memory that a copy of `v` takes. Frames are at most 32 levels deep. */
static size_t estimate_tree_bytes(const struct value *v) // NOLINT(misc-no-recursion)
{
    size_t bytes = sizeof *v;

    if (v->type == VALUE_STR || v->type == VALUE_BIN)
        return bytes + v->len;
    for (uint32_t i = 0; v->type == VALUE_ARRAY && i < v->len; i++)
        bytes += estimate_tree_bytes(&v->items[i]);
    for (uint32_t i = 0; v->type == VALUE_MAP && i < v->len; i++)
        bytes += estimate_tree_bytes(&v->pairs[i].key) + estimate_tree_bytes(&v->pairs[i].value);
    return bytes;
}

static void dispatch_deferred_calls(struct deferred *h)
{
    while (h != NULL) {
        struct deferred *next = h->next;

        dispatch_deferred_request(&h->request, false);
        deferred_free(h);
        h = next;
    }
}

static struct deferred *take_waiting_calls(struct permission_recheck *s)
{
    struct deferred *first = s->waiting;

    s->waiting = NULL;
    s->tail = &s->waiting;
    s->waiting_bytes = 0;
    return first;
}

static void on_recheck_pause_over(void *data);

static void recheck_after_read_barrier(uint32_t code, void *data)
{
    struct api *a = data;
    struct permission_recheck *s = &a->recheck;

    (void)code; /* If the read barrier has failed, check permissions by the local replica. */
    dispatch_deferred_calls(s->passing);
    s->passing = NULL;
    if (!a->closing)
        loop_timer_start(&s->pause, on_recheck_pause_over, PAUSE_MS, 0);
}

static void start_recheck(struct api *a)
{
    struct permission_recheck *s = &a->recheck;

    if (s->waiting == NULL || s->passing != NULL || loop_timer_is_pending(&s->pause))
        return;
    s->passing = take_waiting_calls(s);
    if (relay_has_caught_up(a->config.relay))
        relay_glance(a->config.relay, RECHECK_MS, recheck_after_read_barrier, a);
    else
        relay_read(a->config.relay, RECHECK_MS, recheck_after_read_barrier, a);
}

static void on_recheck_pause_over(void *data)
{
    start_recheck(data);
}

bool permission_recheck_enqueue(const struct request *r)
{
    struct permission_recheck *s = &r->api->recheck;

    if (s->waiting_bytes + CALL_BYTES > WAITING_BYTES_MAX)
        return false;
    size_t bytes = CALL_BYTES + estimate_tree_bytes(r->params);
    if (s->waiting_bytes + bytes > WAITING_BYTES_MAX)
        return false;
    s->waiting_bytes += bytes;
    *s->tail = deferred_new(r);
    s->tail = &(*s->tail)->next;
    start_recheck(r->api);
    return true;
}

void permission_recheck_open(struct api *a)
{
    struct permission_recheck *s = &a->recheck;

    s->tail = &s->waiting;
    loop_timer_init(&s->pause, a->config.loop, a);
}

void permission_recheck_close(struct api *a)
{
    dispatch_deferred_calls(take_waiting_calls(&a->recheck));
    uv_close((uv_handle_t *)&a->recheck.pause.handle, NULL);
}
