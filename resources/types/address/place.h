/* Works out from the properties of an "IP Address" and from the addresses that the machine has
 * where the address belongs, and whether it may be used there. Changes nothing. */
#ifndef HOLDFAST_RESOURCES_ADDRESS_PLACE_H
#define HOLDFAST_RESOURCES_ADDRESS_PLACE_H

#include "resources/driver/driver.h"
#include "resources/types/address/interfaces.h"

/* Fill in the hold: address, prefix length and interface. Returns DRIVER_DONE, or says why not. */
enum driver_outcome place_choose(struct driver *d, struct hold *ret);

/* Find the held address, on its interface and with its prefix length; NULL if it is not there. */
const struct assigned *place_find(const struct assigned_list *list, const struct hold *hold);
/* Return whether a lasting address of the interface brings a route to all of the held address's
 * subnet. The held address then gets none: a route of its own would make it the source of the
 * node's connections, which would break when it moves. */
bool place_has_route(const struct assigned_list *list, const struct hold *hold);
/* Return whether the held IPv4 address is, or will be, a secondary of a lasting address. */
bool place_has_primary(const struct assigned_list *list, const struct hold *hold);

#endif
