/* Requests to the kernel's routing netlink (rtnetlink(7)), with libc alone. The kernel carries a
 * request out within the call that sends it, so nothing here waits for a peer or a device. Any
 * process. */
#ifndef HOLDFAST_RESOURCES_NETLINK_H
#define HOLDFAST_RESOURCES_NETLINK_H

#include <linux/rtnetlink.h>
#include <stddef.h>
#include <stdint.h>

struct netlink_request {
    struct nlmsghdr header;
    uint8_t payload[272];
};

/* Begin a netlink request whose family header, such as a struct ifaddrmsg, is `fixed`. */
void netlink_init(struct netlink_request *r, uint16_t type, uint16_t flags, const void *fixed,
                  size_t len);
/* Append a netlink attribute, which must fit. Returns it, for netlink_end_nest(). */
struct rtattr *netlink_add(struct netlink_request *r, uint16_t type, const void *data, size_t len);
/* Close the nested attribute `nest`: it contains all attributes that were added after it. */
void netlink_end_nest(struct netlink_request *r, struct rtattr *nest);

/* Send the netlink request, and call `on_message` (may be NULL) for each message of the reply.
 * Returns 0 or an errno; EINTR if the kernel's data changed during a dump. */
int netlink_transact(struct netlink_request *r,
                     void (*on_message)(const struct nlmsghdr *m, void *data), void *data);
/* Like netlink_transact(), on the caller's socket, which may be of another netlink protocol. */
int netlink_transact_on(int fd, struct netlink_request *r,
                        void (*on_message)(const struct nlmsghdr *m, void *data), void *data);
/* Get the content of an attribute of `m`, whose fixed part has `fixed_len` bytes. NULL if there is
 * none of this type with exactly `len` bytes. */
const void *netlink_find(const struct nlmsghdr *m, size_t fixed_len, uint16_t type, size_t len);
/* Get the IPv6 setting `index` (DEVCONF_... of linux/ipv6.h) of the interface of the RTM_NEWLINK
 * `m`; 0 if the interface has no IPv6, or the kernel lacks the setting. */
int32_t netlink_ipv6_setting(const struct nlmsghdr *m, unsigned index);
/* Get the kind of the interface of the RTM_NEWLINK `m`, such as "bridge"; "" for hardware. */
void netlink_link_kind(const struct nlmsghdr *m, char *kind, size_t size);
/* Get how many packets the interface of the RTM_NEWLINK `m` has received. Multicasts are left out:
 * a switch port that forwards nothing may still send its own, such as those of STP and LLDP. */
uint64_t netlink_packets_received(const struct nlmsghdr *m);

/* Get a descriptor for the messages of netlink's `groups`; -1 with errno. */
int netlink_subscribe(uint32_t groups);

#endif
