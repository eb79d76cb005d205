/* A node comes back with an empty directory, under its name and a new id. */
#include "tests/unit/groupmgr/world.h"

static void replace_b(struct world *w)
{
    struct command vacate = {
        .kind = COMMAND_NODE_EVICT, .name = "B", .evict.flags = NODE_EVICT_REPLACE};
    struct command join = {
        .kind = COMMAND_NODE_JOIN,
        .name = "B",
        .join = {.address = "b:7400", .disk = "new-disk", .levels = {LEVEL_MIN, LEVEL_MAX}}};

    check_code(world_apply(w, &vacate), 0);
    check_code(world_apply(w, &join), 0);
}

Test(replace, the_losses_of_the_old_node_do_not_count_towards_quarantine)
{
    struct world w;

    world_setup(&w, "A B C");
    world_do(&w, "down B");
    world_do(&w, "up B");
    world_do(&w, "down B");
    cr_assert_eq(node_departures_left(w.cluster, world_node(&w, "B")), 1);
    replace_b(&w);
    cr_assert_eq(node_departures_left(w.cluster, world_node(&w, "B")), 3);
    world_teardown(&w);
}

Test(replace, the_quarantine_of_the_old_node_ends)
{
    struct world w;

    world_setup(&w, "A B C");
    for (unsigned i = 0; i < 3; i++) {
        world_do(&w, "down B");
        world_do(&w, "up B");
    }
    world_do(&w, "stopped B");
    cr_assert_neq(world_node(&w, "B")->quarantined_until_ms, 0);
    replace_b(&w);
    cr_assert_eq(world_node(&w, "B")->quarantined_until_ms, 0);
    world_teardown(&w);
}
