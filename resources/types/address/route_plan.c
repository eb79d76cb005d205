#include "resources/types/address/route_plan.h"

#include <stdlib.h>
#include <sys/socket.h>

#include "base/memory.h"
#include "resources/guardian/cleanup/address.h"

enum { LOOPBACK_INDEX = 1 };

static bool network_covers(const uint8_t *network, unsigned network_len, const uint8_t *bytes,
                           unsigned len)
{
    struct assigned subnet = {.prefix_len = (uint8_t)network_len};

    memcpy(subnet.bytes, network, sizeof subnet.bytes);
    return network_len <= len && assigned_subnet_contains(&subnet, bytes);
}

bool route_covers(const struct route *r, const uint8_t *bytes, unsigned len)
{
    return network_covers(r->destination, r->fixed.rtm_dst_len, bytes, len);
}

bool route_is_automatic(const struct route *r)
{
    uint8_t p = r->fixed.rtm_protocol;

    return p == RTPROT_KERNEL || p == RTPROT_RA || p == RTPROT_ZEBRA || p == RTPROT_BIRD ||
           p >= RTPROT_BGP;
}

bool route_needs_address(const struct route_facts *f, const struct route *r)
{
    for (const struct assigned *own = f->addresses.all; own < f->addresses.all + f->addresses.count;
         own++)
        if (own->lasting && own->interface == r->interface &&
            (!route_address_is_set(r->gateway) || assigned_subnet_contains(own, r->gateway)))
            return false;
    return r->interface == f->hold->address.interface;
}

bool route_is_within_source_networks(const struct route_facts *f, const struct route *r)
{
    for (const struct given_route *s = f->sources; s < f->sources + f->source_count; s++)
        if (network_covers(s->destination.bytes, s->destination.prefix_len, r->destination,
                           r->fixed.rtm_dst_len))
            return true;
    return false;
}

bool route_lacks_source(const struct route_facts *f, const struct route *r)
{
    uint32_t interface = f->hold->address.interface;

    return r->table == RT_TABLE_MAIN && r->fixed.rtm_type == RTN_UNICAST &&
           (r->interface == interface || interface == LOOPBACK_INDEX) &&
           !route_address_is_set(r->source) && route_is_within_source_networks(f, r);
}

bool route_list_has(const struct route_list *list, const struct route *r)
{
    for (size_t i = 0; i < list->count; i++)
        if (memcmp(&list->items[i], r, sizeof *r) == 0)
            return true;
    return false;
}

void route_list_add(struct route_list *list, const struct route *r)
{
    if (list->count < ROUTES_MAX && !route_list_has(list, r))
        list->items[list->count++] = *r;
}

/* Find the route of the main table that leads to a network. `best` wins a tie; it may be NULL. */
static const struct route *best_route(const struct route_list *list, const struct route *best,
                                      const uint8_t *bytes, unsigned len)
{
    for (const struct route *r = list->items; r < list->items + list->count; r++)
        if (r->table == RT_TABLE_MAIN && route_covers(r, bytes, len) &&
            (best == NULL || r->fixed.rtm_dst_len > best->fixed.rtm_dst_len ||
             (r->fixed.rtm_dst_len == best->fixed.rtm_dst_len && r->metric < best->metric)))
            best = r;
    return best;
}

/* Build a Holdfast route to a network, with the next hop of `model` and the best possible metric.
 * IPv4 puts a new route before those with an equal metric. */
static struct route derive_route(const struct route *model, const uint8_t *bytes, unsigned len)
{
    struct route r = *model;

    r.fixed.rtm_protocol = ROUTE_PROTOCOL;
    r.fixed.rtm_dst_len = (uint8_t)len;
    r.metric = r.fixed.rtm_family == AF_INET ? 0 : 1;
    memcpy(r.destination, bytes, sizeof r.destination);
    return r;
}

/* A route whose source is the floating IP is also deleted when the kernel expires that IP. */
static void add_configured_route(const struct route_facts *f, const struct given_route *given,
                                 struct route_list *out)
{
    bool is_on_link = given->gateway.family == 0 && f->hold->address.family == AF_INET;
    const struct route model = {
        .fixed = {.rtm_family = f->hold->address.family,
                  .rtm_scope = is_on_link ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE,
                  .rtm_type = RTN_UNICAST},
        .table = given->table != 0 ? given->table : RT_TABLE_MAIN,
        .interface = f->hold->address.interface};
    struct route r = derive_route(&model, given->destination.bytes, given->destination.prefix_len);

    memcpy(r.gateway, given->gateway.bytes, sizeof r.gateway);
    if (route_needs_address(f, &r) || route_is_within_source_networks(f, &r))
        memcpy(r.source, f->hold->address.bytes, sizeof r.source);
    route_list_add(out, &r);
}

/* Plan a route with the floating IP as the source for a network; false if the network's present
 * route does not allow that. An existing route to exactly this network is overridden by two routes,
 * one for each half: with an equal destination, a network manager's `ip route add` or `ip route
 * replace` would fail, or hit the wrong route. */
static bool add_source_route(const struct route_facts *f, const uint8_t *bytes, unsigned len,
                             struct route_list *out)
{
    const struct route *way = best_route(f->foreign, best_route(out, NULL, bytes, len), bytes, len);
    uint32_t interface = f->hold->address.interface;

    if (way == NULL || way->fixed.rtm_type != RTN_UNICAST ||
        (way->interface != interface && interface != LOOPBACK_INDEX))
        return false;
    if (memcmp(way->source, f->hold->address.bytes, sizeof way->source) == 0)
        return true;
    bool halves = way->fixed.rtm_dst_len == len && len < 8 * hold_address_len(f->hold);
    struct route r = derive_route(way, bytes, len + halves);

    memcpy(r.source, f->hold->address.bytes, sizeof r.source);
    for (unsigned half = 0; half <= halves; half++) {
        if (half == 1)
            r.destination[len / 8] |= (uint8_t)(0x80U >> len % 8);
        if (best_route(f->foreign, best_route(out, NULL, r.destination, len + halves),
                       r.destination, len + halves) == way)
            route_list_add(out, &r);
    }
    return true;
}

static bool is_link_local(const struct route *r)
{
    return r->fixed.rtm_family == AF_INET6 && r->destination[0] == 0xfe &&
           (r->destination[1] & 0xc0) == 0x80;
}

static bool has_route_within(const struct route_list *list, const struct given_address *network)
{
    for (const struct route *r = list->items; r < list->items + list->count; r++)
        if (network_covers(network->bytes, network->prefix_len, r->destination,
                           r->fixed.rtm_dst_len))
            return true;
    return false;
}

/* Plan long prefixes first, so each is derived from the node's route, not a wider planned one. */
static int add_source_routes(const struct route_facts *f, struct route_list *out)
{
    const struct route *end = f->foreign->items + f->foreign->count;
    int unrouted = -1;

    for (unsigned len = 8 * (unsigned)hold_address_len(f->hold) + 1; len-- > 0;) {
        for (const struct route *r = f->foreign->items; r < end; r++)
            if (r->fixed.rtm_dst_len == len && r->table == RT_TABLE_MAIN && !is_link_local(r) &&
                route_is_within_source_networks(f, r))
                add_source_route(f, r->destination, len, out);
        for (size_t i = 0; i < f->source_count; i++)
            if (f->sources[i].destination.prefix_len == len &&
                !add_source_route(f, f->sources[i].destination.bytes, len, out) &&
                !has_route_within(out, &f->sources[i].destination))
                unrouted = (int)i;
    }
    return unrouted;
}

bool route_plan_is_needed(const struct route_facts *f)
{
    return f->route_count + f->source_count > 0;
}

/* Connections between cluster nodes would break whenever the address moves. So each peer that a
 * planned route would capture first gets a host route with its current next hop. */
int route_plan_compute(const struct route_facts *f, struct route_list *out)
{
    struct route_list *desired = xmalloc(sizeof *desired);
    unsigned host_len = 8 * (unsigned)hold_address_len(f->hold);

    desired->count = 0;
    for (size_t i = 0; i < f->route_count; i++)
        add_configured_route(f, &f->routes[i], desired);
    int unrouted = add_source_routes(f, desired);

    for (size_t i = 0; i < f->peer_count; i++) {
        const struct route *way = best_route(f->foreign, NULL, f->peers[i], host_len);

        if (way == NULL || best_route(f->foreign, best_route(desired, NULL, f->peers[i], host_len),
                                      f->peers[i], host_len) == way)
            continue;
        const struct route pin = derive_route(way, f->peers[i], host_len);
        route_list_add(out, &pin);
    }
    size_t pin_count = out->count;
    for (const struct route *r = desired->items; r < desired->items + desired->count; r++) {
        bool is_pinned = false;

        for (size_t i = 0; r->table == RT_TABLE_MAIN && i < pin_count; i++)
            is_pinned |= route_covers(&out->items[i], r->destination, r->fixed.rtm_dst_len);
        if (!is_pinned)
            route_list_add(out, r);
    }
    free(desired);
    return unrouted;
}
