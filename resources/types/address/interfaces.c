#include "resources/types/address/interfaces.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if.h>
#include <linux/ip.h>
#include <linux/ipv6.h>
#include <net/if_arp.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/array.h"
#include "base/file.h"
#include "resources/guardian/cleanup/address.h"
#include "resources/os/netlink.h"
#include "resources/schema/given_address.h"

enum { DUMP_TRIES = 100 };
enum { ROUTE_METRIC = 4096 }; /* High, so that the kernel's and network managers' routes win. */

/* ------------------------------------------------------------------- reading */

static void on_link_message(const struct nlmsghdr *m, void *data)
{
    const struct ifinfomsg *link = (const void *)(m + 1);
    const uint8_t *mac = netlink_find(m, sizeof *link, IFLA_ADDRESS, ETH_ALEN);
    struct interface *ret = data;

    *ret = (struct interface){
        .up = (link->ifi_flags & IFF_UP) != 0,
        .carrier = (link->ifi_flags & IFF_LOWER_UP) != 0,
        .has_neighbours =
            mac != NULL && link->ifi_type == ARPHRD_ETHER && (link->ifi_flags & IFF_NOARP) == 0,
        .packets = netlink_packets_received(m),
        .forwards_ipv6 = netlink_ipv6_setting(m, DEVCONF_FORWARDING) != 0,
        .ndp_traffic_class = (uint8_t)netlink_ipv6_setting(m, DEVCONF_NDISC_TCLASS),
    };
    if (mac != NULL)
        memcpy(ret->mac, mac, ETH_ALEN);
}

int interface_get(uint32_t index, struct interface *ret)
{
    const struct ifinfomsg fixed = {.ifi_index = (int)index};
    struct netlink_request request;

    netlink_init(&request, RTM_GETLINK, 0, &fixed, sizeof fixed);
    return netlink_transact(&request, on_link_message, ret);
}

static int read_ipv4_setting(const char *interface, const char *name)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    char path[128];

    snprintf(path, sizeof path, "/proc/sys/net/ipv4/conf/%s/%s", interface, name);
    (void)file_load(path, 0, sizeof path, &text);
    bytes_append(&text, "", 1);
    return text.len > 1 ? (int)strtol((const char *)text.data, NULL, 10) : -1;
}

int interface_get_arp_setting(const char *interface, const char *name)
{
    int own = read_ipv4_setting(interface, name), all = read_ipv4_setting("all", name);
    return own > all ? own : all;
}

static void on_address_message(const struct nlmsghdr *m, void *data)
{
    const struct ifaddrmsg *fixed = (const void *)(m + 1);
    size_t len = fixed->ifa_family == AF_INET ? 4 : 16;
    const struct ifa_cacheinfo *times =
        netlink_find(m, sizeof *fixed, IFA_CACHEINFO, sizeof *times);
    const uint32_t *flags = netlink_find(m, sizeof *fixed, IFA_FLAGS, sizeof *flags);
    /* If a message has both IFA_LOCAL and IFA_ADDRESS, the latter is a point-to-point peer. */
    const uint8_t *bytes = netlink_find(m, sizeof *fixed, IFA_LOCAL, len);

    if (bytes == NULL)
        bytes = netlink_find(m, sizeof *fixed, IFA_ADDRESS, len);
    if (bytes == NULL || times == NULL)
        return;
    struct assigned one = {
        .interface = fixed->ifa_index,
        .prefix_len = fixed->ifa_prefixlen,
        .lasting = times->ifa_valid > LIFETIME_S_MAX,
        .secondary = fixed->ifa_family == AF_INET && (fixed->ifa_flags & IFA_F_SECONDARY) != 0,
        .tentative = (fixed->ifa_flags & IFA_F_TENTATIVE) != 0,
        .with_route = flags == NULL || (*flags & IFA_F_NOPREFIXROUTE) == 0,
        .made_cs = times->cstamp,
    };
    memcpy(one.bytes, bytes, len);
    bytes_append(data, &one, sizeof one);
}

int interfaces_list_addresses(uint8_t family, struct arena *a, struct assigned_list *ret)
{
    const struct ifaddrmsg fixed = {.ifa_family = family};
    [[gnu::cleanup(bytes_release)]] struct bytes found = BYTES_INIT;
    struct netlink_request request;
    int error = EINTR;

    netlink_init(&request, RTM_GETADDR, NLM_F_DUMP, &fixed, sizeof fixed);
    for (unsigned i = 0; error == EINTR && i < DUMP_TRIES; i++) {
        bytes_clear(&found);
        error = netlink_transact(&request, on_address_message, &found);
    }
    *ret = (struct assigned_list){.count = found.len / sizeof *ret->all};
    if (found.len > 0)
        ret->all = memcpy(arena_alloc(a, found.len), found.data, found.len);
    return error;
}

bool assigned_subnet_contains(const struct assigned *own, const uint8_t *bytes)
{
    unsigned whole = own->prefix_len / 8, rest = own->prefix_len % 8;

    return memcmp(own->bytes, bytes, whole) == 0 &&
           (rest == 0 || (own->bytes[whole] ^ bytes[whole]) >> (8 - rest) == 0);
}

/* ------------------------------------------------------------------ changing */

int interface_add_or_renew_address(const struct hold *hold, uint32_t lifetime_s, bool with_route)
{
    bool is_v4 = hold->address.family == AF_INET;
    /* Mark an IPv6 address as deprecated, so outgoing connections prefer any other source. */
    const struct ifa_cacheinfo times = {.ifa_prefered = is_v4 ? lifetime_s : 0,
                                        .ifa_valid = lifetime_s};
    uint32_t flags = (is_v4 ? 0 : IFA_F_NODAD) | (with_route ? 0 : IFA_F_NOPREFIXROUTE);
    struct netlink_request request;

    begin_ip_netlink_request(hold, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, &request);
    netlink_add(&request, IFA_CACHEINFO, &times, sizeof times);
    netlink_add(&request, IFA_FLAGS, &flags, sizeof flags);
    return netlink_transact(&request, NULL, NULL);
}

int interface_add_or_renew_route(const struct hold *hold, uint32_t lifetime_s)
{
    const struct rtmsg fixed = {.rtm_family = AF_INET6,
                                .rtm_dst_len = hold->address.prefix_len,
                                .rtm_table = RT_TABLE_MAIN,
                                .rtm_protocol = RTPROT_KERNEL,
                                .rtm_type = RTN_UNICAST};
    const uint32_t metric = ROUTE_METRIC;
    struct netlink_request request;

    netlink_init(&request, RTM_NEWROUTE, NLM_F_CREATE, &fixed, sizeof fixed);
    netlink_add(&request, RTA_DST, hold->address.bytes, sizeof hold->address.bytes);
    netlink_add(&request, RTA_OIF, &hold->address.interface, sizeof hold->address.interface);
    netlink_add(&request, RTA_PRIORITY, &metric, sizeof metric);
    netlink_add(&request, RTA_EXPIRES, &lifetime_s, sizeof lifetime_s);
    int error = netlink_transact(&request, NULL, NULL);
    return error == EEXIST ? 0 : error; /* EEXIST: the kernel has renewed the route. */
}

int interface_promote_secondaries(uint32_t index)
{
    const struct ifinfomsg fixed = {.ifi_index = (int)index};
    const uint32_t on = 1;
    struct netlink_request request;

    netlink_init(&request, RTM_SETLINK, 0, &fixed, sizeof fixed);
    struct rtattr *families = netlink_add(&request, IFLA_AF_SPEC, NULL, 0);
    struct rtattr *ipv4 = netlink_add(&request, AF_INET, NULL, 0);
    struct rtattr *settings = netlink_add(&request, IFLA_INET_CONF, NULL, 0);
    netlink_add(&request, IPV4_DEVCONF_PROMOTE_SECONDARIES, &on, sizeof on);
    netlink_end_nest(&request, settings);
    netlink_end_nest(&request, ipv4);
    netlink_end_nest(&request, families);
    return netlink_transact(&request, NULL, NULL);
}

/* ------------------------------------------------------------------ watching */

int interfaces_watch(uint8_t family)
{
    /* Ignore events for added IPs with a lifetime: each renewal would wake every IP's driver. */
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct nlmsghdr, nlmsg_type)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_NEWADDR), 0, 3),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS,
                 sizeof(struct nlmsghdr) + offsetof(struct ifaddrmsg, ifa_flags)),
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, IFA_F_PERMANENT, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, 0),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
    };
    const struct sock_fprog filter = {COUNT(steps), steps};
    int fd = netlink_subscribe(RTMGRP_LINK |
                               (family == AF_INET ? RTMGRP_IPV4_IFADDR : RTMGRP_IPV6_IFADDR));

    if (fd >= 0)
        setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
    return fd;
}

void interfaces_discard_events(int fd)
{
    char unread;

    while (recv(fd, &unread, sizeof unread, 0) >= 0 || errno == ENOBUFS)
        continue;
}
