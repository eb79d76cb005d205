/* Sends tickle ACKs, which end clients' dead TCP connections after a failover. A client accepts a
 * reset only with the right sequence number, which was lost with its server. But it answers a
 * segment outside its window with an ACK that has this number (RFC 9293, 3.10.7.4), and the kernel
 * makes the reset from that ACK.
 *
 * A stateful firewall may drop an ACK outside the window. Linux's connection tracking lets a
 * SYN-ACK through, which gets the same answer (RFC 5961, 4.2), though older clients limit how many
 * of these they send in a second. So the rounds alternate between the two.
 *
 * A client may drop a segment that lacks the negotiated timestamps (RFC 7323, 3.2), so the SYN-ACK
 * has them. The ACK has none: Linux drops an old ACK with an outdated timestamp in silence. */
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "node/services/resets/sample.h"

enum {
    BURST = 64, /* Pause 1 ms after this many packets, or the kernel's ARP queue overflows. */
    /* A large send buffer: packets to dead hosts wait in it for ARP, and must not block others. */
    BUFFER_BYTES = 64 << 20,
    WINDOW = 1024,
};

struct segment {
    struct tcphdr tcp;
    uint8_t timestamps[TCPOLEN_TSTAMP_APPA]; /* All zero, and not sent, in an ACK. */
};

union socket_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static union socket_address socket_address(const struct sample *s, const struct in6_addr *ip)
{
    if (IN6_IS_ADDR_V4MAPPED(&s->address))
        return (union socket_address){.v4 = {AF_INET, .sin_addr = {ip->s6_addr32[3]}}};
    return (union socket_address){
        .v6 = {AF_INET6, .sin6_addr = *ip, .sin6_scope_id = s->interface}};
}

/* Compute the TCP checksum. It is right for IPv4, too: the ::ffff: prefixes do not change it. */
static uint16_t checksum(const struct sample *s, const struct listed *to,
                         const struct segment *segment)
{
    const struct {
        struct in6_addr from, to;
        struct segment segment;
    } covered = {s->address, to->client, *segment};
    const uint8_t *bytes = (const uint8_t *)&covered;
    size_t sum = (size_t)segment->tcp.th_off * 4 + IPPROTO_TCP;

    for (size_t at = 0; at < sizeof covered; at += 2)
        sum += (size_t)bytes[at] << 8 | bytes[at + 1];
    while (sum > UINT16_MAX)
        sum = (sum & UINT16_MAX) + (sum >> 16);
    return htons((uint16_t)~sum);
}

/* Send one tickle ACK. Vary its sequence number: one inside the client's window gets no reply. */
static void send_tickle_ack(int fd, const struct sample *s, const struct listed *to)
{
    const union socket_address client = socket_address(s, &to->client);
    struct segment segment = {.tcp = {.th_sport = to->port,
                                      .th_dport = to->client_port,
                                      .th_seq = htonl(s->round << 29),
                                      .th_off = sizeof segment.tcp / 4,
                                      .th_flags = TH_ACK,
                                      .th_win = htons(WINDOW)}};

    if (s->round % 2 != 0) {
        segment.tcp.th_flags |= TH_SYN;
        segment.tcp.th_off = sizeof segment / 4;
        memcpy(segment.timestamps, &(uint32_t){htonl(TCPOPT_TSTAMP_HDR)}, sizeof(uint32_t));
    }
    segment.tcp.th_sum = checksum(s, to, &segment);
    sendto(fd, &segment, (size_t)segment.tcp.th_off * 4, MSG_DONTWAIT, &client.any, sizeof client);
}

bool send_tickle_acks(const struct sample *s, const struct list *clients)
{
    const union socket_address own = socket_address(s, &s->address);
    int fd = socket(own.any.sa_family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_TCP);

    if (fd < 0)
        return false;
    setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &(int){BUFFER_BYTES}, sizeof(int));
    bool is_bound = bind(fd, &own.any, sizeof own) == 0; /* Fails if the IP was just removed. */
    for (size_t i = 0; is_bound && i < clients->count; i++) {
        send_tickle_ack(fd, s, &clients->items[i]);
        if (i % BURST == BURST - 1)
            poll(NULL, 0, 1);
    }
    close(fd);
    return true;
}
