/* The callers that a node has served. */
#include <criterion/criterion.h>

#include "node/calls/server/recent_callers.h"

static void call(struct recent_callers *s, struct author who, uint64_t now_ms)
{
    recent_callers_record(s, &who, &(struct recent_callers_hint){0}, now_ms);
}

static struct author local_user(uint32_t uid)
{
    return (struct author){.kind = AUTHOR_UNIX, .uid = uid};
}

Test(recent_callers, the_connections_of_one_host_are_one_caller)
{
    struct recent_callers s = {0};

    call(&s, (struct author){.kind = AUTHOR_PLAIN, .address = "10.0.0.1:4000"}, 1);
    call(&s, (struct author){.kind = AUTHOR_PLAIN, .address = "10.0.0.11:4000"}, 2);
    call(&s, (struct author){.kind = AUTHOR_PLAIN, .address = "10.0.0.1:4001"}, 3);
    call(&s, (struct author){.kind = AUTHOR_KEY, .address = "10.0.0.1:4002", .key = {{1}}}, 4);
    cr_assert_eq(s.count, 3);
    cr_expect_str_eq(s.all[0]->who.address, "10.0.0.1");
    cr_expect_eq(s.all[0]->calls, 2);
    cr_expect_eq(s.all[0]->last_ms, 3);
    recent_callers_release(&s);
}

Test(recent_callers, a_full_table_forgets_the_oldest_caller_and_says_so)
{
    struct author first = local_user(1);
    struct recent_callers_hint hint = {0};
    struct recent_callers s = {0};

    recent_callers_record(&s, &first, &hint, 100);
    for (uint32_t uid = 2; uid <= SIGHTINGS_MAX; uid++)
        call(&s, local_user(uid), 200 + uid);
    cr_expect_eq(s.complete_ms, 0);
    call(&s, local_user(5000), 9000);
    cr_expect_eq(s.count, SIGHTINGS_MAX);
    cr_expect_eq(s.complete_ms, 100);

    /* The first caller's connection is still open. Its call must not count for the successor. */
    recent_callers_record(&s, &first, &hint, 9001);
    cr_expect_eq(s.all[0]->who.uid, 5000);
    cr_expect_eq(s.all[0]->calls, 1);
    cr_expect_eq(s.all[1]->who.uid, 1);
    recent_callers_release(&s);
}
