#include "node/calls/server/take_over.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text.h"
#include "groupmgr/state/resources/sets.h"
#include "net/message.h"
#include "node/calls/server/deferred.h"
#include "node/calls/server/server.h"
#include "node/checks/standby_check.h"
#include "node/peers/inquiry.h"
#include "node/replica/replica.h"
#include "node/services/executor/stop_timeouts.h"
#include "resources/driver/standby_question.h"
#include "resources/os/foreign_text.h"
#include "resources/schema/types.h"

enum { POLL_MS = 10, FINDING_BYTES = 1000, FINDINGS_MAX = 100 };

struct asked_node {
    uint32_t id;
    const char *name;
    const char *fault; /* Why the node has no result; NULL: it takes part. */
    bool is_asked;     /* The node has got the question of the current round. */
    char *output;      /* The output of the current round; NULL: no answer yet. */
};

/* A pending rehearsal. It keeps no pointer into the cluster state, and its texts are in `held`. */
struct take_over {
    struct deferred *held;
    struct inquiry inquiry;
    const struct value *resource; /* The part of the question that both rounds share. */
    struct bytes params;          /* The parameters of peer.take_over in the current round. */
    bool is_last_round;
    uint64_t round_end_ms;
    struct asked_node nodes[NODES_MAX];
    unsigned count;
};

static const struct api_config *config_of(const struct take_over *t)
{
    return &t->held->request.api->config;
}

/* ------------------------------------------------------------- the question */

static void write_pairs(const struct value *map, struct sink *s)
{
    for (uint32_t i = 0; map != NULL && i < map->len; i++) {
        sink_value(s, &map->pairs[i].key);
        sink_value(s, &map->pairs[i].value);
    }
}

/* `existing` may be NULL. The given properties come first, because a driver takes the first. */
static const struct value *describe_resource(const struct value *params, const struct type *type,
                                             const struct resource *existing, struct arena *a)
{
    const struct value stored = make_property_map(NULL, existing, a);
    struct message m;
    struct sink *s = message_begin_map(&m);

    sink_kv_str(s, "type", type->name);
    sink_kv_str(s, "resource", existing != NULL ? existing->name : value_text(params, "name"));
    sink_kv_bool(s, "thorough", true);
    sink_kv_map_begin(s, "properties");
    write_pairs(value_get_map(params, "properties"), s);
    write_pairs(&stored, s);
    sink_end(s);
    return message_to_value(&m, a);
}

static void write_surveys(const struct take_over *t, struct sink *s)
{
    sink_kv_array_begin(s, "surveys");
    for (const struct asked_node *n = t->nodes; n < t->nodes + t->count; n++) {
        sink_map_begin(s);
        sink_kv_str(s, "node", n->name);
        if (n->output != NULL)
            sink_kv_bin(s, "output", n->output, strlen(n->output));
        sink_end(s);
    }
    sink_end(s);
}

/* The two rounds end before the caller gives up. The first has little to do. */
static void begin_round(struct take_over *t, bool is_last)
{
    unsigned limit_ms = api_timeout(t->held->request.params) / (is_last ? 2 : 4);
    struct message m;
    struct sink *s = message_begin_map(&m);

    sink_kv_map_begin(s, "question");
    write_pairs(t->resource, s);
    sink_kv_str(s, "task", is_last ? STANDBY_TASK_TAKE_OVER : STANDBY_TASK_SURVEY);
    if (is_last)
        write_surveys(t, s);
    sink_end(s);
    bytes_release(&t->params);
    t->params = message_take_bytes(&m);
    t->is_last_round = is_last;
    t->round_end_ms = clock_boot_ms() + MIN(limit_ms, STANDBY_TAKE_OVER_MS);
    for (struct asked_node *n = t->nodes; n < t->nodes + t->count; n++) {
        n->is_asked = false;
        n->output = NULL;
    }
}

/* ---------------------------------------------------------------- the rounds */

/* A node that was late for the first round has a fault, so no answer counts for a wrong round. */
static void record_output(struct take_over *t, uint32_t id, const char *output, size_t len,
                          const char *fault)
{
    for (struct asked_node *n = t->nodes; n < t->nodes + t->count; n++) {
        if (n->id != id || n->fault != NULL)
            continue;
        if (output != NULL)
            n->output = arena_strndup(&t->held->arena, output, len);
        else
            n->fault = fault;
    }
    inquiry_poll_soon(&t->inquiry);
}

#define CHECK_FAILED "its check has failed or timed out. Try again"

static void on_peer_answer(const struct inquiry_answer *answer, void *data)
{
    const uint8_t *output = NULL;
    size_t len = 0;

    value_get_bin(answer->result, "output", &output, &len);
    record_output(data, answer->node, (const char *)output, len, CHECK_FAILED);
}

static void on_local_output(const struct standby_answer *answer, void *data)
{
    const char *output = answer->output;
    struct take_over *t = data;

    record_output(t, config_of(t)->self, output, output != NULL ? strlen(output) : 0, CHECK_FAILED);
    inquiry_unref(&t->inquiry);
}

static bool ask_node(struct take_over *t, uint32_t id)
{
    const struct value *params = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (id != config_of(t)->self)
        return inquiry_ask(&t->inquiry, id, "peer.take_over", &t->params, STANDBY_TAKE_OVER_MS);
    inquiry_ref(&t->inquiry);
    (void)msgpack_read(t->params.data, t->params.len, &a, &params);
    standby_check_on_request(config_of(t)->standby, value_get_map(params, "question"),
                             on_local_output, t);
    return true;
}

static bool poll_nodes(void *data)
{
    struct take_over *t = data;
    bool is_waiting = false;

    for (struct asked_node *n = t->nodes; n < t->nodes + t->count; n++) {
        if (n->fault == NULL && n->output == NULL && clock_boot_ms() >= t->round_end_ms)
            n->fault = "it has not answered in time. Try again";
        if (n->fault == NULL && !n->is_asked)
            n->is_asked = ask_node(t, n->id);
        is_waiting |= n->fault == NULL && n->output == NULL;
    }
    if (is_waiting || t->is_last_round)
        return is_waiting;
    begin_round(t, true);
    return true;
}

/* ---------------------------------------------------------------- the answer */

static void write_finding(const char *node, const char *kind, const char *text, struct sink *s)
{
    char line[FINDING_BYTES];

    snprintf(line, sizeof line, "%s", text);
    foreign_text_sanitize(line, sizeof line);
    sink_map(s, 3);
    sink_kv_str(s, "node", node);
    sink_kv_str(s, "kind", kind);
    sink_kv_str(s, "text", line);
}

static void write_findings(const struct asked_node *n, struct arena *a, struct sink *s)
{
    char *rest = n->output, *line = NULL;
    unsigned count = 0;

    while (count < FINDINGS_MAX && (line = strsep(&rest, "\n")) != NULL) {
        const char *kind = strsep(&line, "=");

        if (line == NULL || !name_is_in_list(kind, "found obstacle change unchecked"))
            continue;
        write_finding(n->name, kind, line, s);
        count++;
    }
    if (count == 0)
        write_finding(n->name, "unchecked",
                      arena_printf(a, "nothing was checked on the node, because %s",
                                   n->fault != NULL ? n->fault : CHECK_FAILED),
                      s);
}

static void reply_with_findings(void *data)
{
    struct take_over *t = data;
    struct message result;
    struct sink *s = message_begin_map(&result);

    sink_kv_array_begin(s, "findings");
    for (struct asked_node *n = t->nodes; n < t->nodes + t->count; n++) {
        if (!t->is_last_round) /* The daemon shuts down, and a survey is private. */
            n->output = NULL;
        write_findings(n, &t->held->arena, s);
    }
    sink_end(s);
    message_reply(t->held->request.rpc, &result);
}

static void take_over_free(void *data)
{
    struct take_over *t = data;

    deferred_free(t->held);
    bytes_release(&t->params);
    free(t);
}

/* ------------------------------------------------------------------ the calls */

static bool has_active_copy(const struct cluster *c, const struct resource *r)
{
    for (const struct node *n = NULL; r != NULL && (n = cluster_next_node(c, n)) != NULL;) {
        const struct resource *copy = clone_instance_on_node(r, n->id);

        if (copy != NULL && copy->state != RESOURCE_OFFLINE && copy->state != RESOURCE_FAILED)
            return true;
    }
    return false;
}

static bool is_listed(const struct value *names, const char *name)
{
    VALUE_EACH (one, names)
        if (one->type == VALUE_STR && name_equal(one->str, name))
            return true;
    return names == NULL;
}

static void choose_nodes(struct take_over *t, const struct cluster *c)
{
    const struct value *names = value_get_array(t->held->request.params, "nodes");

    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;)
        if (is_listed(names, n->name))
            t->nodes[t->count++] =
                (struct asked_node){.id = n->id,
                                    .name = arena_strdup(&t->held->arena, n->name),
                                    .fault = n->state == NODE_DOWN ? "it is down" : NULL};
}

void take_over_serve(const struct request *r)
{
    static const struct inquiry_plan plan = {.poll_ms = POLL_MS,
                                             .poll = poll_nodes,
                                             .answered = on_peer_answer,
                                             .done = reply_with_findings,
                                             .release = take_over_free};
    const struct cluster *c = replica_cluster(r->api->config.replica);
    const struct resource *existing = cluster_resource_by_name(c, value_text(r->params, "name"));
    const struct type *type =
        type_find(existing != NULL ? existing->type : value_text(r->params, "type"));

    if (type == NULL || r->api->closing) {
        rpc_reply_error(r->rpc,
                        type == NULL ? ERROR_RESOURCE_NOT_FOUND : ERROR_CLUSTER_NODE_SHUTTING_DOWN,
                        NULL);
        return;
    }
    struct take_over *t = xcalloc(1, sizeof *t);

    t->held = deferred_new(r);
    existing = existing != NULL ? resource_definition(existing) : NULL;
    t->resource = describe_resource(r->params, type, existing, &t->held->arena);
    if (type->takes_data_over && !has_active_copy(c, existing))
        choose_nodes(t, c);
    begin_round(t, false);
    inquiry_start(&t->inquiry, &plan, r->api->config.peers, t);
}

static void reply_to_peer(const struct standby_answer *answer, void *data)
{
    const char *output = answer->output;
    struct message result;

    if (output == NULL) {
        rpc_reply_error(data, ERROR_TIMEOUT, NULL);
        return;
    }
    sink_kv_bin(message_begin_map(&result), "output", output, strlen(output));
    message_reply(data, &result);
}

void take_over_serve_peer(const struct request *r)
{
    standby_check_on_request(r->api->config.standby, value_get_map(r->params, "question"),
                             reply_to_peer, r->rpc);
}
