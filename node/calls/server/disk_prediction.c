#include "node/calls/server/disk_prediction.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text.h"
#include "net/msgpack.h"
#include "node/calls/server/server.h"
#include "node/checks/standby_check.h"
#include "node/peers/inquiry.h"
#include "node/peers/relay/relay.h"
#include "node/services/disk_settings.h"
#include "node/services/resource_draft.h"
#include "node/status/views/disk_verdict.h"

enum { PATIENCE_MS = 2000, POLL_MS = 10 };

/* A pending prediction. It keeps no pointer into the cluster state, which may change. */
struct prediction {
    const struct request *request; /* Valid until `done`. */
    struct inquiry inquiry;
    uint64_t until_ms, resource;
    enum disk_fencing setting;
    struct bytes params;
    uint32_t self, nodes[NODES_MAX];
    unsigned node_count, unanswered;
    bool has_asked_self;
    struct check_results answers;
    disk_prediction_done done;
    void *data;
};

bool disk_prediction_is_needed(const struct cluster *c, const struct command *cmd)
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

static void prediction_free(void *data)
{
    struct prediction *p = data;

    check_results_release(&p->answers);
    bytes_release(&p->params);
    free(p);
}

static void add_node_disk_protection(struct prediction *p, uint32_t node,
                                     const struct guard_prediction *guard, const char *text)
{
    check_results_add(&p->answers, node, p->resource, text)->prediction =
        (struct guard_prediction){p->setting, guard->guard, guard->flags};
    p->unanswered--;
}

static void on_local_disk_protection_result(const struct standby_answer *answer, void *data)
{
    struct prediction *p = data;
    const struct guard_prediction guard = {.guard = answer->disk.guard,
                                           .flags = answer->disk.flags};

    add_node_disk_protection(p, p->self, &guard, answer->disk.why);
    inquiry_unref(&p->inquiry);
}

static void on_peer_answer(const struct inquiry_answer *answer, void *data)
{
    const struct check_result said = check_result_read(answer->result, answer->node);

    add_node_disk_protection(data, answer->node, &said.prediction, said.text);
}

static void predict_local_disk_protection(struct prediction *p)
{
    const struct value *params = NULL;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    p->has_asked_self = true;
    inquiry_ref(&p->inquiry);
    (void)msgpack_read(p->params.data, p->params.len, &a, &params);
    standby_check_on_request(p->request->api->config.standby, value_get_map(params, "question"),
                             on_local_disk_protection_result, p);
}

static bool ask_owners_for_disk_protection(void *data)
{
    struct prediction *p = data;

    if (p->unanswered == 0 || clock_boot_ms() >= p->until_ms)
        return false;
    for (const uint32_t *id = p->nodes; id < p->nodes + p->node_count; id++) {
        if (*id != p->self)
            inquiry_ask_once(&p->inquiry, *id, "peer.predict_guard", &p->params, PATIENCE_MS);
        else if (!p->has_asked_self)
            predict_local_disk_protection(p);
    }
    return true;
}

static void deliver_predicted_disk_protection(void *data)
{
    struct prediction *p = data;
    const struct cluster *c = replica_cluster(p->request->api->config.replica);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct resource *r = resource_draft(c, p->request->params, &a);
    [[gnu::cleanup(bytes_release)]] struct bytes view = BYTES_INIT;
    struct msgpack_sink m;

    check_results_sort(&p->answers);
    msgpack_sink_init(&m, &view);
    if (r != NULL && resource_needs_disk_protection(r))
        view_disk_protection(c, &p->answers, r, NULL, &m.sink);
    p->done(r != NULL ? 0 : ERROR_RESOURCE_NOT_FOUND, view.len > 0 ? &view : NULL, p->data);
}

static void prepare_disk_protection_queries(struct prediction *p, const struct cluster *c,
                                            const struct resource *r)
{
    struct disk_hosts hosts;
    struct msgpack_sink m;

    p->resource = r->id;
    p->setting = disk_settings_for_next_start(r).fencing;
    msgpack_sink_init(&m, &p->params);
    sink_map(&m.sink, 1);
    sink_str(&m.sink, "question");
    standby_write_check_input(c, r, &m.sink);
    disk_find_possible_owners(c, NULL, r->group, &hosts);
    for (unsigned i = 0; i < hosts.count; i++)
        if (hosts.nodes[i]->state != NODE_DOWN)
            p->nodes[p->node_count++] = hosts.nodes[i]->id;
    p->unanswered = p->node_count;
}

static void query_disk_protection_after_barrier(uint32_t code, void *data)
{
    static const struct inquiry_plan plan = {.poll_ms = POLL_MS,
                                             .poll = ask_owners_for_disk_protection,
                                             .answered = on_peer_answer,
                                             .done = deliver_predicted_disk_protection,
                                             .release = prediction_free};
    struct prediction *p = data;
    const struct api_config *config = &p->request->api->config;
    const struct cluster *c = replica_cluster(config->replica);
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (code != 0 || p->request->api->closing) {
        p->done(code != 0 ? code : ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL, p->data);
        prediction_free(p);
        return;
    }
    const struct resource *r = resource_draft(c, p->request->params, &a);
    if (r != NULL && disk_protection_depends_on_node(r))
        prepare_disk_protection_queries(p, c, r);
    inquiry_start(&p->inquiry, &plan, config->peers, p);
}

void disk_prediction_start(const struct request *r, disk_prediction_done done, void *data)
{
    unsigned limit_ms = api_timeout(r->params) / 4 + 1;

    if (r->api->closing || r->api->config.standby == NULL) {
        done(ERROR_CLUSTER_NODE_SHUTTING_DOWN, NULL, data);
        return;
    }
    struct prediction *p = xcalloc(1, sizeof *p);
    limit_ms = limit_ms < PATIENCE_MS ? limit_ms : PATIENCE_MS;
    p->request = r;
    p->self = r->api->config.self;
    p->until_ms = clock_boot_ms() + limit_ms;
    p->done = done;
    p->data = data;
    relay_read(r->api->config.relay, limit_ms, query_disk_protection_after_barrier, p);
}

static void reply_to_peer(const struct standby_answer *answer, void *data)
{
    const struct guard_prediction guard = {.guard = answer->disk.guard,
                                           .flags = answer->disk.flags};
    struct message result;

    check_result_write(&(struct check_result){.prediction = guard, .text = answer->disk.why},
                       message_begin(&result));
    message_reply(data, &result);
}

void disk_prediction_serve(const struct request *r)
{
    standby_check_on_request(r->api->config.standby, value_get_map(r->params, "question"),
                             reply_to_peer, r->rpc);
}
