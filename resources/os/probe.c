#include "resources/os/probe.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"

#define DIGITS "0123456789"

/* Wait until `fd` is ready; false with ETIMEDOUT. */
static bool wait_ready(int fd, short events, uint64_t end_ms)
{
    struct pollfd ready = {.fd = fd, .events = events};
    uint64_t now_ms = clock_boot_ms(), wait_ms = end_ms > now_ms ? end_ms - now_ms : 0;

    errno = ETIMEDOUT;
    return poll(&ready, 1, wait_ms < INT32_MAX ? (int)wait_ms : INT32_MAX) == 1;
}

/* Connect by `end_ms`. Returns the socket, or -1 with errno. */
static int connect_to_address(const struct addrinfo *to, uint64_t end_ms)
{
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), error;
    socklen_t len = sizeof error;

    if (fd < 0)
        return -1;
    if ((connect(fd, to->ai_addr, to->ai_addrlen) != 0 && errno != EINPROGRESS) ||
        !wait_ready(fd, POLLOUT, end_ms) || getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) != 0)
        error = errno;
    if (error == 0)
        return fd;
    close(fd);
    errno = error;
    return -1;
}

/* Each address gets half of the remaining time, so that one which drops packets leaves time for the
 * others. Returns the socket, or -1 with the reason in *ret_why. */
static int connect_to_any_address(const struct addrinfo *all, uint64_t end_ms, const char **ret_why)
{
    int fd = -1, error = 0;

    for (const struct addrinfo *to = all; to != NULL && fd < 0; to = to->ai_next) {
        fd = connect_to_address(to, to->ai_next != NULL ? (clock_boot_ms() + end_ms) / 2 : end_ms);
        if (error != ECONNREFUSED) /* Prefer "refused" to errors such as "family not supported". */
            error = errno;
    }
    *ret_why = strerror(error);
    return fd;
}

/* Send the request, and get the HTTP status of the response; 0 with the reason in *ret_why. */
static int request_http_status(int fd, const char *request, uint64_t end_ms, const char **ret_why)
{
    char line[sizeof "HTTP/1.1 200"] = "", rest[16384];
    size_t len = 0;
    ssize_t n = 1;

    for (; *request != '\0' && n > 0; request += n > 0 ? n : 0)
        n = wait_ready(fd, POLLOUT, end_ms) ? send(fd, request, strlen(request), MSG_NOSIGNAL) : -1;
    for (; len < sizeof line - 1 && n > 0; len += n > 0 ? (size_t)n : 0)
        n = wait_ready(fd, POLLIN, end_ms) ? recv(fd, line + len, sizeof line - 1 - len, 0) : -1;
    *ret_why = n < 0      ? strerror(errno)
               : len == 0 ? "connection closed without an answer"
                          : "the response is not HTTP";
    if (strncmp(line, "HTTP/1.", 7) != 0 || line[8] != ' ' || strspn(line + 9, DIGITS) != 3)
        return 0;
    /* Closing with unread data resets the connection, and servers log that. But the answer may be
     * long, or never end. */
    end_ms = clock_boot_ms() + 100;
    while (clock_boot_ms() < end_ms && wait_ready(fd, POLLIN, end_ms) &&
           recv(fd, rest, sizeof rest, 0) > 0)
        continue;
    return atoi(line + 9);
}

enum probe_result probe_run(const struct probe *p, uint32_t limit_ms, char *why, size_t size)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *all;
    int rc = getaddrinfo(p->host, p->port, &hints, &all);

    if (rc != 0) {
        snprintf(why, size, "%.200s: %s", p->text, gai_strerror(rc));
        return PROBE_CANNOT_RUN;
    }
    uint64_t end_ms = clock_boot_ms() + limit_ms;
    const char *reason;
    int fd = connect_to_any_address(all, end_ms, &reason), status = 0;

    freeaddrinfo(all);
    if (fd >= 0) {
        status = p->request != NULL ? request_http_status(fd, p->request, end_ms, &reason) : 200;
        close(fd);
    }
    if (status == 0)
        snprintf(why, size, "%.200s: %s", p->text, reason);
    else
        snprintf(why, size, "%.200s: HTTP status %d", p->text, status);
    return status >= 200 && status < 400 ? PROBE_PASSED : PROBE_FAILED;
}
