#include "resources/os/netlink.h"

#include <assert.h>
#include <errno.h>
#include <linux/if_link.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ANSWER_BYTES = 32768 }; /* The kernel makes no larger packets for a dump. */

static uint8_t *request_end(struct netlink_request *r)
{
    return r->payload + (r->header.nlmsg_len - sizeof r->header);
}

void netlink_init(struct netlink_request *r, uint16_t type, uint16_t flags, const void *fixed,
                  size_t len)
{
    assert(len <= sizeof r->payload);
    *r = (struct netlink_request){.header = {.nlmsg_len = (uint32_t)NLMSG_SPACE(len),
                                             .nlmsg_type = type,
                                             .nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | flags}};
    memcpy(r->payload, fixed, len);
}

struct rtattr *netlink_add(struct netlink_request *r, uint16_t type, const void *data, size_t len)
{
    struct rtattr *attribute = (void *)request_end(r);

    assert(r->header.nlmsg_len + RTA_SPACE(len) <= sizeof *r);
    *attribute = (struct rtattr){.rta_len = (uint16_t)RTA_LENGTH(len), .rta_type = type};
    if (len > 0)
        memcpy(RTA_DATA(attribute), data, len);
    r->header.nlmsg_len += (uint32_t)RTA_SPACE(len);
    return attribute;
}

void netlink_end_nest(struct netlink_request *r, struct rtattr *nest)
{
    nest->rta_len = (uint16_t)(request_end(r) - (uint8_t *)nest);
}

static int read_answer(int fd, void (*on_message)(const struct nlmsghdr *m, void *data), void *data)
{
    __attribute__((uninitialized)) alignas(struct nlmsghdr) uint8_t packet[ANSWER_BYTES];
    bool changed = false;
    ssize_t n;

    while ((n = recv(fd, packet, sizeof packet, MSG_DONTWAIT)) > 0) {
        for (size_t at = 0; at + NLMSG_LENGTH(sizeof(int)) <= (size_t)n;) {
            const struct nlmsghdr *m = (const void *)(packet + at);
            int error;

            if (m->nlmsg_len < sizeof *m || m->nlmsg_len > (size_t)n - at)
                return EBADMSG;
            changed |= (m->nlmsg_flags & NLM_F_DUMP_INTR) != 0;
            if (m->nlmsg_type == NLMSG_ERROR || m->nlmsg_type == NLMSG_DONE) {
                memcpy(&error, m + 1, sizeof error);
                return error == 0 && changed ? EINTR : -error;
            }
            if (on_message != NULL)
                on_message(m, data);
            at += NLMSG_ALIGN(m->nlmsg_len);
        }
    }
    return n < 0 ? errno : EBADMSG;
}

int netlink_transact_on(int fd, struct netlink_request *r,
                        void (*on_message)(const struct nlmsghdr *m, void *data), void *data)
{
    return send(fd, r, r->header.nlmsg_len, 0) < 0 ? errno : read_answer(fd, on_message, data);
}

int netlink_transact(struct netlink_request *r,
                     void (*on_message)(const struct nlmsghdr *m, void *data), void *data)
{
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE), error;

    if (fd < 0)
        return errno;
    error = netlink_transact_on(fd, r, on_message, data);
    close(fd);
    return error;
}

const void *netlink_find(const struct nlmsghdr *m, size_t fixed_len, uint16_t type, size_t len)
{
    for (size_t at = NLMSG_SPACE(fixed_len); at + sizeof(struct rtattr) <= m->nlmsg_len;) {
        const struct rtattr *attribute = (const void *)((const uint8_t *)m + at);

        if (attribute->rta_len < sizeof *attribute || attribute->rta_len > m->nlmsg_len - at)
            return NULL;
        if (attribute->rta_type == type && attribute->rta_len == RTA_LENGTH(len))
            return attribute + 1;
        at += RTA_ALIGN(attribute->rta_len);
    }
    return NULL;
}

/* Find an attribute of any length between `at` and `end`. */
static const struct rtattr *find_attribute(const void *at, const void *end, uint16_t type)
{
    for (const uint8_t *next = at;
         (const uint8_t *)end - next >= (ptrdiff_t)sizeof(struct rtattr);) {
        const struct rtattr *attribute = (const void *)next;

        if (attribute->rta_len < sizeof *attribute ||
            attribute->rta_len > (const uint8_t *)end - next)
            return NULL;
        if ((attribute->rta_type & NLA_TYPE_MASK) == type)
            return attribute;
        next += RTA_ALIGN(attribute->rta_len);
    }
    return NULL;
}

static const struct rtattr *find_nested(const struct rtattr *nest, uint16_t type)
{
    return nest != NULL ? find_attribute(nest + 1, (const uint8_t *)nest + nest->rta_len, type)
                        : NULL;
}

void netlink_link_kind(const struct nlmsghdr *m, char *kind, size_t size)
{
    const uint8_t *bytes = (const uint8_t *)m;
    const struct rtattr *info = find_attribute(bytes + NLMSG_SPACE(sizeof(struct ifinfomsg)),
                                               bytes + m->nlmsg_len, IFLA_LINKINFO);
    const struct rtattr *name = find_nested(info, IFLA_INFO_KIND);
    size_t len = name != NULL ? RTA_PAYLOAD(name) : 0;

    memset(kind, 0, size);
    if (len > 0)
        memcpy(kind, name + 1, len < size ? len : size - 1);
}

int32_t netlink_ipv6_setting(const struct nlmsghdr *m, unsigned index)
{
    const uint8_t *bytes = (const uint8_t *)m;
    const struct rtattr *families = find_attribute(bytes + NLMSG_SPACE(sizeof(struct ifinfomsg)),
                                                   bytes + m->nlmsg_len, IFLA_AF_SPEC);
    const struct rtattr *settings = find_nested(find_nested(families, AF_INET6), IFLA_INET6_CONF);
    int32_t value = 0;

    if (settings != NULL && settings->rta_len >= RTA_LENGTH((index + 1) * sizeof value))
        memcpy(&value, (const uint8_t *)(settings + 1) + index * sizeof value, sizeof value);
    return value;
}

uint64_t netlink_packets_received(const struct nlmsghdr *m)
{
    enum { BYTES_MIN = offsetof(struct rtnl_link_stats64, collisions), BYTES_MAX = 512 };
    struct rtnl_link_stats64 stats = {0};
    const void *found = NULL;

    /* The statistics struct is longer in newer kernels. */
    for (size_t len = BYTES_MIN; found == NULL && len <= BYTES_MAX; len += sizeof(uint64_t))
        found = netlink_find(m, sizeof(struct ifinfomsg), IFLA_STATS64, len);
    if (found != NULL)
        memcpy(&stats, found, BYTES_MIN);
    return stats.rx_packets > stats.multicast ? stats.rx_packets - stats.multicast : 0;
}

int netlink_subscribe(uint32_t groups)
{
    const struct sockaddr_nl own = {.nl_family = AF_NETLINK, .nl_groups = groups};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);

    if (fd < 0)
        return -1;
    if (bind(fd, (const struct sockaddr *)&own, sizeof own) == 0)
        return fd;
    int error = errno;
    close(fd);
    errno = error;
    return -1;
}
