/* How long the link of an address may be away. */
#include "resources/types/address/outage.h"

#include <criterion/criterion.h>

Test(outage, is_forgotten_once_the_link_has_worked_for_as_long)
{
    struct outage o = {0};

    cr_assert_eq(outage_track_link_state(&o, true, 100, 10), 10);
    cr_assert_eq(outage_track_link_state(&o, false, 109, 10), 1);
    cr_assert_eq(outage_track_link_state(&o, true, 118, 10), 10);
    cr_assert_eq(outage_track_link_state(&o, true, 500, 10), 0);
}

Test(outage, goes_on_if_the_link_returns_only_for_a_moment)
{
    struct outage o = {0};

    outage_track_link_state(&o, true, 100, 10);
    outage_track_link_state(&o, false, 108, 10);
    cr_assert_eq(outage_track_link_state(&o, true, 109, 10), 3);
}
