/* The leader's verdict on a node that renews directly. */
#include <criterion/criterion.h>

#include "node/quorum/lease/lag_tracker.h"

struct heard_node {
    struct node node;
    struct lag_tracker lag_tracker;
    uint64_t now_ms;
    bool owes;
};

/* The node renews for `ms` at `position`, while the leader is at 100. */
static void renew(struct heard_node *t, unsigned ms, uint64_t position, uint32_t flags)
{
    t->node.incarnation = 1;
    t->node.life.lease_ms = 2000;
    for (unsigned i = 0; i < ms / 250; i++) {
        t->now_ms += 250;
        update_log_lag_on_renewal(&t->lag_tracker, &t->node,
                                  &(struct renewal){1, 1, t->now_ms, flags},
                                  (struct node_progress){position, t->owes}, 100, t->now_ms);
    }
}

Test(lag_tracker, a_node_that_applies_nothing_for_a_lease_is_behind)
{
    struct heard_node t = {0};

    renew(&t, 2000, 99, 0);
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 5), 0);
    cr_expect(!node_keeps_up_with_log(&t.lag_tracker, &t.node, t.now_ms));
    renew(&t, 500, 99, 0);
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 5), RENEWAL_BEHIND);
    t.node.log = LOG_BEHIND;
    lag_reset(&t.lag_tracker);
    renew(&t, 500, 99, 0);
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 5), RENEWAL_BEHIND,
                 "under a new leader");
    renew(&t, 250, 100, 0);
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 5), 0);
}

Test(lag_tracker, a_disk_that_is_as_slow_as_the_others_is_not_behind)
{
    struct heard_node t = {0};

    renew(&t, 6000, 99, RENEWAL_BEHIND);
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 3000), 0);
    renew(&t, 6000, 99, RENEWAL_BEHIND);
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 3000), RENEWAL_BEHIND);
}

Test(lag_tracker, a_node_that_owes_must_show_its_position_over_the_connection)
{
    struct heard_node t = {.owes = true};

    for (unsigned i = 0; i < 20; i++) {
        renew(&t, 250, 100, 0);
        lag_record_node_position(&t.lag_tracker, 100, 100);
    }
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 5), 0);
    renew(&t, 2500, 100, 0);
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 5), RENEWAL_BEHIND,
                 "only datagrams pass");
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 3000), 0, "all disks are slow");
    lag_record_node_position(&t.lag_tracker, 99, 100);
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 5), RENEWAL_BEHIND,
                 "its disk is broken");
}

Test(lag_tracker, silence_is_not_lag)
{
    struct heard_node t = {0};

    renew(&t, 250, 99, 0);
    t.now_ms += 10000;
    renew(&t, 500, 99, 0);
    cr_expect_eq(lag_compute_renewal_flags(&t.lag_tracker, &t.node, 5), 0);
}

Test(lag_tracker, silence_and_news_of_the_disk_keep_the_log_awake)
{
    struct heard_node t = {0};

    renew(&t, 500, 100, 0);
    cr_expect(node_keeps_up_with_log(&t.lag_tracker, &t.node, t.now_ms));
    cr_expect(!node_keeps_up_with_log(&t.lag_tracker, &t.node, t.now_ms + 1000));
    renew(&t, 250, 100, RENEWAL_LOW);
    cr_expect(!node_keeps_up_with_log(&t.lag_tracker, &t.node, t.now_ms));
    t.node.disk_low = true;
    cr_expect(node_keeps_up_with_log(&t.lag_tracker, &t.node, t.now_ms));
}
