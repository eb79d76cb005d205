/* Keeps TCP connections working on a path that silently drops large packets. Any thread. */
#ifndef HOLDFAST_NET_RPC_MTU_H
#define HOLDFAST_NET_RPC_MTU_H

#include <netdb.h>
#include <netinet/tcp.h>

#include "net/address.h"

/* A switch or tunnel with too small an MTU drops large packets silently. Heartbeats and probes then
 * pass, and the first long message hangs forever. So both ends of each accepted connection keep to
 * 1280 bytes, the smallest MTU of IPv6. */
static inline void mtu_limit_tcp_segment_size(int fd, const struct addrinfo *ai)
{
    const int segment_bytes = 1280 - 40 - 20; /* Subtract the IPv6 and TCP headers. */
    struct address own = {0};

    getnameinfo(ai->ai_addr, ai->ai_addrlen, own.host, sizeof own.host, NULL, 0, NI_NUMERICHOST);
    if (!address_is_loopback(&own))
        setsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &segment_bytes, sizeof segment_bytes);
}

#endif
