#include "node/checks/unmanaged/search.h"

#include <stdlib.h>

#include "base/memory.h"
#include "net/msgpack.h"
#include "node/checks/unmanaged/unmanaged.h"
#include "node/peers/inquiry.h"

enum {
    CONNECT_MS = 1000, /* A node without a connection by then is not asked. */
    POLL_MS = 10,
};

struct search {
    struct search_order order;
    struct inquiry inquiry;
    struct bytes params;
    bool has_asked_self;
    struct check_results findings; /* The periodic findings, until a node's answer replaces them. */
    standby_found_unmanaged done;
    void *data;
};

static void on_local_search_done(const struct check_results *found, void *data)
{
    struct search *k = data;

    check_results_drop_node(&k->findings, k->order.self);
    check_results_add_all(&k->findings, found);
    inquiry_poll_soon(&k->inquiry);
    inquiry_unref(&k->inquiry);
}

static void on_peer_answer(const struct inquiry_answer *answer, void *data)
{
    struct search *k = data;

    if (answer->code == 0) {
        check_results_drop_node(&k->findings, answer->node);
        check_results_read(&k->findings, answer->node, "unmanaged", answer->result);
    }
    inquiry_poll_soon(&k->inquiry);
}

static void search_own_node(struct search *k)
{
    const struct value *params = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    k->has_asked_self = true;
    inquiry_ref(&k->inquiry);
    (void)msgpack_read(k->params.data, k->params.len, &a, &params);
    if (!standby_find_unmanaged(k->order.standby, value_get(params, "resources"),
                                on_local_search_done, k))
        inquiry_unref(&k->inquiry);
}

static bool ask_nodes(void *data)
{
    struct search *k = data;
    uint64_t elapsed_ms = inquiry_elapsed_ms(&k->inquiry);
    bool has_asked_all = true;

    for (const uint32_t *id = k->order.nodes; id < k->order.nodes + k->order.node_count; id++) {
        if (*id != k->order.self)
            has_asked_all &=
                inquiry_ask_once(&k->inquiry, *id, "peer.unmanaged", &k->params, k->order.limit_ms);
        else if (!k->has_asked_self)
            search_own_node(k);
    }
    return elapsed_ms < k->order.limit_ms &&
           (inquiry_is_waiting(&k->inquiry) || (!has_asked_all && elapsed_ms < CONNECT_MS));
}

static void finish(void *data)
{
    struct search *k = data;

    check_results_sort(&k->findings);
    k->done(&k->findings, k->data);
}

static void search_free(void *data)
{
    struct search *k = data;

    bytes_release(&k->params);
    check_results_release(&k->findings);
    free(k);
}

void search_on_nodes(const struct search_order *order, standby_found_unmanaged done, void *data)
{
    static const struct inquiry_plan plan = {.poll_ms = POLL_MS,
                                             .poll = ask_nodes,
                                             .answered = on_peer_answer,
                                             .done = finish,
                                             .release = search_free};
    struct search *k = xmalloc(sizeof *k);
    struct msgpack_sink m;

    *k = (struct search){.order = *order, .done = done, .data = data};
    msgpack_sink_init(&m, &k->params);
    sink_map(&m.sink, 1);
    sink_kv_array(&m.sink, "resources", order->resource_count);
    for (unsigned i = 0; i < order->resource_count; i++)
        sink_uint(&m.sink, order->resources[i]->id);
    check_results_add_all(&k->findings, order->periodic);
    inquiry_start(&k->inquiry, &plan, order->peers, k);
}
