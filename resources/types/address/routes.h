/* Keeps the routes of an address: those that its properties give (route_plan.h), and those of other
 * programs that the kernel deletes together with the address. The latter are remembered while the
 * address is there, and restored when it returns. A route that cannot be added raises a notice, and
 * is tried again. hold_address_remove() deletes the address's own routes. */
#ifndef HOLDFAST_RESOURCES_TYPES_ADDRESS_ROUTES_H
#define HOLDFAST_RESOURCES_TYPES_ADDRESS_ROUTES_H

#include "resources/driver/driver.h"

/* Check that this node would reach each gateway with the address of `hold`. Changes nothing. */
enum driver_outcome routes_check_gateways(struct driver *d, const struct hold *hold);
/* Call this once the address is claimed, and before it is added. `hold` stays borrowed.
 * Returns false with errno. */
bool routes_begin(struct driver *d, const struct hold *hold, unsigned notice_topic);
/* The address was just added, or added again. `taken_over`: it was there already. */
void routes_note_added(bool taken_over);
/* Call this whenever the driver wakes, after the address was checked and renewed. */
void routes_maintain(struct driver *d, bool has_link);
/* Call this in each check: the cluster's nodes change unannounced, and so do some routes. */
void routes_refresh(struct driver *d, bool thorough);

#endif
