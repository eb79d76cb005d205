#include "node/network/link_probe.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <linux/filter.h>

#include "base/array.h"

enum { HOPS_ON_LINK = 255, SOCKET_FLAGS = SOCK_CLOEXEC | SOCK_NONBLOCK };

static bool parse_hardware_address(const char *text, uint8_t ret[ETH_ALEN])
{
    if (strlen(text) != 3 * ETH_ALEN - 1)
        return false;
    for (size_t i = 0; i < ETH_ALEN; i++)
        ret[i] = (uint8_t)strtoul(text + 3 * i, NULL, 16);
    return true;
}

/* A port that drops the packet may make the call fail, which is silence like any other. A socket
 * that another port has filled, or the lack of a source address, says nothing about the port. */
static bool send_packet(int fd, const void *packet, size_t len, const void *to, socklen_t to_len)
{
    return fd >= 0 && (sendto(fd, packet, len, 0, to, to_len) >= 0 || errno == ENOBUFS);
}

/* ----------------------------------------------------------------------- IPv4 */

/* Accept only replies to this machine: the requests of a busy network would fill the socket. */
static int open_arp_socket(void)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PKTTYPE)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PACKET_HOST, 0, 3),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct ether_arp, arp_op)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARPOP_REPLY, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, sizeof(struct ether_arp)),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    const struct sock_fprog filter = {COUNT(steps), steps};
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCKET_FLAGS, htons(ETH_P_ARP));

    if (fd >= 0)
        setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
    return fd;
}

/* Without an address of its own, the node asks as in a check for duplicates (RFC 5227). */
static bool send_arp_request(int fd, const struct link_question *q, const uint8_t *own_hardware)
{
    struct ether_arp arp = {
        .ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(ARPOP_REQUEST)}};
    struct sockaddr_ll to = {.sll_family = AF_PACKET,
                             .sll_protocol = htons(ETH_P_ARP),
                             .sll_ifindex = (int)q->adapter,
                             .sll_halen = ETH_ALEN};

    memset(to.sll_addr, 0xff, ETH_ALEN);
    if (q->hardware != NULL)
        memcpy(to.sll_addr, q->hardware, ETH_ALEN);
    memcpy(arp.arp_sha, own_hardware, ETH_ALEN);
    if (!q->own->is_unnumbered)
        memcpy(arp.arp_spa, q->own->address.bytes, 4);
    memcpy(arp.arp_tpa, q->target->bytes, 4);
    return send_packet(fd, &arp, sizeof arp, &to, sizeof to);
}

static bool receive_arp_reply(int fd, struct link_answer *ret)
{
    struct ether_arp arp = {0};
    struct sockaddr_ll from = {0};
    socklen_t len = sizeof from;

    if (fd < 0 || recvfrom(fd, &arp, sizeof arp, 0, (struct sockaddr *)&from, &len) < 0)
        return false;
    *ret = (struct link_answer){.adapter = (unsigned)from.sll_ifindex, .from.len = 4};
    memcpy(ret->from.bytes, arp.arp_spa, 4);
    memcpy(ret->hardware, arp.arp_sha, ETH_ALEN);
    return true;
}

/* ----------------------------------------------------------------------- IPv6 */

static int open_icmpv6_socket(void)
{
    int fd = socket(AF_INET6, SOCK_RAW | SOCKET_FLAGS, IPPROTO_ICMPV6), hops = HOPS_ON_LINK, on = 1;
    struct icmp6_filter filter;

    if (fd < 0)
        return -1;
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &filter);
    setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter);
    setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof hops);
    setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof on);
    return fd;
}

/* Ask the target's solicited-node group, which needs no route. The kernel takes the link-local
 * address as the source, and computes the checksum. */
static bool send_solicitation(int fd, const struct link_question *q, const uint8_t *own_hardware)
{
    struct {
        struct nd_neighbor_solicit message;
        struct nd_opt_hdr option;
        uint8_t hardware[ETH_ALEN];
    } packet = {.message.nd_ns_type = ND_NEIGHBOR_SOLICIT, .option = {ND_OPT_SOURCE_LINKADDR, 1}};
    struct sockaddr_in6 to = {.sin6_family = AF_INET6,
                              .sin6_addr.s6_addr = {0xff, 0x02, [11] = 1, [12] = 0xff},
                              .sin6_scope_id = q->adapter};

    memcpy(&packet.message.nd_ns_target, q->target->bytes, 16);
    memcpy(packet.hardware, own_hardware, ETH_ALEN);
    memcpy(to.sin6_addr.s6_addr + 13, q->target->bytes + 13, 3);
    return send_packet(fd, &packet, sizeof packet, &to, sizeof to);
}

static bool receive_advertisement(int fd, struct link_answer *ret)
{
    struct nd_neighbor_advert message = {0};
    union {
        char bytes[CMSG_SPACE(sizeof(struct in6_pktinfo))];
        struct cmsghdr alignment;
    } control;
    struct msghdr header = {.msg_iov = &(struct iovec){&message, sizeof message},
                            .msg_iovlen = 1,
                            .msg_control = &control,
                            .msg_controllen = sizeof control};
    struct in6_pktinfo arrival = {0};

    if (fd < 0 || recvmsg(fd, &header, 0) < 0)
        return false;
    if (CMSG_FIRSTHDR(&header) != NULL)
        memcpy(&arrival, CMSG_DATA(&control.alignment), sizeof arrival);
    *ret = (struct link_answer){.adapter = arrival.ipi6_ifindex, .from.len = 16};
    memcpy(ret->from.bytes, &message.nd_na_target, 16);
    return true;
}

/* ---------------------------------------------------------------- both families */

unsigned link_adapter_index(const char *name)
{
    return if_nametoindex(name);
}

bool link_probe_send(struct link_sockets *s, const struct link_question *q)
{
    uint8_t own_hardware[ETH_ALEN];

    if (q->adapter == 0 || !parse_hardware_address(q->own->hardware, own_hardware))
        return false;
    if (q->target->len == 4) {
        s->arp = s->arp >= 0 ? s->arp : open_arp_socket();
        return send_arp_request(s->arp, q, own_hardware);
    }
    s->icmpv6 = s->icmpv6 >= 0 ? s->icmpv6 : open_icmpv6_socket();
    return send_solicitation(s->icmpv6, q, own_hardware);
}

bool link_probe_receive(const struct link_sockets *s, struct link_answer *ret)
{
    return receive_arp_reply(s->arp, ret) || receive_advertisement(s->icmpv6, ret);
}

void link_sockets_close(struct link_sockets *s)
{
    if (s->arp >= 0)
        close(s->arp);
    if (s->icmpv6 >= 0)
        close(s->icmpv6);
    s->arp = s->icmpv6 = -1;
}
