#include "node/network/adapters.h"

#include <errno.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "net/address.h"
#include "net/name_cache.h"
#include "resources/os/netlink.h"
#include "resources/schema/given_address.h"

enum {
    SETTLE_MS = 200,  /* Until adapters_set_settle_time() is called. */
    APART_FACTOR = 5, /* The starts of two scans are at least this many settle times apart. */
    AGAIN_MS = 30000, /* Rescan period after a failure, or without netlink notifications. */
    NOTICES_MAX = 64, /* Netlink notifications read per loop iteration. */
    OWN_MAX = 8,
    FLAG_LOWER_UP = 0x10000, /* IFF_LOWER_UP, whose header conflicts with <net/if.h>. */
};

/* One scan of the adapters. The worker thread owns it until on_adapters_scanned(). */
struct scan {
    uv_work_t work;
    struct address host;
    struct ip_address own[OWN_MAX];
    size_t own_count;
    struct bytes adapters, addresses;
    struct adapter_scan_result result;
    int error;
};

struct adapters {
    uv_loop_t *loop;
    struct address host;
    int fd; /* Netlink socket for change notifications; -1: none. */
    uv_poll_t poll;
    uv_timer_t timer;
    struct scan *last;
    uint64_t scanned_ms; /* When the last scan began. */
    unsigned settle_ms;
    bool awaits_name, scanning, changed, closing, warned;
    void (*scanned)(void *data);
    void *data;
};

/* --------------------------------------------------------------- scanning */

static uint32_t link_number(const struct nlmsghdr *m, uint16_t type)
{
    const uint32_t *number = netlink_find(m, sizeof(struct ifinfomsg), type, sizeof *number);

    return number != NULL ? *number : 0;
}

static void parse_link(const struct nlmsghdr *m, void *data)
{
    const struct ifinfomsg *link = NLMSG_DATA(m);
    const unsigned linked = IFF_UP | FLAG_LOWER_UP;
    struct adapter one = {.index = (uint32_t)link->ifi_index,
                          .has_link = (link->ifi_flags & linked) == linked,
                          .is_loopback = (link->ifi_flags & IFF_LOOPBACK) != 0,
                          .is_up = (link->ifi_flags & IFF_UP) != 0,
                          .master = link_number(m, IFLA_MASTER)};

    netlink_link_kind(m, one.kind, sizeof one.kind);
    /* With IFLA_LINK_NETNSID, the index is that of a device in another namespace. */
    if (netlink_find(m, sizeof *link, IFLA_LINK_NETNSID, sizeof(int32_t)) == NULL &&
        link_number(m, IFLA_LINK) != one.index)
        one.lower = link_number(m, IFLA_LINK);
    for (size_t len = 2; len <= sizeof one.name && one.name[0] == '\0'; len++) {
        const char *name = netlink_find(m, sizeof *link, IFLA_IFNAME, len);

        if (name != NULL)
            memcpy(one.name, name, len - 1);
    }
    for (size_t len = 6; len <= 20 && !one.is_loopback; len += 14) { /* Ethernet, InfiniBand. */
        const uint8_t *bytes = netlink_find(m, sizeof *link, IFLA_ADDRESS, len);

        for (size_t i = 0, at = 0; bytes != NULL && i < len; i++)
            at += (size_t)snprintf(one.hardware + at, sizeof one.hardware - at, "%s%02x",
                                   i > 0 ? ":" : "", bytes[i]);
    }
    bytes_append(data, &one, sizeof one);
}

static bool address_has_short_lifetime(const struct nlmsghdr *m)
{
    const struct ifa_cacheinfo *times =
        netlink_find(m, sizeof(struct ifaddrmsg), IFA_CACHEINFO, sizeof *times);

    return times != NULL && times->ifa_valid <= LIFETIME_S_MAX;
}

static void parse_address(const struct nlmsghdr *m, void *data)
{
    const struct ifaddrmsg *fixed = NLMSG_DATA(m);
    struct adapter_address one = {.adapter = fixed->ifa_index,
                                  .address.len = fixed->ifa_family == AF_INET ? 4 : 16,
                                  .address.prefix_length = fixed->ifa_prefixlen,
                                  .is_brief = address_has_short_lifetime(m),
                                  .is_secondary = (fixed->ifa_flags & IFA_F_SECONDARY) != 0};
    /* If the message has both attributes, IFA_ADDRESS is the peer of a point-to-point link. */
    const uint8_t *bytes = netlink_find(m, sizeof *fixed, IFA_LOCAL, one.address.len);

    if (bytes == NULL)
        bytes = netlink_find(m, sizeof *fixed, IFA_ADDRESS, one.address.len);
    if (bytes == NULL || (fixed->ifa_family != AF_INET && fixed->ifa_family != AF_INET6) ||
        (fixed->ifa_flags & IFA_F_DADFAILED) != 0)
        return;
    memcpy(one.address.bytes, bytes, one.address.len);
    bytes_append(data, &one, sizeof one);
}

static int netlink_dump_into(uint16_t type, size_t fixed_len,
                             void (*parse)(const struct nlmsghdr *, void *), struct bytes *out)
{
    const struct ifinfomsg zeros = {0}; /* The largest netlink family header. */
    struct netlink_request request;

    netlink_init(&request, type, NLM_F_DUMP, &zeros, fixed_len);
    return netlink_transact(&request, parse, out);
}

/* Find the addresses of the node's own host. Debian gives the name of a machine the address
 * 127.0.1.1 on that machine alone, which is not where the others reach it. */
static void resolve_own_host(struct scan *l)
{
    struct addrinfo *found = name_cache_get(l->host.host, 0);

    if (found == NULL)
        return;
    for (const struct addrinfo *i = found; i != NULL && l->own_count < OWN_MAX; i = i->ai_next) {
        struct address one = {0};

        if (getnameinfo(i->ai_addr, i->ai_addrlen, one.host, sizeof one.host, NULL, 0,
                        NI_NUMERICHOST) != 0 ||
            (address_is_loopback(&one) && !address_is_loopback(&l->host)))
            continue;
        one.host[strcspn(one.host, "%")] = '\0';
        l->own_count += ip_parse(one.host, &l->own[l->own_count]);
    }
    freeaddrinfo(found);
}

static void scan_adapters(uv_work_t *work)
{
    struct scan *l = (struct scan *)work;

    if (l->own_count == 0)
        resolve_own_host(l);
    l->error = netlink_dump_into(RTM_GETLINK, sizeof(struct ifinfomsg), parse_link, &l->adapters);
    if (l->error == 0)
        l->error =
            netlink_dump_into(RTM_GETADDR, sizeof(struct ifaddrmsg), parse_address, &l->addresses);
    l->result.survey =
        (struct adapter_survey){.adapters = (const void *)l->adapters.data,
                                .adapter_count = l->adapters.len / sizeof(struct adapter),
                                .addresses = (const void *)l->addresses.data,
                                .address_count = l->addresses.len / sizeof(struct adapter_address),
                                .own = l->own,
                                .own_count = l->own_count};
    adapters_choose_interfaces(&l->result.survey, &l->result.choice);
}

static void scan_free(struct scan *l)
{
    if (l == NULL)
        return;
    bytes_release(&l->adapters);
    bytes_release(&l->addresses);
    free(l);
}

/* ------------------------------------------------------------- scheduling */

static void on_adapter_scan_timer(uv_timer_t *timer);

static void schedule_scan(struct adapters *a)
{
    uint64_t since_ms = uv_now(a->loop) - a->scanned_ms;
    uint64_t apart_ms = (uint64_t)APART_FACTOR * a->settle_ms;

    uv_timer_start(&a->timer, on_adapter_scan_timer,
                   since_ms + a->settle_ms < apart_ms ? apart_ms - since_ms : a->settle_ms, 0);
}

void adapters_set_settle_time(struct adapters *a, unsigned ms)
{
    a->settle_ms = ms;
}

static void on_adapters_scanned(uv_work_t *work, int status)
{
    struct scan *l = (struct scan *)work;
    struct adapters *a = work->data;

    a->scanning = false;
    if (a->closing || status != 0) {
        scan_free(l);
        return;
    }
    if (a->changed || l->error == EINTR) /* EINTR: something changed during the dump. */
        schedule_scan(a);
    else if (l->error != 0 || l->own_count == 0 || a->fd < 0)
        uv_timer_start(&a->timer, on_adapter_scan_timer, AGAIN_MS, 0);
    if (l->error != 0) {
        if (l->error != EINTR && !a->warned)
            log_warn("networks", "cannot list the network adapters: %s", strerror(l->error));
        a->warned |= l->error != EINTR;
        scan_free(l);
        return;
    }
    scan_free(a->last);
    a->last = l;
    a->scanned(a->data);
}

static void on_adapter_scan_timer(uv_timer_t *timer)
{
    struct adapters *a = timer->data;

    if (!a->awaits_name && (a->last == NULL || a->last->own_count == 0))
        name_cache_refresh(a->host.host);
    a->awaits_name = a->last == NULL && name_cache_is_pending(a->host.host);
    if (a->awaits_name) {
        uv_timer_start(timer, on_adapter_scan_timer, NAME_CACHE_POLL_MS, 0);
        return;
    }
    struct scan *l = xcalloc(1, sizeof *l);
    l->work.data = a;
    l->host = a->host;
    if (a->last != NULL) { /* Resolve the name only once. */
        memcpy(l->own, a->last->own, sizeof l->own);
        l->own_count = a->last->own_count;
    }
    a->changed = false;
    a->scanned_ms = uv_now(a->loop);
    a->scanning = uv_queue_work(a->loop, &l->work, scan_adapters, on_adapters_scanned) == 0;
    if (!a->scanning)
        scan_free(l);
}

/* Read some netlink notifications. Returns whether one calls for a scan. Each address resource
 * renews its address every second, which changes no interface. */
static bool read_netlink_notifications(int fd)
{
    union {
        struct nlmsghdr header;
        uint8_t bytes[512];
    } m;
    bool matter = false;

    for (unsigned i = 0; i < NOTICES_MAX; i++) {
        ssize_t len = recv(fd, &m, sizeof m, 0);

        if (len < 0) /* ENOBUFS: notices were lost. */
            return matter || errno == ENOBUFS;
        matter |= len < (ssize_t)sizeof m.header || m.header.nlmsg_len != (size_t)len ||
                  m.header.nlmsg_type != RTM_NEWADDR || !address_has_short_lifetime(&m.header);
    }
    return matter;
}

static void on_netlink_readable(uv_poll_t *poll, int status, int)
{
    struct adapters *a = poll->data;
    bool matter = read_netlink_notifications(a->fd);

    if (status != 0) /* libuv stops polling when the socket reports a receive buffer overflow. */
        uv_poll_start(poll, UV_READABLE, on_netlink_readable);
    if (!matter || a->changed)
        return;
    a->changed = true;
    if (!a->scanning)
        schedule_scan(a);
}

struct adapters *adapters_open(uv_loop_t *loop, const char *own_address,
                               void (*scanned)(void *data), void *data)
{
    struct adapters *a = xcalloc(1, sizeof *a);

    *a = (struct adapters){
        .loop = loop,
        .fd = netlink_subscribe(RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR),
        .settle_ms = SETTLE_MS,
        .scanned = scanned,
        .data = data};
    (void)address_parse(own_address, 0, &a->host); /* The configuration has checked it. */
    if (a->fd >= 0 && uv_poll_init(loop, &a->poll, a->fd) != 0) {
        close(a->fd);
        a->fd = -1;
    }
    a->poll.data = a;
    if (a->fd >= 0)
        uv_poll_start(&a->poll, UV_READABLE, on_netlink_readable);
    uv_timer_init(loop, &a->timer);
    a->timer.data = a;
    uv_timer_start(&a->timer, on_adapter_scan_timer, 0, 0);
    return a;
}

void adapters_close(struct adapters *a)
{
    a->closing = true;
    uv_close((uv_handle_t *)&a->timer, NULL);
    if (a->fd >= 0)
        uv_close((uv_handle_t *)&a->poll, NULL);
}

void adapters_free(struct adapters *a)
{
    if (a->fd >= 0)
        close(a->fd);
    scan_free(a->last);
    free(a);
}

const struct adapter_scan_result *adapters_last_scan(const struct adapters *a)
{
    return a->last != NULL ? &a->last->result : NULL;
}
