/* Finds a resource type on the cluster's nodes. Has both ends of these calls:
 *
 *   peer.type  {name}            -> {name}: the node has scanned for types, and reported them;
 *                                   the name is in its spelling, or nil if it lacks the type
 *   peer.type  {name, describe}  -> {description} */
#include "node/calls/type_search.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "node/calls/handlers.h"
#include "node/calls/server/server.h"
#include "node/peers/inquiry.h"
#include "node/replica/replica.h"
#include "node/services/installed_types.h"
#include "node/services/type_names.h"
#include "node/services/type_report.h"

enum { POLL_MS = 20, DIAL_MS = 1000, SCAN_MS = 4000, DESCRIBE_TRIES = 3 };

struct searched_node {
    struct search *search;
    uint32_t id;
    enum { TO_SCAN, SCANNING, HAS_TYPE, DESCRIBING, EXCLUDED } state;
};

struct search {
    struct api *api;
    struct inquiry inquiry;
    bool is_known;
    char name[NAME_BYTES_MAX + 1];
    struct searched_node nodes[NODES_MAX + 1]; /* This node is the first. */
    unsigned node_count, tries, limit_ms;
    struct bytes description;
    char why[NAME_BYTES_MAX + 320];
    type_search_done done;
    void *data;
};

static void search_free(void *data)
{
    struct search *s = data;

    s->api->type_searches--;
    bytes_release(&s->description);
    free(s);
}

static void record_scan_result(struct searched_node *n, const char *spelling)
{
    struct search *s = n->search;

    n->state = spelling != NULL && name_equal(spelling, s->name) ? HAS_TYPE : EXCLUDED;
    if (n->state == HAS_TYPE && !s->is_known)
        snprintf(s->name, sizeof s->name, "%s", spelling);
    s->is_known |= n->state == HAS_TYPE;
    inquiry_poll_soon(&s->inquiry);
}

static void record_type_metadata(struct searched_node *n, struct blob description, const char *why)
{
    struct search *s = n->search;
    const struct node *node = cluster_node(replica_cluster(s->api->config.replica), n->id);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    n->state = EXCLUDED;
    if (why == NULL && parse_agent_type_metadata(s->name, description, &a) != NULL)
        bytes_append(&s->description, description.data, description.len);
    else
        snprintf(s->why, sizeof s->why, "on %s, %.300s", node != NULL ? node->name : "this node",
                 why != NULL ? why : "the type's metadata cannot be read");
    inquiry_poll_soon(&s->inquiry);
}

static const char *installed_type_name(const struct api *a, const char *name)
{
    return canonical_type_name_in_set(installed_types(type_report_get_scanner(a->config.catalog)),
                                      name);
}

static void on_local_type_scan_done(void *data)
{
    struct searched_node *n = data;

    record_scan_result(n, installed_type_name(n->search->api, n->search->name));
    inquiry_unref(&n->search->inquiry);
}

static void on_local_type_metadata(const struct bytes *output, const char *why, void *data)
{
    struct searched_node *n = data;

    record_type_metadata(
        n, why == NULL ? (struct blob){output->data, output->len} : (struct blob){0}, why);
    inquiry_unref(&n->search->inquiry);
}

static void on_peer_answer(const struct inquiry_answer *answer, void *data)
{
    struct searched_node *n = ((struct search *)data)->nodes;
    const char *spelling = NULL, *message = answer->message;
    struct blob description = {0};

    while (n->id != answer->node)
        n++;
    value_get_str(answer->result, "name", NAME_BYTES_MAX, &spelling);
    value_get_bin(answer->result, "description", &description.data, &description.len);
    if (n->state == SCANNING)
        record_scan_result(n, spelling);
    else if (answer->code == 0)
        record_type_metadata(n, description, NULL);
    else
        record_type_metadata(n, description,
                             message != NULL && message[0] != '\0' ? message
                                                                   : error_text(answer->code));
}

static bool send_type_request_to_peer(struct search *s, uint32_t id, bool describe)
{
    struct message params;
    struct sink *out = message_begin_map(&params);

    sink_kv_str(out, "name", s->name);
    sink_kv_bool(out, "describe", describe);
    bool is_sent = inquiry_ask(&s->inquiry, id, "peer.type", message_bytes(&params),
                               describe ? CALL_TIMEOUT_MS : SCAN_MS);
    message_release(&params);
    return is_sent;
}

/* Ask a node to scan for resource types, or for a type's metadata. False: not connected yet. */
static bool ask_node_about_type(struct searched_node *n, bool describe)
{
    struct search *s = n->search;
    const struct api_config *config = &s->api->config;

    if (n->id != config->self && !send_type_request_to_peer(s, n->id, describe))
        return false;
    n->state = describe ? DESCRIBING : SCANNING;
    if (n->id != config->self)
        return true;
    inquiry_ref(&s->inquiry);
    if (describe)
        installed_types_fetch_metadata(type_report_get_scanner(config->catalog), s->name,
                                       on_local_type_metadata, n);
    else
        type_report_refresh(config->catalog, on_local_type_scan_done, n);
    return true;
}

/* Send the type search's next requests to the nodes. Returns whether to keep waiting. */
static bool send_next_type_requests(void *data)
{
    struct search *s = data;
    uint64_t elapsed_ms = inquiry_elapsed_ms(&s->inquiry);
    bool waits = false;

    if (s->description.len > 0 || elapsed_ms >= s->limit_ms)
        return false;
    for (struct searched_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (n->state == TO_SCAN && !ask_node_about_type(n, false) && elapsed_ms >= DIAL_MS)
            n->state = EXCLUDED;
        waits |= n->state == TO_SCAN || n->state == DESCRIBING ||
                 (n->state == SCANNING && elapsed_ms < SCAN_MS);
    }
    if (waits)
        return true;
    for (struct searched_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (n->state != HAS_TYPE || s->tries == DESCRIBE_TRIES)
            continue;
        if (ask_node_about_type(n, true)) {
            s->tries++;
            return true;
        }
        waits |= elapsed_ms < DIAL_MS;
    }
    return waits;
}

static void deliver_type_search_result(void *data)
{
    const struct search *s = data;
    bool is_late = inquiry_elapsed_ms(&s->inquiry) >= s->limit_ms;

    s->done(&(struct type_found){.name = s->is_known ? s->name : NULL,
                                 .description = {s->description.data, s->description.len},
                                 .why = s->why[0] != '\0' ? s->why
                                        : is_late ? "no node returned the type's metadata in time"
                                                  : "no node with this type can be reached"},
            s->data);
}

/* Choose the nodes to ask: those that have the resource type or, if none is up, all nodes. */
static void choose_nodes_to_search(struct search *s, const struct cluster *c)
{
    uint32_t self = s->api->config.self;
    bool any = installed_type_name(s->api, s->name) != NULL && s->is_known;

    s->nodes[s->node_count++] = (struct searched_node){s, self, any ? HAS_TYPE : EXCLUDED};
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        bool has = n->types != NULL && node_has_type(n, s->name);

        if (n->id != self && n->state != NODE_DOWN && !n->witness)
            s->nodes[s->node_count++] = (struct searched_node){s, n->id, has ? HAS_TYPE : EXCLUDED};
        any |= has && n->id != self && n->state != NODE_DOWN;
    }
    for (unsigned i = 0; !any && i < s->node_count; i++)
        s->nodes[i].state = TO_SCAN;
}

void type_search(struct api *a, const char *name, unsigned limit_ms, type_search_done done,
                 void *data)
{
    static const struct inquiry_plan plan = {.poll_ms = POLL_MS,
                                             .poll = send_next_type_requests,
                                             .answered = on_peer_answer,
                                             .done = deliver_type_search_result,
                                             .release = search_free};
    const struct cluster *c = replica_cluster(a->config.replica);
    const char *spelling = canonical_type_name(c, name);
    struct search *s = xcalloc(1, sizeof *s);

    a->type_searches++;
    s->api = a;
    s->is_known = spelling != NULL;
    snprintf(s->name, sizeof s->name, "%s", spelling != NULL ? spelling : name);
    s->limit_ms = limit_ms;
    s->done = done;
    s->data = data;
    choose_nodes_to_search(s, c);
    inquiry_start(&s->inquiry, &plan, a->config.peers, s);
}

/* ---------------------------------------------------------- for another node */

struct question {
    struct api *api;
    struct rpc_request *request;
    char name[NAME_BYTES_MAX + 1];
};

static void reply_scan_result(void *data)
{
    struct question *q = data;
    struct message result;

    sink_kv_str(message_begin_map(&result), "name", installed_type_name(q->api, q->name));
    message_reply(q->request, &result);
    free(q);
}

static void reply_with_type_metadata(const struct bytes *output, const char *why, void *data)
{
    struct message result;

    if (why != NULL) {
        rpc_reply_error(data, ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, why);
        return;
    }
    sink_kv_bin(message_begin_map(&result), "description", output->data, output->len);
    message_reply(data, &result);
}

void serve_peer_type(const struct request *r)
{
    struct type_report *catalog = r->api->config.catalog;
    const char *name = value_get(r->params, "name")->str;
    struct question *q;

    if (value_is_true(r->params, "describe")) {
        installed_types_fetch_metadata(type_report_get_scanner(catalog), name,
                                       reply_with_type_metadata, r->rpc);
        return;
    }
    q = xcalloc(1, sizeof *q);
    q->api = r->api;
    q->request = r->rpc;
    snprintf(q->name, sizeof q->name, "%s", name);
    type_report_refresh(catalog, reply_scan_result, q);
}
