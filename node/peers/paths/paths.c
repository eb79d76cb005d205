#include "node/peers/paths/paths.h"

#include <stdlib.h>

#include "base/log/log.h"
#include "base/memory.h"
#include "net/loop_timer.h"
#include "node/peers/peers.h"
#include "node/replica/replica.h"

enum { UPDATE_MS = 1000, AFTER_COMMAND_MS = 100 };

struct destination {
    uint32_t id;
    struct route *route;
    uint32_t interfaces_up; /* Bitmap of the node's interfaces that were up at the last update. */
    struct destination *next;
};

struct paths {
    struct paths_config config;
    struct route_config route_config;
    struct consensus *consensus; /* NULL: not started, or closed. */
    struct destination *destinations;
    struct loop_timer timer;
    bool updates_soon;
};

static struct destination *find_destination_by_node(const struct paths *p, uint32_t id)
{
    struct destination *d = p->destinations;

    while (d != NULL && d->id != id)
        d = d->next;
    return d;
}

static void remove_route_to_node(struct destination **at)
{
    struct destination *d = *at;

    *at = d->next;
    route_close(d->route);
    free(d);
}

static void on_network_path_switched(uint32_t id, const char *from, const char *to, void *data)
{
    const struct paths *p = data;

    if (from != NULL)
        log_warn("networks", "node %s does not answer at %s: connecting to %s instead",
                 replica_label(p->config.replica, id).text, from, to);
    peers_redial(p->config.peers, id);
    consensus_redial(p->consensus, id);
    (void)peers_get(p->config.peers, id);
    for (struct destination *d = p->destinations; from != NULL && d != NULL; d = d->next)
        route_schedule_probe(d->route);
}

static bool route_needs_periodic_probes(const struct paths *p, uint32_t id)
{
    enum consensus_role role;

    return consensus_leader(p->consensus) == p->config.self ||
           (consensus_role_of(p->consensus, id, &role) && role == CONSENSUS_VOTER);
}

/* Update the route to one node. Returns whether the node still has several addresses. */
static bool update_route_to_node(const struct paths *p, struct destination *d)
{
    const struct node *n = cluster_node(replica_cluster(p->config.replica), d->id);
    const char *configured = p->config.address_of(d->id, p->config.data);
    struct node_addresses all;
    uint32_t up = 0;

    address_book_get(p->config.book, d->id, configured, &all);
    if (all.count == 0)
        return false;
    route_update(d->route, configured, &all, route_needs_periodic_probes(p, d->id));
    for (unsigned k = 0; n != NULL && k < n->interface_count; k++)
        up |= (uint32_t)(n->interfaces[k]->state == INTERFACE_UP) << k;
    if ((d->interfaces_up & ~up) != 0)
        route_schedule_probe(d->route);
    d->interfaces_up = up;
    return all.count > 1;
}

static bool has_extra_networks(const struct paths *p)
{
    return cluster_settings(replica_cluster(p->config.replica))->networks.len > 0 ||
           address_book_next_node_id(p->config.book, 0) != 0;
}

static void update_routes(void *data)
{
    struct paths *p = data;
    const struct paths_config *c = &p->config;

    p->updates_soon = false;
    if (address_book_update(c->book, replica_cluster(c->replica), c->self))
        c->addresses_changed(c->data);
    for (uint32_t id = 0; (id = address_book_next_node_id(c->book, id)) != 0;) {
        if (id == c->self || find_destination_by_node(p, id) != NULL)
            continue;
        struct destination *d = xmalloc(sizeof *d);
        *d = (struct destination){
            .id = id, .route = route_open(&p->route_config, id), .next = p->destinations};
        p->destinations = d;
    }
    for (struct destination **at = &p->destinations; *at != NULL;) {
        if (update_route_to_node(p, *at))
            at = &(*at)->next;
        else
            remove_route_to_node(at);
    }
    c->looked(c->data);
    if (has_extra_networks(p))
        loop_timer_start(&p->timer, update_routes, UPDATE_MS, 0);
}

void paths_on_state_changed(struct paths *p)
{
    if (p->consensus == NULL || p->updates_soon || !has_extra_networks(p))
        return;
    p->updates_soon = true;
    loop_timer_start(&p->timer, update_routes, AFTER_COMMAND_MS, 0);
}

const char *paths_get_connect_address(struct paths *p, uint32_t id)
{
    const char *configured = p->config.address_of(id, p->config.data);
    const struct destination *d = find_destination_by_node(p, id);

    return d != NULL && configured != NULL ? route_get_connect_address(d->route, configured)
                                           : configured;
}

enum path_verdict paths_get_interface_status(const struct paths *p, const struct net_interface *to)
{
    const struct destination *d = find_destination_by_node(p, to->node);
    const struct ip_text host = ip_format(&to->facts.address);

    return d != NULL ? route_get_path_status(d->route, to->facts.carries_cluster ? NULL : host.text)
                     : PATH_UNUSED;
}

struct paths *paths_open(const struct paths_config *config)
{
    struct paths *p = xcalloc(1, sizeof *p);

    p->config = *config;
    p->route_config = (struct route_config){config->loop, config->peers, config->timing,
                                            on_network_path_switched, p};
    loop_timer_init(&p->timer, config->loop, p);
    return p;
}

void paths_start(struct paths *p, struct consensus *consensus)
{
    p->consensus = consensus;
    if (has_extra_networks(p))
        update_routes(p);
}

void paths_close(struct paths *p)
{
    p->consensus = NULL;
    while (p->destinations != NULL)
        remove_route_to_node(&p->destinations);
    uv_close((uv_handle_t *)&p->timer.handle, NULL);
}

void paths_free(struct paths *p)
{
    free(p);
}
