/* Reads and watches the kernel's routing tables, except the local one. */
#ifndef HOLDFAST_RESOURCES_TYPES_ADDRESS_ROUTE_TABLE_H
#define HOLDFAST_RESOURCES_TYPES_ADDRESS_ROUTE_TABLE_H

#include "resources/types/address/route_plan.h"

/* The rest of a list is kept for the routes that lead to a peer or to an item of Source. */
enum { ROUTE_TABLE_FULL = ROUTES_MAX - 64 };

/* List the routes of the held address's family that are not Holdfast's. A routing daemon may have a
 * million, so of its routes only those count that lead to a peer or to an item of Source.
 * `ret_bypass` gets another one that Source should apply to, or table 0. Returns 0 or an errno. */
int route_table_read(const struct route_facts *f, struct route_list *ret, struct route *ret_bypass);

/* `fd` is subscribed to routes and interfaces. Have the kernel drop most of a routing daemon's
 * changes that do not count for `f`. Call this again when the peers have changed. */
void route_table_attach_filter(int fd, const struct route_facts *f);
/* Drain `fd`. Sets *changed if the address's routes may have to change, and *flushed if its
 * interface was down, which deletes IPv4 routes in silence. `remembers`: routes are listed. */
void route_table_drain(int fd, const struct route_facts *f, bool remembers, bool *changed,
                       bool *flushed);

#endif
