/* Asks the other machines on an Ethernet whether they have an address, and announces that this one
 * has it: by ARP (RFC 5227) or by neighbour discovery (RFC 4861, 4862).
 *
 * The kernel's own check is of no use here: it has none for IPv4, and that for IPv6 takes more than
 * a second and does not report which machine has answered.
 *
 * Invariant: each packet equals the one that the kernel sends in the same situation, since hosts
 * act on every field. tests/machines/types/test_announcements.py compares them. */
#ifndef HOLDFAST_RESOURCES_ADDRESS_NEIGHBOURS_H
#define HOLDFAST_RESOURCES_ADDRESS_NEIGHBOURS_H

#include <net/ethernet.h>

#include "base/value.h"
#include "resources/guardian/cleanup/holds.h"

struct neighbours {
    int fd;                  /* A packet socket; close() on it takes about 10 ms. */
    const struct hold *hold; /* The cleanup record with the IP address; borrowed. */
    uint8_t mac[ETH_ALEN];   /* The MAC address of the IP address's interface. */
};

/* Open `n->fd`; the caller has set the other members, and closes it. False with errno. */
bool neighbours_open(struct neighbours *n);
/* Send three duplicate address probes within `ms`. Returns EADDRINUSE as soon as a machine answers,
 * with its MAC in `ret_mac`; 0 if none does; another errno if no probe could be sent. */
int neighbours_probe(const struct neighbours *n, uint32_t ms, uint8_t ret_mac[ETH_ALEN]);
/* Send one duplicate address probe, without waiting for an answer. False with errno. */
bool neighbours_send_probe(const struct neighbours *n);
/* Return whether another machine has used the address, or answered for it, since the last call. */
bool neighbours_receive_conflict(const struct neighbours *n, uint8_t ret_mac[ETH_ALEN]);
const char *neighbours_format_mac(const uint8_t mac[ETH_ALEN], struct arena *a);
/* Send one gratuitous ARP or unsolicited neighbour advertisement for the IP address. */
void neighbours_announce(const struct neighbours *n);

#endif
