#include "resources/inspect/discovery/sockets.h"

#include <arpa/inet.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "resources/inspect/local_ports.h"
#include "resources/os/netlink.h"
#include "resources/os/tcp_sockets.h"

struct listing {
    struct arena *a;
    const struct local_socket *first;
};

static void add_socket(struct listing *l, uint64_t inode, bool is_listener, const char *endpoint)
{
    const struct local_socket added = {inode, is_listener, endpoint, l->first};

    l->first = memcpy(arena_alloc(l->a, sizeof added), &added, sizeof added);
}

/* Only the server's end of a connection has the name, which is its first attribute. */
static void on_unix_socket(const struct nlmsghdr *m, void *data)
{
    struct listing *l = data;
    const struct unix_diag_msg *s = (const void *)(m + 1);
    const struct rtattr *name = (const void *)(s + 1);

    if (m->nlmsg_len <= NLMSG_LENGTH(sizeof *s + sizeof *name) || name->rta_type != UNIX_DIAG_NAME)
        return;
    const uint32_t *peer = netlink_find(m, sizeof *s, UNIX_DIAG_PEER, sizeof *peer);
    char *endpoint = arena_strndup(l->a, (const char *)(name + 1), name->rta_len - sizeof *name);

    if (endpoint[0] == '\0')
        endpoint[0] = '@';
    add_socket(l, peer != nullptr ? *peer : s->udiag_ino, s->udiag_state == TCP_LISTEN, endpoint);
}

static void on_tcp_socket(const struct tcp_socket *s, void *data)
{
    struct listing *l = data;
    uint16_t port = ntohs(s->kernel.id.idiag_dport);
    bool is_local = IN6_ARE_ADDR_EQUAL(&s->local, &s->peer) ||
                    (IN6_IS_ADDR_V4MAPPED(&s->peer) && s->peer.s6_addr[12] == IN_LOOPBACKNET);

    if (is_local && !port_is_ephemeral(port))
        add_socket(l, s->kernel.idiag_inode, false, arena_printf(l->a, "%u", port));
}

const struct local_socket *local_sockets_list(struct arena *a)
{
    const struct unix_diag_req of_unix = {.sdiag_family = AF_UNIX,
                                          .udiag_states = 1U << TCP_LISTEN | 1U << TCP_ESTABLISHED,
                                          .udiag_show = UDIAG_SHOW_NAME | UDIAG_SHOW_PEER};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    struct netlink_request request;
    struct listing l = {.a = a};

    if (fd < 0)
        return nullptr;
    netlink_init(&request, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &of_unix, sizeof of_unix);
    netlink_transact_on(fd, &request, on_unix_socket, &l);
    close(fd);
    tcp_sockets_walk_states(1U << TCP_ESTABLISHED, false, on_tcp_socket, &l);
    return l.first;
}
