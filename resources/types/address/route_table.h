/* Reads and watches the kernel's routing tables, except the local one. */
#ifndef HOLDFAST_RESOURCES_TYPES_ADDRESS_ROUTE_TABLE_H
#define HOLDFAST_RESOURCES_TYPES_ADDRESS_ROUTE_TABLE_H

#include "resources/types/address/route_plan.h"

/* The last entries of a route list are reserved for routes to peers and to Source networks. */
enum { ROUTE_TABLE_FULL = ROUTES_MAX - 64 };

/* List the routes of the address's family that are not Holdfast's. A routing daemon may have a
 * million, so only those of its routes count that lead to a peer or a Source network. `ret_bypass`
 * gets an omitted route that Source should apply to, or table 0. Returns 0 or errno. */
int route_table_read(const struct route_facts *f, struct route_list *ret, struct route *ret_bypass);

/* Filter the netlink socket `fd`, subscribed to routes and interfaces, so the kernel drops most
 * irrelevant changes by a routing daemon. Call this again when the peers have changed. */
void route_table_attach_filter(int fd, const struct route_facts *f);
/* Read the netlink events of `fd`. Sets *changed if the address's routes may have to change, and
 * *flushed if its link was down, which silently deletes IPv4 routes. `remembers` says whether the
 * caller's list of saved routes has any entry. */
void route_table_read_events(int fd, const struct route_facts *f, bool remembers, bool *changed,
                             bool *flushed);

#endif
