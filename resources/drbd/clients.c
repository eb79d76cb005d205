#include "resources/drbd/clients.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <linux/fib_rules.h>

#include "base/file.h"
#include "resources/driver/driver.h"
#include "resources/os/netlink.h"
#include "resources/os/tcp_sockets.h"

enum { PORT_NFS = 2049, PORT_ISCSI = 3260, PORT_NVME = 4420, IPV4_AT = 12 };
enum { FILE_BYTES_MAX = 1 << 20 };

/* One entry in the file of blocked clients. The struct has no padding. */
struct blocked {
    struct in6_addr local, client;
    uint32_t port;
    uint32_t listener[2]; /* Socket cookie of the listener at `port`; zeros: there was none. */
};

static uint16_t local_port(const struct tcp_socket *s)
{
    return ntohs(s->kernel.id.idiag_sport);
}

static void collect_server_socket(const struct tcp_socket *s, void *data)
{
    if (local_port(s) == PORT_NFS || local_port(s) == PORT_ISCSI || local_port(s) == PORT_NVME)
        bytes_append(data, s, sizeof *s);
}

static const struct tcp_socket *socket_at(const struct bytes *sockets, size_t position)
{
    return position < sockets->len / sizeof(struct tcp_socket)
               ? (const struct tcp_socket *)(const void *)sockets->data + position
               : NULL;
}

static const struct blocked *blocked_client_at(const struct bytes *list, size_t position)
{
    return position < list->len / sizeof(struct blocked)
               ? (const struct blocked *)(const void *)list->data + position
               : NULL;
}

static const char *format_ip(const struct in6_addr *address, char text[INET6_ADDRSTRLEN])
{
    return IN6_IS_ADDR_V4MAPPED(address)
               ? inet_ntop(AF_INET, address->s6_addr + IPV4_AT, text, INET6_ADDRSTRLEN)
               : inet_ntop(AF_INET6, address, text, INET6_ADDRSTRLEN);
}

/* A new routing rule without a priority precedes all rules but that for local addresses. */
static int change_blackhole_rule(uint16_t type, const struct blocked *b)
{
    size_t at = IN6_IS_ADDR_V4MAPPED(&b->local) ? IPV4_AT : 0, len = sizeof b->local - at;
    const struct fib_rule_hdr fixed = {.family = at != 0 ? AF_INET : AF_INET6,
                                       .src_len = (uint8_t)(len * 8),
                                       .dst_len = (uint8_t)(len * 8),
                                       .action = FR_ACT_BLACKHOLE};
    const struct fib_rule_port_range ports = {(uint16_t)b->port, (uint16_t)b->port};
    struct netlink_request request;

    netlink_init(&request, type, type == RTM_NEWRULE ? NLM_F_CREATE : 0, &fixed, sizeof fixed);
    netlink_add(&request, FRA_SRC, b->local.s6_addr + at, len);
    netlink_add(&request, FRA_DST, b->client.s6_addr + at, len);
    netlink_add(&request, FRA_IP_PROTO, &(uint8_t){IPPROTO_TCP}, 1);
    netlink_add(&request, FRA_SPORT_RANGE, &ports, sizeof ports);
    return netlink_transact(&request, NULL, NULL);
}

/* A socket whose floating IP has left the node can send nothing, and needs no blocking. */
static bool socket_address_is_local(const struct tcp_socket *s)
{
    struct sockaddr_in ipv4 = {.sin_family = AF_INET};
    const struct sockaddr_in6 ipv6 = {
        .sin6_family = AF_INET6, .sin6_addr = s->local, .sin6_scope_id = s->kernel.id.idiag_if};
    bool is_ipv4 = IN6_IS_ADDR_V4MAPPED(&s->local);
    int fd = socket(is_ipv4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return true;
    memcpy(&ipv4.sin_addr, s->local.s6_addr + IPV4_AT, sizeof ipv4.sin_addr);
    int result = is_ipv4 ? bind(fd, (const struct sockaddr *)&ipv4, sizeof ipv4)
                         : bind(fd, (const struct sockaddr *)&ipv6, sizeof ipv6);
    bool has_address = result == 0 || errno != EADDRNOTAVAIL;
    close(fd);
    return has_address;
}

/* Add the routing rule even if already listed: a former driver may have died before adding it. */
static int block_client(const char *path, const struct bytes *sockets,
                        const struct tcp_socket *connection, struct bytes *list)
{
    struct blocked b = {connection->local, connection->peer, .port = local_port(connection)};
    const struct tcp_socket *s;
    char client[INET6_ADDRSTRLEN];
    bool is_listed = false;

    for (size_t i = 0; (s = socket_at(sockets, i)) != NULL; i++)
        if (s->is_listener && local_port(s) == b.port)
            memcpy(b.listener, s->kernel.id.idiag_cookie, sizeof b.listener);
    for (size_t i = 0; blocked_client_at(list, i) != NULL; i++)
        is_listed |= memcmp(blocked_client_at(list, i), &b, sizeof b) == 0;
    if (!is_listed) {
        bytes_append(list, &b, sizeof b);
        if (!file_replace(path, list->data, list->len, (struct file_options){0}))
            return errno;
        driver_log("blocking replies from port %u to %s until the server on that port is "
                   "restarted: they could acknowledge discarded writes",
                   b.port, format_ip(&b.client, client));
    }
    return change_blackhole_rule(RTM_NEWRULE, &b);
}

int drbd_clients_block(const char *path)
{
    [[gnu::cleanup(bytes_release)]] struct bytes sockets = BYTES_INIT, list = BYTES_INIT;
    int error = tcp_sockets_walk(true, collect_server_socket, &sockets);
    const struct tcp_socket *s;

    (void)file_load(path, 0, FILE_BYTES_MAX, &list);
    for (size_t i = 0; error == 0 && (s = socket_at(&sockets, i)) != NULL; i++) {
        if (s->is_listener)
            continue;
        if (socket_address_is_local(s))
            error = block_client(path, &sockets, s, &list);
        /* Ignore errors: the routing rule suffices if the kernel cannot reset connections. */
        tcp_sockets_reset(s, 1, UINT64_MAX);
    }
    return error;
}

static bool server_has_stopped(const struct blocked *b, const struct bytes *sockets)
{
    const struct tcp_socket *s;

    for (size_t i = 0; (s = socket_at(sockets, i)) != NULL; i++)
        if (memcmp(b->listener, s->kernel.id.idiag_cookie, sizeof b->listener) == 0)
            return false;
    return true;
}

/* Delete in a loop: a client with several connections has several identical routing rules. */
static void delete_blackhole_rules(const struct blocked *b)
{
    while (change_blackhole_rule(RTM_DELRULE, b) == 0)
        continue;
}

const char *drbd_clients_unblock(const char *path, struct arena *a)
{
    [[gnu::cleanup(bytes_release)]] struct bytes sockets = BYTES_INIT, list = BYTES_INIT,
                                                 kept = BYTES_INIT;
    const char *warning = NULL;
    const struct blocked *b;

    if (!file_load(path, 0, FILE_BYTES_MAX, &list))
        return NULL;
    bool is_known = tcp_sockets_walk(true, collect_server_socket, &sockets) == 0;
    for (size_t i = 0; (b = blocked_client_at(&list, i)) != NULL; i++) {
        char client[INET6_ADDRSTRLEN], local[INET6_ADDRSTRLEN];

        if (is_known && server_has_stopped(b, &sockets)) {
            delete_blackhole_rules(b);
            continue;
        }
        bytes_append(&kept, b, sizeof *b);
        warning = arena_printf(a,
                               "the client %s is blocked from port %u of %s, whose server could "
                               "acknowledge writes that DRBD has discarded: restart that server, "
                               "and have clients use a floating IP",
                               format_ip(&b->client, client), b->port, format_ip(&b->local, local));
    }
    if (kept.len == 0)
        unlink(path);
    else if (kept.len < list.len)
        (void)file_replace(path, kept.data, kept.len, (struct file_options){0});
    return warning;
}
