/* A closed loop of N clients of one node: each has its own connection and its
 * own group, and makes its next call when the last one is answered.
 *
 *   load --socket PATH|--port P [--tls|--key FOLDER] --clients N --call set|get
 *        [--seconds S] [--warmup S] [--bytes B]
 *
 * P is a port of 127.0.0.1. --tls shows a new key, --key that of a login.
 * One line of JSON on standard output. B is what a `set` takes in the log. */
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "net/client/client_private.h"
#include "tests/bench/latencies.h"
#include "tests/bench/request.h"
#include "tests/bench/tool.h"

enum {
    CLIENTS_MAX = 1024,
    EVENTS = 256,
    FIRST_ID = 1 << 16, /* See answer_read(). */
    DESCRIPTION_MIN = 8,
    DESCRIPTION_MAX = 1000,
    SILENCE_MS = 10000,
};

struct client {
    struct client_stream stream;
    struct request create, call;
    struct request *current;
    uint32_t id; /* Of the call that is out. */
    uint64_t sent_ns;
    struct bytes in;
};

struct load {
    struct address address;
    struct tls_key *key; /* NULL: plain. */
    enum request_kind kind;
    unsigned client_count;
    double seconds, warmup;
    size_t bytes, filler;

    int epoll;
    struct client *clients;
    unsigned created;          /* Clients whose group exists. */
    uint64_t begin_ns, end_ns; /* Of the measurement; 0: not yet known. */
    uint64_t errors, cpu_begin_us;
    uint32_t first_error;
    struct latencies latencies;
};

/* CLOCK_MONOTONIC is read without a system call. */
static uint64_t now_ns(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static uint64_t cpu_us(void)
{
    struct rusage r;

    getrusage(RUSAGE_SELF, &r);
    return (uint64_t)(r.ru_utime.tv_sec + r.ru_stime.tv_sec) * 1000000u +
           (uint64_t)(r.ru_utime.tv_usec + r.ru_stime.tv_usec);
}

/* -------------------------------------------------------------------- clients */

/* A request is far smaller than a socket's buffer, and only one is out. */
static void client_send(struct client *c, struct request *r)
{
    int rc;

    c->current = r;
    request_renew(r, ++c->id);
    c->sent_ns = now_ns();
    rc = client_stream_send(&c->stream, &r->frame, 0);
    if (rc != 0)
        die("cannot send: %s", strerror(rc));
}

static void client_open(struct load *l, unsigned number)
{
    struct client *c = &l->clients[number];
    uint64_t deadline_ms = clock_boot_ms() + SILENCE_MS;
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = c};
    uint64_t identity;
    char group[24], *why;

    if (client_connect(&l->address, deadline_ms, &c->stream.fd, &why) != 0 ||
        (l->key != NULL &&
         client_stream_handshake(&c->stream, l->key, "the node", deadline_ms, &why) != 0))
        die("%s", why);
    if (epoll_ctl(l->epoll, EPOLL_CTL_ADD, c->stream.fd, &event) != 0)
        die("epoll: %s", strerror(errno));
    if (getrandom(&identity, sizeof identity, 0) != sizeof identity)
        die("getrandom: %s", strerror(errno));
    identity |= 1ull << 63; /* Always as long in the log. */
    snprintf(group, sizeof group, "bench-%03u", number);
    request_init(&c->create, REQUEST_CREATE, group, identity, 0);
    request_init(&c->call, l->kind, group, identity, l->filler);
    c->id = FIRST_ID;
    client_send(c, &c->create);
}

static void client_close(struct client *c)
{
    request_release(&c->create);
    request_release(&c->call);
    bytes_release(&c->in);
    client_stream_close(&c->stream);
}

/* ----------------------------------------------------------------- measurement */

static void start(struct load *l)
{
    uint64_t now = now_ns();

    l->begin_ns = now + (uint64_t)(l->warmup * 1e9);
    l->end_ns = l->begin_ns + (uint64_t)(l->seconds * 1e9);
    for (unsigned i = 0; i < l->client_count; i++)
        client_send(&l->clients[i], &l->clients[i].call);
}

/* The groups of an earlier run are as good as new ones. */
static void created(struct load *l, enum answer answer, uint32_t code)
{
    if (answer == ANSWER_ERROR && code != ERROR_OBJECT_ALREADY_EXISTS)
        die("cannot create a group: %u %s", code, error_name(code));
    if (++l->created == l->client_count)
        start(l);
}

static void called(struct load *l, struct client *c, enum answer answer, uint32_t code)
{
    uint64_t now = now_ns();

    if (now >= l->begin_ns && now < l->end_ns) {
        if (l->cpu_begin_us == 0)
            l->cpu_begin_us = cpu_us();
        if (answer == ANSWER_GOOD)
            latencies_add(&l->latencies, (now - c->sent_ns) / 1000);
        else if (l->errors++ == 0)
            l->first_error = code;
    }
    if (now < l->end_ns)
        client_send(c, &c->call);
}

static void client_readable(struct load *l, struct client *c)
{
    int rc = client_stream_receive(&c->stream, &c->in, 0);
    uint32_t code = 0;
    size_t len;

    if (rc == ETIMEDOUT)
        return;
    if (rc != 0)
        die("the node closed the connection: %s", strerror(rc));
    enum answer answer = answer_read(c->in.data, c->in.len, c->id, &len, &code);
    if (answer == ANSWER_PARTIAL)
        return;
    if (answer == ANSWER_WRONG)
        die("the node's answer is not one");
    bytes_consume(&c->in, len);
    if (c->current == &c->create)
        created(l, answer, code);
    else
        called(l, c, answer, code);
}

static void run(struct load *l)
{
    struct epoll_event events[EVENTS];

    while (l->end_ns == 0 || now_ns() < l->end_ns) {
        int n = epoll_wait(l->epoll, events, EVENTS, SILENCE_MS);
        if (n < 0 && errno != EINTR)
            die("epoll: %s", strerror(errno));
        if (n == 0)
            die("no answer in %d ms", SILENCE_MS);
        for (int i = 0; i < n; i++)
            client_readable(l, events[i].data.ptr);
    }
}

static void report(const struct load *l)
{
    const struct latencies *h = &l->latencies;
    double cpu = l->cpu_begin_us == 0 ? 0 : (double)(cpu_us() - l->cpu_begin_us) / 1e6;

    printf("{\"calls_per_s\": %.1f, \"p50_us\": %llu, \"p99_us\": %llu, \"max_us\": %llu, "
           "\"errors\": %llu, \"error\": \"%s\", \"cpu\": %.3f, \"bytes\": %zu}\n",
           (double)h->count / l->seconds, (unsigned long long)latencies_percentile(h, 50),
           (unsigned long long)latencies_percentile(h, 99), (unsigned long long)h->max_us,
           (unsigned long long)l->errors, l->errors > 0 ? error_name(l->first_error) : "",
           cpu / l->seconds, request_logged_bytes(l->filler));
}

/* -------------------------------------------------------------------- arguments */

static void usage(void) __attribute__((noreturn));
static void usage(void)
{
    fputs("usage: load --socket PATH|--port P [--tls|--key FOLDER] --clients N --call set|get"
          " [--seconds S] [--warmup S] [--bytes B]\n",
          stderr);
    exit(2);
}

static struct address address_from(bool is_unix, const char *text)
{
    struct address a = {.is_unix = is_unix};

    if (strlen(text) >= sizeof a.host)
        die("the path of the socket is too long: %s", text);
    snprintf(a.host, sizeof a.host, "%s", is_unix ? text : "127.0.0.1");
    a.port = is_unix ? 0 : (uint16_t)strtoul(text, NULL, 10);
    return a;
}

static struct tls_key *key_new(void)
{
    struct tls_key *key;

    if (tls_key_make("load", "bench", &key) != 0)
        die("cannot make a key");
    return key;
}

static void arguments(struct load *l, int argc, char **argv)
{
    static const struct option options[] = {
        {"socket", required_argument, NULL, 's'},  {"port", required_argument, NULL, 'p'},
        {"tls", no_argument, NULL, 'T'},           {"key", required_argument, NULL, 'k'},
        {"clients", required_argument, NULL, 'n'}, {"call", required_argument, NULL, 'c'},
        {"seconds", required_argument, NULL, 't'}, {"warmup", required_argument, NULL, 'w'},
        {"bytes", required_argument, NULL, 'b'},   {0}};
    int option;

    while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
        if (option == 's' || option == 'p')
            l->address = address_from(option == 's', optarg);
        else if ((option == 'T' || option == 'k') && l->key == NULL)
            l->key = option == 'k' ? key_in(optarg) : key_new();
        else if (option == 'n')
            l->client_count = (unsigned)strtoul(optarg, NULL, 10);
        else if (option == 'c' && (strcmp(optarg, "set") == 0 || strcmp(optarg, "get") == 0))
            l->kind = optarg[0] == 's' ? REQUEST_SET : REQUEST_GET;
        else if (option == 't')
            l->seconds = strtod(optarg, NULL);
        else if (option == 'w')
            l->warmup = strtod(optarg, NULL);
        else if (option == 'b')
            l->bytes = strtoul(optarg, NULL, 10);
        else
            usage();
    }
    if (l->address.host[0] == '\0' || l->client_count == 0 || l->client_count > CLIENTS_MAX ||
        l->kind == REQUEST_CREATE || l->seconds <= 0 || l->warmup < 0)
        usage();
}

int main(int argc, char **argv)
{
    struct load *l = xcalloc(1, sizeof *l);

    l->seconds = 4;
    l->warmup = 0.5;
    l->bytes = 200;
    arguments(l, argc, argv);
    l->filler = DESCRIPTION_MIN;
    while (l->filler < DESCRIPTION_MAX && request_logged_bytes(l->filler) < l->bytes)
        l->filler++;
    l->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (l->epoll < 0)
        die("epoll: %s", strerror(errno));
    l->clients = xcalloc(l->client_count, sizeof *l->clients);
    for (unsigned i = 0; i < l->client_count; i++)
        client_open(l, i);
    run(l);
    report(l);
    for (unsigned i = 0; i < l->client_count; i++)
        client_close(&l->clients[i]);
    free(l->clients);
    tls_key_unref(l->key);
    close(l->epoll);
    free(l);
    return 0;
}
