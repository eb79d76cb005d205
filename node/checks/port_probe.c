#include "node/checks/port_probe.h"

#include <errno.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* This header needs struct timespec from above. */
#include <linux/errqueue.h>

#include "base/memory.h"
#include "groupmgr/state/nodes/networks.h"
#include "net/socket.h"

constexpr unsigned PROBE_MS = 2500; /* Allows for resending a lost SYN after 1 s. */
constexpr unsigned FIRST_POLL_MS = 20;
constexpr unsigned POLL_MS = 200;

static struct port_probe port_probe_open(const struct ip_address *to, uint16_t port)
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

static void port_probe_poll(struct port_probe *p)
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

static void on_scan_closed(uv_handle_t *timer)
{
    free(timer->data);
}

static void on_scan_timer(uv_timer_t *timer)
{
    struct port_scan *scan = timer->data;
    bool is_waiting = false;

    for (unsigned i = 0; i < scan->count; i++) {
        port_probe_poll(&scan->probes[i]);
        is_waiting |= scan->probes[i].state == PORT_SILENT;
    }
    if (is_waiting && !*scan->closing && uv_now(timer->loop) < scan->until_ms)
        return;
    scan->done(scan, scan->data);
    for (unsigned i = 0; i < scan->count; i++)
        if (scan->probes[i].state == PORT_SILENT)
            close(scan->probes[i].fd);
    uv_close((uv_handle_t *)timer, on_scan_closed);
}

struct port_scan *port_scan_start(uv_loop_t *loop, const bool *closing,
                                  void (*done)(const struct port_scan *, void *), void *data)
{
    struct port_scan *scan = xmalloc(sizeof *scan);

    *scan = (struct port_scan){
        .closing = closing, .until_ms = uv_now(loop) + PROBE_MS, .done = done, .data = data};
    uv_timer_init(loop, &scan->timer);
    scan->timer.data = scan;
    uv_timer_start(&scan->timer, on_scan_timer, FIRST_POLL_MS, POLL_MS);
    return scan;
}

void port_scan_add(struct port_scan *scan, const struct ip_address *to, uint16_t port)
{
    if (scan->count < PORT_SCAN_PROBES_MAX)
        scan->probes[scan->count++] = port_probe_open(to, port);
}
