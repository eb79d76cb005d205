/* GET /events: the latest events, or an event stream with a dedicated connection to the daemon. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/json.h"
#include "base/format/scan.h"
#include "base/memory.h"
#include "clients/web/daemon/change_feed.h"
#include "clients/web/daemon/daemon_client.h"
#include "clients/web/rest/request.h"

enum {
    WAIT_MS = 1000,
    SILENCE_MS = 5000, /* After so long without an event, check whether the node has quorum. */
    BATCH_BYTES = 64 << 10,
};

struct follower {
    struct changes *changes; /* Used only to learn that holdfast-web is stopping. */
    struct client *client;
    uint64_t epoch;
    uint64_t last; /* The number of the last event that the client received, if `knows_last`. */
    bool knows_last;
    bool has_missed; /* Events were missed, and the web user has not been notified yet. */
    bool has_begun;
    uint64_t received_ms;
};

static void write_event(struct follower *f, const struct value *event, struct bytes *out)
{
    uint64_t number = value_number(event, "number");

    if (f->knows_last && number != f->last + 1)
        bytes_printf(out, "event: missed\ndata: {}\n\n");
    f->last = number;
    f->knows_last = true;
    bytes_printf(out, "id: %" PRIu64 ".%" PRIu64 "\ndata: ", f->epoch, number);
    json_write(out, event);
    bytes_printf(out, "\n\n");
}

/* An id line without data fires no event, but a reconnecting client sends it as Last-Event-ID. */
static void write_stream_start(const struct follower *f, struct bytes *out)
{
    if (f->has_missed)
        bytes_printf(out, "event: missed\ndata: {}\n\n");
    if (f->knows_last)
        bytes_printf(out, "id: %" PRIu64 ".%" PRIu64 "\n\n", f->epoch, f->last);
    else
        bytes_printf(out, ":\n\n");
}

/* Check quorum with a read: a node without quorum refuses reads, but its events just stop. */
static bool has_quorum(struct follower *f, struct arena *a)
{
    const struct value *answer;
    const char *message;

    f->received_ms = clock_boot_ms();
    return client_call(f->client, "cluster.get", NULL, LINK_READ_MS, a, &answer, &message) == 0;
}

static bool wait_for_next_events(void *state, struct bytes *out)
{
    struct follower *f = state;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint32_t code = 0;

    if (!f->has_begun)
        write_stream_start(f, out);
    f->has_begun = true;
    while (code == 0 && out->len < BATCH_BYTES) {
        const struct value *event;
        const char *method;

        code = client_wait_notification(f->client, out->len > 0 ? 0 : WAIT_MS, &a, &method, &event);
        if (code == 0 && strcmp(method, "event") == 0)
            write_event(f, event, out);
    }
    if (out->len > 0)
        f->received_ms = clock_boot_ms();
    return (code == 0 || code == ERROR_TIMEOUT) &&
           change_feed_wait(f->changes, 0, &(struct change){0}) &&
           (clock_boot_ms() - f->received_ms < SILENCE_MS || has_quorum(f, &a));
}

static void event_subscriber_free(void *state)
{
    struct follower *f = state;

    client_close(f->client);
    free(f);
}

/* Set the stream's starting point in `params` and `f` from Last-Event-ID. Quorum recovery begins a
 * new epoch, in which the event numbers of earlier epochs mean nothing. */
static bool choose_first_event(struct rest *r, struct follower *f, struct value *params)
{
    const char *id = http_header(r->x, "Last-Event-ID");
    const struct value *cluster;
    uint64_t epoch;

    if (id == NULL || id[0] == '\0') {
        tree_put(r->arena, params, "since", tree_find(&r->params, "since"));
        return rest_call(r, "cluster.get", NULL) != NULL;
    }
    if (!scan_u64(&id, &epoch) || !scan_text(&id, ".") || !scan_u64(&id, &f->last) ||
        id[0] != '\0' || f->last > INT64_MAX)
        return REST_REFUSE(r, "Last-Event-ID must be the id of an event, such as 1.42");
    if ((cluster = rest_call(r, "cluster.get", NULL)) == NULL)
        return false;
    f->knows_last = epoch == value_number(cluster, "epoch");
    f->has_missed = !f->knows_last;
    if (f->knows_last)
        tree_put(r->arena, params, "after", tree_number((int64_t)f->last));
    return true;
}

static void stream_events(struct rest *r)
{
    struct follower f = {.changes = r->x->web->changes, .received_ms = clock_boot_ms()};
    struct value params = TREE_MAP;
    const struct value *newest;

    tree_put(r->arena, &params, "candidates", tree_find(&r->params, "candidates"));
    if (!rest_add_index_header(r) || !choose_first_event(r, &f, &params) ||
        (newest = rest_call(r, "events.follow", &params)) == NULL)
        return;
    f.epoch = value_number(newest, "epoch");
    if (!f.knows_last && !param_is_given(&params, "since")) {
        f.last = value_number(newest, "number");
        f.knows_last = true;
    }
    f.client = r->client;
    r->client = NULL;
    http_answer_with_stream(r->x, (struct http_source){wait_for_next_events, event_subscriber_free,
                                                       memcpy(xmalloc(sizeof f), &f, sizeof f)});
}

void rest_serve_events(struct rest *r)
{
    const char *accept = http_header(r->x, "Accept");

    if (accept != NULL && strstr(accept, "text/event-stream") != NULL)
        stream_events(r);
    else
        rest_serve_read(r);
}
