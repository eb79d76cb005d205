#include "resources/types/address/neighbours.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sys/random.h>
#include <unistd.h>

#include <linux/filter.h>

#include "base/array.h"
#include "base/clock.h"
#include "resources/types/address/interfaces.h"

enum { PROBES = 3, HOPS_ON_LINK = 255, OPTION_NONCE = 14 };

/* A neighbour solicitation or advertisement. */
struct discovery {
    struct ip6_hdr ip;
    struct nd_neighbor_advert message; /* A solicitation has the same layout. */
    struct nd_opt_hdr option;
    uint8_t content[ETH_ALEN]; /* An advertisement's MAC address, or a solicitation's nonce. */
};

union packet {
    struct ether_arp arp;
    struct discovery discovery;
};

static bool address_is_ipv4(const struct neighbours *n)
{
    return n->hold->address.family == AF_INET;
}

static struct sockaddr_ll make_link_sockaddr(const struct neighbours *n)
{
    return (struct sockaddr_ll){.sll_family = AF_PACKET,
                                .sll_protocol = htons(address_is_ipv4(n) ? ETH_P_ARP : ETH_P_IPV6),
                                .sll_ifindex = (int)n->hold->address.interface,
                                .sll_halen = ETH_ALEN};
}

/* Accept only ARP or NDP packets about this IP address, by comparing its last four bytes. On a busy
 * network other packets would fill the socket, and the answer to a probe would be lost. */
static bool attach_packet_filter(const struct neighbours *n)
{
    size_t at = address_is_ipv4(n) ? offsetof(struct ether_arp, arp_spa)
                                   : offsetof(struct discovery, message.nd_na_target) + 12;
    uint32_t last;

    memcpy(&last, n->hold->address.bytes + (address_is_ipv4(n) ? 0 : 12), sizeof last);
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)at),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohl(last), 0, 1),
        BPF_STMT(BPF_RET | BPF_K, sizeof(union packet)),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    const struct sock_fprog filter = {COUNT(steps), steps};

    return setsockopt(n->fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0;
}

bool neighbours_open(struct neighbours *n)
{
    const struct sockaddr_ll own = make_link_sockaddr(n);

    n->fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (n->fd < 0)
        return false;
    if (attach_packet_filter(n) && bind(n->fd, (const struct sockaddr *)&own, sizeof own) == 0)
        return true;
    int error = errno;
    close(n->fd);
    n->fd = -1;
    errno = error;
    return false;
}

/* ------------------------------------------------------------------- sending */

/* An ARP probe has no sender address, so that it changes no neighbour's ARP cache. */
static bool send_arp(const struct neighbours *n, uint16_t operation, bool is_probe)
{
    struct ether_arp arp = {
        .ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(operation)}};
    struct sockaddr_ll to = make_link_sockaddr(n);

    memset(to.sll_addr, 0xff, ETH_ALEN);
    memcpy(arp.arp_sha, n->mac, ETH_ALEN);
    memcpy(arp.arp_tpa, n->hold->address.bytes, 4);
    if (!is_probe)
        memcpy(arp.arp_spa, n->hold->address.bytes, 4);
    if (operation == ARPOP_REPLY)
        memcpy(arp.arp_tha, n->mac, ETH_ALEN);
    return sendto(n->fd, &arp, sizeof arp, 0, (const struct sockaddr *)&to, sizeof to) > 0;
}

/* The checksum covers both addresses, length and protocol, and the message (RFC 8200, 8.1). */
static uint16_t compute_icmpv6_checksum(const struct discovery *p)
{
    const uint8_t *bytes = (const uint8_t *)p;
    size_t sum = sizeof *p - sizeof p->ip + IPPROTO_ICMPV6;

    for (size_t at = offsetof(struct ip6_hdr, ip6_src); at < sizeof *p; at += 2)
        sum += (size_t)bytes[at] << 8 | bytes[at + 1];
    while (sum > UINT16_MAX)
        sum = (sum & UINT16_MAX) + (sum >> 16);
    return htons((uint16_t)~sum);
}

/* A neighbour solicitation goes from the unspecified address to the solicited-node multicast group.
 * An advertisement goes from the resource's address to all nodes. Without its router flag, hosts
 * delete their default route through the address (RFC 4861, 7.2.5). */
static bool send_ndp_packet(const struct neighbours *n, uint8_t type)
{
    const uint8_t *address = n->hold->address.bytes;
    struct discovery p = {.ip = {.ip6_dst.s6_addr = {0xff, 0x02, [15] = 1}},
                          .option = {ND_OPT_TARGET_LINKADDR, 1}};
    struct sockaddr_ll to = make_link_sockaddr(n);
    struct interface interface;

    if ((errno = interface_get(n->hold->address.interface, &interface)) != 0)
        return false;
    p.ip.ip6_flow = htonl(6u << 28 | (uint32_t)interface.ndp_traffic_class << 20);
    p.ip.ip6_plen = htons(sizeof p - sizeof p.ip);
    p.ip.ip6_nxt = IPPROTO_ICMPV6;
    p.ip.ip6_hlim = HOPS_ON_LINK;
    p.message.nd_na_type = type;
    memcpy(&p.message.nd_na_target, address, 16);
    if (type == ND_NEIGHBOR_ADVERT) {
        memcpy(&p.ip.ip6_src, address, 16);
        p.message.nd_na_flags_reserved =
            ND_NA_FLAG_OVERRIDE | (interface.forwards_ipv6 ? ND_NA_FLAG_ROUTER : 0);
        memcpy(p.content, n->mac, ETH_ALEN);
    } else {
        p.option.nd_opt_type = OPTION_NONCE; /* RFC 7527. Nothing here compares the nonce. */
        if (getrandom(p.content, sizeof p.content, GRND_NONBLOCK) < 0)
            memcpy(p.content, n->mac, ETH_ALEN);
        p.ip.ip6_dst.s6_addr[11] = 1;
        p.ip.ip6_dst.s6_addr[12] = 0xff;
        memcpy(p.ip.ip6_dst.s6_addr + 13, address + 13, 3);
    }
    p.message.nd_na_cksum = compute_icmpv6_checksum(&p);
    to.sll_addr[0] = to.sll_addr[1] = 0x33;
    memcpy(to.sll_addr + 2, p.ip.ip6_dst.s6_addr + 12, 4);
    return sendto(n->fd, &p, sizeof p, 0, (const struct sockaddr *)&to, sizeof to) > 0;
}

bool neighbours_send_probe(const struct neighbours *n)
{
    return address_is_ipv4(n) ? send_arp(n, ARPOP_REQUEST, true)
                              : send_ndp_packet(n, ND_NEIGHBOR_SOLICIT);
}

void neighbours_announce(const struct neighbours *n)
{
    if (address_is_ipv4(n)) { /* Some devices learn only from requests, others only from replies. */
        send_arp(n, ARPOP_REQUEST, false);
        send_arp(n, ARPOP_REPLY, false);
    } else {
        send_ndp_packet(n, ND_NEIGHBOR_ADVERT);
    }
}

/* ------------------------------------------------------------------- probing */

/* Linux answers ARP on all its interfaces, and two local interfaces may share a network. */
static bool is_local_mac(const uint8_t *mac)
{
    struct ifaddrs *all;
    bool found = false;

    if (getifaddrs(&all) != 0)
        return false;
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        const struct sockaddr_ll *link = (const void *)one->ifa_addr;

        found |= link != NULL && link->sll_family == AF_PACKET &&
                 memcmp(link->sll_addr, mac, ETH_ALEN) == 0;
    }
    freeifaddrs(all);
    return found;
}

static bool packet_claims_address(const struct neighbours *n, const union packet *p, size_t len)
{
    const uint8_t *address = n->hold->address.bytes;

    if (address_is_ipv4(n)) /* Ignore ARP replies that a switch sends with this node's MAC. */
        return len >= sizeof p->arp && memcmp(p->arp.arp_spa, address, 4) == 0 &&
               memcmp(p->arp.arp_sha, n->mac, ETH_ALEN) != 0;
    return len >= offsetof(struct discovery, option) && p->discovery.ip.ip6_nxt == IPPROTO_ICMPV6 &&
           p->discovery.ip.ip6_hlim == HOPS_ON_LINK &&
           p->discovery.message.nd_na_type == ND_NEIGHBOR_ADVERT &&
           memcmp(&p->discovery.message.nd_na_target, address, 16) == 0;
}

static void discard_received_packets(const struct neighbours *n)
{
    char unread;

    while (recv(n->fd, &unread, sizeof unread, 0) >= 0)
        continue;
}

bool neighbours_receive_conflict(const struct neighbours *n, uint8_t ret_mac[ETH_ALEN])
{
    struct sockaddr_ll from = {0};
    socklen_t from_len = sizeof from;
    union packet p;
    ssize_t len;

    while ((len = recvfrom(n->fd, &p, sizeof p, 0, (struct sockaddr *)&from, &from_len)) >= 0) {
        /* Skip PACKET_OTHERHOST: the packet may be from a VLAN with unrelated addresses. */
        if (from.sll_pkttype != PACKET_OTHERHOST && packet_claims_address(n, &p, (size_t)len) &&
            !is_local_mac(from.sll_addr)) {
            memcpy(ret_mac, from.sll_addr, ETH_ALEN);
            discard_received_packets(n);
            return true;
        }
    }
    return false;
}

int neighbours_probe(const struct neighbours *n, uint32_t ms, uint8_t ret_mac[ETH_ALEN])
{
    struct pollfd answer = {.fd = n->fd, .events = POLLIN};

    discard_received_packets(n); /* Late answers to earlier probes must not count. */
    for (unsigned i = 0; i < PROBES; i++) {
        if (!neighbours_send_probe(n))
            return errno;
        uint64_t now_ms = clock_boot_ms(), end_ms = now_ms + (ms + PROBES - 1) / PROBES;
        for (; now_ms < end_ms; now_ms = clock_boot_ms()) {
            poll(&answer, 1, (int)(end_ms - now_ms));
            if (neighbours_receive_conflict(n, ret_mac))
                return EADDRINUSE;
        }
    }
    return 0;
}

const char *neighbours_format_mac(const uint8_t mac[ETH_ALEN], struct arena *a)
{
    return arena_printf(a, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3], mac[4],
                        mac[5]);
}
