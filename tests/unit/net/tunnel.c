#include "net/tunnel/tunnel.h"

#include <criterion/criterion.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"

enum { LIMIT_MS = 60000, MANY_BYTES = 3 << 20 };

/* One end of a tunnel, in its own thread. The test plays the program at `client`. */
struct end {
    struct tunnel *tunnel;
    uint8_t secret[TUNNEL_SECRET_BYTES];
    int local, client;
    bool is_authenticated;
    pthread_t thread;
};

static struct end ends[2];

static void *run_end(void *argument)
{
    struct end *e = argument;

    e->is_authenticated = tunnel_authenticate(e->tunnel, e->secret) == NULL;
    if (e->is_authenticated)
        tunnel_relay(e->tunnel, e->local);
    tunnel_free(e->tunnel);
    close(e->local);
    return NULL;
}

static void start_ends(uint8_t dialler_secret, uint8_t answerer_secret, uint64_t limit_ms)
{
    int wire[2], pair[2];

    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, wire), 0);
    for (enum tunnel_side side = TUNNEL_DIALS; side <= TUNNEL_ANSWERS; side++) {
        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
        ends[side] =
            (struct end){.tunnel = tunnel_new(wire[side], side, clock_boot_ms() + limit_ms),
                         .secret = {side == TUNNEL_DIALS ? dialler_secret : answerer_secret},
                         .local = pair[0],
                         .client = pair[1]};
        cr_assert_eq(pthread_create(&ends[side].thread, NULL, run_end, &ends[side]), 0);
    }
}

static void join_ends(void)
{
    pthread_join(ends[TUNNEL_DIALS].thread, NULL);
    pthread_join(ends[TUNNEL_ANSWERS].thread, NULL);
}

static void *send_many_bytes_and_close(void *data)
{
    (void)file_write_all(ends[TUNNEL_DIALS].client, data, MANY_BYTES);
    close(ends[TUNNEL_DIALS].client);
    return NULL;
}

Test(tunnel, it_carries_both_directions_and_delivers_all_that_precedes_a_close)
{
    static uint8_t sent[MANY_BYTES];
    struct bytes received = BYTES_INIT;
    pthread_t sender;
    char greeting[2];

    for (size_t i = 0; i < MANY_BYTES; i++)
        sent[i] = (uint8_t)(i % 251);
    start_ends(1, 1, LIMIT_MS);
    cr_assert_eq(write(ends[TUNNEL_ANSWERS].client, "hi", 2), 2);
    cr_assert_eq(recv(ends[TUNNEL_DIALS].client, greeting, 2, MSG_WAITALL), 2);
    cr_assert_arr_eq(greeting, "hi", 2);
    cr_assert_eq(pthread_create(&sender, NULL, send_many_bytes_and_close, sent), 0);
    cr_assert(file_load_fd(ends[TUNNEL_ANSWERS].client, 2 * (size_t)MANY_BYTES, &received));
    cr_assert_eq(received.len, MANY_BYTES);
    cr_assert_eq(memcmp(received.data, sent, MANY_BYTES), 0);
    pthread_join(sender, NULL);
    join_ends();
    bytes_release(&received);
}

Test(tunnel, neither_end_accepts_another_secret)
{
    start_ends(1, 2, LIMIT_MS);
    close(ends[TUNNEL_DIALS].client);
    join_ends();
    cr_assert_not(ends[TUNNEL_DIALS].is_authenticated);
    cr_assert_not(ends[TUNNEL_ANSWERS].is_authenticated);
}

Test(tunnel, it_ends_at_its_deadline_although_both_sockets_stay_open)
{
    char byte;

    start_ends(1, 1, 100);
    join_ends();
    cr_assert_eq(read(ends[TUNNEL_ANSWERS].client, &byte, 1), 0);
}

Test(tunnel, a_silent_end_is_reported_as_late)
{
    const uint8_t secret[TUNNEL_SECRET_BYTES] = {1};
    int wire[2];

    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, wire), 0);
    struct tunnel *t = tunnel_new(wire[0], TUNNEL_ANSWERS, clock_boot_ms() + 10);

    cr_assert_str_eq(tunnel_authenticate(t, secret), "the other end has not answered in time");
    tunnel_free(t);
    close(wire[1]);
}
