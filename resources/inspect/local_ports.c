#include "resources/inspect/local_ports.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "resources/os/netlink.h"
#include "resources/os/tcp_sockets.h"

struct listener {
    struct in6_addr address; /* IPv4 addresses are mapped. */
    uint32_t number;
    bool is_udp;
    bool takes_ipv4; /* For "::". */
};

struct dump {
    struct bytes *listeners;
    bool is_udp;
};

static bool parse_address(const char *text, struct in6_addr *ret)
{
    struct in_addr v4;

    if (inet_pton(AF_INET, text, &v4) != 1)
        return inet_pton(AF_INET6, text, ret) == 1;
    *ret = ipv6_mapped_address(&v4, sizeof v4);
    return true;
}

static bool is_wildcard(const struct in6_addr *a)
{
    return IN6_IS_ADDR_UNSPECIFIED(a) || (IN6_IS_ADDR_V4MAPPED(a) && a->s6_addr32[3] == 0);
}

bool address_is_on_every_node(const char *address)
{
    struct in6_addr a;

    return parse_address(address, &a) &&
           (is_wildcard(&a) || (IN6_IS_ADDR_V4MAPPED(&a) && a.s6_addr[12] == 127));
}

bool port_is_ephemeral(uint32_t number)
{
    char range[40] = "", *rest;

    if (!file_read_line("/proc/sys/net/ipv4/ip_local_port_range", range, sizeof range))
        return false;
    return number >= strtoul(range, &rest, 10) && number <= strtoul(rest, NULL, 10);
}

static void on_socket(const struct nlmsghdr *m, void *data)
{
    const struct dump *dump = data;
    struct inet_diag_msg s;

    if (m->nlmsg_len < NLMSG_LENGTH(sizeof s))
        return;
    memcpy(&s, m + 1, sizeof s);
    const uint8_t *v6_only = netlink_find(m, sizeof s, INET_DIAG_SKV6ONLY, 1);
    const struct listener l = {
        .address = ipv6_mapped_address(s.id.idiag_src, s.idiag_family == AF_INET ? 4 : 16),
        .number = ntohs(s.id.idiag_sport),
        .is_udp = dump->is_udp,
        .takes_ipv4 = v6_only != NULL && *v6_only == 0};

    bytes_append(dump->listeners, &l, sizeof l);
}

static void read_listeners(struct local_ports *local, bool is_udp)
{
    static const uint8_t families[] = {AF_INET, AF_INET6};

    local->has_read[is_udp] = true;
    for (size_t i = 0; i < sizeof families; i++) {
        const struct inet_diag_req_v2 fixed = {.sdiag_family = families[i],
                                               .sdiag_protocol = is_udp ? IPPROTO_UDP : IPPROTO_TCP,
                                               .idiag_states =
                                                   1U << (is_udp ? TCP_CLOSE : TCP_LISTEN)};
        int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
        struct netlink_request request;

        if (fd < 0)
            return;
        netlink_init(&request, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &fixed, sizeof fixed);
        netlink_transact_on(fd, &request, on_socket, &(struct dump){&local->listeners, is_udp});
        close(fd);
    }
}

static bool covers(const struct listener *l, const struct in6_addr *address)
{
    if (!is_wildcard(&l->address))
        return IN6_ARE_ADDR_EQUAL(&l->address, address);
    if (IN6_IS_ADDR_V4MAPPED(&l->address))
        return IN6_IS_ADDR_V4MAPPED(address);
    return l->takes_ipv4 || !IN6_IS_ADDR_V4MAPPED(address);
}

/* The record does not say whether "::" includes IPv4. It does unless the service also has a socket
 * for IPv4 on that port. */
static bool has_ipv4_socket(const struct described_port *ports, uint32_t count,
                            const struct described_port *like)
{
    for (const struct described_port *p = ports; p < ports + count; p++)
        if (p->number == like->number && p->is_udp == like->is_udp &&
            strchr(p->address, ':') == NULL)
            return true;
    return false;
}

static bool is_taken(const struct local_ports *local, const struct listener *wanted)
{
    struct listener l;

    for (size_t at = 0; at < local->listeners.len; at += sizeof l) {
        memcpy(&l, local->listeners.data + at, sizeof l);
        if (l.number == wanted->number && l.is_udp == wanted->is_udp &&
            (covers(&l, &wanted->address) || covers(wanted, &l.address)))
            return true;
    }
    return false;
}

/* The socket gets no port. The kernel's answer allows for ip_nonlocal_bind. */
static bool lacks_address(const struct in6_addr *address)
{
    const struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_addr = *address};
    const struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_addr.s_addr = address->s6_addr32[3]};
    bool is_v4 = IN6_IS_ADDR_V4MAPPED(address);
    int fd = socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return errno == EAFNOSUPPORT;
    setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){1}, sizeof(int));
    bool lacks = (is_v4 ? bind(fd, (const struct sockaddr *)&v4, sizeof v4)
                        : bind(fd, (const struct sockaddr *)&v6, sizeof v6)) != 0 &&
                 errno == EADDRNOTAVAIL;

    close(fd);
    return lacks;
}

void local_ports_inspect(struct local_ports *local, struct described_port *ports, uint32_t count)
{
    for (struct described_port *p = ports; p < ports + count; p++) {
        struct listener wanted = {.number = p->number,
                                  .is_udp = p->is_udp != 0,
                                  .takes_ipv4 = !has_ipv4_socket(ports, count, p)};

        p->state = LISTEN_POSSIBLE;
        if (!parse_address(p->address, &wanted.address))
            continue;
        if (!local->has_read[wanted.is_udp])
            read_listeners(local, wanted.is_udp);
        if (is_taken(local, &wanted))
            p->state = LISTEN_PORT_TAKEN;
        else if (p->is_configured && lacks_address(&wanted.address))
            p->state = LISTEN_NO_ADDRESS;
    }
}

void local_ports_release(struct local_ports *local)
{
    bytes_release(&local->listeners);
}
