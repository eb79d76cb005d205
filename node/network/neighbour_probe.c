#include "node/network/neighbour_probe.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/bytes.h"
#include "resources/os/netlink.h"

enum {
    ASK_AGAIN_MS = 500,
    FRESH_MS = 2000, /* A reply this recent makes probing further neighbours needless. */
    OUTSIDERS_MAX = 8,
    STATES_FIXED = NUD_PERMANENT | NUD_NOARP, /* The kernel never probes such an entry. */
    STATES_RESOLVED = NUD_REACHABLE | NUD_STALE | NUD_DELAY | NUD_PROBE,
};

struct neighbour {
    struct ip_address address;
    char hardware[HARDWARE_BYTES_MAX + 1];
    uint16_t state;
    uint64_t silent_ms; /* Time since the neighbour's last reply. */
};

/* What the kernel knows of one adapter, for one address family. */
struct table {
    int adapter;
    uint8_t family, address_len;
    struct ip_address gateway; /* `len` 0: none. */
    unsigned gateway_order;    /* Rank of the gateway's route; the lowest wins. */
    struct bytes neighbours;
    uint64_t packets;
    bool is_tunnel; /* No ARP is sent, and one IPv4 entry stands for all neighbours. */
};

static bool read_address(const struct table *t, const void *bytes, struct ip_address *ret)
{
    if (bytes == NULL)
        return false;
    *ret = (struct ip_address){.len = t->address_len, .prefix_length = 8 * t->address_len};
    memcpy(ret->bytes, bytes, ret->len);
    return true;
}

static void parse_link(const struct nlmsghdr *m, void *data)
{
    const struct ifinfomsg *fixed = NLMSG_DATA(m);
    struct table *t = data;

    t->packets = netlink_packets_received(m);
    t->is_tunnel = (fixed->ifi_flags & IFF_POINTOPOINT) != 0;
}

/* Take the gateway of the widest route, preferring the main table. The kernel lists other routes
 * before the default route, and their routers may differ from node to node, or be gone. */
static void parse_route(const struct nlmsghdr *m, void *data)
{
    const struct rtmsg *fixed = NLMSG_DATA(m);
    const int *adapter = netlink_find(m, sizeof *fixed, RTA_OIF, sizeof *adapter);
    unsigned order = 2U * fixed->rtm_dst_len + (fixed->rtm_table != RT_TABLE_MAIN);
    struct table *t = data;

    if (adapter == NULL || *adapter != t->adapter ||
        (t->gateway.len != 0 && order >= t->gateway_order))
        return;
    if (read_address(t, netlink_find(m, sizeof *fixed, RTA_GATEWAY, t->address_len), &t->gateway))
        t->gateway_order = order;
}

static void parse_neighbour(const struct nlmsghdr *m, void *data)
{
    const struct ndmsg *fixed = NLMSG_DATA(m);
    const struct nda_cacheinfo *ages = netlink_find(m, sizeof *fixed, NDA_CACHEINFO, sizeof *ages);
    const uint8_t *mac = netlink_find(m, sizeof *fixed, NDA_LLADDR, 6);
    struct neighbour one = {.state = fixed->ndm_state};
    struct table *t = data;

    if (fixed->ndm_ifindex != t->adapter || ages == NULL ||
        !read_address(t, netlink_find(m, sizeof *fixed, NDA_DST, t->address_len), &one.address))
        return;
    if ((fixed->ndm_flags & NTF_EXT_LEARNED) != 0) /* A routing daemon maintains this entry. */
        one.state = NUD_PERMANENT;
    if (mac != NULL)
        snprintf(one.hardware, sizeof one.hardware, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1],
                 mac[2], mac[3], mac[4], mac[5]);
    one.silent_ms = (uint64_t)ages->ndm_confirmed * 1000 / (uint64_t)sysconf(_SC_CLK_TCK);
    bytes_append(&t->neighbours, &one, sizeof one);
}

static bool read_neighbour_table(struct table *t, bool with_gateway)
{
    const struct ifinfomsg link = {.ifi_index = t->adapter};
    const struct ndmsg neighbours = {.ndm_family = t->family};
    const struct rtmsg routes = {.rtm_family = t->family};
    struct netlink_request r;

    netlink_init(&r, RTM_GETLINK, 0, &link, sizeof link);
    if (netlink_transact(&r, parse_link, t) != 0)
        return false;
    netlink_init(&r, RTM_GETROUTE, NLM_F_DUMP, &routes, sizeof routes);
    if (with_gateway) /* If the routes cannot be read, the gateway counts as a plain neighbour. */
        (void)netlink_transact(&r, parse_route, t);
    netlink_init(&r, RTM_GETNEIGH, NLM_F_DUMP, &neighbours, sizeof neighbours);
    int error = netlink_transact(&r, parse_neighbour, t);
    return error == 0 || error == EINTR;
}

static bool addresses_equal(const struct ip_address *a, const struct ip_address *b)
{
    return memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0;
}

/* Get the neighbour entry for `address`; if there is none, a blank entry that never replied. */
static struct neighbour find_neighbour_entry(const struct table *t,
                                             const struct ip_address *address)
{
    const struct neighbour *all = (const void *)t->neighbours.data;

    for (size_t i = 0; i < t->neighbours.len / sizeof *all; i++)
        if (addresses_equal(&all[i].address, address))
            return all[i];
    return (struct neighbour){
        .address = *address, .state = t->is_tunnel ? NUD_NOARP : 0, .silent_ms = UINT64_MAX};
}

/* Make the kernel probe a neighbour. A resolved entry stays usable, so no traffic is delayed. */
static void probe_neighbour(struct neighbour_probe *p, const struct table *t,
                            const struct neighbour *n)
{
    const struct ndmsg fixed = {.ndm_family = t->family,
                                .ndm_ifindex = t->adapter,
                                .ndm_state = NUD_PROBE,
                                .ndm_flags = (n->state & STATES_RESOLVED) != 0 ? 0 : NTF_USE};
    struct netlink_request r;

    if ((n->state & (STATES_FIXED | NUD_PROBE | NUD_INCOMPLETE)) != 0 ||
        n->silent_ms < ASK_AGAIN_MS)
        return;
    netlink_init(&r, RTM_NEWNEIGH, fixed.ndm_flags != 0 ? NLM_F_CREATE : 0, &fixed, sizeof fixed);
    netlink_add(&r, NDA_DST, n->address.bytes, t->address_len);
    p->has_failed |= netlink_transact(&r, NULL, NULL) == EPERM;
}

/* Return whether neighbour `n` is no cluster node. Compare MACs too, to recognize floating IPs. */
static bool is_outside_cluster(const struct neighbour_probe *p, const struct neighbour *n)
{
    for (unsigned i = 0; i < p->member_count; i++)
        if (addresses_equal(&p->members[i].address, &n->address) ||
            (n->hardware[0] != '\0' && strcmp(p->members[i].hardware, n->hardware) == 0))
            return false;
    return (n->state & STATES_FIXED) == 0;
}

static void probe_non_cluster_host(struct neighbour_probe *p, const struct table *t,
                                   const struct neighbour *n, enum interface_hearing if_heard)
{
    p->knows_outsider = true;
    if (n->silent_ms < p->outside_ms && p->heard < if_heard)
        p->heard = if_heard;
    probe_neighbour(p, t, n);
}

static int compare_by_last_reply(const void *first, const void *second)
{
    const struct neighbour *a = first, *b = second;

    return (a->silent_ms > b->silent_ms) - (a->silent_ms < b->silent_ms);
}

/* Probe the gateway, and the neighbours that replied most recently. A broadcast ping would find
 * more machines, but a switch may answer that itself, on a port that forwards nothing. */
static void probe_outside_cluster(struct neighbour_probe *p, struct table *t)
{
    const struct neighbour gateway = find_neighbour_entry(t, &t->gateway);
    struct neighbour *all = (void *)t->neighbours.data;
    size_t count = t->neighbours.len / sizeof *all;

    if (t->gateway.len != 0 && is_outside_cluster(p, &gateway))
        probe_non_cluster_host(p, t, &gateway, HEARING_GATEWAY);
    if (count > 1)
        qsort(all, count, sizeof *all, compare_by_last_reply);
    for (size_t i = 0, asked = 0; i < count && asked < OUTSIDERS_MAX; i++) {
        if (!ip_contains(&p->own.address, &all[i].address) || !is_outside_cluster(p, &all[i]))
            continue;
        probe_non_cluster_host(p, t, &all[i], HEARING_NEIGHBOUR);
        asked += all[i].silent_ms < FRESH_MS ? OUTSIDERS_MAX : 1;
    }
}

void neighbour_probe_run(struct neighbour_probe *p)
{
    struct table t = {.adapter = (int)if_nametoindex(p->own.adapter),
                      .family = p->own.address.len == 4 ? AF_INET : AF_INET6,
                      .address_len = p->own.address.len};

    p->has_failed = t.adapter == 0 || !read_neighbour_table(&t, p->outside_ms != 0);
    p->packets = t.packets;
    for (unsigned i = 0; !p->has_failed && i < p->peer_count; i++) {
        const struct neighbour peer = find_neighbour_entry(&t, &p->members[i].address);

        p->peer_answers[i] = (peer.state & STATES_FIXED) != 0 || peer.silent_ms < PROBE_ANSWER_MS;
        probe_neighbour(p, &t, &peer);
    }
    if (!p->has_failed && p->outside_ms != 0)
        probe_outside_cluster(p, &t);
    bytes_release(&t.neighbours);
}
