#include "node/calls/server/ask_all_nodes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "base/error.h"
#include "base/memory.h"
#include "node/calls/server/limits.h"
#include "node/calls/server/permissions.h"
#include "node/calls/server/server.h"
#include "node/peers/inquiry.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"

enum { DIAL_MS = 900, POLL_MS = 10, ANSWER_MS = 1000 };

struct waiting_call {
    struct api *api;
    const struct ask_all_plan *plan;
    const struct method *method;
    struct rpc_request *request;
    char name[NAME_BYTES_MAX + 1]; /* "": the call has none. */
    struct node_poll *node_poll;
    struct waiting_call *prev, *next;
};

struct node_poll {
    struct api *api;
    const struct ask_all_plan *plan;
    struct waiting_call *calls; /* Unanswered API calls; answering the last frees this struct. */
    struct node_poll *next;
    const char *name; /* In `arena`, like `question`; both may be NULL. */
    const struct value *question;
    struct bytes params; /* The encoded `question`. */
    struct inquiry inquiry;
    unsigned count;
    uint32_t to_ask[NODES_MAX]; /* Node id for each of `answers`; 0: this node, or a down one. */
    struct ask_all_answer answers[NODES_MAX];
    struct arena arena;
};

static void start_asking_nodes(struct node_poll *c);

static struct node_poll *find_query_by_plan(struct node_poll *c, const struct ask_all_plan *plan)
{
    while (c != NULL && c->plan != plan)
        c = c->next;
    return c;
}

static void answer_call(const struct node_poll *c, struct rpc_request *request)
{
    const struct ask_all_result all = {c->name, c->question, c->answers, c->count};
    uint32_t code = c->plan->check_name != NULL ? c->plan->check_name(c->api, c->name) : 0;
    struct message result;

    if (code != 0) {
        rpc_reply_error(request, code, NULL);
        return;
    }
    c->plan->write_answer(c->api, &all, message_begin(&result));
    message_reply(request, &result);
}

static void reply_with_all_answers(void *data)
{
    struct waiting_call *k = data;
    struct node_poll *c = k->node_poll;

    if (!refuse_if_not_permitted(c->api, k->request, k->method))
        answer_call(c, k->request);
    DL_DELETE(c->calls, k);
    free(k);
    if (c->calls != NULL)
        return;
    bytes_release(&c->params);
    arena_release(&c->arena);
    free(c);
}

static void on_all_nodes_answered(void *data)
{
    struct node_poll *c = data;
    struct node_poll *following = find_query_by_plan(c->next, c->plan);

    LL_DELETE(c->api->node_polls, c);
    for (struct waiting_call *k = c->calls, *next; k != NULL; k = next) {
        next = k->next;
        limits_defer_work_within_quota(k->request, reply_with_all_answers, k);
    }
    if (following != NULL)
        start_asking_nodes(following);
}

static void store_node_answer(const struct inquiry_answer *answer, void *data)
{
    struct node_poll *c = data;

    for (unsigned i = 0; i < c->count; i++) {
        if (c->to_ask[i] != answer->node)
            continue;
        c->answers[i].result = value_copy(&c->arena, answer->result);
        c->answers[i].code = answer->code;
    }
}

/* Ask the nodes that are connected. Returns whether to wait for another connection. */
static bool ask_connected_nodes(void *data)
{
    struct node_poll *c = data;
    const struct bytes *params = c->question != NULL ? &c->params : NULL;
    bool dialling = false;

    for (const uint32_t *id = c->to_ask; id < c->to_ask + c->count; id++)
        if (*id != 0 && !inquiry_ask_once(&c->inquiry, *id, c->plan->method, params, ANSWER_MS))
            dialling |= peers_is_dialling(c->api->config.peers, *id);
    return dialling && inquiry_elapsed_ms(&c->inquiry) < DIAL_MS;
}

static void prepare_question(struct node_poll *c)
{
    struct message question;

    c->plan->write_question(c->api, c->name, message_begin(&question));
    const struct bytes *encoded = message_bytes(&question);

    bytes_append(&c->params, encoded->data, encoded->len);
    c->question = message_to_value(&question, &c->arena);
}

static void start_asking_nodes(struct node_poll *c)
{
    static const struct inquiry_plan inquiry = {.poll_ms = POLL_MS,
                                                .poll = ask_connected_nodes,
                                                .answered = store_node_answer,
                                                .done = on_all_nodes_answered};
    const struct api *a = c->api;
    const struct cluster *state = replica_cluster(a->config.replica);

    if (c->plan->write_question != NULL)
        prepare_question(c);
    for (const struct node *n = NULL; (n = cluster_next_node(state, n)) != NULL; c->count++) {
        struct message own;

        c->answers[c->count].node = arena_strdup(&c->arena, n->name);
        if (n->id == a->config.self) {
            c->plan->write_own(a, c->question, message_begin(&own));
            c->answers[c->count].result = message_to_value(&own, &c->arena);
        } else if (n->state != NODE_DOWN) {
            c->to_ask[c->count] = n->id;
        }
    }
    inquiry_start(&c->inquiry, &inquiry, a->config.peers, c);
}

static void add_call_to_next_poll(struct waiting_call *k)
{
    struct node_poll *running = find_query_by_plan(k->api->node_polls, k->plan);
    struct node_poll *c = running != NULL ? find_query_by_plan(running->next, k->plan) : NULL;

    while (c != NULL && strcmp(c->name != NULL ? c->name : "", k->name) != 0)
        c = find_query_by_plan(c->next, k->plan);
    if (c == NULL) {
        c = xcalloc(1, sizeof *c);
        c->api = k->api;
        c->plan = k->plan;
        c->name = k->name[0] != '\0' ? arena_strdup(&c->arena, k->name) : NULL;
        LL_APPEND(k->api->node_polls, c);
    }
    k->node_poll = c;
    DL_APPEND(c->calls, k);
    if (running == NULL)
        start_asking_nodes(c);
}

static void on_read_barrier_passed(uint32_t code, void *data)
{
    struct waiting_call *k = data;
    char message[READ_FAILURE_BYTES];

    if (code == 0 && !k->api->closing) {
        add_call_to_next_poll(k);
        return;
    }
    code = api_read_failure(k->api, code != 0 ? code : ERROR_CLUSTER_NODE_SHUTTING_DOWN, message,
                            sizeof message);
    rpc_reply_error(k->request, code, message[0] != '\0' ? message : NULL);
    free(k);
}

void ask_all_nodes(const struct request *r, const struct ask_all_plan *plan)
{
    struct waiting_call *k = xmalloc(sizeof *k);

    *k = (struct waiting_call){.api = r->api, .plan = plan, .method = r->method, .request = r->rpc};
    snprintf(k->name, sizeof k->name, "%s", value_text_or(r->params, "name", NAME_BYTES_MAX, ""));
    if (value_is_true(r->params, "stale"))
        add_call_to_next_poll(k);
    else
        relay_read(r->api->config.relay, api_timeout(r->params), on_read_barrier_passed, k);
}

void write_nodes_without_answer(const struct ask_all_answer *answers, unsigned count,
                                struct sink *s)
{
    sink_kv_array_begin(s, "unanswered");
    for (unsigned i = 0; i < count; i++)
        if (answers[i].result == NULL)
            sink_str(s, answers[i].node);
    sink_end(s);
}
