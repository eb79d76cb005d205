/* Nodes whose log is behind. The scenarios log-behind-*.txt have the rules. */
#include "tests/unit/groupmgr/world.h"

/* A firewall stalls a log, too. */
Test(behind, the_disk_is_not_blamed)
{
    struct phrase phrase;

    check_text(cause_text(CAUSE_LOG_BEHIND, "A", &phrase), "the node's Raft log is stalled");
    check_text(placement_rule_text(PLACEMENT_LOG_BEHIND, "A", &phrase), "has a stalled Raft log");
}

Test(behind, a_direct_renewal_tells_of_the_log_and_grants_nothing)
{
    struct world w;

    world_setup_online(&w, "A B; db: app");
    const struct node *a = world_node(&w, "A");
    struct renewal r = {a->id, a->incarnation, 1, RENEWAL_BEHIND};
    struct command pulse = {.kind = COMMAND_PULSE, .pulse.heard = {&r, 1}};

    world_apply(&w, &pulse);
    cr_assert_eq(world_node(&w, "A")->log, LOG_BEHIND);
    cr_assert_eq(world_node(&w, "A")->renewed_seq, 0);
    check_code(world_do(&w, "move db to B"), ERROR_IO_PENDING);
    r.seq++;
    world_apply(&w, &pulse);
    cr_assert_eq(world_node(&w, "A")->log, LOG_REFUSED);
    world_teardown(&w);
}
