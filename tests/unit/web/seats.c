#include "clients/web/http/connection_limits.h"

#include <criterion/criterion.h>
#include <sys/socket.h>
#include <unistd.h>

enum { CALLERS_MAX = SEATS_MAX + 2 };

static struct seats *seats;
static struct caller {
    struct seat *seat;
    int fds[2];
} callers[CALLERS_MAX];
static unsigned count;

static void setup(void)
{
    seats = seats_new();
}

static void teardown(void)
{
    for (unsigned i = 0; i < count; i++) {
        seat_leave(callers[i].seat);
        close(callers[i].fds[0]);
        close(callers[i].fds[1]);
    }
    seats_free(seats);
}

TestSuite(seats, .init = setup, .fini = teardown);

static struct seat *comes(const char *peer)
{
    struct caller *c = &callers[count++];

    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, c->fds), 0);
    return c->seat = seat_take(seats, c->fds[0], peer);
}

static unsigned gone(void)
{
    unsigned n = 0;

    for (unsigned i = 0; i < count; i++)
        n += seat_is_gone(callers[i].seat);
    return n;
}

Test(seats, the_oldest_that_waits_of_the_address_with_most_makes_room)
{
    comes("visitor");
    cr_assert(seat_enter(comes("stranger"), SEAT_WORKING));
    struct seat *oldest = comes("stranger");
    while (count < SEATS_MAX)
        comes("stranger");
    cr_assert_eq(gone(), 0);

    comes("visitor");
    cr_assert(seat_is_gone(oldest));
    cr_assert_eq(gone(), 1);
    cr_assert_not(seat_enter(oldest, SEAT_WORKING));
}

Test(seats, those_who_wait_for_the_cluster_leave_handlers_and_memory_to_the_others)
{
    struct seat *laden = comes("laden");

    seat_hold(laden, SMALL_BODY_BYTES + 1);
    cr_assert_not(seat_enter(laden, SEAT_AWAITING));
    for (unsigned i = 0; i < WAITERS_MAX; i++)
        cr_assert(seat_enter(comes(i < WAITERS_PER_PEER_MAX ? "one" : "other"), SEAT_AWAITING));
    cr_assert_not(seat_enter(comes("third"), SEAT_AWAITING));
    for (unsigned i = 0; i < WORKING_PER_PEER_MAX; i++)
        cr_assert(seat_enter(comes("one"), SEAT_WORKING));
}

Test(seats, one_address_leaves_handlers_to_the_others)
{
    for (unsigned i = 0; i < WORKING_PER_PEER_MAX; i++)
        cr_assert(seat_enter(comes("stranger"), SEAT_WORKING));
    cr_assert_not(seat_enter(comes("stranger"), SEAT_WORKING));
    for (unsigned i = WORKING_PER_PEER_MAX; i < WORKING_MAX; i++)
        cr_assert(seat_enter(comes("visitor"), SEAT_WORKING));

    struct seat *late = comes("another");
    cr_assert_not(seat_enter(late, SEAT_WORKING));
    cr_assert(seat_enter(callers[0].seat, SEAT_SENDING));
    cr_assert(seat_enter(late, SEAT_WORKING));
}

Test(seats, a_slow_reader_of_a_large_answer_makes_room_for_the_next)
{
    comes("stranger");
    struct seat *slow = comes("stranger"), *next = comes("visitor");

    cr_assert(seat_enter(slow, SEAT_SENDING));
    seat_hold(slow, HELD_BYTES_MAX - 1);
    seat_hold(next, 1);
    cr_assert_eq(gone(), 0);
    seat_hold(next, 2);
    cr_assert(seat_is_gone(slow));
    cr_assert_eq(gone(), 1);
}

Test(seats, large_bodies_that_wait_for_a_handler_are_bounded_too)
{
    struct seat *first = comes("stranger"), *large = comes("stranger");

    seat_hold(first, HELD_BYTES_MAX);
    cr_assert(seat_enter(first, SEAT_WORKING));
    seat_hold(large, SMALL_BODY_BYTES + 1);
    cr_assert_not(seat_enter(large, SEAT_WORKING));

    struct seat *small = comes("visitor");
    seat_hold(small, SMALL_BODY_BYTES);
    cr_assert(seat_enter(small, SEAT_WORKING));
}
