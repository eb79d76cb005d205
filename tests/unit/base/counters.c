#include "base/counters.h"

#include <criterion/criterion.h>

Test(counters, keys_beyond_the_room_count_together_and_the_others_go_on)
{
    struct counters t = {0};

    for (uint32_t key = 0; key < COUNTERS_KEYS_MAX + 2; key++)
        counters_add(&t, key);
    counters_add(&t, COUNTERS_KEYS_MAX - 1);
    cr_assert_eq(t.used, COUNTERS_KEYS_MAX);
    cr_assert_eq(t.others, 2);
    cr_assert_eq(t.counts[COUNTERS_KEYS_MAX - 1], 2);
}
