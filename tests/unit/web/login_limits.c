/* The times and the sizes of what clients/web/login/ keeps in memory. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "clients/web/login/sessions.h"
#include "clients/web/login/throttle.h"

static void use_up(struct throttle *t, const char *peer, uint64_t now_ms)
{
    for (unsigned i = 0; i < THROTTLE_TRIES; i++)
        cr_assert_eq(throttle_count_attempt(t, peer, now_ms), 0);
}

Test(throttle, an_address_waits_for_the_end_of_its_minute)
{
    struct throttle *t = throttle_new();

    use_up(t, "10.0.0.1", 1000);
    cr_assert_eq(throttle_count_attempt(t, "10.0.0.1", 1000), 60);
    cr_assert_eq(throttle_count_attempt(t, "10.0.0.2", 1000), 0);
    cr_assert_eq(throttle_count_attempt(t, "10.0.0.1", 1000 + THROTTLE_MS - 1), 1);
    use_up(t, "10.0.0.1", 1000 + THROTTLE_MS);
    throttle_free(t);
}

Test(throttle, one_ipv6_network_is_one_address)
{
    struct throttle *t = throttle_new();

    use_up(t, "2001:db8::1", 0);
    cr_assert_neq(throttle_count_attempt(t, "2001:db8::2:7", 0), 0);
    cr_assert_eq(throttle_count_attempt(t, "2001:db8:0:1::1", 0), 0);
    throttle_free(t);
}

Test(throttle, a_full_table_forgets_the_first_address)
{
    struct throttle *t = throttle_new();
    char peer[32];

    use_up(t, "10.0.0.1", 0);
    for (unsigned i = 1; i < THROTTLE_ADDRESSES_MAX; i++) {
        snprintf(peer, sizeof peer, "10.1.%u.%u", i / 256, i % 256);
        throttle_count_attempt(t, peer, 1);
    }
    cr_assert_neq(throttle_count_attempt(t, "10.0.0.1", 1), 0);
    use_up(t, "10.2.0.1", 1);
    cr_assert_eq(throttle_count_attempt(t, "10.0.0.1", 1), 0);
    throttle_free(t);
}

static struct key_id id_of(unsigned number)
{
    return (struct key_id){{1, (uint8_t)(number >> 8), (uint8_t)number}};
}

static void add(struct sessions *s, unsigned number, uint32_t uid)
{
    sessions_add(s, &(struct session){.id = id_of(number), .account.uid = uid});
}

static bool has(struct sessions *s, unsigned number, uint64_t now_ms)
{
    struct key_id id = id_of(number);
    struct session found;

    return sessions_get(s, &id, now_ms, &found);
}

Test(sessions, a_session_ends_after_twelve_hours_and_no_update_brings_it_back)
{
    struct sessions *s = sessions_new();

    add(s, 1, 7);
    cr_assert(has(s, 1, 12 * UINT64_C(3600000) - 1));
    cr_assert_not(has(s, 1, 12 * UINT64_C(3600000)));
    sessions_update(s, &(struct session){.id = id_of(1)});
    cr_assert_not(has(s, 1, 0));
    sessions_free(s);
}

Test(sessions, a_visitor_crowds_out_only_its_own_sessions_until_the_table_is_full)
{
    struct sessions *s = sessions_new();
    unsigned number = 0;

    add(s, number++, 7);
    while (number <= SESSIONS_PER_USER_MAX + 1)
        add(s, number++, 8);
    cr_assert(has(s, 0, 0) && !has(s, 1, 0) && has(s, 2, 0));
    for (; number <= SESSIONS_MAX; number++)
        add(s, number, number);
    cr_assert(has(s, 0, 0));
    add(s, number, number);
    cr_assert(!has(s, 0, 0) && has(s, 2, 0));
    sessions_free(s);
}
