#include "clients/web/http/listener.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "base/memory.h"

enum {
    SILENT_MAX = 256,
    ACCEPT_BATCH = 16,
    TLS_HANDSHAKE = 22, /* The first byte of a ClientHello. */
    NO_DESCRIPTORS_MS = 50,
};

enum { WAKE, LISTEN_TLS, LISTEN_PLAIN, FIRST_SILENT, POLLED_MAX = FIRST_SILENT + SILENT_MAX };

struct http_listener {
    struct pollfd polled[POLLED_MAX]; /* From FIRST_SILENT on: new connections, oldest first. */
    uint64_t since_ms[POLLED_MAX];
    unsigned count;
};

static int open_listening_socket(const struct addrinfo *at)
{
    int fd = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return -1;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(fd, at->ai_addr, at->ai_addrlen) == 0 && listen(fd, SOMAXCONN) == 0)
        return fd;
    int error = errno;
    close(fd);
    errno = error;
    return -1;
}

static int resolve_and_listen(const struct address *address, const char *scheme)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    char port[8], text[300];
    int fd = -1;

    snprintf(port, sizeof port, "%u", address->port);
    address_format(address, text, sizeof text);
    int rc = getaddrinfo(address->host, port, &hints, &found);
    if (rc != 0) {
        log_error("web", "cannot listen on %s: %s", text, gai_strerror(rc));
        return -1;
    }
    for (const struct addrinfo *at = found; at != NULL && fd < 0; at = at->ai_next)
        fd = open_listening_socket(at);
    if (fd < 0)
        log_error("web", "cannot listen on %s: %s", text, strerror(errno));
    else
        log_info("web", "listening on %s://%s/", scheme, text);
    freeaddrinfo(found);
    return fd;
}

struct http_listener *http_listener_new(const struct web_config *config)
{
    struct http_listener *d = xcalloc(1, sizeof *d);
    bool has_plain = config->plain.port != 0;

    d->count = FIRST_SILENT;
    for (unsigned i = 0; i < POLLED_MAX; i++)
        d->polled[i] = (struct pollfd){.fd = -1, .events = POLLIN};
    d->polled[LISTEN_TLS].fd = resolve_and_listen(&config->listen, "https");
    if (has_plain)
        d->polled[LISTEN_PLAIN].fd = resolve_and_listen(&config->plain, "http");
    if (d->polled[LISTEN_TLS].fd >= 0 && (!has_plain || d->polled[LISTEN_PLAIN].fd >= 0))
        return d;
    http_listener_free(d);
    return NULL;
}

void http_listener_free(struct http_listener *d)
{
    for (unsigned i = LISTEN_TLS; i < d->count; i++)
        if (d->polled[i].fd >= 0)
            close(d->polled[i].fd);
    free(d);
}

/* Pass the connections that have sent a first byte to the server. Close those that have timed out,
 * and the oldest ones if new connections need the space. */
static void dispatch_new_connections(struct http_listener *d, struct http_server *server)
{
    uint64_t now_ms = clock_boot_ms();
    unsigned kept = FIRST_SILENT;

    for (unsigned i = FIRST_SILENT; i < d->count; i++) {
        int fd = d->polled[i].fd;
        bool has_event = d->polled[i].revents != 0;
        uint8_t first;

        if (has_event && recv(fd, &first, 1, MSG_PEEK) == 1) {
            http_server_add(server, fd, first == TLS_HANDSHAKE ? HTTP_TLS : HTTP_MISDIRECTED);
        } else if (has_event || now_ms - d->since_ms[i] > READING_MS ||
                   d->count - i > SILENT_MAX - ACCEPT_BATCH) {
            close(fd);
        } else {
            d->polled[kept].fd = fd;
            d->since_ms[kept++] = d->since_ms[i];
        }
    }
    d->count = kept;
}

static int accept_from(const struct pollfd *listener)
{
    if (listener->revents == 0)
        return -1;
    int fd = accept4(listener->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    /* Without free descriptors the listening socket stays readable, and the loop would spin. */
    if (fd < 0 && (errno == EMFILE || errno == ENFILE))
        poll(NULL, 0, NO_DESCRIPTORS_MS);
    /* A handshake is several small writes, which would wait for the caller's delayed ACK. */
    if (fd >= 0)
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    return fd;
}

void http_listener_serve(struct http_listener *d, struct http_server *server, int wake_fd,
                         int timeout_ms)
{
    int fd;

    d->polled[WAKE].fd = wake_fd;
    if (poll(d->polled, d->count, timeout_ms) < 0)
        return;
    dispatch_new_connections(d, server);
    for (unsigned i = 0; i < ACCEPT_BATCH && (fd = accept_from(&d->polled[LISTEN_TLS])) >= 0; i++) {
        d->polled[d->count].fd = fd;
        d->since_ms[d->count++] = clock_boot_ms();
    }
    if ((fd = accept_from(&d->polled[LISTEN_PLAIN])) >= 0)
        http_server_add(server, fd, HTTP_PLAIN);
}
