/* attribute.view: the cluster as the substitutes for Pacemaker's tools show it to the agents of
 * this node (resources/types/ocf/cluster_view.h). It is answered from this replica, without a
 * barrier:
 *
 *   {index, incarnation, list: the answer of attribute.list,
 *    nodes: [{id, name, up, paused, unclean}], without witnesses,
 *    resources: [{name, type, node, active, failed, maintenance, promotable, promoted, budget_ms}]}
 *
 * A copy has the name of its original. `resources` and `unclean` need the parameter `resources`. */
#include "base/error.h"
#include "groupmgr/promotion.h"
#include "groupmgr/sets.h"
#include "net/msgpack.h"
#include "node/calls/handlers.h"
#include "node/executor/executor.h"
#include "node/relay/relay.h"
#include "node/replica/replica.h"
#include "node/server/server.h"
#include "node/views/attributes.h"

static bool is_unclean(const struct view *v, const struct node *n)
{
    if (n->state != NODE_DOWN)
        return false;
    for (const struct group *g = NULL; (g = cluster_next_group(v->cluster, g)) != NULL;)
        if (g->owner == n->id && view_group_may_still_run(v, g))
            return true;
    return false;
}

static void write_nodes(const struct view *v, bool with_resources, struct sink *s)
{
    uint32_t count = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL;)
        count += !n->witness;
    sink_kv_array(s, "nodes", count);
    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL;) {
        if (n->witness)
            continue;
        sink_map(s, 5);
        sink_kv_uint(s, "id", n->id);
        sink_kv_str(s, "name", n->name);
        sink_kv_bool(s, "up", n->state == NODE_UP || n->state == NODE_PAUSED);
        sink_kv_bool(s, "paused", n->paused);
        sink_kv_bool(s, "unclean", with_resources && is_unclean(v, n));
    }
}

static void write_resource(const struct cluster *c, const struct resource *r, struct sink *s)
{
    bool is_promotable = r->original != NULL && resource_promotion(r) != NULL;

    sink_map(s, 9);
    sink_kv_str(s, "name", resource_definition(r)->name);
    sink_kv_str(s, "type", r->type);
    sink_kv_str(s, "node", cluster_node_name(c, r->group->owner));
    sink_kv_bool(s, "active", r->state == RESOURCE_ONLINE || r->state == RESOURCE_OFFLINE_PENDING);
    sink_kv_bool(s, "failed", r->state == RESOURCE_FAILED);
    sink_kv_bool(s, "maintenance", r->maintenance);
    sink_kv_bool(s, "promotable", is_promotable);
    sink_kv_bool(s, "promoted", is_promotable && copy_is_promoted(r));
    sink_kv_uint(s, "budget_ms",
                 r->terminate_budget_ms > r->budget_ms ? r->terminate_budget_ms : r->budget_ms);
}

static void write_resources(const struct cluster *c, struct sink *s)
{
    uint32_t count = 0;

    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        count += g->resource_count;
    sink_kv_array(s, "resources", count);
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            write_resource(c, g->resources[i], s);
}

static void reply(const struct request *r, const struct view *v)
{
    bool with_resources = value_is_true(r->params, "resources");
    struct bytes result = BYTES_INIT;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &result);
    sink_map(&m.sink, with_resources ? 5 : 4);
    sink_kv_uint(&m.sink, "index", cluster_index(v->cluster));
    sink_kv_uint(&m.sink, "incarnation", executor_incarnation(v->executor));
    sink_str(&m.sink, "list");
    view_attributes(v, NULL, "", &m.sink);
    write_nodes(v, with_resources, &m.sink);
    if (with_resources)
        write_resources(v->cluster, &m.sink);
    rpc_reply(r->rpc, &result);
    bytes_release(&result);
}

void serve_agent_view(const struct request *r)
{
    const struct view v = api_view(r->api, replica_cluster(r->api->config.replica));
    /* The replica of a restarted daemon may be older than the order that the agent carries out. */
    bool has_caught_up = relay_has_caught_up(r->api->config.relay);

    if (has_caught_up && cluster_level(v.cluster) < ATTRIBUTES_LEVEL)
        rpc_reply_error(r->rpc, ERROR_CLUSTER_INCOMPATIBLE_VERSIONS, NULL);
    else if (!has_caught_up || v.executor == NULL || executor_incarnation(v.executor) == 0)
        rpc_reply_error(r->rpc, ERROR_CLUSTER_NODE_NOT_READY, NULL);
    else
        reply(r, &v);
}
