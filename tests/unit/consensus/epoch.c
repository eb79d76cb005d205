/* How nodes of two epochs refuse each other. */
#include "consensus/storage/epoch.h"

#include <criterion/criterion.h>
#include <string.h>

#include "base/error.h"

/* Each of the two nodes logs what it says itself and what it is told. */
Test(epoch, the_reason_is_true_in_the_logs_of_both_nodes)
{
    const char *by_newer, *by_older;

    cr_assert_eq(epoch_refusal(1, 2, &by_newer), ERROR_CLUSTER_NODE_NOT_MEMBER);
    cr_assert_eq(epoch_refusal(2, 1, &by_older), ERROR_ACCESS_DENIED);
    cr_assert_str_eq(by_newer, by_older);
    cr_assert_null(strstr(by_newer, "this node"));
}
