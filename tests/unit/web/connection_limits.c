#include "clients/web/http/connection_limits.h"

#include <criterion/criterion.h>
#include <sys/socket.h>
#include <unistd.h>

enum { CALLERS_MAX = CONNECTION_SLOTS_MAX + 2 };

static struct connection_slots *seats;
static struct caller {
    struct connection_slot *seat;
    int fds[2];
} callers[CALLERS_MAX];
static unsigned count;

static void setup(void)
{
    seats = connection_slots_new();
}

static void teardown(void)
{
    for (unsigned i = 0; i < count; i++) {
        connection_slot_release(callers[i].seat);
        close(callers[i].fds[0]);
        close(callers[i].fds[1]);
    }
    connection_slots_free(seats);
}

TestSuite(connection_limits, .init = setup, .fini = teardown);

static struct connection_slot *comes(const char *peer)
{
    struct caller *c = &callers[count++];

    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, c->fds), 0);
    return c->seat = connection_slot_take(seats, c->fds[0], peer);
}

static unsigned gone(void)
{
    unsigned n = 0;

    for (unsigned i = 0; i < count; i++)
        n += connection_slot_is_closed(callers[i].seat);
    return n;
}

Test(connection_limits, the_oldest_that_waits_of_the_address_with_most_makes_room)
{
    comes("visitor");
    cr_assert(connection_slot_set_state(comes("stranger"), CONNECTION_SLOT_WORKING));
    struct connection_slot *oldest = comes("stranger");
    while (count < CONNECTION_SLOTS_MAX)
        comes("stranger");
    cr_assert_eq(gone(), 0);

    comes("visitor");
    cr_assert(connection_slot_is_closed(oldest));
    cr_assert_eq(gone(), 1);
    cr_assert_not(connection_slot_set_state(oldest, CONNECTION_SLOT_WORKING));
}

Test(connection_limits, those_who_wait_for_the_cluster_leave_handlers_and_memory_to_the_others)
{
    struct connection_slot *laden = comes("laden");

    connection_slot_set_body_bytes(laden, SMALL_BODY_BYTES + 1);
    cr_assert_not(connection_slot_set_state(laden, CONNECTION_SLOT_AWAITING));
    for (unsigned i = 0; i < WAITERS_MAX; i++)
        cr_assert(connection_slot_set_state(comes(i < WAITERS_PER_PEER_MAX ? "one" : "other"),
                                            CONNECTION_SLOT_AWAITING));
    cr_assert_not(connection_slot_set_state(comes("third"), CONNECTION_SLOT_AWAITING));
    for (unsigned i = 0; i < WORKING_PER_PEER_MAX; i++)
        cr_assert(connection_slot_set_state(comes("one"), CONNECTION_SLOT_WORKING));
}

Test(connection_limits, one_address_leaves_handlers_to_the_others)
{
    for (unsigned i = 0; i < WORKING_PER_PEER_MAX; i++)
        cr_assert(connection_slot_set_state(comes("stranger"), CONNECTION_SLOT_WORKING));
    cr_assert_not(connection_slot_set_state(comes("stranger"), CONNECTION_SLOT_WORKING));
    for (unsigned i = WORKING_PER_PEER_MAX; i < WORKING_MAX; i++)
        cr_assert(connection_slot_set_state(comes("visitor"), CONNECTION_SLOT_WORKING));

    struct connection_slot *late = comes("another");
    cr_assert_not(connection_slot_set_state(late, CONNECTION_SLOT_WORKING));
    cr_assert(connection_slot_set_state(callers[0].seat, CONNECTION_SLOT_SENDING));
    cr_assert(connection_slot_set_state(late, CONNECTION_SLOT_WORKING));
}

Test(connection_limits, a_slow_reader_of_a_large_answer_makes_room_for_the_next)
{
    comes("stranger");
    struct connection_slot *slow = comes("stranger"), *next = comes("visitor");

    cr_assert(connection_slot_set_state(slow, CONNECTION_SLOT_SENDING));
    connection_slot_set_body_bytes(slow, HELD_BYTES_MAX - 1);
    connection_slot_set_body_bytes(next, 1);
    cr_assert_eq(gone(), 0);
    connection_slot_set_body_bytes(next, 2);
    cr_assert(connection_slot_is_closed(slow));
    cr_assert_eq(gone(), 1);
}

Test(connection_limits, large_bodies_that_wait_for_a_handler_are_bounded_too)
{
    struct connection_slot *first = comes("stranger"), *large = comes("stranger");

    connection_slot_set_body_bytes(first, HELD_BYTES_MAX);
    cr_assert(connection_slot_set_state(first, CONNECTION_SLOT_WORKING));
    connection_slot_set_body_bytes(large, SMALL_BODY_BYTES + 1);
    cr_assert_not(connection_slot_set_state(large, CONNECTION_SLOT_WORKING));

    struct connection_slot *small = comes("visitor");
    connection_slot_set_body_bytes(small, SMALL_BODY_BYTES);
    cr_assert(connection_slot_set_state(small, CONNECTION_SLOT_WORKING));
}
