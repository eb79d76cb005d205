#include "node/quorum/witness/pair/stores/bucket/quick_connect.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PATIENCE_MS = 250 };

static bool is_connected(int fd)
{
    struct sockaddr_storage peer;
    socklen_t size = sizeof peer;

    return getpeername(fd, (struct sockaddr *)&peer, &size) == 0;
}

/* IPv6 is left to libcurl, which falls back to IPv4 sooner than waiting here would. */
static curl_socket_t on_open(void *, curlsocktype, struct curl_sockaddr *to)
{
    int fd = socket(to->family, to->socktype | SOCK_NONBLOCK | SOCK_CLOEXEC, to->protocol);

    if (fd < 0 || to->family != AF_INET)
        return fd;
    if (connect(fd, &to->addr, to->addrlen) != 0 && errno == EINPROGRESS)
        (void)poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, PATIENCE_MS);
    if (is_connected(fd))
        return fd;
    close(fd);
    return CURL_SOCKET_BAD;
}

static int on_opened(void *, curl_socket_t fd, curlsocktype)
{
    return is_connected(fd) ? CURL_SOCKOPT_ALREADY_CONNECTED : CURL_SOCKOPT_OK;
}

void quick_connect_set(CURL *curl, bool is_on)
{
    curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, is_on ? on_open : NULL);
    curl_easy_setopt(curl, CURLOPT_SOCKOPTFUNCTION, is_on ? on_opened : NULL);
}
