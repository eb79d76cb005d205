/* attribute.view: supplies the cluster status that Holdfast's replacements for Pacemaker's tools
 * show to OCF agents (resources/types/ocf/cluster_view.h). The local replica answers, without a
 * Raft read barrier:
 *
 *   {index, incarnation, epoch, list: the answer of attribute.list,
 *    nodes: [{id, name, up, paused, unclean}], without witnesses,
 *    resources: [{name, type, node, active, failed, maintenance, promotable, promoted, budget_ms}],
 *    requirements: [{group, attribute, delay_ms}], for each condition in a Requires}
 *
 * A clone instance has the name of its cloned resource. `resources`, `requirements` and `unclean`
 * need the parameter `resources`.
 *
 * With the parameter `copy`, the answer is only about the clone that this instance belongs to, for
 * a driver that asks many times in a second (resources/driver/copy_view.h):
 *
 *   {index, incarnation, epoch, keeps_wal, properties, attributes, floating, budget_ms,
 *    copies: [{node, hosts, address, addresses, wanted, runs, hung, promoted, target, attributes}],
 *    others: [{node, attributes}], for the nodes without a copy}
 *
 * Each `attributes` is a map of those whose names end with the clone's name, secret ones included.
 * `wanted` says that no operator has taken the copy offline, even if its node is down or drained.
 * `hung` says that the copy has failed by a timeout and is not back yet, although its node is up.
 * `promoted` says that the promotion runs on that node, or is starting or stopping there, and
 * `target` that it is being moved there. `floating` has the floating IPs of the promotion's group,
 * `hosts` where the node is reached, and `addresses` all of the node's own, each with commas.
 * `address` is the node's in the clone's property Network, or else in the cluster's network.
 * `budget_ms` is the longest TerminateBudget in the promotion's group. */
#include <stdio.h>
#include <sys/param.h>

#include "base/error.h"
#include "groupmgr/state/nodes/ip_address.h"
#include "groupmgr/state/placement/attributes.h"
#include "groupmgr/state/resources/promotion.h"
#include "groupmgr/state/resources/sets.h"
#include "net/address.h"
#include "node/calls/handlers.h"
#include "node/calls/server/server.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"
#include "node/services/executor/executor.h"
#include "node/services/executor/stop_timeouts.h"
#include "node/status/views/attributes.h"

static bool node_is_unclean(const struct view *v, const struct node *n)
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
    sink_kv_array_begin(s, "nodes");
    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL;) {
        if (n->witness)
            continue;
        sink_map(s, 5);
        sink_kv_uint(s, "id", n->id);
        sink_kv_str(s, "name", n->name);
        sink_kv_bool(s, "up", n->state == NODE_UP || n->state == NODE_PAUSED);
        sink_kv_bool(s, "paused", n->paused);
        sink_kv_bool(s, "unclean", with_resources && node_is_unclean(v, n));
    }
    sink_end(s);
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
    sink_kv_bool(s, "promoted", is_promotable && instance_is_promoted(r));
    sink_kv_uint(s, "budget_ms", MAX(r->terminate_budget_ms, r->budget_ms));
}

static void write_resources(const struct cluster *c, struct sink *s)
{
    sink_kv_array_begin(s, "resources");
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;)
        for (unsigned i = 0; i < g->resource_count; i++)
            write_resource(c, g->resources[i], s);
    sink_end(s);
}

static void write_attribute_requirements(const struct cluster *c, struct sink *s)
{
    sink_kv_array_begin(s, "requirements");
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;) {
        const struct strings *list = &g->requirements;

        for (const char *item = list->text; g->set == NULL && item < list->text + list->len;
             item += strlen(item) + 1) {
            char name[NAME_BYTES_MAX + 1];

            snprintf(name, sizeof name, "%.*s", (int)attribute_name_length(item), item);
            sink_map(s, 3);
            sink_kv_str(s, "group", g->name);
            sink_kv_str(s, "attribute", name);
            sink_kv_uint(s, "delay_ms", g->condition_delay_ms);
        }
    }
    sink_end(s);
}

static void write_cluster(const struct view *v, bool with_resources, struct sink *s)
{
    sink_str(s, "list");
    view_attributes(v, NULL, "", s);
    write_nodes(v, with_resources, s);
    if (!with_resources)
        return;
    write_resources(v->cluster, s);
    write_attribute_requirements(v->cluster, s);
}

static bool attribute_belongs_to_resource(const struct cluster *c, uint32_t node,
                                          const struct attribute *a, const char *name)
{
    size_t len = strlen(a->name), name_len = strlen(name);

    return len > name_len && strcmp(a->name + len - name_len, name) == 0 &&
           cluster_attribute(c, node, a->name) == a->value;
}

static void write_attributes(const struct cluster *c, uint32_t node, const char *name,
                             struct sink *s)
{
    const struct attribute *a = NULL;

    sink_kv_map_begin(s, "attributes");
    for (unsigned i = 0; (a = cluster_attribute_at(c, node, i)) != NULL; i++)
        if (attribute_belongs_to_resource(c, node, a, name))
            sink_kv_str(s, a->name, a->value);
    sink_end(s);
}

static const char *format_node_addresses(const struct cluster *c, const struct node *n,
                                         struct arena *a)
{
    struct address address;
    bool has_host = address_parse(n->address, 1, &address) == 0 && !address.is_unix;
    const char *hosts = arena_printf(a, "%s", has_host ? address.host : n->name);

    for (unsigned i = 0; i < n->interface_count; i++) {
        const struct net_interface *one = n->interfaces[i];

        if (!one->facts.carries_cluster && interface_has_cluster_traffic(c, one))
            hosts = arena_printf(a, "%s,%s", hosts, ip_format(&one->facts.address).text);
    }
    return hosts;
}

static const char *format_interface_addresses(const struct node *n, struct arena *a)
{
    const char *text = "";

    for (unsigned i = 0; i < n->interface_count; i++)
        if (!n->interfaces[i]->facts.is_unnumbered)
            text = arena_printf(a, "%s%s%s", text, text[0] != '\0' ? "," : "",
                                ip_format(&n->interfaces[i]->facts.address).text);
    return text;
}

static const char *format_replication_address(const struct node *n, const struct resource *copy,
                                              struct arena *a)
{
    const char *network = resource_text_property(copy->original, "Network");
    struct ip_address subnet, address;

    if (network[0] == '\0' && ip_parse_host(n->address, &address))
        return arena_strdup(a, ip_format(&address).text);
    for (unsigned i = 0; i < n->interface_count; i++) {
        const struct interface_facts *f = &n->interfaces[i]->facts;

        if (network[0] == '\0' ? f->carries_cluster
                               : !f->is_unnumbered && ip_parse_subnet(network, &subnet) &&
                                     ip_contains(&subnet, &f->address))
            return arena_strdup(a, ip_format(&f->address).text);
    }
    return "";
}

static const char *format_floating_ips(const struct resource *promotion, struct arena *a)
{
    const char *text = "";

    for (unsigned i = 0; promotion != NULL && i < promotion->group->resource_count; i++) {
        const struct resource *r = promotion->group->resources[i];
        struct ip_address address;

        if (strcmp(r->type, ADDRESS_TYPE) == 0 &&
            ip_parse(resource_text_property(r, "Address"), &address))
            text = arena_printf(a, "%s%s%s", text, text[0] != '\0' ? "," : "",
                                ip_format(&address).text);
    }
    return text;
}

static void write_clone_instance(const struct cluster *c, const struct resource *copy,
                                 struct arena *a, struct sink *s)
{
    const struct node *n = cluster_node(c, copy->group->owner);
    const struct resource *p = promotion_of_instance(copy);
    const struct resource *promotion = resource_promotion(copy);

    sink_map(s, 10);
    sink_kv_str(s, "node", n->name);
    sink_kv_str(s, "address", format_replication_address(n, copy, a));
    sink_kv_str(s, "hosts", format_node_addresses(c, n, a));
    sink_kv_str(s, "addresses", format_interface_addresses(n, a));
    sink_kv_bool(s, "wanted", copy->group->persistent_online);
    sink_kv_bool(s, "target", promotion != NULL && promotion->group->operation.target == n->id);
    sink_kv_bool(s, "runs",
                 copy->state == RESOURCE_ONLINE || copy->state == RESOURCE_OFFLINE_PENDING);
    sink_kv_bool(s, "hung",
                 (copy->state == RESOURCE_FAILED || copy->state == RESOURCE_ONLINE_PENDING) &&
                     copy->status_code == ERROR_RESOURCE_CALL_TIMED_OUT && n->state != NODE_DOWN);
    sink_kv_bool(s, "promoted",
                 p != NULL && p->state != RESOURCE_OFFLINE && p->state != RESOURCE_FAILED);
    write_attributes(c, n->id, copy->original->name, s);
}

static void write_nodes_without_instance(const struct cluster *c, const struct resource *original,
                                         struct sink *s)
{
    sink_kv_array_begin(s, "others");
    for (const struct node *n = nullptr; (n = cluster_next_node(c, n)) != nullptr;) {
        if (clone_instance_on_node(original, n->id) != nullptr)
            continue;
        sink_map(s, 2);
        sink_kv_str(s, "node", n->name);
        write_attributes(c, n->id, original->name, s);
    }
    sink_end(s);
}

static uint32_t longest_budget_beside(const struct resource *promotion)
{
    uint32_t longest_ms = 0;

    for (unsigned i = 0; promotion != nullptr && i < promotion->group->resource_count; i++) {
        const struct resource *r = promotion->group->resources[i];

        longest_ms = MAX(longest_ms, MAX(r->terminate_budget_ms, r->budget_ms));
    }
    return longest_ms;
}

static void write_clone_and_instances(const struct cluster *c, const struct resource *original,
                                      struct sink *s)
{
    const struct group *set = original->group;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const struct value properties = make_property_map(NULL, original, &a);

    sink_kv_bool(s, "keeps_wal", true); /* The PostgreSQL driver of 0.5.0 reads it. */
    sink_kv_str(s, "floating", format_floating_ips(resource_promotion(original), &a));
    sink_kv_uint(s, "budget_ms", longest_budget_beside(resource_promotion(original)));
    sink_str(s, "properties");
    sink_value(s, &properties);
    write_attributes(c, 0, original->name, s);
    sink_kv_array(s, "copies", set->member_count);
    for (unsigned i = 0; i < set->member_count; i++)
        write_clone_instance(c, clone_instance_in_member(original, set->members[i]), &a, s);
    write_nodes_without_instance(c, original, s);
}

static void reply_with_agent_view(const struct request *r, const struct view *v)
{
    bool with_resources = value_is_true(r->params, "resources");
    const char *name = NULL;
    const struct resource *copy = value_get_str(r->params, "copy", NAME_BYTES_MAX, &name)
                                      ? cluster_resource_by_name(v->cluster, name)
                                      : NULL;
    struct message result;

    if (name != NULL && (copy == NULL || copy->original == NULL)) {
        rpc_reply_error(r->rpc, ERROR_RESOURCE_NOT_FOUND, name);
        return;
    }
    struct sink *s = message_begin_map(&result);
    sink_kv_uint(s, "index", cluster_index(v->cluster));
    sink_kv_uint(s, "incarnation", executor_incarnation(v->executor));
    sink_kv_uint(s, "epoch", cluster_epoch(v->cluster));
    if (copy != NULL)
        write_clone_and_instances(v->cluster, copy->original, s);
    else
        write_cluster(v, with_resources, s);
    message_reply(r->rpc, &result);
}

void serve_agent_view(const struct request *r)
{
    const struct view v = api_view(r->api, replica_cluster(r->api->config.replica));
    /* A restarted daemon must catch up first, or a running OCF agent would see an old state. */
    bool has_caught_up = relay_has_caught_up(r->api->config.relay);

    if (!has_caught_up || v.executor == NULL || executor_incarnation(v.executor) == 0)
        rpc_reply_error(r->rpc, ERROR_CLUSTER_NODE_NOT_READY, NULL);
    else
        reply_with_agent_view(r, &v);
}
