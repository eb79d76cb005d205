#include "resources/guardian/cleanup/address.h"

#include <errno.h>
#include <sys/socket.h>

#include "resources/guardian/cleanup/route.h"

size_t hold_address_len(const struct hold *hold)
{
    return hold->address.family == AF_INET ? 4 : 16;
}

void begin_ip_netlink_request(const struct hold *hold, uint16_t type, uint16_t flags,
                              struct netlink_request *ret)
{
    const struct ifaddrmsg fixed = {.ifa_family = hold->address.family,
                                    .ifa_prefixlen = hold->address.prefix_len,
                                    .ifa_index = hold->address.interface};

    netlink_init(ret, type, flags, &fixed, sizeof fixed);
    netlink_add(ret, IFA_LOCAL, hold->address.bytes, hold_address_len(hold));
}

bool hold_address_remove(const struct hold *hold)
{
    struct netlink_request request;

    begin_ip_netlink_request(hold, RTM_DELADDR, 0, &request);
    int error = netlink_transact(&request, NULL, NULL);

    hold_routes_delete(hold);
    errno = error;
    /* ENODEV: the interface is gone. ENXIO: it has no IPv6 any more. */
    return errno == 0 || errno == EADDRNOTAVAIL || errno == ENODEV || errno == ENXIO;
}
