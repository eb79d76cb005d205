/* The search for a type, on the node that asks and on the nodes that answer:
 *
 *   peer.type  {name}            -> {name}: the node has looked for types, and told the cluster;
 *                                   the name is in its spelling, or nil if it lacks the type
 *   peer.type  {name, describe}  -> {description} */
#include "node/calls/type_search.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/calls/handlers.h"
#include "node/inventory/installed_types.h"
#include "node/inventory/type_report.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"
#include "node/server/server.h"
#include "node/types/type_names.h"

enum { STEP_MS = 20, DIAL_MS = 1000, LOOK_MS = 4000, DESCRIBE_TRIES = 3 };

struct asked {
    struct search *search;
    uint32_t id;
    enum { TO_LOOK, LOOKS, HAS_IT, DESCRIBES, OUT } state;
};

struct search {
    struct api *api;
    uv_timer_t timer;
    unsigned holds; /* The timer, and each question under way. */
    bool over, is_known;
    char name[NAME_BYTES_MAX + 1];
    struct asked nodes[NODES_MAX + 1]; /* This node is the first. */
    unsigned node_count, tries;
    uint64_t dial_until_ms, look_until_ms, until_ms;
    struct bytes description;
    char why[NAME_BYTES_MAX + 320];
    type_search_done done;
    void *data;
};

static void search_drop(struct search *s)
{
    if (--s->holds > 0)
        return;
    s->api->type_searches--;
    bytes_release(&s->description);
    free(s);
}

static void on_timer_closed(uv_handle_t *timer)
{
    search_drop(timer->data);
}

static void on_timer(uv_timer_t *timer);

/* Note the end of a question, and go on in the next loop iteration. */
static void answered(struct search *s)
{
    if (!s->over)
        uv_timer_start(&s->timer, on_timer, 0, STEP_MS);
    search_drop(s);
}

static void note_look(struct asked *n, const char *spelling)
{
    struct search *s = n->search;

    n->state = spelling != NULL && name_equal(spelling, s->name) ? HAS_IT : OUT;
    if (n->state == HAS_IT && !s->is_known)
        snprintf(s->name, sizeof s->name, "%s", spelling);
    s->is_known |= n->state == HAS_IT;
    answered(s);
}

static void note_description(struct asked *n, struct blob description, const char *why)
{
    struct search *s = n->search;
    const struct node *node = cluster_node(replica_cluster(s->api->config.replica), n->id);
    struct arena a = {0};

    n->state = OUT;
    if (why == NULL && member_read(s->name, description, &a) != NULL)
        bytes_append(&s->description, description.data, description.len);
    else
        snprintf(s->why, sizeof s->why, "on %s, %.300s", node != NULL ? node->name : "this node",
                 why != NULL ? why : "the type's metadata cannot be read");
    arena_release(&a);
    answered(s);
}

static const char *own_spelling(const struct api *a, const char *name)
{
    return type_spelling_in(installed_types(type_report_installed(a->config.catalog)), name);
}

static void on_own_look(void *data)
{
    struct asked *n = data;

    note_look(n, own_spelling(n->search->api, n->search->name));
}

static void on_own_description(const struct bytes *output, const char *why, void *data)
{
    note_description(
        data, why == NULL ? (struct blob){output->data, output->len} : (struct blob){0}, why);
}

static void on_peer_answer(uint32_t code, const char *message, const struct value *result,
                           void *data)
{
    struct asked *n = data;
    const char *spelling = NULL;
    struct blob description = {0};

    if (code == 0) {
        value_get_str(result, "name", NAME_BYTES_MAX, &spelling);
        value_get_bin(result, "description", &description.data, &description.len);
    }
    if (n->state == LOOKS)
        note_look(n, spelling);
    else if (code == 0)
        note_description(n, description, NULL);
    else
        note_description(n, description,
                         message != NULL && message[0] != '\0' ? message : error_text(code));
}

/* Ask a node to scan, or to describe. Returns false if there is no connection to it yet. */
static bool ask(struct asked *n, bool describe)
{
    struct search *s = n->search;
    const struct api_config *config = &s->api->config;
    struct rpc_conn *conn = n->id != config->self ? peers_get(config->peers, n->id) : NULL;
    struct message params;

    if (n->id != config->self && conn == NULL)
        return false;
    n->state = describe ? DESCRIBES : LOOKS;
    s->holds++;
    if (conn == NULL && describe) {
        installed_describe(type_report_installed(config->catalog), s->name, on_own_description, n);
    } else if (conn == NULL) {
        type_report_refresh(config->catalog, on_own_look, n);
    } else {
        struct sink *out = message_begin_map(&params);
        sink_kv_str(out, "name", s->name);
        sink_kv_bool(out, "describe", describe);
        message_call(conn, "peer.type", &params, describe ? CALL_TIMEOUT_MS : LOOK_MS, on_peer_answer,
                 n);
    }
    return true;
}

/* Ask what can be asked now. Returns whether there is anything left to wait for. */
static bool go_on(struct search *s, uint64_t now_ms)
{
    bool waits = false;

    for (struct asked *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (n->state == TO_LOOK && !ask(n, false) && now_ms >= s->dial_until_ms)
            n->state = OUT;
        waits |= n->state == TO_LOOK || n->state == DESCRIBES ||
                 (n->state == LOOKS && now_ms < s->look_until_ms);
    }
    if (waits)
        return true;
    for (struct asked *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (n->state != HAS_IT || s->tries == DESCRIBE_TRIES)
            continue;
        if (ask(n, true)) {
            s->tries++;
            return true;
        }
        waits |= now_ms < s->dial_until_ms;
    }
    return waits;
}

static void on_timer(uv_timer_t *timer)
{
    struct search *s = timer->data;
    uint64_t now_ms = clock_boot_ms();
    bool is_late = now_ms >= s->until_ms;

    if (!s->api->closing && s->description.len == 0 && !is_late && go_on(s, now_ms))
        return;
    s->over = true;
    uv_close((uv_handle_t *)&s->timer, on_timer_closed);
    s->done(&(struct type_found){.name = s->is_known ? s->name : NULL,
                                 .description = {s->description.data, s->description.len},
                                 .why = s->why[0] != '\0' ? s->why
                                        : is_late ? "no node returned the type's metadata in time"
                                                  : "no node with this type can be reached"},
            s->data);
}

/* List the nodes to ask: those that have the type or, if no running one is known to, all. */
static void choose_nodes(struct search *s, const struct cluster *c)
{
    uint32_t self = s->api->config.self;
    bool any = own_spelling(s->api, s->name) != NULL && s->is_known;

    s->nodes[s->node_count++] = (struct asked){s, self, any ? HAS_IT : OUT};
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        bool has = n->types != NULL && node_has_type(n, s->name);

        if (n->id != self && n->state != NODE_DOWN && !n->witness)
            s->nodes[s->node_count++] = (struct asked){s, n->id, has ? HAS_IT : OUT};
        any |= has && n->id != self && n->state != NODE_DOWN;
    }
    for (unsigned i = 0; !any && i < s->node_count; i++)
        s->nodes[i].state = TO_LOOK;
}

void type_search(struct api *a, const char *name, unsigned limit_ms, type_search_done done,
                 void *data)
{
    const struct cluster *c = replica_cluster(a->config.replica);
    const char *spelling = type_spelling(c, name);
    struct search *s = xcalloc(1, sizeof *s);
    uint64_t now_ms = clock_boot_ms();

    a->type_searches++;
    s->api = a;
    s->holds = 1;
    s->is_known = spelling != NULL;
    snprintf(s->name, sizeof s->name, "%s", spelling != NULL ? spelling : name);
    s->dial_until_ms = now_ms + DIAL_MS;
    s->look_until_ms = now_ms + LOOK_MS;
    s->until_ms = now_ms + limit_ms;
    s->done = done;
    s->data = data;
    choose_nodes(s, c);
    uv_timer_init(a->config.loop, &s->timer);
    s->timer.data = s;
    uv_timer_start(&s->timer, on_timer, 0, STEP_MS);
}

/* ---------------------------------------------------------- for another node */

struct question {
    struct api *api;
    struct rpc_request *request;
    char name[NAME_BYTES_MAX + 1];
};

static void reply_look(void *data)
{
    struct question *q = data;
    struct message result;

    sink_kv_str(message_begin_map(&result), "name", own_spelling(q->api, q->name));
    message_reply(q->request, &result);
    free(q);
}

static void reply_description(const struct bytes *output, const char *why, void *data)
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
        installed_describe(type_report_installed(catalog), name, reply_description, r->rpc);
        return;
    }
    q = xcalloc(1, sizeof *q);
    q->api = r->api;
    q->request = r->rpc;
    snprintf(q->name, sizeof q->name, "%s", name);
    type_report_refresh(catalog, reply_look, q);
}
