#include "node/server/ask_all_nodes.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "net/msgpack.h"
#include "node/peers/peers.h"
#include "node/relay/relay.h"
#include "node/replica/replica.h"
#include "node/server/limits.h"
#include "node/server/rights.h"
#include "node/server/server.h"

enum { DIAL_MS = 900, DIAL_LOOK_MS = 10, ANSWER_MS = 1000 };

struct question {
    struct node_poll *canvass;
    uint32_t node;
    bool to_ask;
};

/* A call of a client. */
struct asker {
    struct api *api;
    const struct ask_all_plan *plan;
    const struct method *method;
    struct rpc_request *request;
    struct node_poll *canvass;
    struct asker *prev, *next;
};

struct node_poll {
    struct api *api;
    const struct ask_all_plan *plan;
    struct asker *askers; /* Askers without an answer yet. The last one frees the poll. */
    struct node_poll *next;
    uv_timer_t timer; /* Runs while connections are made. */
    uint64_t dial_until_ms;
    unsigned waiting; /* Answers still to come, and 1 for the timer. */
    unsigned count;
    struct question questions[NODES_MAX];
    struct ask_all_answer answers[NODES_MAX];
    struct arena arena;
};

static void begin(struct node_poll *c);

static struct node_poll *find(struct node_poll *c, const struct ask_all_plan *plan)
{
    while (c != NULL && c->plan != plan)
        c = c->next;
    return c;
}

static void answer(void *data)
{
    struct asker *k = data;
    struct node_poll *c = k->canvass;
    struct bytes result = BYTES_INIT;
    struct msgpack_sink m;

    if (!rights_refuse_now(c->api, k->request, k->method)) {
        msgpack_sink_init(&m, &result);
        c->plan->write_answer(c->api, c->answers, c->count, &m.sink);
        rpc_reply(k->request, &result);
        bytes_release(&result);
    }
    DL_DELETE(c->askers, k);
    free(k);
    if (c->askers != NULL)
        return;
    arena_release(&c->arena);
    free(c);
}

static void one_less(struct node_poll *c)
{
    struct node_poll *following = find(c->next, c->plan);

    if (--c->waiting > 0)
        return;
    LL_DELETE(c->api->canvasses, c);
    for (struct asker *k = c->askers, *next; k != NULL; k = next) {
        next = k->next;
        limits_defer(k->request, answer, k);
    }
    if (following != NULL)
        begin(following);
}

/* Keep `encoded` as the answer to `q`, and release it. */
static void keep(struct question *q, struct bytes *encoded)
{
    struct node_poll *c = q->canvass;
    const struct value *result;

    if (msgpack_read(encoded->data, encoded->len, &c->arena, &result) == 0)
        c->answers[q - c->questions].result = result;
    bytes_release(encoded);
}

static void on_answer(uint32_t code, const char *message, const struct value *result, void *data)
{
    struct question *q = data;
    struct bytes encoded = BYTES_INIT;
    struct msgpack_sink m;

    (void)message;
    if (code == 0) {
        msgpack_sink_init(&m, &encoded);
        sink_value(&m.sink, result);
        keep(q, &encoded);
    }
    one_less(q->canvass);
}

/* Ask the nodes that are connected. Returns whether a connection is still being made. */
static bool ask(struct node_poll *c)
{
    struct peers *peers = c->api->config.peers;
    bool dialling = false;

    for (struct question *q = c->questions; q < c->questions + c->count; q++) {
        struct rpc_conn *conn = q->to_ask ? peers_get(peers, q->node) : NULL;

        if (conn != NULL) {
            q->to_ask = false;
            c->waiting++;
            rpc_call(conn, c->plan->method, NULL, ANSWER_MS, on_answer, q);
        }
        dialling = dialling || (q->to_ask && peers_is_dialling(peers, q->node));
    }
    return dialling;
}

static void on_timer_closed(uv_handle_t *handle)
{
    one_less(handle->data);
}

static void on_timer(uv_timer_t *timer)
{
    struct node_poll *c = timer->data;

    if (c->api->closing || !ask(c) || clock_boot_ms() >= c->dial_until_ms)
        uv_close((uv_handle_t *)timer, on_timer_closed);
}

static void begin(struct node_poll *c)
{
    const struct api *a = c->api;
    const struct cluster *state = replica_cluster(a->config.replica);

    for (const struct node *n = cluster_next_node(state, NULL); n != NULL;
         n = cluster_next_node(state, n)) {
        struct question *q = &c->questions[c->count];
        struct bytes encoded = BYTES_INIT;
        struct msgpack_sink m;

        *q = (struct question){c, n->id, n->id != a->config.self && n->state != NODE_DOWN};
        c->answers[c->count++].node = arena_strndup(&c->arena, n->name, strlen(n->name));
        if (n->id != a->config.self)
            continue;
        msgpack_sink_init(&m, &encoded);
        c->plan->write_own(a, &m.sink);
        keep(q, &encoded);
    }
    c->waiting = 1;
    c->dial_until_ms = clock_boot_ms() + DIAL_MS;
    uv_timer_init(a->config.loop, &c->timer);
    c->timer.data = c;
    uv_timer_start(&c->timer, on_timer, 0, DIAL_LOOK_MS);
}

/* Let `k` take part in the next poll that begins. */
static void join(struct asker *k)
{
    struct node_poll *running = find(k->api->canvasses, k->plan);
    struct node_poll *c = running != NULL ? find(running->next, k->plan) : NULL;

    if (c == NULL) {
        c = xcalloc(1, sizeof *c);
        c->api = k->api;
        c->plan = k->plan;
        LL_APPEND(k->api->canvasses, c);
    }
    k->canvass = c;
    DL_APPEND(c->askers, k);
    if (running == NULL)
        begin(c);
}

static void on_caught_up(uint32_t code, void *data)
{
    struct asker *k = data;
    char message[READ_FAILURE_BYTES];

    if (code == 0 && !k->api->closing) {
        join(k);
        return;
    }
    code = api_read_failure(k->api, code != 0 ? code : ERROR_CLUSTER_NODE_SHUTTING_DOWN, message,
                            sizeof message);
    rpc_reply_error(k->request, code, message[0] != '\0' ? message : NULL);
    free(k);
}

void canvass(const struct request *r, const struct ask_all_plan *plan)
{
    struct asker *k = xmalloc(sizeof *k);

    *k = (struct asker){.api = r->api, .plan = plan, .method = r->method, .request = r->rpc};
    if (value_is_true(r->params, "stale"))
        join(k);
    else
        relay_read(r->api->config.relay, api_timeout(r->params), on_caught_up, k);
}

void ask_all_write_unanswered(const struct ask_all_answer *answers, unsigned count, struct sink *s)
{
    sink_kv_array_begin(s, "unanswered");
    for (unsigned i = 0; i < count; i++)
        if (answers[i].result == NULL)
            sink_str(s, answers[i].node);
    sink_end(s);
}
