#include "node/checks/observations.h"

#include <criterion/criterion.h>

static const char *fault(const char *own, const char *owners)
{
    static struct arena a;

    arena_release(&a);
    const char *text = observations_find_fault(own, owners, &a);
    return text != NULL ? text : "";
}

Test(observations, a_fault_counts_only_if_the_owner_has_seen_another_value)
{
    const char *own = "seen=a 0 \nseen=b 1 read-only\nseen=c 1501 another UID\n";

    cr_expect_str_eq(fault(own, own), "");
    cr_expect_str_eq(fault(own, ""), "");
    cr_expect_str_eq(fault(own, "seen=a 1 expired\n"), "");
    cr_expect_str_eq(fault(own, "seen=b 0 \n"), "read-only");
    cr_expect_str_eq(fault(own, "seen=b 1 read-only\nseen=c 1500 another UID\n"), "another UID");
}

Test(observations, a_line_that_was_cut_off_does_not_count)
{
    cr_expect_str_eq(fault("seen=c 1501 another UID\n", "seen=c 15"), "");
    cr_expect(observations_suggest_fault("seen=a 0 \nseen=b 1 read-only\n"));
    cr_expect_not(observations_suggest_fault("seen=a 0 \nseen=b 1 read-"));
}
