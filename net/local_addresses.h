/* Lists the addresses of this machine that other machines may reach. No libuv. Any thread; sends
 * nothing. */
#ifndef HOLDFAST_NET_LOCAL_ADDRESSES_H
#define HOLDFAST_NET_LOCAL_ADDRESSES_H

#include <net/if.h>
#include <stdio.h>

#include "net/address.h"

struct reachable {
    char device[IF_NAMESIZE];
    struct address address; /* The IP address; its port is not set. */
    bool has_default_route; /* The device has the default route. */
};

/* Fill `ret` with at most `max` addresses: those on the device of the default route first, the
 * others in the kernel's order. List IPv6 addresses only if there is no IPv4 address. Skip devices
 * that are down or unplugged, and skip loopback and link-local addresses. Returns the number of
 * addresses in `ret`. */
unsigned local_addresses_list(struct reachable *ret, unsigned max);

/* Get the device of the best default route in `table`, or "" if there is none. `table` has the
 * format of /proc/net/route. */
void local_default_route_device(FILE *table, char ret[IF_NAMESIZE]);

#endif
