/* How the single results of a tracked check become the result that a node reports. */
#include "node/services/tracking/damping.h"

#include <criterion/criterion.h>

static const struct track_settings settings = {.failures = 3, .passes = 2};
static struct damping_situation situation = {.settings = &settings, .now_ms = 1000};
static struct damping damping;

/* Repeat `result` once a second. Returns how many checks it took until it was reported. */
static unsigned checks_until_reported(enum track_result result)
{
    unsigned count = 1;

    for (; situation.now_ms += 1000, !damping_add(&damping, result, &situation); count++)
        cr_assert_lt(count, 1000);
    return count;
}

Test(damping, the_owner_needs_several_failures_and_another_node_one)
{
    situation.runs_here = true;
    cr_assert_eq(checks_until_reported(TRACK_PASSES), 1);
    cr_assert_eq(checks_until_reported(TRACK_FAILS), 3);
    cr_assert_eq(checks_until_reported(TRACK_PASSES), 2);
    situation.runs_here = false;
    cr_assert_eq(checks_until_reported(TRACK_FAILS), 1);
}

Test(damping, failures_that_are_not_in_a_row_change_nothing)
{
    situation.runs_here = true;
    checks_until_reported(TRACK_PASSES);
    for (unsigned i = 0; i < 30; i++)
        cr_assert_not(damping_add(&damping, i % 3 == 0 ? TRACK_PASSES : TRACK_FAILS, &situation));
}

Test(damping, a_flapping_node_waits_longer_each_time_unless_no_other_passes)
{
    static const unsigned expected[] = {2, 6, 11, 21, 41, 81, 81};

    situation.another_node_passes = true;
    checks_until_reported(TRACK_PASSES);
    for (size_t i = 0; i < sizeof expected / sizeof expected[0]; i++) {
        checks_until_reported(TRACK_FAILS);
        cr_assert_eq(checks_until_reported(TRACK_PASSES), expected[i]);
    }
    checks_until_reported(TRACK_FAILS);
    situation.another_node_passes = false;
    cr_assert_eq(checks_until_reported(TRACK_PASSES), 2);
    situation.another_node_passes = true;
    situation.now_ms += DAMPING_STABLE_MS;
    checks_until_reported(TRACK_FAILS);
    cr_assert_eq(checks_until_reported(TRACK_PASSES), 2);
}
