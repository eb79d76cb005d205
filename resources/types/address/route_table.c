#include "resources/types/address/route_table.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <net/if.h>
#include <sched.h>
#include <unistd.h>

enum { DUMP_TRIES = 10, ROUTES_PER_YIELD = 1024, MESSAGE_BYTES = 8192 };

struct reading {
    const struct route_facts *facts;
    struct route_list *list;
    struct route *bypass;
    size_t seen;
};

/* Copy the live next hops of a multipath route, as many as fit, without their status flags, which
 * the kernel refuses in a request. If all hops use one interface, set `r->interface` to it. */
static bool read_multipath(struct route *r, const struct rtattr *all)
{
    struct rtattr kept = {sizeof kept, RTA_MULTIPATH};
    struct rtnexthop path;

    for (size_t at = sizeof *all; at + sizeof path <= all->rta_len; at += path.rtnh_len) {
        memcpy(&path, (const uint8_t *)all + at, sizeof path);
        if (path.rtnh_len < sizeof path ||
            r->more_len + kept.rta_len + path.rtnh_len > sizeof r->more)
            break;
        if ((path.rtnh_flags & RTNH_F_DEAD) != 0)
            continue;
        uint8_t *to =
            memcpy(r->more + r->more_len + kept.rta_len, (const uint8_t *)all + at, path.rtnh_len);
        bool is_same = kept.rta_len == sizeof kept || path.rtnh_ifindex == (int)r->interface;

        to[offsetof(struct rtnexthop, rtnh_flags)] &= RTNH_F_ONLINK;
        r->interface = is_same ? (uint32_t)path.rtnh_ifindex : 0;
        kept.rta_len += path.rtnh_len;
    }
    if (kept.rta_len == sizeof kept)
        return false;
    memcpy(r->more + r->more_len, &kept, sizeof kept);
    r->more_len += kept.rta_len;
    return true;
}

/* Copy a netlink attribute into `r`. Returns false if it does not fit into a struct route. */
static bool read_attribute(struct route *r, const struct rtattr *attribute)
{
    size_t len = attribute->rta_len - sizeof *attribute;
    uint16_t type = attribute->rta_type;
    void *number = type == RTA_TABLE      ? &r->table
                   : type == RTA_PRIORITY ? &r->metric
                   : type == RTA_OIF      ? &r->interface
                                          : NULL;
    void *address = type == RTA_DST       ? r->destination
                    : type == RTA_GATEWAY ? r->gateway
                    : type == RTA_PREFSRC ? r->source
                                          : NULL;

    if (number != NULL && len == sizeof(uint32_t)) {
        memcpy(number, attribute + 1, len);
    } else if (address != NULL && len <= sizeof r->source) {
        memcpy(address, attribute + 1, len);
    } else if (type == RTA_MULTIPATH) {
        return read_multipath(r, attribute);
    } else if (type == RTA_METRICS || type == RTA_VIA || type == RTA_SRC ||
               type == RTA_ENCAP_TYPE || type == RTA_ENCAP) {
        if (r->more_len + RTA_SPACE(len) > sizeof r->more)
            return false;
        memcpy(r->more + r->more_len, attribute, attribute->rta_len);
        r->more_len += (uint32_t)RTA_SPACE(len);
    }
    return true;
}

static bool read_route(const struct nlmsghdr *m, struct route *ret)
{
    *ret = (struct route){.fixed = *(const struct rtmsg *)(const void *)(m + 1)};
    ret->fixed.rtm_flags &= RTNH_F_ONLINK; /* The kernel refuses status flags in a request. */
    for (size_t at = NLMSG_SPACE(sizeof ret->fixed); at + sizeof(struct rtattr) <= m->nlmsg_len;) {
        const struct rtattr *attribute = (const void *)((const uint8_t *)m + at);

        if (attribute->rta_len < sizeof *attribute || !read_attribute(ret, attribute))
            return false;
        at += RTA_ALIGN(attribute->rta_len);
    }
    return true;
}

static bool route_leads_to_peer_or_source(const struct route_facts *f, const struct route *r)
{
    bool leads = false;

    for (size_t i = 0; !leads && i < f->peer_count; i++)
        leads = route_covers(r, f->peers[i], UINT8_MAX);
    for (const struct given_route *s = f->sources; !leads && s < f->sources + f->source_count; s++)
        leads = route_covers(r, s->destination.bytes, s->destination.prefix_len);
    return leads;
}

static bool is_from_routing_daemon(const struct route *r)
{
    return route_is_automatic(r) && r->fixed.rtm_protocol != RTPROT_KERNEL &&
           r->fixed.rtm_protocol != RTPROT_RA;
}

static void on_route_message(const struct nlmsghdr *m, void *data)
{
    const struct rtmsg *fixed = (const void *)(m + 1);
    struct reading *reading = data;
    struct route_list *list = reading->list;
    struct route r;

    /* Yield: a million routes take 0.5 s, and the monitor process has no higher priority. */
    if (++reading->seen % ROUTES_PER_YIELD == 0)
        sched_yield();
    if (fixed->rtm_table == RT_TABLE_LOCAL || fixed->rtm_protocol == ROUTE_PROTOCOL ||
        (fixed->rtm_flags & RTM_F_CLONED) != 0 || list->count == ROUTES_MAX || !read_route(m, &r))
        return;
    if ((!is_from_routing_daemon(&r) && list->count < ROUTE_TABLE_FULL) ||
        route_leads_to_peer_or_source(reading->facts, &r))
        list->items[list->count++] = r;
    else if (reading->bypass->table == 0 && route_lacks_source(reading->facts, &r))
        *reading->bypass = r;
}

int route_table_read(const struct route_facts *f, struct route_list *ret, struct route *ret_bypass)
{
    const struct rtmsg fixed = {.rtm_family = f->hold->address.family};
    struct netlink_request request;
    int error = EINTR;

    netlink_init(&request, RTM_GETROUTE, NLM_F_DUMP, &fixed, sizeof fixed);
    for (unsigned i = 0; error == EINTR && i < DUMP_TRIES; i++) {
        ret->count = ret_bypass->table = 0;
        error =
            netlink_transact(&request, on_route_message, &(struct reading){f, ret, ret_bypass, 0});
    }
    return error;
}

/* Append BPF steps that accept a route whose destination shares 16 leading bits with `address`. */
static void filter_accept_prefix(struct bytes *filter, const uint8_t *address)
{
    const struct sock_filter steps[] = {
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, address[0] * 256U + address[1], 0, 1),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
    };

    bytes_append(filter, steps, sizeof steps);
}

void route_table_attach_filter(int fd, const struct route_facts *f)
{
    /* In both families the kernel puts RTA_DST right after RTA_TABLE. */
    enum { DESTINATION_AT = NLMSG_SPACE(sizeof(struct rtmsg)) + RTA_SPACE(4) + RTA_LENGTH(0) };
    const struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct nlmsghdr, nlmsg_type)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_NEWLINK), 6, 0),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, NLMSG_HDRLEN + offsetof(struct rtmsg, rtm_table)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, RT_TABLE_LOCAL, 5, 0), /* Ignore the local table. */
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, NLMSG_HDRLEN + offsetof(struct rtmsg, rtm_protocol)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, RTPROT_ZEBRA, 4, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, RTPROT_BIRD, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, RTPROT_BGP, 2, 0),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
        BPF_STMT(BPF_RET | BPF_K, 0),
        /* The remaining steps filter the routes of routing daemons. */
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, NLMSG_HDRLEN + offsetof(struct rtmsg, rtm_dst_len)),
        BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, 16, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, route_plan_is_needed(f) ? UINT32_MAX : 0),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, DESTINATION_AT),
    };
    [[gnu::cleanup(bytes_release)]] struct bytes filter = BYTES_INIT;

    bytes_append(&filter, steps, sizeof steps);
    for (size_t i = 0; i < f->peer_count; i++)
        filter_accept_prefix(&filter, f->peers[i]);
    for (size_t i = 0; i < f->source_count; i++)
        filter_accept_prefix(&filter, f->sources[i].destination.bytes);
    bytes_append(&filter, &(struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0), sizeof *steps);
    const struct sock_fprog program = {(uint16_t)(filter.len / sizeof *steps), (void *)filter.data};
    setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

/* Be selective: each route change for which this returns true costs a dump of all tables. */
static bool must_reread_routes(const struct route_facts *f, const struct nlmsghdr *m,
                               bool remembers)
{
    bool is_new = m->nlmsg_type == RTM_NEWROUTE;
    struct route r;

    if (!read_route(m, &r))
        return true;
    if (is_new && r.fixed.rtm_protocol == ROUTE_PROTOCOL)
        return false;
    if (route_plan_is_needed(f))
        return !is_from_routing_daemon(&r) || route_leads_to_peer_or_source(f, &r);
    return !(is_new && route_is_automatic(&r)) &&
           (remembers || r.interface == f->hold->address.interface ||
            memcmp(r.source, f->hold->address.bytes, sizeof r.source) == 0);
}

void route_table_read_events(int fd, const struct route_facts *f, bool remembers, bool *changed,
                             bool *flushed)
{
    struct {
        struct nlmsghdr header;
        struct ifinfomsg link;
        uint8_t rest[MESSAGE_BYTES];
    } m;
    ssize_t len;

    while ((len = recv(fd, &m, sizeof m, 0)) >= 0 || errno == ENOBUFS) {
        if (len > 0 && (m.header.nlmsg_type == RTM_NEWLINK || m.header.nlmsg_type == RTM_DELLINK)) {
            *changed |= route_plan_is_needed(f) && (m.link.ifi_change & IFF_UP) != 0;
            *flushed |= m.link.ifi_index == (int)f->hold->address.interface &&
                        (m.link.ifi_flags & IFF_UP) == 0;
        } else {
            *changed |= len <= 0 || len == sizeof m || must_reread_routes(f, &m.header, remembers);
        }
    }
}
