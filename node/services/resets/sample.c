#include "node/services/resets/sample.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <time.h>

#include <linux/if_link.h>

#include "resources/os/tcp_sockets.h"

#define CUT_NOTICE                                                                           \
    "the address has more than 65536 TCP connections, so its list is cut: the others would " \
    "not be reset if this node were lost"
#define UNLISTED_NOTICE                                                                         \
    "the TCP connections of the address cannot be listed, so a failover would not reset them: " \
    "load the kernel module tcp_diag"
#define UNSENT_NOTICE                                                                         \
    "the former TCP connections of the address cannot be reset: allow holdfastd to open raw " \
    "sockets (CAP_NET_RAW)"

static void add_socket_to_ip_connections(const struct tcp_socket *socket, void *first)
{
    const struct listed item = {socket->peer, socket->kernel.id.idiag_dport,
                                socket->kernel.id.idiag_sport};

    for (struct sample *s = first; s != NULL; s = s->next) {
        if (!IN6_ARE_ADDR_EQUAL(&s->address, &socket->local))
            continue;
        if (s->found_open.len + s->found_closing.len >= CONNECTIONS_MAX * sizeof item)
            s->notice = CUT_NOTICE;
        else
            bytes_append(socket->is_closing ? &s->found_closing : &s->found_open, &item,
                         sizeof item);
    }
}

static bool has_address(const struct ifaddrs *one, const struct in6_addr *sought)
{
    const struct sockaddr_in *v4 = (const void *)one->ifa_addr;
    const struct sockaddr_in6 *v6 = (const void *)one->ifa_addr;

    if (v4 == NULL || (v4->sin_family != AF_INET && v4->sin_family != AF_INET6))
        return false;
    const struct in6_addr address =
        v4->sin_family == AF_INET ? ipv6_mapped_address(&v4->sin_addr, 4) : v6->sin6_addr;
    return IN6_ARE_ADDR_EQUAL(&address, sought);
}

/* Find the address's interface and count its unicasts: a dead switch port may still multicast. */
static void read_interface_rx_counter(struct sample *s, const struct ifaddrs *all)
{
    /* For direct routing, lo or a dummy interface has the address, too. Prefer the Ethernet. */
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next)
        if ((one->ifa_flags & IFF_RUNNING) != 0 && has_address(one, &s->address) &&
            (s->interface == 0 || (one->ifa_flags & (IFF_LOOPBACK | IFF_NOARP)) == 0))
            s->interface = if_nametoindex(one->ifa_name);
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        const struct sockaddr_ll *link = (const void *)one->ifa_addr;
        const struct rtnl_link_stats *stats = one->ifa_data;

        if (link == NULL || link->sll_family != AF_PACKET || stats == NULL ||
            (uint32_t)link->sll_ifindex != s->interface)
            continue;
        s->has_counter = (one->ifa_flags & (IFF_LOOPBACK | IFF_NOARP)) == 0;
        s->packets = stats->rx_packets - stats->multicast;
    }
}

static uint64_t thread_cpu_ms(void)
{
    struct timespec used;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return (uint64_t)used.tv_sec * 1000 + (uint64_t)used.tv_nsec / 1000000;
}

uint64_t sample_tcp_connections(struct sample *first)
{
    uint64_t began_ms = thread_cpu_ms();

    for (const struct sample *s = first; s != NULL; s = s->next)
        if (s->resets_unused)
            reset_unused_connections(&s->address);
    bool has_failed = tcp_sockets_walk(false, add_socket_to_ip_connections, first) != 0;
    struct ifaddrs *all = NULL;

    /* Read the IP addresses after the sockets: an address that is still up then proves that its
     * removal has not cut the socket list short. */
    if (getifaddrs(&all) != 0)
        all = NULL;
    for (struct sample *s = first; s != NULL; s = s->next) {
        s->has_failed = has_failed;
        s->notice = has_failed ? UNLISTED_NOTICE : s->notice;
        s->open = list_sort(&s->found_open);
        s->closing = list_sort(&s->found_closing);
        read_interface_rx_counter(s, all);
    }
    freeifaddrs(all);
    uint64_t cpu_ms = thread_cpu_ms() - began_ms;

    for (struct sample *s = first; s != NULL; s = s->next) {
        if (s->to_tickle == NULL || s->interface == 0)
            continue;
        struct list *clients = list_combine(s->to_tickle, LIST_MINUS, s->open, CONNECTIONS_MAX);
        if (clients->count > 0 && !send_tickle_acks(s, clients))
            s->notice = UNSENT_NOTICE;
        list_replace(&clients, NULL);
    }
    return cpu_ms;
}
