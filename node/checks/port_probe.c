#include "node/checks/port_probe.h"

#include <errno.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* This header needs struct timespec from above. */
#include <linux/errqueue.h>

#include "net/socket.h"

struct port_probe port_probe_open(const struct ip_address *to, uint16_t port)
{
    struct addrinfo *at = socket_literal(ip_format(to).text, port);
    struct port_probe p = {port, PORT_UNKNOWN, -1};
    int on = 1;

    if (at == NULL)
        return p;
    p.fd = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (p.fd >= 0) {
        setsockopt(p.fd, at->ai_family == AF_INET ? IPPROTO_IP : IPPROTO_IPV6,
                   at->ai_family == AF_INET ? IP_RECVERR : IPV6_RECVERR, &on, sizeof on);
        if (connect(p.fd, at->ai_addr, at->ai_addrlen) == 0 || errno == EINPROGRESS)
            p.state = PORT_SILENT;
        else
            close(p.fd);
    }
    freeaddrinfo(at);
    return p;
}

/* A reset and "port unreachable" both give ECONNREFUSED. Only the error queue tells them apart. */
static bool icmp_has_rejected(int fd)
{
    union {
        char bytes[256];
        struct cmsghdr alignment;
    } control;
    struct msghdr message = {.msg_control = &control, .msg_controllen = sizeof control};
    struct sock_extended_err e;

    if (recvmsg(fd, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0)
        return false;
    const struct cmsghdr *first = CMSG_FIRSTHDR(&message);
    if (first == NULL || first->cmsg_len < CMSG_LEN(sizeof e))
        return false;
    memcpy(&e, CMSG_DATA(first), sizeof e);
    if (e.ee_origin == SO_EE_ORIGIN_ICMP6)
        return e.ee_type == ICMP6_DST_UNREACH &&
               (e.ee_code == ICMP6_DST_UNREACH_ADMIN || e.ee_code == ICMP6_DST_UNREACH_NOPORT);
    return e.ee_origin == SO_EE_ORIGIN_ICMP && e.ee_type == ICMP_DEST_UNREACH &&
           (e.ee_code == ICMP_PORT_UNREACH || e.ee_code == ICMP_NET_ANO ||
            e.ee_code == ICMP_HOST_ANO || e.ee_code == ICMP_PKT_FILTERED);
}

void port_probe_poll(struct port_probe *p)
{
    struct pollfd answer = {.fd = p->fd, .events = POLLOUT};
    socklen_t len = sizeof(int);
    int error = EINVAL;

    if (p->state != PORT_SILENT || poll(&answer, 1, 0) <= 0)
        return;
    getsockopt(p->fd, SOL_SOCKET, SO_ERROR, &error, &len);
    if (icmp_has_rejected(p->fd))
        p->state = PORT_REJECTED;
    else if (error == ECONNREFUSED)
        p->state = PORT_CLOSED;
    else
        p->state = error == 0 ? PORT_OPEN : PORT_UNKNOWN;
    close(p->fd);
}

void port_probe_close(struct port_probe *p)
{
    if (p->state == PORT_SILENT)
        close(p->fd);
    p->state = PORT_UNKNOWN;
}
