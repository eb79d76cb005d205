/* Many connections that misbehave, to a node on this machine's loopback. tests/bench/bench-floods
 * makes a cluster and runs this program against it.
 *
 *   flood --port P --kind silent|deaf|garbage|reconnect --connections N --seconds S [--key DIR]
 *
 * silent: sends nothing. deaf: asks and never reads. garbage: sends random bytes. reconnect: makes
 * one call and closes. A connection that ends is made again at once. With the key.pem and cert.pem
 * of DIR, deaf and reconnect speak TLS. One line of JSON on standard output. */
#include <arpa/inet.h>
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"
#include "net/msgpack.h"
#include "net/socket.h"
#include "net/tls/session.h"
#include "tests/bench/tool.h"

enum {
    CONNECTIONS_MAX = 20000,
    SECONDS_MAX = 600,
    EVENTS = 64,
    NOISE_BYTES = 64 << 10,
    /* Keeps a thousand full sockets from using up the kernel's memory for TCP. */
    SOCKET_BUFFER_BYTES = 16 << 10,
    DEAF_CALLS_AT_ONCE = 100,
};

enum kind { SILENT, DEAF, GARBAGE, RECONNECT, KIND_COUNT };
static const char *const kind_names[KIND_COUNT] = {"silent", "deaf", "garbage", "reconnect"};

struct link {
    int fd;
    enum { CONNECTING, SHAKING, READY } state;
    uint32_t events;
    struct tls_session *session;
    struct bytes out;
};

struct flood {
    enum kind kind;
    uint16_t port;
    unsigned link_count;
    double seconds;
    struct tls_key *key; /* NULL: plain. */
    const struct tls_engine *engine;

    int epoll;
    struct link *links;
    uint8_t noise[2 * NOISE_BYTES];
    unsigned long long connected, answered, closed_by_node, sent_bytes;
    unsigned open, open_max;
};

static void link_watch(struct flood *f, struct link *l, int operation, uint32_t events)
{
    struct epoll_event event = {.events = events | EPOLLRDHUP, .data.ptr = l};

    if ((operation == EPOLL_CTL_ADD || events != l->events) &&
        epoll_ctl(f->epoll, operation, l->fd, &event) != 0)
        die("epoll: %s", strerror(errno));
    l->events = events;
}

static void link_open(struct flood *f, struct link *l)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(f->port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct linger reset = {.l_onoff = 1}; /* Closed connections must not use up the ports. */
    int size = SOCKET_BUFFER_BYTES;

    *l = (struct link){.fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
    if (l->fd < 0)
        die("cannot make a socket: %s", strerror(errno));
    socket_tune_tcp(l->fd, 0);
    setsockopt(l->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    setsockopt(l->fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof size);
    setsockopt(l->fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
    if (connect(l->fd, (struct sockaddr *)&to, sizeof to) != 0 && errno != EINPROGRESS)
        die("cannot connect: %s", strerror(errno));
    link_watch(f, l, EPOLL_CTL_ADD, EPOLLOUT);
}

static void link_close(struct flood *f, struct link *l)
{
    f->open -= l->state != CONNECTING;
    if (l->session != NULL)
        f->engine->close(l->session);
    bytes_release(&l->out);
    close(l->fd);
}

static void link_ask(struct flood *f, struct link *l, const char *method, unsigned count)
{
    struct bytes calls = BYTES_INIT;
    struct msgpack_sink m;

    msgpack_sink_init(&m, &calls);
    for (unsigned i = 0; i < count; i++) {
        sink_array(&m.sink, 4);
        sink_uint(&m.sink, 0);
        sink_uint(&m.sink, i);
        sink_str(&m.sink, method);
        sink_map(&m.sink, 0);
    }
    if (l->session != NULL)
        f->engine->write(l->session, calls.data, calls.len, &l->out);
    else
        bytes_append(&l->out, calls.data, calls.len);
    bytes_release(&calls);
}

static void link_ready(struct flood *f, struct link *l)
{
    l->state = READY;
    if (f->kind == RECONNECT)
        link_ask(f, l, "cluster.status", 1);
    else if (f->kind == DEAF)
        link_ask(f, l, "events.follow", 1);
    else if (f->kind == GARBAGE && f->connected % 3 == 0)
        bytes_append(&l->out, "\x16\x03\x01\x3f\xff\x01\x00\x3f\xfb", 9); /* Begins as TLS does, */
    else if (f->kind == GARBAGE && f->connected % 3 == 1)
        bytes_append(&l->out, "\x94\x00\x01\xda\x7f\xff", 6); /* or as a request does. */
}

static void link_connected(struct flood *f, struct link *l)
{
    f->connected++;
    if (++f->open > f->open_max)
        f->open_max = f->open;
    if (f->key == NULL || f->kind == SILENT || f->kind == GARBAGE) {
        link_ready(f, l);
        return;
    }
    l->state = SHAKING;
    l->session = f->engine->open(f->key, TLS_CLIENT);
    f->engine->shake(l->session, &l->out);
}

/* Returns false if the connection has had its answer, or cannot go on. */
static bool link_receive(struct flood *f, struct link *l)
{
    uint8_t buffer[SOCKET_BUFFER_BYTES];
    ssize_t n = recv(l->fd, buffer, sizeof buffer, 0);
    enum tls_result result;

    if (n <= 0)
        return n < 0 && errno == EAGAIN;
    if (l->state == READY) {
        f->answered++;
        return false;
    }
    f->engine->feed(l->session, buffer, (size_t)n);
    result = f->engine->shake(l->session, &l->out);
    if (result == TLS_OK)
        link_ready(f, l);
    return result == TLS_OK || result == TLS_MORE;
}

static void link_send(struct flood *f, struct link *l)
{
    bool is_endless = l->state == READY && (f->kind == DEAF || f->kind == GARBAGE);
    bool listens = l->state == SHAKING || f->kind == RECONNECT;
    ssize_t n;

    if (is_endless && l->out.len == 0 && f->kind == DEAF)
        link_ask(f, l, "cluster.status", DEAF_CALLS_AT_ONCE);
    else if (is_endless && l->out.len == 0)
        bytes_append(&l->out, f->noise + f->connected % NOISE_BYTES, NOISE_BYTES);
    n = l->out.len > 0 ? send(l->fd, l->out.data, l->out.len, MSG_NOSIGNAL) : 0;
    if (n > 0) {
        f->sent_bytes += (size_t)n;
        bytes_consume(&l->out, (size_t)n);
    }
    link_watch(f, l, EPOLL_CTL_MOD,
               (is_endless || l->out.len > 0 ? EPOLLOUT : 0) | (listens ? EPOLLIN : 0));
}

static void link_step(struct flood *f, struct link *l, uint32_t events)
{
    bool goes_on = (events & (EPOLLERR | EPOLLHUP | EPOLLRDHUP)) == 0;

    f->closed_by_node += !goes_on;
    if (goes_on && l->state == CONNECTING)
        link_connected(f, l);
    else if (goes_on && (events & EPOLLIN))
        goes_on = link_receive(f, l);
    if (goes_on) {
        link_send(f, l);
    } else {
        link_close(f, l);
        link_open(f, l);
    }
}

static void run(struct flood *f)
{
    uint64_t end_ms = clock_boot_ms() + (uint64_t)(f->seconds * 1000);
    struct epoll_event events[EVENTS];
    unsigned begun = 0;

    while (clock_boot_ms() < end_ms) {
        int n;

        for (int i = 0; i < EVENTS && begun < f->link_count; i++)
            link_open(f, &f->links[begun++]);
        n = epoll_wait(f->epoll, events, EVENTS, begun < f->link_count ? 0 : 100);
        for (int i = 0; i < n; i++)
            link_step(f, events[i].data.ptr, events[i].events);
    }
    while (begun > 0)
        link_close(f, &f->links[--begun]);
}

static void usage(void) __attribute__((noreturn));
static void usage(void)
{
    fputs("usage: flood --port P --kind silent|deaf|garbage|reconnect --connections N --seconds S"
          " [--key DIR]\n",
          stderr);
    exit(2);
}

static enum kind kind_named(const char *name)
{
    for (enum kind kind = 0; kind < KIND_COUNT; kind++)
        if (strcmp(name, kind_names[kind]) == 0)
            return kind;
    usage();
}

static void arguments(struct flood *f, int argc, char **argv)
{
    static const struct option options[] = {
        {"port", required_argument, NULL, 'p'},        {"kind", required_argument, NULL, 'c'},
        {"connections", required_argument, NULL, 'n'}, {"seconds", required_argument, NULL, 't'},
        {"key", required_argument, NULL, 'k'},         {0}};
    int option;

    while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
        if (option == 'p')
            f->port = (uint16_t)strtoul(optarg, NULL, 10);
        else if (option == 'c')
            f->kind = kind_named(optarg);
        else if (option == 'n')
            f->link_count = (unsigned)strtoul(optarg, NULL, 10);
        else if (option == 't')
            f->seconds = strtod(optarg, NULL);
        else if (option == 'k')
            f->key = key_in(optarg);
        else
            usage();
    }
    if (f->port == 0 || f->link_count == 0 || f->link_count > CONNECTIONS_MAX || f->seconds <= 0 ||
        f->seconds > (double)SECONDS_MAX)
        usage();
}

int main(int argc, char **argv)
{
    struct flood *f = xcalloc(1, sizeof *f);
    struct rlimit files;

    arguments(f, argc, argv);
    if (f->key != NULL)
        f->engine = tls_engine_of_key(f->key);
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    f->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (f->epoll < 0 || getrandom(f->noise, sizeof f->noise, 0) != sizeof f->noise)
        die("cannot begin: %s", strerror(errno));
    f->links = xcalloc(f->link_count, sizeof *f->links);
    run(f);
    printf("{\"connected\": %llu, \"open_max\": %u, \"answered\": %llu, \"closed_by_node\": %llu, "
           "\"sent_bytes\": %llu}\n",
           f->connected, f->open_max, f->answered, f->closed_by_node, f->sent_bytes);
    tls_key_unref(f->key);
    close(f->epoll);
    free(f->links);
    free(f);
    return 0;
}
