#include "node/calls/list.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "api/calls.h"
#include "base/error.h"
#include "base/format/scan.h"
#include "base/memory.h"
#include "base/text.h"
#include "groupmgr/state/resources/sets.h"
#include "net/msgpack.h"
#include "node/calls/server/permissions.h"
#include "node/calls/server/server.h"
#include "node/replica/replica.h"

/* Maximum size of a list. It leaves space for the rest of the answer in a frame to a client. */
enum { LIST_BYTES_MAX = 60 << 20, BATCH_PAUSE_MS = 1 };

struct listing {
    struct list_options wish;
    struct rpc_request *request;
    struct bytes items; /* The list's objects so far, encoded in sequence. */
    uint32_t count;
    struct listing *next;
};

struct lists {
    struct listing *first; /* Queue of list requests; the first is being built. */
    uv_timer_t timer;      /* Writes the next batch of the first queued list. */
};

static bool parse_page_cursor(struct list_options *w, const char *text)
{
    return scan_u64(&text, &w->group) && scan_text(&text, ".") && scan_u64(&text, &w->resource) &&
           *text == '\0';
}

const char *list_options_parse(struct list_options *w, const struct value *params)
{
    const char *text;
    uint32_t limit;

    value_get_bool(params, "sets", &w->sets);
    if (param_is_given(params, "detail")) {
        if (!value_get_str(params, "detail", 16, &text) || !view_detail_read(text, &w->detail))
            return "`detail` must be all, state or name";
    }
    if (param_is_given(params, "prefix")) {
        if (!value_get_str(params, "prefix", NAME_BYTES_MAX, &text))
            return "`prefix` is not a valid name prefix";
        memcpy(w->prefix, text, strlen(text) + 1); /* Bounded by value_get_str(). */
    }
    if (param_is_given(params, "limit")) {
        if (!value_get_u32(params, "limit", &limit) || limit == 0)
            return "`limit` must be 1 or more";
        w->limit = limit < PAGE_OBJECTS_MAX ? limit : PAGE_OBJECTS_MAX;
    }
    if (param_is_given(params, "after")) {
        if (w->limit == 0)
            return "`after` requires `limit`";
        if (!value_get_str(params, "after", 64, &text) || !parse_page_cursor(w, text))
            return "`after` must be the `next` value of the previous page";
    }
    return NULL;
}

/* Get the next group to list; NULL: the list is complete. Ids rise in the order of the list, so
 * the cursor still works if its group was deleted. */
static const struct group *next_group_to_list(struct list_options *w, const struct cluster *c)
{
    const struct group *g = cluster_group(c, w->only != 0 ? w->only : w->group);

    if (w->only != 0)
        return w->group == 0 || w->resource > 0 ? g : NULL;
    if (g != NULL && w->resource > 0)
        return g;
    w->resource = 0;
    if (g != NULL && group_is_set(g))
        g = NULL;
    do
        g = cluster_next_group(c, g);
    while (g != NULL && g->id <= w->group);
    for (const struct group *set = NULL;
         w->sets && w->group < COPY_ID_MIN && (set = cluster_next_set(c, set)) != NULL;)
        if (set->id > w->group)
            return g == NULL || set->id < g->id ? set : g;
    return g;
}

static bool name_matches_list_prefix(const struct list_options *w, const char *name)
{
    size_t len = strlen(w->prefix);

    for (size_t i = 0; i < len; i++)
        if (ascii_lower((unsigned char)name[i]) != ascii_lower((unsigned char)w->prefix[i]))
            return false;
    return true;
}

static bool batch_is_full(const struct listing *l, unsigned visited, size_t before)
{
    return visited >= BATCH_OBJECTS || l->items.len - before >= BATCH_BYTES ||
           (l->wish.limit != 0 && l->count >= l->wish.limit);
}

/* Index of the first resource of `g` whose id is above `resource`. Ids rise in the order of the
 * list. */
static unsigned first_resource_after(const struct group *g, uint64_t resource)
{
    unsigned from = 0, to = g->resource_count;

    while (from < to) {
        unsigned middle = from + (to - from) / 2;
        if (g->resources[middle]->id > resource)
            to = middle;
        else
            from = middle + 1;
    }
    return from;
}

/* Write one group, or as many of its resources as fit into the batch. Visit at least one resource,
 * so that every batch advances the cursor. Returns true if the group is complete. */
static bool write_group(struct listing *l, const struct view *v, const struct group *g,
                        unsigned *visited, size_t before)
{
    struct msgpack_sink m;
    struct list_options *w = &l->wish;
    unsigned first = w->resources ? first_resource_after(g, w->resource) : 0;

    msgpack_sink_init(&m, &l->items);
    ++*visited;
    if (!w->resources) {
        if (name_matches_list_prefix(w, g->name)) {
            view_group_brief(v, g, w->detail, &m.sink);
            l->count++;
        }
        return true;
    }
    for (unsigned at = first; at < g->resource_count; at++) {
        const struct resource *r = g->resources[at];
        if (at > first && batch_is_full(l, *visited, before))
            return false;
        ++*visited;
        w->resource = r->id;
        if (!name_matches_list_prefix(w, r->name))
            continue;
        view_resource_brief(v, r, w->detail, &m.sink);
        l->count++;
    }
    return true;
}

static bool write_next_list_batch(struct listing *l, const struct view *v)
{
    size_t before = l->items.len;
    unsigned visited = 0;
    const struct group *g;

    while ((g = next_group_to_list(&l->wish, v->cluster)) != NULL) {
        bool done;

        if (batch_is_full(l, visited, before))
            return false;
        done = write_group(l, v, g, &visited, before);
        l->wish.group = g->id;
        if (!done)
            return false;
        l->wish.resource = 0;
    }
    return true;
}

static void listing_free(struct listing *l)
{
    bytes_release(&l->items);
    free(l);
}

static void listing_refuse(struct listing *l, uint32_t code, const char *message)
{
    rpc_reply_error(l->request, code, message);
    listing_free(l);
}

static void listing_reply(struct listing *l, bool whole)
{
    [[gnu::cleanup(bytes_release)]] struct bytes result = BYTES_INIT;
    struct msgpack_sink m;
    char next[64];

    msgpack_sink_init(&m, &result);
    if (l->wish.limit != 0)
        sink_map(&m.sink, 2);
    if (l->wish.limit != 0)
        sink_str(&m.sink, "items");
    sink_array(&m.sink, l->count);
    bytes_append(&result, l->items.data, l->items.len);
    bytes_release(&l->items);
    if (l->wish.limit != 0) {
        snprintf(next, sizeof next, "%" PRIu64 ".%" PRIu64, l->wish.group, l->wish.resource);
        sink_kv_str(&m.sink, "next", whole ? NULL : next);
    }
    rpc_reply(l->request, &result);
    listing_free(l);
}

static void on_list_batch_timer(uv_timer_t *timer)
{
    struct api *a = timer->data;
    struct lists *lists = a->lists;
    struct listing *l = lists->first;
    struct listing *next = l->next;
    struct view v = api_view(a, replica_cluster(a->config.replica));
    bool ends = true;

    loop_latency_begin_task(a->config.gap, "building part of a list");
    if (refuse_if_not_permitted(a, l->request, l->wish.method))
        listing_free(l);
    else if (write_next_list_batch(l, &v))
        listing_reply(l, true);
    else if (l->items.len > LIST_BYTES_MAX)
        listing_refuse(l, ERROR_MORE_DATA,
                       "the list is too large for one reply: page through it with `limit`, or "
                       "request fewer fields with `detail`");
    else
        ends = false;
    if (ends)
        lists->first = next;
    if (lists->first != NULL)
        uv_timer_start(timer, on_list_batch_timer, BATCH_PAUSE_MS, 0);
}

void answer_list_call_in_batches(struct api *a, struct rpc_request *r, const struct list_options *w)
{
    struct view v = api_view(a, replica_cluster(a->config.replica));
    struct listing *l = xcalloc(1, sizeof *l);
    bool whole;

    l->wish = *w;
    l->request = r;
    whole = write_next_list_batch(l, &v);
    if (whole || w->limit != 0) {
        listing_reply(l, whole);
        return;
    }
    LL_APPEND(a->lists->first, l);
    if (a->lists->first == l)
        uv_timer_start(&a->lists->timer, on_list_batch_timer, BATCH_PAUSE_MS, 0);
}

void lists_open(struct api *a)
{
    a->lists = xcalloc(1, sizeof *a->lists);
    uv_timer_init(a->config.loop, &a->lists->timer);
    a->lists->timer.data = a;
}

void lists_close(struct api *a)
{
    struct listing *l;

    while ((l = a->lists->first) != NULL) {
        a->lists->first = l->next;
        listing_refuse(l, ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
    }
    uv_close((uv_handle_t *)&a->lists->timer, NULL);
}

void lists_free(struct api *a)
{
    free(a->lists);
}
