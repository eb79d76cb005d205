#include "node/server/disk_prediction.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text.h"
#include "net/msgpack.h"
#include "node/inventory/standby.h"
#include "node/peers/peers.h"
#include "node/relay/relay.h"
#include "node/server/server.h"
#include "node/types/disk_settings.h"
#include "node/types/resource_draft.h"
#include "node/views/disk_verdict.h"

enum { PATIENCE_MS = 2000, STEP_MS = 10 };

/* Invariant: no answer calls `done`, and the last of the timer and the questions frees this.
 * So a late answer is harmless. No pointer into the state outlives a loop iteration. */
struct prediction {
    const struct request *request; /* Valid until `done`. */
    uv_timer_t timer;
    uint64_t until_ms, resource;
    enum disk_fencing setting;
    unsigned holds, unanswered;
    struct bytes params;
    struct asked {
        struct prediction *prediction;
        uint32_t node;
        bool sent;
    } nodes[NODES_MAX];
    unsigned node_count;
    struct lacks answers;
    disk_prediction_done done;
    void *data;
};

bool disk_prediction_is_due(const struct cluster *c, const struct command *cmd)
{
    bool matters = cmd->kind == COMMAND_RESOURCE_DEPEND || cmd->kind == COMMAND_RESOURCE_UNDEPEND;

    if (cmd->kind == COMMAND_RESOURCE_CREATE)
        return disk_type_uses_storage(cmd->settings.type);
    for (unsigned i = 0; cmd->kind == COMMAND_RESOURCE_SET && i < cmd->settings.properties.count;
         i++)
        matters |= name_equal(cmd->settings.properties.items[i].name, "DiskFencing") ||
                   name_equal(cmd->settings.properties.items[i].name, "Device");
    const struct resource *r = matters ? cluster_resource_by_name(c, cmd->name) : NULL;
    return r != NULL && disk_type_uses_storage(r->type);
}

static void drop(struct prediction *p)
{
    if (--p->holds > 0)
        return;
    lacks_release(&p->answers);
    bytes_release(&p->params);
    free(p);
}

static void on_closed(uv_handle_t *timer)
{
    drop(timer->data);
}

static void on_predicted(const struct guard_prediction *guard, const char *text, void *data)
{
    struct asked *n = data;
    struct prediction *p = n->prediction;

    lacks_add(&p->answers, n->node, p->resource, text)->prediction =
        (struct guard_prediction){p->setting, guard->guard, guard->flags};
    p->unanswered--;
    drop(p);
}

static void on_answer(uint32_t code, const char *message, const struct value *result, void *data)
{
    const char *text;
    const struct guard_prediction guard = standby_read_prediction(code == 0 ? result : NULL, &text);

    (void)message;
    on_predicted(&guard, text, data);
}

/* Ask `n`, unless there is no connection to it yet. */
static void ask(struct prediction *p, struct asked *n)
{
    const struct api_config *config = &p->request->api->config;
    struct rpc_conn *conn = n->node != config->self ? peers_get(config->peers, n->node) : NULL;
    const struct value *params = NULL;
    struct arena a = {0};

    if (conn == NULL && n->node != config->self)
        return;
    n->sent = true;
    p->holds++;
    if (conn != NULL) {
        rpc_call(conn, "peer.predict_guard", &p->params, PATIENCE_MS, on_answer, n);
        return;
    }
    msgpack_read(p->params.data, p->params.len, &a, &params);
    standby_predict(config->standby, value_get_map(params, "question"), on_predicted, n);
    arena_release(&a);
}

static void finish(struct prediction *p)
{
    const struct cluster *c = replica_cluster(p->request->api->config.replica);
    struct arena a = {0};
    const struct resource *r = resource_draft(c, p->request->params, &a);
    struct bytes view = BYTES_INIT;
    struct msgpack_sink m;

    lacks_sort(&p->answers);
    msgpack_sink_init(&m, &view);
    if (r != NULL && disk_verdict_applies(r))
        view_disk_guard(c, &p->answers, r, NULL, &m.sink);
    p->done(r != NULL ? 0 : ERROR_RESOURCE_NOT_FOUND, view.len > 0 ? &view : NULL, p->data);
    bytes_release(&view);
    arena_release(&a);
}

static void on_timer(uv_timer_t *timer)
{
    struct prediction *p = timer->data;

    if (p->unanswered == 0 || p->request->api->closing || clock_boot_ms() >= p->until_ms) {
        finish(p);
        uv_close((uv_handle_t *)timer, on_closed);
        return;
    }
    for (unsigned i = 0; i < p->node_count; i++)
        if (!p->nodes[i].sent)
            ask(p, &p->nodes[i]);
}

static void prepare_questions(struct prediction *p, const struct cluster *c,
                              const struct resource *r)
{
    struct disk_hosts hosts;
    struct msgpack_sink m;

    p->resource = r->id;
    p->setting = disk_next_order(c, r).fencing;
    msgpack_sink_init(&m, &p->params);
    sink_map(&m.sink, 1);
    sink_str(&m.sink, "question");
    standby_write_question(c, r, &m.sink);
    disk_hosts_find(c, NULL, r->group, &hosts);
    for (unsigned i = 0; i < hosts.count; i++)
        if (hosts.nodes[i]->state != NODE_DOWN)
            p->nodes[p->node_count++] = (struct asked){p, hosts.nodes[i]->id, false};
    p->unanswered = p->node_count;
}

static void on_caught_up(uint32_t code, void *data)
{
    struct prediction *p = data;
    const struct api_config *config = &p->request->api->config;
    const struct cluster *c = replica_cluster(config->replica);
    struct arena a = {0};

    if (code != 0 || p->request->api->closing) {
        p->done(code != 0 ? code : ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL, p->data);
        drop(p);
        return;
    }
    const struct resource *r = resource_draft(c, p->request->params, &a);
    if (r != NULL && disk_needs_prediction(c, r))
        prepare_questions(p, c, r);
    arena_release(&a);
    uv_timer_init(config->loop, &p->timer);
    p->timer.data = p;
    uv_timer_start(&p->timer, on_timer, 0, STEP_MS);
}

void disk_predict(const struct request *r, disk_prediction_done done, void *data)
{
    unsigned limit_ms = api_timeout(r->params) / 4 + 1;

    if (r->api->closing || r->api->config.standby == NULL) {
        done(ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL, data);
        return;
    }
    struct prediction *p = xcalloc(1, sizeof *p);
    limit_ms = limit_ms < PATIENCE_MS ? limit_ms : PATIENCE_MS;
    p->request = r;
    p->holds = 1;
    p->until_ms = clock_boot_ms() + limit_ms;
    p->done = done;
    p->data = data;
    relay_read(r->api->config.relay, limit_ms, on_caught_up, p);
}

static void reply_to_peer(const struct guard_prediction *guard, const char *text, void *data)
{
    struct message result;

    standby_write_prediction(0, guard, text, message_begin(&result));
    message_reply(data, &result);
}

void disk_prediction_serve(const struct request *r)
{
    standby_predict(r->api->config.standby, value_get_map(r->params, "question"), reply_to_peer,
                    r->rpc);
}
