#include "resources/types/postgresql/clients/status_port.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/spawn.h"
#include "resources/guardian/exec.h"

enum {
    CLIENTS_MAX = 64, /* A further client displaces the oldest. */
    REQUEST_BYTES_MAX = 4096,
    CLIENT_MS = 5000,
    BACKLOG = 128,
};

/* An answer may mix the members of two successive updates, which does no harm. */
struct shared_status {
    _Atomic uint64_t role, system, timeline, position, replayed, lag_bytes, lag_bytes_max;
    _Atomic bool is_synchronous, is_required, streams, is_paused, needs_restart;
    _Atomic bool is_withdrawn;
};

struct client {
    uint64_t since_ms;
    size_t len;
    bool is_answered;
    char request[REQUEST_BYTES_MAX + 1];
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    struct shared_status *shared;
    struct spawn child; /* Its `pid` is 0 if the port is closed. */
    char address[INET6_ADDRSTRLEN + 16];
} port;

/* ----------------------------------------------------------------- the child */

static struct served_status read_status(int holds)
{
    const struct shared_status *s = port.shared;

    if (s->is_withdrawn || holds_lease_expiry_ms(holds) != 0)
        return (struct served_status){.role = SERVES_NOTHING};
    return (struct served_status){.role = (enum served_role)s->role,
                                  .is_synchronous = s->is_synchronous,
                                  .is_required = s->is_required,
                                  .streams = s->streams,
                                  .is_paused = s->is_paused,
                                  .needs_restart = s->needs_restart,
                                  .system = s->system,
                                  .timeline = s->timeline,
                                  .position = s->position,
                                  .replayed = s->replayed,
                                  .lag_bytes = s->lag_bytes,
                                  .lag_bytes_max = s->lag_bytes_max};
}

/* Return whether the connection stays open. It does until the client closes it, since closing it
 * with a part of the request unread would reset it, and could take the answer along. */
static bool serve_client(int fd, struct client *c, int holds)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};

    if (c->is_answered)
        c->len = 0;
    ssize_t got = recv(fd, c->request + c->len, REQUEST_BYTES_MAX - c->len, 0);

    if (got <= 0)
        return got < 0 && errno == EAGAIN;
    c->len += (size_t)got;
    c->request[c->len] = '\0';
    if (c->is_answered || (strchr(c->request, '\n') == NULL && c->len < REQUEST_BYTES_MAX))
        return true;
    const char *answer = status_answer(c->request, read_status(holds), &a);

    send(fd, answer, strlen(answer), MSG_NOSIGNAL);
    shutdown(fd, SHUT_WR);
    c->is_answered = true;
    return true;
}

static void drop_client(struct pollfd *fd, struct client *c)
{
    if (fd->fd >= 0)
        close(fd->fd);
    *fd = (struct pollfd){.fd = -1, .events = POLLIN};
    c->since_ms = c->len = 0;
    c->is_answered = false;
}

static _Noreturn void serve_port(int listener, int holds)
{
    static struct client clients[CLIENTS_MAX];
    struct pollfd fds[CLIENTS_MAX + 1];

    for (unsigned i = 0; i <= CLIENTS_MAX; i++)
        fds[i] = (struct pollfd){.fd = i < CLIENTS_MAX ? -1 : listener, .events = POLLIN};
    for (;;) {
        unsigned oldest = 0;

        poll(fds, CLIENTS_MAX + 1, CLIENT_MS);
        for (unsigned i = 0; i < CLIENTS_MAX; i++) {
            if (fds[i].fd >= 0 &&
                (elapsed_ms(clients[i].since_ms) > CLIENT_MS ||
                 (fds[i].revents != 0 && !serve_client(fds[i].fd, &clients[i], holds))))
                drop_client(&fds[i], &clients[i]);
            oldest = clients[i].since_ms < clients[oldest].since_ms ? i : oldest;
        }
        int fd = fds[CLIENTS_MAX].revents != 0 ? accept4(listener, NULL, NULL, SOCK_NONBLOCK) : -1;

        if (fd >= 0) {
            drop_client(&fds[oldest], &clients[oldest]);
            fds[oldest].fd = fd;
            clients[oldest].since_ms = clock_boot_ms();
        }
    }
}

static const char *become_user(void *instance)
{
    const struct instance *in = instance;

    account_become_root(true);
    return exec_become_user(in->user) ? NULL : "cannot change to its user";
}

/* ---------------------------------------------------------------- the driver */

static int listen_at(const char *host, const char *service)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;

    errno = EINVAL;
    if (getaddrinfo(host, service, &hints, &found) != 0)
        return -1;
    int fd = socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd >= 0) {
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
        if (found->ai_family == AF_INET6)
            setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
    }
    bool listens =
        fd >= 0 && bind(fd, found->ai_addr, found->ai_addrlen) == 0 && listen(fd, BACKLOG) == 0;
    int error = errno;

    if (!listens && fd >= 0)
        close(fd);
    freeaddrinfo(found);
    errno = error;
    return listens ? fd : -1;
}

/* Returns false with errno. */
static bool open_port(struct instance *in, const char *address)
{
    const char *host = NULL, *service = NULL;

    errno = EINVAL;
    if (!given_parse_status_address(address, &in->arena, &host, &service))
        return false;
    account_become_root(true); /* The port may be below 1024. */
    int listener = listen_at(host[0] != '\0' ? host : "::", service);

    if (listener < 0 && host[0] == '\0' && errno == EAFNOSUPPORT)
        listener = listen_at("0.0.0.0", service);
    /* Root acts on the file of cleanup records, so the child's descriptor can only read it. */
    int holds = listener < 0 ? -1
                             : open(instance_text(in, "/proc/self/fd/%d", in->d->holds),
                                    O_RDONLY | O_CLOEXEC);

    account_become_root(false);
    const struct spawn_plan plan = {.prepare = become_user,
                                    .data = in,
                                    .input = listener,
                                    .passed = holds,
                                    .closes_others = true,
                                    .parent_death_signal = SIGKILL,
                                    .limit_ms = SPAWN_FOREVER};

    if (holds >= 0 && spawn_fork(&port.child, &plan)) {
        prctl(PR_SET_NAME, "hf-status-port");
        serve_port(STDIN_FILENO, SPAWN_PASSED_FD);
    }
    int error = holds >= 0 ? port.child.error : errno;

    close(listener);
    close(holds);
    snprintf(port.address, sizeof port.address, "%s", address);
    errno = error;
    return error == 0;
}

static bool share_status(struct served_status status)
{
    if (port.shared == NULL) {
        void *memory = mmap(NULL, sizeof *port.shared, PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS, -1, 0);

        if (memory == MAP_FAILED)
            return false;
        port.shared = memory;
    }
    port.shared->is_synchronous = status.is_synchronous;
    port.shared->is_required = status.is_required;
    port.shared->streams = status.streams;
    port.shared->is_paused = status.is_paused;
    port.shared->needs_restart = status.needs_restart;
    port.shared->system = status.system;
    port.shared->timeline = status.timeline;
    port.shared->position = status.position;
    port.shared->replayed = status.replayed;
    port.shared->lag_bytes = status.lag_bytes;
    port.shared->lag_bytes_max = status.lag_bytes_max;
    port.shared->role = status.role;
    return true;
}

void status_port_update(struct instance *in, struct served_status status)
{
    const char *address = instance_get_text_property(in, "StatusAddress");

    spawn_poll(&port.child, 0);
    if (strcmp(address, port.address) != 0)
        status_port_close();
    bool is_in_order = address[0] == '\0' ||
                       (share_status(status) && (port.child.pid != 0 || open_port(in, address)));

    notice_warn(TOPIC_STATUS_PORT,
                is_in_order ? NULL
                            : instance_text(in,
                                            "this copy answers no HTTP checks, because it cannot "
                                            "listen at %s (%s): free that port, or correct "
                                            "StatusAddress",
                                            address, strerror(errno)));
}

void status_port_withdraw(void)
{
    if (port.shared == NULL)
        return;
    port.shared->role = SERVES_NOTHING;
    port.shared->is_withdrawn = true;
}

void status_port_resume(void)
{
    if (port.shared == NULL)
        return;
    port.shared->role = SERVES_NOTHING;
    port.shared->is_withdrawn = false;
}

void status_port_close(void)
{
    if (port.child.pid == 0)
        return;
    account_become_root(true); /* The child may not have changed its user yet. */
    spawn_stop(&port.child);
    account_become_root(false);
}
