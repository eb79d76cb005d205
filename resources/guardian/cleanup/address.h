/* Cleanup records (holds.h) for IP addresses. Nothing here waits, except for the kernel's own lock
 * on its network configuration. Usable in any process. */
#ifndef HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_ADDRESS_H
#define HOLDFAST_RESOURCES_GUARDIAN_CLEANUP_ADDRESS_H

#include "resources/guardian/cleanup/holds.h"
#include "resources/os/netlink.h"

size_t hold_address_len(const struct hold *hold); /* Length of the IP address: 4 or 16 bytes. */
/* Begin a netlink request of `type`, such as RTM_NEWADDR, for the IP address in `hold`. */
void begin_ip_netlink_request(const struct hold *hold, uint16_t type, uint16_t flags,
                              struct netlink_request *ret);
/* Remove the IP address in `hold` from its interface, with the routes added for it (route.h).
 * Returns whether the address is gone; if not, errno says why. */
bool hold_address_remove(const struct hold *hold);

#endif
