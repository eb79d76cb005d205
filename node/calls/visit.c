/* Looks at a running group as a client on another node would, for a drill.
 *
 *   group.visit  {name}  ->  the answer of peer.visit, from a node that is not the group's owner
 *   peer.visit   {name}  ->  {owner, client, address, held, named,
 *                             ports: [{name, state, bound, ephemeral}]}
 *   peer.usage   {name}  ->  from the owner, as in resources/inspect/usage.h
 *
 * A port's `name` is "PORT at ADDRESS" with a floating IP, and else "PORT" or "PORT/udp".
 *
 * Invariant: a caller names only a group. The addresses to which a node connects are from its
 * replica, and the ports from the group's owner. Loop thread. */
#include <stdlib.h>

#include "base/array.h"
#include "base/error.h"
#include "base/memory.h"
#include "groupmgr/state/nodes/ip_address.h"
#include "groupmgr/state/nodes/networks.h"
#include "groupmgr/state/resources/sets.h"
#include "node/calls/handlers.h"
#include "node/calls/proposal/call.h"
#include "node/calls/server/server.h"
#include "node/checks/port_probe.h"
#include "node/checks/ports.h"
#include "node/checks/standby_check.h"
#include "node/host/config/config.h"
#include "node/peers/peers.h"
#include "node/services/executor/service_process.h"
#include "node/services/groups_together.h"
#include "resources/inspect/usage.h"

constexpr unsigned ADDRESSES_MAX = 8;
constexpr unsigned USAGE_MS = 10000;
constexpr unsigned VISIT_MS = 15000;

/* Get the group that the request names. If there is none, refuse the request. */
static const struct group *find_group(const struct request *r)
{
    const char *name = value_text(r->params, "name");
    const struct group *g = cluster_group_by_name(api_cluster(r->api), name);

    if (g == nullptr)
        rpc_reply_error(r->rpc, ERROR_GROUP_NOT_FOUND, name);
    return g;
}

/* Pass the request's group on to `method` of another node. `done` is called once. */
static void ask_node(const struct request *r, uint32_t node, const char *method, unsigned limit_ms,
                     rpc_done done, void *data)
{
    bool is_other = node != 0 && node != r->api->config.self;
    struct rpc_conn *conn = is_other ? peers_get(r->api->config.peers, node) : nullptr;
    struct message params;

    if (conn == nullptr) {
        done(ERROR_BUSY, "the owner and another node are not connected", nullptr, data);
        return;
    }
    sink_kv_str(message_begin_map(&params), "name", value_text(r->params, "name"));
    message_call(conn, method, &params, limit_ms, done, data);
}

/* -------------------------------------------------------------- on the owner */

/* A guest's ports and files are not those of the process that runs it. */
static bool is_running_service(const struct resource *r)
{
    return r->state == RESOURCE_ONLINE && resource_may_create_prerequisites(r) &&
           !name_equal(r->type, "Virtual Machine") &&
           !name_equal(r->type, "ocf:heartbeat:VirtualDomain");
}

static void write_services(const struct api *a, const struct resource *const *services,
                           unsigned count, struct sink *s)
{
    sink_kv_array(s, "resources", count);
    for (unsigned i = 0; i < count; i++) {
        const struct resource *r = services[i];

        sink_map(s, 3);
        sink_kv_uint(s, "id", r->id);
        sink_kv_uint(s, "run", r->operation);
        sink_kv_int(s, "guardian", executor_get_service_root_pid(a->config.executor, r->id));
    }
    sink_kv_array_begin(s, "ports");
    for (unsigned i = 0; i < count; i++)
        write_defined_ports(services[i], s);
    sink_end(s);
    sink_kv_array_begin(s, "may_differ");
    for (unsigned i = 0; i < count; i++) {
        const struct strings *paths = &resource_definition(services[i])->may_differ;

        for (size_t at = 0; at < paths->len; at += strlen(paths->text + at) + 1)
            sink_str(s, paths->text + at);
    }
    sink_end(s);
}

void serve_usage(const struct request *r)
{
    const struct group *g = find_group(r);
    const struct resource *services[64];
    unsigned count = 0;
    struct message input;

    if (g == nullptr)
        return;
    if (g->owner != r->api->config.self) {
        rpc_reply_error(r->rpc, ERROR_BUSY, "the group has moved");
        return;
    }
    const struct groups_together all = find_groups_together(g);
    struct sink *s = message_begin_map(&input);

    for (unsigned i = 0; i < all.count; i++)
        for (unsigned k = 0; k < all.items[i]->resource_count && count < COUNT(services); k++)
            if (is_running_service(all.items[i]->resources[k]))
                services[count++] = all.items[i]->resources[k];
    sink_kv_str(s, "dir", r->api->config.file->data_dir);
    sink_kv_str(s, "node", r->api->config.file->node);
    write_texts_of_resources(&all, "mounts", resource_mount_point, s);
    write_services(r->api, services, count, s);
    discovery_run(r->api, USAGE_VERB, &input, reply_forwarded, r->rpc);
}

/* ------------------------------------------------------ on the client's node */

struct visit {
    struct api *api;
    struct rpc_request *request;
    const char *owner;
    struct ip_address addresses[ADDRESSES_MAX];
    unsigned address_count;
    bool is_floating;
    const struct value *usage;
    struct arena a;
};

static void find_addresses(struct visit *v, const struct group *g, const struct node *owner)
{
    const struct groups_together all = find_groups_together(g);

    for (unsigned i = 0; i < all.count; i++) {
        for (unsigned k = 0; k < all.items[i]->resource_count; k++) {
            const struct resource *r = all.items[i]->resources[k];
            const char *address = resource_floating_address(r);

            if (address != nullptr && r->state == RESOURCE_ONLINE &&
                v->address_count < ADDRESSES_MAX)
                v->address_count += ip_parse(address, &v->addresses[v->address_count]);
        }
    }
    v->is_floating = v->address_count > 0;
    if (v->is_floating || owner == nullptr)
        return;
    const struct net_interface *own = client_interface(api_cluster(v->api), g, owner->id);

    v->address_count = ip_parse_host(owner->address, &v->addresses[0]) || own != nullptr;
    if (own != nullptr)
        v->addresses[0] = own->facts.address;
}

static void write_port(const struct value *offered, const char *name, const char *state,
                       struct sink *s)
{
    sink_map(s, 4);
    sink_kv_str(s, "name", name);
    sink_kv_str(s, "state", state);
    sink_kv_str(s, "bound", value_text(offered, "bound"));
    sink_kv_bool(s, "ephemeral", value_is_true(offered, "ephemeral"));
}

static void write_ports(struct visit *v, const struct port_scan *scan, struct sink *s)
{
    static const char *const states[] = {[PORT_UNKNOWN] = "unreachable",
                                         [PORT_SILENT] = "filtered",
                                         [PORT_REJECTED] = "filtered",
                                         [PORT_CLOSED] = "closed",
                                         [PORT_OPEN] = "open"};
    unsigned next = 0;

    sink_kv_array_begin(s, "ports");
    VALUE_EACH (p, value_get(v->usage, "ports")) {
        unsigned port = (unsigned)value_number(p, "port");

        if (value_is_true(p, "udp")) {
            write_port(p, arena_printf(&v->a, "%u/udp", port), "untested", s);
            continue;
        }
        for (unsigned i = 0; i < v->address_count; i++, next++)
            write_port(p,
                       v->is_floating
                           ? arena_printf(&v->a, "%u at %s", port, ip_format(&v->addresses[i]).text)
                           : arena_printf(&v->a, "%u", port),
                       next < scan->count ? states[scan->probes[next].state] : "untested", s);
    }
    sink_end(s);
}

static void visit_free(struct visit *v)
{
    arena_release(&v->a);
    free(v);
}

static void on_scanned(const struct port_scan *scan, void *data)
{
    struct visit *v = data;
    struct message answer;
    struct sink *s = message_begin_map(&answer);

    sink_kv_str(s, "owner", v->owner);
    sink_kv_str(s, "client", v->api->config.file->node);
    sink_kv_str(s, "address", v->address_count > 0 ? ip_format(&v->addresses[0]).text : "");
    write_ports(v, scan, s);
    sink_str(s, "held");
    sink_value(s, value_get(v->usage, "held"));
    sink_str(s, "named");
    sink_value(s, value_get(v->usage, "named"));
    message_reply(v->request, &answer);
    visit_free(v);
}

static void on_usage(uint32_t code, const char *message, const struct value *usage, void *data)
{
    struct visit *v = data;

    if (code != 0) {
        rpc_reply_error(v->request, code, message);
        visit_free(v);
        return;
    }
    struct port_scan *scan = port_scan_start(v->api->config.loop, &v->api->closing, on_scanned, v);

    v->usage = value_copy(&v->a, usage);
    VALUE_EACH (p, value_get(usage, "ports"))
        for (unsigned i = 0; i < v->address_count && !value_is_true(p, "udp"); i++)
            port_scan_add(scan, &v->addresses[i], (uint16_t)value_number(p, "port"));
}

void serve_own_visit(const struct request *r)
{
    const struct group *g = find_group(r);

    if (g == nullptr)
        return;
    const struct cluster *c = api_cluster(r->api);
    struct visit *v = xcalloc(1, sizeof *v);

    v->api = r->api;
    v->request = r->rpc;
    v->owner = arena_strdup(&v->a, cluster_node_name(c, g->owner));
    find_addresses(v, g, cluster_node(c, g->owner));
    ask_node(r, g->owner, "peer.usage", USAGE_MS, on_usage, v);
}

/* Prefer a node in the network of the group's clients. A witness may be at another site. */
static uint32_t choose_client_node(const struct cluster *c, const struct group *g)
{
    uint32_t chosen = 0;

    for (const struct node *n = nullptr; (n = cluster_next_node(c, n)) != nullptr;) {
        if (n->id == g->owner || n->state == NODE_DOWN || n->witness)
            continue;
        if (client_interface(c, g, n->id) != nullptr)
            return n->id;
        chosen = n->id;
    }
    return chosen;
}

void serve_visit(const struct request *r)
{
    const struct group *g = find_group(r);

    if (g == nullptr)
        return;
    uint32_t client = choose_client_node(api_cluster(r->api), g);

    if (client == r->api->config.self)
        serve_own_visit(r);
    else
        ask_node(r, client, "peer.visit", VISIT_MS, reply_forwarded, r->rpc);
}
