#include "net/source_address.h"

#include <errno.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/resolve.h"

static bool convert_sockaddr(const struct sockaddr *name, socklen_t len, struct address *ret)
{
    *ret = (struct address){.is_unix = false};
    return getnameinfo(name, len, ret->host, sizeof ret->host, NULL, 0, NI_NUMERICHOST) == 0;
}

/* Get the address from which this machine sends to `to`. Connecting a datagram socket chooses that
 * address, and sends nothing. */
static bool find_source_address_for(const struct addrinfo *to, struct address *ret)
{
    struct sockaddr_storage own;
    socklen_t len = sizeof own;
    int fd = socket(to->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return false;
    bool found = connect(fd, to->ai_addr, to->ai_addrlen) == 0 &&
                 getsockname(fd, (struct sockaddr *)&own, &len) == 0 &&
                 convert_sockaddr((struct sockaddr *)&own, len, ret);
    close(fd);
    return found;
}

bool source_address_find(const struct address *other, unsigned timeout_ms, struct address *ret)
{
    struct addrinfo *list = NULL;
    bool found = false;

    if (resolve(other->host, other->port, timeout_ms, &list) != NULL)
        return false;
    for (const struct addrinfo *to = list; !found && to != NULL; to = to->ai_next)
        found = find_source_address_for(to, ret);
    freeaddrinfo(list);
    return found;
}

bool name_resolves_only_to_loopback(const struct address *a, unsigned timeout_ms)
{
    struct addrinfo *list = NULL;
    struct address one;
    bool own = true;

    if (address_is_loopback(a) || resolve(a->host, a->port, timeout_ms, &list) != NULL)
        return false;
    for (const struct addrinfo *to = list; own && to != NULL; to = to->ai_next)
        own = convert_sockaddr(to->ai_addr, to->ai_addrlen, &one) && address_is_loopback(&one);
    freeaddrinfo(list);
    return own;
}

int source_address_bind_error(const struct address *a, unsigned timeout_ms)
{
    struct addrinfo *list = NULL;
    int error = ENOENT, on = 1;

    if (resolve(a->host, a->port, timeout_ms, &list) != NULL)
        return error;
    for (const struct addrinfo *at = list; at != NULL && error != 0 && error != EADDRINUSE;
         at = at->ai_next) {
        int fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

        if (fd < 0) {
            error = errno;
            continue;
        }
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
        error = bind(fd, at->ai_addr, at->ai_addrlen) != 0 ? errno : 0;
        close(fd);
    }
    freeaddrinfo(list);
    return error;
}
