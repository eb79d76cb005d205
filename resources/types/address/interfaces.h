/* Reads and changes the network interfaces of the machine and their addresses, over netlink.
 * Functions that return int return 0 or an errno. */
#ifndef HOLDFAST_RESOURCES_ADDRESS_INTERFACES_H
#define HOLDFAST_RESOURCES_ADDRESS_INTERFACES_H

#include <net/ethernet.h>

#include "base/value.h"
#include "resources/guardian/cleanup/holds.h"

struct interface {
    bool up, carrier;
    bool has_neighbours; /* The interface is an Ethernet that uses ARP. */
    uint8_t mac[ETH_ALEN];
    uint64_t packets; /* Packets received, not counting multicasts. */
    bool forwards_ipv6;
    uint8_t ndp_traffic_class; /* The setting ndisc_tclass. */
};

/* An IP address that is assigned to a network interface. */
struct assigned {
    uint32_t interface;
    uint8_t prefix_len;
    uint8_t bytes[16];
    bool lasting;   /* The lifetime exceeds LIFETIME_S_MAX, so this is not a managed floating IP. */
    bool secondary; /* IPv4: the interface has an older address with the same subnet. */
    bool tentative; /* IPv6: the address is not usable yet, or never will be. */
    bool with_route;  /* The address adds a route to its subnet, unless it is secondary. */
    uint32_t made_cs; /* When the address was added, in hundredths of a second since boot. */
};

struct assigned_list {
    const struct assigned *all;
    size_t count;
};

int interface_get(uint32_t index, struct interface *ret);
/* Get the IPv4 setting `name`, such as "arp_ignore", that is in force for an interface: the greater
 * of its own and that of `all`. Returns -1 if it cannot be read. */
int interface_get_arp_setting(const char *interface, const char *name);
/* List the addresses of one family on all interfaces. The list is allocated in the arena. */
int interfaces_list_addresses(uint8_t family, struct arena *a, struct assigned_list *ret);
bool assigned_subnet_contains(const struct assigned *own, const uint8_t *bytes);

/* Add the IP address of `hold`, usable at once, or renew its lifetime. Without `with_route` the
 * kernel adds no subnet route. For IPv4, a renewal neither adds nor removes that route. */
int interface_add_or_renew_address(const struct hold *hold, uint32_t lifetime_s, bool with_route);
/* Add or renew a subnet route for the IPv6 address of `hold`, separate from the node's route. */
int interface_add_or_renew_route(const struct hold *hold, uint32_t lifetime_s);
/* Have the kernel keep the other IPv4 addresses of a subnet when the first one is removed. */
int interface_promote_secondaries(uint32_t index);

/* Get a descriptor that is readable when an interface has changed, an address of `family` was
 * removed, or a permanent one was added; -1 with errno. See interfaces_discard_events(). */
int interfaces_watch(uint8_t family);
void interfaces_discard_events(int fd);

#endif
