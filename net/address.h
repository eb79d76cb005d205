/* Addresses as people write them: `host:port`, `10.0.0.1:7400`, `[::1]:7400`,
 * or `unix:/path`. Any thread. */
#ifndef HOLDFAST_NET_ADDRESS_H
#define HOLDFAST_NET_ADDRESS_H

#include <stdint.h>

struct address {
    bool is_unix;
    char host[256]; /* Name, IPv4 or IPv6 without brackets; the path of a Unix socket. */
    uint16_t port;  /* 1-65535; 0 for a Unix socket. */
};

/* Parse `text`. If it has no port, use `port_default`; if that is 0, the port is required. Returns
 * 0 or ERROR_INVALID_PARAMETER; *ret is written only on success. */
[[nodiscard]] uint32_t address_parse(const char *text, uint16_t port_default, struct address *ret);
/* Parse the addresses of several nodes of one cluster, with commas between them. A node on the same
 * host as the one before it needs only its port: `10.0.0.1:7401,7402`. A Unix socket must be the
 * only address, since its path may have commas. */
enum { ADDRESS_LIST_MAX = 16 };
struct address_list {
    unsigned count; /* At least 1. */
    struct address items[ADDRESS_LIST_MAX];
};
[[nodiscard]] uint32_t address_list_parse(const char *text, uint16_t port_default,
                                          struct address_list *ret);
/* True for 127.0.0.0/8, ::1, "localhost" and Unix sockets. */
bool address_is_loopback(const struct address *a);
/* Get the canonical text; `buf` of 300 bytes always suffices. Returns buf. */
char *address_format(const struct address *a, char *buf, unsigned long size);

#endif
