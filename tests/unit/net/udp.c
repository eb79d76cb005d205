#include "net/datagram/udp.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/error.h"

TestSuite(udp, .timeout = 120);

#define COOKIE UINT64_C(0x3132333435363738)
static const char good[] = "12345678";

static struct {
    uv_loop_t loop;
    struct address bound;
    struct udp *listener, *caller;
    unsigned requests, answers;
} t;

static bool on_request(const struct udp_arrival *arrival, void *data)
{
    (void)data;
    cr_assert(arrival->len == sizeof good && memcmp(arrival->bytes, good, sizeof good) == 0);
    t.requests++;
    udp_answer(arrival, "ok", 2);
    return true;
}

static bool on_answer(const struct udp_arrival *arrival, void *data)
{
    (void)data;
    cr_assert_eq(arrival->len, 2);
    t.answers++;
    return true;
}

static uint32_t try_listen(struct udp **ret)
{
    return udp_listen(&(struct udp_config){&t.loop, &t.bound, on_request, NULL}, COOKIE, ret);
}

static void teardown(void)
{
    udp_close(t.listener);
    udp_close(t.caller);
    uv_run(&t.loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&t.loop), 0);
}

/* Returns false if this machine lacks the addresses. */
static bool setup(const char *bound, const char *called)
{
    uint32_t code;

    memset(&t, 0, sizeof t);
    uv_loop_init(&t.loop);
    snprintf(t.bound.host, sizeof t.bound.host, "%s", bound);
    t.bound.port = (uint16_t)(61000 + getpid() % 4000);
    while ((code = try_listen(&t.listener)) == ERROR_ADDRESS_IN_USE)
        t.bound.port++;
    struct address to = {.port = t.bound.port};
    snprintf(to.host, sizeof to.host, "%s", called);
    if (code == 0)
        t.caller = udp_connect(&(struct udp_config){&t.loop, &to, on_answer, NULL});
    return t.caller != NULL;
}

static void ask(void)
{
    udp_send(t.caller, good, sizeof good);
    while (t.answers == 0)
        uv_run(&t.loop, UV_RUN_ONCE);
}

/* The kernel would answer from 127.0.0.1, and the caller's socket would not take that. */
Test(udp, the_answer_comes_from_the_address_that_was_called)
{
    cr_assert(setup("0.0.0.0", "127.0.0.9"));
    ask();
    teardown();
}

Test(udp, an_ipv6_listener_answers_both_families)
{
    for (int i = 0; i < 2; i++) {
        bool has_ipv6 = setup("::", i == 0 ? "127.0.0.9" : "::1");

        if (has_ipv6)
            ask();
        teardown();
        if (!has_ipv6)
            cr_skip_test("this machine has no IPv6");
    }
}

Test(udp, packets_without_the_cookie_take_no_room_in_the_buffer)
{
    cr_assert(setup("127.0.0.1", "127.0.0.1"));
    for (size_t i = 0; i < 10000; i++)
        udp_send(t.caller, i % 2 ? "x2345678" : "1234567x", i % 9);
    while (t.answers == 0) {
        udp_send(t.caller, good, sizeof good);
        uv_run(&t.loop, UV_RUN_NOWAIT);
    }
    teardown();
}

Test(udp, one_loop_iteration_reads_a_limited_number)
{
    cr_assert(setup("127.0.0.1", "127.0.0.1"));
    for (int i = 0; i < 2 * UDP_READS_PER_ITERATION; i++)
        udp_send(t.caller, good, sizeof good);
    while (t.requests == 0)
        uv_run(&t.loop, UV_RUN_ONCE);
    cr_assert_leq(t.requests, UDP_READS_PER_ITERATION);
    teardown();
}

Test(udp, a_port_is_not_shared)
{
    struct udp *second;

    cr_assert(setup("127.0.0.1", "127.0.0.1"));
    cr_assert_eq(try_listen(&second), ERROR_ADDRESS_IN_USE);
    teardown();
}

Test(udp, a_caller_still_receives_after_the_port_was_closed)
{
    cr_assert(setup("127.0.0.8", "127.0.0.8"));
    udp_close(t.listener);
    udp_send(t.caller, good, sizeof good);
    uv_run(&t.loop, UV_RUN_NOWAIT);
    while (try_listen(&t.listener) != 0)
        uv_run(&t.loop, UV_RUN_NOWAIT); /* Another test may have the port for a moment. */
    while (t.answers == 0) {
        udp_send(t.caller, good, sizeof good);
        uv_run(&t.loop, UV_RUN_NOWAIT);
    }
    teardown();
}

static void set_only_address(const char *host)
{
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {inet_addr(host)}};
    struct ifreq request = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    int fd = socket(AF_INET, SOCK_DGRAM, 0);

    cr_assert_eq(ioctl(fd, SIOCSIFFLAGS, &request), 0);
    memcpy(&request.ifr_addr, &address, sizeof address);
    cr_assert_eq(ioctl(fd, SIOCSIFADDR, &request), 0);
    close(fd);
}

Test(udp, a_sender_learns_that_its_source_address_is_gone)
{
    if (unshare(CLONE_NEWNET) != 0)
        cr_skip_test("a network namespace needs root");
    set_only_address("192.0.2.80");
    cr_assert(setup("0.0.0.0", "192.0.2.80"));
    cr_assert(udp_send(t.caller, good, sizeof good));
    set_only_address("198.51.100.1");
    cr_assert_not(udp_send(t.caller, good, sizeof good));
    teardown();
}
