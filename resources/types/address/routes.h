/* Keeps the routes of an address: those that its properties give (route_plan.h), and those of other
 * programs that the kernel deletes together with the address. The latter are remembered while the
 * address is there, and restored when it returns. A route that cannot be added raises a notice, and
 * is tried again. hold_address_remove() deletes the address's own routes. */
#ifndef HOLDFAST_RESOURCES_TYPES_ADDRESS_ROUTES_H
#define HOLDFAST_RESOURCES_TYPES_ADDRESS_ROUTES_H

#include "resources/driver/driver.h"

/* Check that this node would reach each gateway with the address of `hold`. Changes nothing. */
enum driver_outcome routes_check_gateways(struct driver *d, const struct hold *hold);
/* Start watching routes, after the address is claimed and before it is added. `hold` stays
 * borrowed. Returns false with errno. */
bool routes_start_watching(struct driver *d, const struct hold *hold, unsigned notice_topic);
/* Call after the IP address was added or re-added. `taken_over`: it was there already. */
void routes_on_address_added(bool taken_over);
/* Reconcile the routes. Call on each driver wake-up, after the address was checked and renewed. */
void routes_maintain(struct driver *d, bool has_link);
/* Call in each health check: the cluster's nodes and some routes change without an event. */
void routes_refresh_peers(struct driver *d, bool thorough);

#endif
