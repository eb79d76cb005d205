/* Computes the routes that an IP address resource adds for its properties Routes and Source. Pure.
 * Invariant: a route of the node is never changed or replaced, only outranked by a route with
 * ROUTE_PROTOCOL. So deleting those restores the node's routing exactly, whoever deletes them. */
#ifndef HOLDFAST_RESOURCES_TYPES_ADDRESS_ROUTE_PLAN_H
#define HOLDFAST_RESOURCES_TYPES_ADDRESS_ROUTE_PLAN_H

#include "resources/guardian/cleanup/route.h"
#include "resources/schema/given_address_routes.h"
#include "resources/types/address/interfaces.h"

struct route_facts {
    const struct hold *hold;
    struct assigned_list addresses;
    const struct route_list *foreign; /* The node's routes, without those of Holdfast. */
    const struct given_route *routes, *sources;
    size_t route_count, source_count;
    const uint8_t (*peers)[16]; /* The addresses of the cluster's nodes. */
    size_t peer_count;
};

bool route_covers(const struct route *r, const uint8_t *bytes, unsigned len);
/* Return whether a routing daemon or the kernel has made the route, and so restores it. */
bool route_is_automatic(const struct route *r);
/* Return whether route `r` leaves by the resource's interface and needs a floating IP there. */
bool route_needs_address(const struct route_facts *f, const struct route *r);
/* Return whether the destination of route `r` is within a network of the property Source. */
bool route_is_within_source_networks(const struct route_facts *f, const struct route *r);
/* Return whether the property Source applies to route `r`, which has no source address. */
bool route_lacks_source(const struct route_facts *f, const struct route *r);
/* Append route `r`, unless the list already contains it or is full. */
void route_list_add(struct route_list *list, const struct route *r);
bool route_list_has(const struct route_list *list, const struct route *r);

/* Return whether the resource has the property Routes or Source set. */
bool route_plan_is_needed(const struct route_facts *f);
/* Append the routes to `out`, in the order in which to add them. Returns the position of an item of
 * Source for which the interface has no route; -1 if there is none. */
int route_plan_compute(const struct route_facts *f, struct route_list *out);

#endif
