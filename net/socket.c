#include "net/socket.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/error.h"
#include "base/memory.h"
#include "net/address.h"

uint32_t socket_path_open(const char *path, struct socket_path *ret)
{
    const char *slash = strrchr(path, '/');
    char *folder;
    int len;

    *ret = (struct socket_path){.name = {.sun_family = AF_UNIX}, .folder = -1};
    if (strlen(path) < sizeof ret->name.sun_path) {
        memcpy(ret->name.sun_path, path, strlen(path) + 1);
        return ERROR_SUCCESS;
    }
    if (slash == NULL)
        return ERROR_FILENAME_EXCED_RANGE;
    folder = xstrndup(path, (size_t)(slash - path) + 1);
    ret->folder = open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
    free(folder);
    if (ret->folder < 0)
        return error_from_errno(errno);
    len = snprintf(ret->name.sun_path, sizeof ret->name.sun_path, "/proc/self/fd/%d%s", ret->folder,
                   slash);
    if (len > 0 && (size_t)len < sizeof ret->name.sun_path)
        return ERROR_SUCCESS;
    socket_path_close(ret);
    return ERROR_FILENAME_EXCED_RANGE;
}

void socket_path_close(struct socket_path *p)
{
    int saved_errno = errno;

    if (p->folder >= 0)
        close(p->folder);
    p->folder = -1;
    errno = saved_errno;
}

struct addrinfo *socket_literal(const char *host, uint16_t port)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                             .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
    struct addrinfo *list;
    char service[8];

    snprintf(service, sizeof service, "%u", (unsigned)port);
    return getaddrinfo(host, service, &hints, &list) == 0 ? list : NULL;
}

static void socket_set(int fd, int level, int option, int value)
{
    setsockopt(fd, level, option, &value, sizeof value);
}

void socket_tune_tcp(int fd, unsigned user_timeout_ms)
{
    socket_set(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    /* Detect a peer that has vanished within half a minute. */
    socket_set(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
    socket_set(fd, IPPROTO_TCP, TCP_KEEPIDLE, 15);
    socket_set(fd, IPPROTO_TCP, TCP_KEEPINTVL, 5);
    socket_set(fd, IPPROTO_TCP, TCP_KEEPCNT, 3);
    if (user_timeout_ms > 0)
        socket_set(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, (int)user_timeout_ms);
}

void socket_limit_unsent(int fd, unsigned bytes, unsigned timeout_ms)
{
    socket_set(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, (int)bytes);
    socket_set(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, (int)timeout_ms);
}

char *socket_address_text(const struct sockaddr *address, socklen_t len)
{
    struct address a = {.is_unix = false};
    char text[300];

    if (getnameinfo(address, len, a.host, sizeof a.host, NULL, 0, NI_NUMERICHOST) != 0)
        return xstrdup("unknown address");
    if (address->sa_family == AF_INET)
        a.port = ntohs(((const struct sockaddr_in *)address)->sin_port);
    else
        a.port = ntohs(((const struct sockaddr_in6 *)address)->sin6_port);
    return xstrdup(address_format(&a, text, sizeof text));
}

static char *unix_peer_text(int fd, const struct sockaddr_un *name, socklen_t len)
{
    struct ucred credentials;
    socklen_t size = sizeof credentials;

    if (len > offsetof(struct sockaddr_un, sun_path) && name->sun_path[0] != '\0')
        return xasprintf("unix:%.*s", (int)sizeof name->sun_path, name->sun_path);
    /* A client's end of a Unix socket has no name: show its user and process instead. */
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &size) != 0)
        return xstrdup("unix");
    return xasprintf("unix (uid %lu, pid %ld)", (unsigned long)credentials.uid,
                     (long)credentials.pid);
}

char *socket_peer_text(int fd)
{
    union {
        struct sockaddr any;
        struct sockaddr_un un;
        struct sockaddr_storage storage;
    } name = {.storage = {0}};
    socklen_t len = sizeof name;

    if (getpeername(fd, &name.any, &len) != 0)
        return xstrdup("unknown peer");
    if (name.any.sa_family == AF_UNIX)
        return unix_peer_text(fd, &name.un, len);
    return socket_address_text(&name.any, len);
}

bool socket_is_unix(int fd)
{
    int domain;
    socklen_t size = sizeof domain;

    return getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_UNIX;
}

static bool peer_credentials(int fd, struct ucred *ret)
{
    socklen_t size = sizeof *ret;

    return socket_is_unix(fd) && getsockopt(fd, SOL_SOCKET, SO_PEERCRED, ret, &size) == 0;
}

long socket_peer_uid(int fd)
{
    struct ucred credentials;

    return peer_credentials(fd, &credentials) ? (long)credentials.uid : -1;
}

long socket_peer_pid(int fd)
{
    struct ucred credentials;

    return peer_credentials(fd, &credentials) ? (long)credentials.pid : 0;
}

unsigned socket_peer_gids(int fd, uint32_t **ret)
{
    struct ucred credentials;
    socklen_t size = 0;
    uint32_t *gids;

    *ret = NULL;
    if (!peer_credentials(fd, &credentials))
        return 0;
    /* The first call only tells the size. The groups are those of connect(), and do not change. */
    getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &size);
    gids = xmalloc(sizeof *gids + size);
    gids[0] = credentials.gid;
    if (size > 0 && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, gids + 1, &size) != 0)
        size = 0;
    *ret = gids;
    return 1 + size / (unsigned)sizeof *gids;
}

bool socket_is_self_connected(int fd)
{
    struct sockaddr_storage own = {0}, peer = {0};
    socklen_t own_len = sizeof own, peer_len = sizeof peer;

    if (socket_is_unix(fd) || getsockname(fd, (struct sockaddr *)&own, &own_len) != 0 ||
        getpeername(fd, (struct sockaddr *)&peer, &peer_len) != 0)
        return false;
    return own_len == peer_len && memcmp(&own, &peer, own_len) == 0;
}
