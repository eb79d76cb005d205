/* Works out from the properties of an "IP Address" and from the addresses that the machine has
 * where the address belongs, and whether it may be used there. Changes nothing. */
#ifndef HOLDFAST_RESOURCES_ADDRESS_PLACE_H
#define HOLDFAST_RESOURCES_ADDRESS_PLACE_H

#include "resources/driver/driver.h"
#include "resources/types/address/interfaces.h"

/* Fill in the hold: address, prefix length and interface. Returns DRIVER_DONE, or says why not. */
enum driver_outcome place_choose(struct driver *d, struct hold *ret);

/* Record that the address is not this machine's own, although it may be or become permanent here.
 * The marker file outlasts a reboot. It is deleted by the first standby check after the release
 * that does not find the address. Returns 0 or an errno. */
int place_mark_released(struct driver *d, const struct hold *hold);

/* Find the held address, on its interface and with its prefix length; NULL if it is not there. */
const struct assigned *place_find(const struct assigned_list *list, const struct hold *hold);
/* Return whether the machine has the held address, on any interface that could conflict with it. */
bool place_is_on_any_interface(const struct assigned_list *list, const struct hold *hold);
/* Return whether the held address is to bring a route to its subnet. It brings none beside a route
 * of the node: it would become the source of the node's connections, which break when it moves. The
 * route of an IPv4 secondary appears only when the node's address is removed. */
bool place_needs_subnet_route(const struct assigned_list *list, const struct hold *hold);
/* Return whether the held IPv4 address must be removed and added again: it is the primary of one of
 * the node's addresses, or its route is not as place_needs_subnet_route() says. */
bool place_needs_readd(const struct assigned_list *list, const struct hold *hold);

/* Return whether the held address is link-local, and so unique only on its link. */
bool place_is_link_local(const struct hold *hold);
/* Return whether the held address is link-local, and would fit another interface as well. */
bool place_is_ambiguous(const struct assigned_list *list, const struct hold *hold);

#endif
