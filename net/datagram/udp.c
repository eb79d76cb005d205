/* Uses uv_poll, because uv_udp does not report the address to which a packet was sent. */
#include "net/datagram/udp.h"

#include <errno.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/array.h"
#include "base/error.h"
#include "base/memory.h"
#include "net/socket.h"

enum {
    BATCH = 8,
    BUFFER_BYTES = 1 << 20, /* Requested socket buffer size; the kernel may grant less. */
    /* Pause reading after this many invalid packets: a flood would take a whole CPU. */
    USELESS_MAX = 256,
    PAUSE_MS = 10,
};

struct udp {
    int fd; /* The socket; -1 once it is closed. */
    uv_poll_t poll;
    uv_timer_t pause;
    unsigned handles_open;
    unsigned useless; /* Invalid packets and read errors since reading last paused. */
    udp_receiver receiver;
    void *data;
};

struct udp_origin {
    struct udp *udp;
    struct msghdr *header;
    struct sockaddr_in6 source; /* Has space for an IPv4 address, too. */
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct in6_pktinfo))];
    struct iovec vector;
    uint8_t bytes[UDP_BYTES_MAX];
};

/* ------------------------------------------------------------------ receiving */

/* Read and handle up to BATCH packets. Returns whether more may be waiting. */
static bool receive_packet_batch(struct udp *u)
{
    struct udp_origin origins[BATCH];
    struct mmsghdr headers[BATCH];

    for (unsigned i = 0; i < BATCH; i++) {
        struct udp_origin *o = &origins[i];

        o->udp = u;
        o->header = &headers[i].msg_hdr;
        o->vector = (struct iovec){o->bytes, sizeof o->bytes};
        *o->header = (struct msghdr){.msg_name = &o->source,
                                     .msg_namelen = sizeof o->source,
                                     .msg_iov = &o->vector,
                                     .msg_iovlen = 1,
                                     .msg_control = o->control,
                                     .msg_controllen = sizeof o->control};
    }
    int count = recvmmsg(u->fd, headers, BATCH, 0, NULL);
    u->useless += count < 0;
    for (int i = 0; i < count && u->fd >= 0; i++) {
        struct udp_arrival arrival = {origins[i].bytes, headers[i].msg_len, &origins[i]};

        u->useless += !u->receiver(&arrival, u->data);
    }
    return count == BATCH && u->fd >= 0;
}

static void on_readable(uv_poll_t *poll, int status, int events);

static void on_resume_reading_timer(uv_timer_t *timer)
{
    struct udp *u = timer->data;

    u->useless = 0;
    uv_poll_start(&u->poll, UV_READABLE, on_readable);
}

static void on_readable(uv_poll_t *poll, int status, int)
{
    struct udp *u = poll->data;

    if (status != 0) /* libuv stops polling at an ICMP error. The next read clears the error. */
        uv_poll_start(poll, UV_READABLE, on_readable);
    for (unsigned i = 0; i < UDP_READS_PER_ITERATION / BATCH; i++)
        if (!receive_packet_batch(u))
            break;
    if (u->fd >= 0 && u->useless >= USELESS_MAX) {
        uv_poll_stop(poll);
        uv_timer_start(&u->pause, on_resume_reading_timer, PAUSE_MS, 0);
    }
}

/* -------------------------------------------------------------------- sending */

/* Keep the local address of a received packet, but leave the interface to the routing table. */
static void clear_pktinfo_interface(struct cmsghdr *c)
{
    if (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_PKTINFO)
        memset(CMSG_DATA(c) + offsetof(struct in_pktinfo, ipi_ifindex), 0, sizeof(int));
    else if (c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_PKTINFO)
        memset(CMSG_DATA(c) + offsetof(struct in6_pktinfo, ipi6_ifindex), 0, sizeof(int));
}

void udp_answer(const struct udp_arrival *arrival, const void *bytes, size_t len)
{
    struct msghdr header = *arrival->origin->header;
    struct iovec vector = {(void *)(uintptr_t)bytes, len};
    struct cmsghdr *local = CMSG_FIRSTHDR(&header);

    if (local != NULL)
        clear_pktinfo_interface(local);
    header.msg_iov = &vector;
    if (arrival->origin->udp->fd >= 0)
        (void)sendmsg(arrival->origin->udp->fd, &header, 0);
}

bool udp_send(struct udp *u, const void *bytes, size_t len)
{
    return send(u->fd, bytes, len, 0) >= 0 || (errno != ENETUNREACH && errno != EINVAL);
}

/* -------------------------------------------------------- opening and closing */

static void set_option(int fd, int level, int name, int value)
{
    setsockopt(fd, level, name, &value, sizeof value);
}

/* Attach a BPF filter that drops packets without `cookie`. It is optional, so ignore errors. */
static void attach_cookie_filter(int fd, uint64_t cookie)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, sizeof(struct udphdr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)(cookie >> 32), 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, sizeof(struct udphdr) + 4),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)cookie, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
        BPF_STMT(BPF_RET | BPF_K, 0),
    };
    struct sock_fprog program = {COUNT(code), code};

    setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program);
}

/* Do not set SO_REUSEADDR: with UDP, that would let another process take the packets. */
static int bind_listener(int fd, const struct addrinfo *ai, uint64_t cookie)
{
    attach_cookie_filter(fd, cookie);
    set_option(fd, SOL_SOCKET, SO_RCVBUF, BUFFER_BYTES);
    set_option(fd, SOL_SOCKET, SO_SNDBUF, BUFFER_BYTES);
    set_option(fd, IPPROTO_IP, IP_FREEBIND, 1); /* The IP address may not be configured yet. */
    if (ai->ai_family == AF_INET)
        set_option(fd, IPPROTO_IP, IP_PKTINFO, 1);
    else
        set_option(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1);
    return bind(fd, ai->ai_addr, ai->ai_addrlen);
}

/* Make a listener if `cookie` is not NULL, and otherwise a connected socket. */
static uint32_t udp_open(const struct udp_config *config, const uint64_t *cookie, struct udp **ret)
{
    struct addrinfo *ai = socket_literal(config->address->host, config->address->port);

    if (ai == NULL)
        return ERROR_INVALID_PARAMETER;
    struct udp *u = xcalloc(1, sizeof *u);
    int fd = socket(ai->ai_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    bool ready = fd >= 0 && (cookie != NULL ? bind_listener(fd, ai, *cookie)
                                            : connect(fd, ai->ai_addr, ai->ai_addrlen)) == 0;
    int error = ready ? -uv_poll_init(config->loop, &u->poll, fd) : errno;

    freeaddrinfo(ai);
    if (error != 0) {
        if (fd >= 0)
            close(fd);
        free(u);
        return error_from_errno(error);
    }
    uv_timer_init(config->loop, &u->pause);
    u->poll.data = u->pause.data = u;
    u->handles_open = 2;
    u->fd = fd;
    u->receiver = config->receiver;
    u->data = config->data;
    uv_poll_start(&u->poll, UV_READABLE, on_readable);
    *ret = u;
    return 0;
}

uint32_t udp_listen(const struct udp_config *config, uint64_t cookie, struct udp **ret)
{
    return udp_open(config, &cookie, ret);
}

struct udp *udp_connect(const struct udp_config *config)
{
    struct udp *u = NULL;

    udp_open(config, NULL, &u);
    return u;
}

static void on_closed(uv_handle_t *handle)
{
    struct udp *u = handle->data;

    if (--u->handles_open == 0)
        free(u);
}

void udp_close(struct udp *u)
{
    if (u == NULL)
        return;
    uv_close((uv_handle_t *)&u->poll, on_closed);
    uv_close((uv_handle_t *)&u->pause, on_closed);
    close(u->fd);
    u->fd = -1;
}
