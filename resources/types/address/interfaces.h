/* Reads and changes the network interfaces of the machine and their addresses, over netlink.
 * Functions that return int return 0 or an errno. */
#ifndef HOLDFAST_RESOURCES_ADDRESS_INTERFACES_H
#define HOLDFAST_RESOURCES_ADDRESS_INTERFACES_H

#include <net/ethernet.h>

#include "base/value.h"
#include "resources/holds/holds.h"

struct interface {
    bool up, carrier;
    bool has_neighbours; /* An Ethernet on which addresses are resolved. */
    uint8_t mac[ETH_ALEN];
    uint64_t packets; /* netlink_packets_received(). */
};

/* An address that an interface has. */
struct assigned {
    uint32_t interface;
    uint8_t prefix_len;
    uint8_t bytes[16];
    bool lasting;     /* Its lifetime exceeds LIFETIME_S_MAX, so no resource manages it. */
    bool secondary;   /* IPv4: the interface has an older address with the same subnet. */
    bool tentative;   /* IPv6: it cannot be used yet, or never. */
    bool with_route;  /* The address adds a route to its subnet, unless it is secondary. */
    uint32_t made_cs; /* When it was added, in hundredths of a second since the boot. */
};

struct assigned_list {
    const struct assigned *all;
    size_t count;
};

int interface_get(uint32_t index, struct interface *ret);
/* List the addresses of one family on all interfaces. The list lives in `a`. */
int interfaces_list_addresses(uint8_t family, struct arena *a, struct assigned_list *ret);
/* Return whether the subnet of `own` contains the address `bytes`. */
bool assigned_contains(const struct assigned *own, const uint8_t *bytes);

/* Add the address of `hold`, or renew it. It is usable at once. Without `with_route` the kernel
 * adds no route to its subnet. A renewal does not change that for IPv4. */
int interface_put_address(const struct hold *hold, uint32_t lifetime_s, bool with_route);
/* Add or renew a route to the subnet of the IPv6 address of `hold`, apart from the node's own. */
int interface_put_route(const struct hold *hold, uint32_t lifetime_s);
/* Have the kernel keep the other IPv4 addresses of a subnet when the first one is removed. */
int interface_promote_secondaries(uint32_t index);

/* Get a descriptor for the messages of netlink's `groups`; -1 with errno. */
int interfaces_subscribe(uint32_t groups);
/* Get a descriptor that is readable when an interface has changed, an address of `family` was
 * removed, or a permanent one was added; -1 with errno. interfaces_drain() reads the events. */
int interfaces_watch(uint8_t family);
void interfaces_drain(int fd);

#endif
