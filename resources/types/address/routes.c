#include "resources/types/address/routes.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>

#include "base/error.h"
#include "net/address.h"
#include "resources/driver/daemon_call.h"
#include "resources/os/netlink.h"
#include "resources/types/address/place.h"
#include "resources/types/address/route_table.h"

enum { FIRST_ANSWER_MS = 2000, ANSWER_MS = 200, PEERS_MAX = 576 };
enum { TENTATIVE_PAUSE_MS = 2, TENTATIVE_TRIES = 100 };

/* Each driver process serves one resource, so static variables hold that resource's state. */
static struct route_list foreign; /* The node's routes, as last read. */
static struct route bypass;       /* A routing daemon's route to which Source is not applied. */
static struct route_list listed;  /* The saved routes: Holdfast's own, then others to restore. */
static uint8_t peers[PEERS_MAX][16];
static struct route_facts facts = {.foreign = &foreign};
static int changes = -1;
static unsigned topic;
static uint32_t interface; /* The interface index in the listed routes. */
static bool knows_peers, has_changed, was_flushed, adopts, has_notice;

static const struct given_route *parse_routes(struct driver *d, const char *name, size_t *ret_count)
{
    const char **items = driver_list_property(d, name);
    size_t count = 0;

    while (items[count] != NULL)
        count++;
    struct given_route *all = arena_alloc(&d->arena, (count + 1) * sizeof *all);

    for (*ret_count = 0; *items != NULL; items++)
        *ret_count += given_parse_route(*items, &d->call, &all[*ret_count]) == NULL;
    return all;
}

static const char *format_ip(const uint8_t *bytes, struct arena *a)
{
    return inet_ntop(facts.hold->address.family, bytes, arena_alloc(a, INET6_ADDRSTRLEN),
                     INET6_ADDRSTRLEN);
}

enum driver_outcome routes_check_gateways(struct driver *d, const struct hold *hold)
{
    struct assigned subnet = {.prefix_len = hold->address.prefix_len};

    facts.hold = hold;
    facts.routes = parse_routes(d, "Routes", &facts.route_count);
    memcpy(subnet.bytes, hold->address.bytes, sizeof subnet.bytes);
    if (facts.route_count == 0 ||
        interfaces_list_addresses(hold->address.family, &d->call, &facts.addresses) != 0)
        return DRIVER_DONE;
    for (const struct given_route *r = facts.routes; r < facts.routes + facts.route_count; r++) {
        struct route probe = {.interface = hold->address.interface};

        memcpy(probe.gateway, r->gateway.bytes, sizeof probe.gateway);
        if (r->gateway.family != 0 && !assigned_subnet_contains(&subnet, probe.gateway) &&
            route_needs_address(&facts, &probe))
            return driver_set_answer(
                DRIVER_NOT_HERE, ERROR_CLUSTER_NETWORK_NOT_FOUND_FOR_IP,
                "the gateway %s is in no subnet of the interface for %s: correct "
                "Routes, or the prefix length of Address",
                format_ip(probe.gateway, &d->call), driver_text(d, "Address"));
    }
    return DRIVER_DONE;
}

/* --------------------------------------------------------- the cluster's nodes */

static void add_peer_address(const struct value *owner, const char *field, uint8_t (*found)[16],
                             size_t *count)
{
    struct address parsed;
    const char *text;

    if (*count < PEERS_MAX && value_get_str(owner, field, SIZE_MAX, &text) &&
        address_parse(text, 1, &parsed) == 0 && !address_is_loopback(&parsed))
        *count += inet_pton(facts.hold->address.family, parsed.host, found[*count]) == 1;
}

static void read_peer_addresses(struct driver *d, uint32_t limit_ms)
{
    const struct value *nodes = daemon_query("node.list", NULL, NULL, limit_ms, &d->call);
    uint8_t (*found)[16] = arena_alloc(&d->call, sizeof peers);
    size_t count = 0;

    if (nodes == NULL || nodes->type != VALUE_ARRAY)
        return;
    VALUE_EACH (node, nodes) {
        if (strcmp(value_text(node, "name"), d->node) == 0)
            continue;
        add_peer_address(node, "address", found, &count);
        add_peer_address(node, "reached_at", found, &count); /* The peer may be behind NAT. */
        VALUE_EACH (link, value_get(node, "interfaces"))
            add_peer_address(link, "address", found, &count);
    }
    if (knows_peers && memcmp(peers, found, sizeof peers) == 0)
        return;
    memcpy(peers, found, sizeof peers);
    facts.peers = (const uint8_t (*)[16])peers;
    facts.peer_count = count;
    knows_peers = has_changed = true;
    route_table_attach_filter(changes, &facts);
}

/* -------------------------------------------------------------------- routes */

static bool is_holdfast_route(const struct route *r)
{
    return r->fixed.rtm_protocol == ROUTE_PROTOCOL;
}

static bool has_address_as_source(const struct route *r)
{
    return memcmp(r->source, facts.hold->address.bytes, sizeof r->source) == 0;
}

/* Find a node route with the destination and table of `r`, and its gateway if `same_way`. */
static const struct route *find_similar_route(const struct route *r, bool same_way)
{
    for (const struct route *one = foreign.items; one < foreign.items + foreign.count; one++)
        if (one->table == r->table && one->fixed.rtm_dst_len == r->fixed.rtm_dst_len &&
            route_covers(one, r->destination, r->fixed.rtm_dst_len) &&
            (!same_way || (one->interface == r->interface &&
                           memcmp(one->gateway, r->gateway, sizeof r->gateway) == 0)))
            return one;
    return NULL;
}

/* Add a route. The kernel keeps IPv6 routes when their source address is gone, so Holdfast's routes
 * expire after the address's Lifetime; adding a route again renews it. */
static int add_route(const struct driver *d, const struct route *r, uint16_t flags)
{
    uint32_t lifetime_s = driver_number(d, "Lifetime");
    struct netlink_request request;

    begin_route_request(r, RTM_NEWROUTE, NLM_F_CREATE | flags, &request);
    if (is_holdfast_route(r) && r->fixed.rtm_family == AF_INET6)
        netlink_add(&request, RTA_EXPIRES, &lifetime_s, sizeof lifetime_s);
    int error = netlink_transact(&request, NULL, NULL);
    return error == EEXIST ? 0 : error;
}

static const char *describe_add_failure(struct driver *d, const struct route *r, int error)
{
    return arena_printf(
        &d->call, "the route to %s/%u cannot be added (%s): %s",
        format_ip(r->destination, &d->call), r->fixed.rtm_dst_len, strerror(error),
        is_holdfast_route(r)
            ? "check Routes, Source and the node's routes"
            : "the route was deleted with the address; restart the service that adds it");
}

/* Restore the routes that were deleted with the IP address, those without a gateway first, and add
 * them to `next`. Returns why a route is still missing, or NULL. */
static const char *restore_missing_routes(struct driver *d, struct route_list *next)
{
    const char *warning = NULL;

    for (size_t i = 0; i < 2 * listed.count; i++) {
        struct route r = listed.items[i < listed.count ? i : i - listed.count];

        if (!r.is_missing || route_address_is_set(r.gateway) != (i >= listed.count))
            continue;
        const struct route *like = find_similar_route(&r, true);
        /* Replace an IPv6 route that survived the IP's removal but lost its source address. */
        bool replaces = r.fixed.rtm_family == AF_INET6 && like != NULL && like->metric == r.metric;
        int error = add_route(d, &r, replaces && has_address_as_source(&r) ? NLM_F_REPLACE : 0);

        if (error != 0 &&
            find_similar_route(&r, false) != NULL) /* A similar route has replaced `r`. */
            continue;
        r.is_missing = error != 0;
        route_list_add(next, &r);
        if (error != 0)
            warning = describe_add_failure(d, &r, error);
    }
    return warning;
}

/* Take over the routes that the agents Route and IPsrcaddr made for an adopted address. IPsrcaddr
 * set the address as the source of the node's own routes, so they would be deleted with it. */
static void adopt_agent_routes(const struct driver *d)
{
    for (struct route *r = foreign.items; r < foreign.items + foreign.count; r++) {
        if (r->table != RT_TABLE_MAIN || !has_address_as_source(r) ||
            !route_is_within_source_networks(&facts, r) || route_needs_address(&facts, r))
            continue;
        memset(r->source, 0, sizeof r->source);
        add_route(d, r, NLM_F_REPLACE);
    }
    for (const struct route *r = listed.items; r < listed.items + listed.count; r++) {
        const struct route *like = is_holdfast_route(r) ? find_similar_route(r, true) : NULL;

        for (size_t i = 0; like != NULL && i < facts.route_count; i++)
            if (like->fixed.rtm_protocol == RTPROT_BOOT &&
                facts.routes[i].destination.prefix_len == r->fixed.rtm_dst_len &&
                route_covers(r, facts.routes[i].destination.bytes, UINT8_MAX))
                route_delete(like);
    }
}

/* Read the node's routes, then its addresses, and return whether the floating IP is usable. If so,
 * it existed during the whole route dump, so no route that depends on it is missing there. */
static bool read_routes_and_addresses(struct driver *d)
{
    if (route_table_read(&facts, &foreign, &bypass) != 0)
        return false;
    for (unsigned i = 0; i < TENTATIVE_TRIES; i++, poll(NULL, 0, TENTATIVE_PAUSE_MS)) {
        if (interfaces_list_addresses(facts.hold->address.family, &d->call, &facts.addresses) != 0)
            return false;
        const struct assigned *found = find_resource_ip(&facts.addresses, facts.hold);

        if (found == NULL || !found->tentative) /* A new IPv6 address is briefly tentative. */
            return found != NULL;
    }
    return false;
}

/* Compute the routes that should exist. Returns a warning for the administrator, or NULL. */
static const char *plan_routes(struct driver *d, struct route_list *next)
{
    int unrouted = knows_peers ? route_plan_compute(&facts, next) : -1;

    for (size_t i = 0; !knows_peers && i < listed.count && is_holdfast_route(&listed.items[i]); i++)
        route_list_add(next, &listed.items[i]);
    const char *warning = restore_missing_routes(d, next);

    for (const struct route *r = foreign.items; r < foreign.items + foreign.count; r++)
        if (!route_is_automatic(r) && (has_address_as_source(r) || route_needs_address(&facts, r)))
            route_list_add(next, r);
    if (route_plan_is_needed(&facts) &&
        (foreign.count >= ROUTE_TABLE_FULL || next->count == ROUTES_MAX))
        return "the node has too many routes for Routes and Source: use a routing daemon";
    if (route_plan_is_needed(&facts) && next->count == 0 && !knows_peers)
        return "Routes and Source wait for the list of nodes from holdfastd: check that it runs";
    if (unrouted < 0 && warning == NULL && bypass.table != 0)
        return arena_printf(&d->call,
                            "Source does not apply to a routing daemon's route to %s/%u: add that "
                            "network to Source, or have the daemon set the source address",
                            format_ip(bypass.destination, &d->call), bypass.fixed.rtm_dst_len);
    if (unrouted < 0)
        return warning;
    return arena_printf(&d->call,
                        "Source %s has no effect, because the address's interface has no route "
                        "there: add one to Routes",
                        driver_list_property(d, "Source")[unrouted]);
}

static void reconcile_routes(struct driver *d)
{
    static struct route_list next;

    for (struct route *r = listed.items; r < listed.items + listed.count; r++) {
        if (r->interface == interface)
            r->interface = facts.hold->address.interface;
        r->is_missing |= was_flushed && !is_holdfast_route(r);
    }
    interface = facts.hold->address.interface;
    next.count = 0;
    const char *warning = plan_routes(d, &next);

    for (const struct route *r = listed.items + listed.count; r-- > listed.items;)
        if (is_holdfast_route(r) && (was_flushed || !route_list_has(&next, r)))
            route_delete(r);
    if (listed.count + next.count > 0 && !hold_routes_save(facts.hold, &next)) {
        driver_report_notice(topic, NOTICE_WARNING,
                             "the address's routes cannot be recorded (%s): free space in /run",
                             strerror(errno));
        has_notice = true;
        return;
    }
    listed.count = next.count;
    memcpy(listed.items, next.items, next.count * sizeof *next.items);
    for (const struct route *r = listed.items;
         r < listed.items + listed.count && is_holdfast_route(r); r++) {
        int error = add_route(d, r, 0);

        warning = error != 0 ? describe_add_failure(d, r, error) : warning;
    }
    if (adopts && knows_peers)
        adopt_agent_routes(d);
    if (warning != NULL)
        driver_report_notice(topic, NOTICE_WARNING, "%s", warning);
    else if (has_notice)
        driver_drop_notice(topic);
    has_notice = warning != NULL;
    adopts &= !knows_peers;
    has_changed = was_flushed = false;
}

/* ---------------------------------------------------------------- the driver */

bool routes_start_watching(struct driver *d, const struct hold *hold, unsigned notice_topic)
{
    facts.hold = hold;
    facts.routes = parse_routes(d, "Routes", &facts.route_count);
    facts.sources = parse_routes(d, "Source", &facts.source_count);
    topic = notice_topic;
    interface = hold->address.interface;
    changes = netlink_subscribe(
        RTMGRP_LINK | (hold->address.family == AF_INET ? RTMGRP_IPV4_ROUTE : RTMGRP_IPV6_ROUTE));
    if (changes < 0)
        return false;
    route_table_attach_filter(changes, &facts);
    driver_watch_fd(changes);
    has_changed = holds_find(d->holds, HOLD_ADDRESS, NULL);
    if (!has_changed) /* This is a new start: discard the route list of an earlier run. */
        hold_routes_remove_file(hold);
    hold_routes_load(hold, &listed);
    has_notice =
        route_plan_is_needed(&facts) || listed.count > 0; /* A former driver's notice may remain. */
    if (route_plan_is_needed(&facts))
        read_peer_addresses(d, FIRST_ANSWER_MS);
    return true;
}

void routes_on_address_added(bool taken_over)
{
    has_changed = taken_over; /* No existing route can depend on a newly added address. */
    adopts = taken_over && route_plan_is_needed(&facts);
    was_flushed = listed.count > 0 || route_plan_is_needed(&facts);
}

void routes_maintain(struct driver *d, bool has_link)
{
    route_table_read_events(changes, &facts, listed.count > 0, &has_changed, &was_flushed);
    if (!has_link)
        return;
    if ((was_flushed || (has_changed && !driver_in_maintenance())) && read_routes_and_addresses(d))
        reconcile_routes(d);
    else if (facts.hold->address.family == AF_INET6)
        for (size_t i = 0; i < listed.count && is_holdfast_route(&listed.items[i]); i++)
            add_route(d, &listed.items[i], 0);
}

void routes_refresh_peers(struct driver *d, bool thorough)
{
    if (!route_plan_is_needed(&facts))
        return;
    read_peer_addresses(d, ANSWER_MS);
    has_changed |= thorough;
}
