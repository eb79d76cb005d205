/* Chooses the interface and prefix length for an "IP Address" from its properties and the machine's
 * addresses, and checks that the address may be used there. Changes nothing. */
#ifndef HOLDFAST_RESOURCES_ADDRESS_PLACE_H
#define HOLDFAST_RESOURCES_ADDRESS_PLACE_H

#include "resources/driver/driver.h"
#include "resources/types/address/interfaces.h"

/* Choose address, prefix length and interface for `ret`. Returns DRIVER_DONE or a refusal. */
enum driver_outcome choose_interface_for_address(struct driver *d, struct hold *ret);

/* Record that this floating IP left cluster management, so it is not mistaken for the node's own
 * address even if permanent. The marker file outlasts a reboot. After the release, the first
 * could_start() here that does not find the address deletes the file. Returns 0 or an errno. */
int address_write_released_marker(struct driver *d, const struct hold *hold);

/* Find the resource's IP address, with its interface and prefix length, in `list`; or NULL. */
const struct assigned *find_resource_ip(const struct assigned_list *list, const struct hold *hold);
/* Return whether the machine has the resource's IP address on any interface that could conflict. */
bool address_is_on_any_interface(const struct assigned_list *list, const struct hold *hold);
/* Return whether the floating IP needs a subnet route. It gets none if the node has such a route:
 * the floating IP would become the source of the node's connections, which break when it moves. The
 * route of an IPv4 secondary appears only when the node's address is removed. */
bool address_needs_subnet_route(const struct assigned_list *list, const struct hold *hold);
/* Return whether the resource's IPv4 address must be removed and added again: it is the primary of
 * one of the node's addresses, or its route differs from address_needs_subnet_route(). */
bool address_must_be_readded(const struct assigned_list *list, const struct hold *hold);

bool address_is_link_local(const struct hold *hold);
/* Return whether the resource's IP address is link-local, and fits another interface as well. */
bool link_local_interface_is_ambiguous(const struct assigned_list *list, const struct hold *hold);

#endif
