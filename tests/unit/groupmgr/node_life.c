/* Nodes that may not come up or go down. The scenarios node-*.txt have the rules. */
#include <stdio.h>

#include "tests/unit/groupmgr/world.h"

Test(node, death_of_another_life_or_for_no_reason_is_refused)
{
    struct world w;
    struct command down = {
        .kind = COMMAND_NODE_DOWN,
        .node_down = {.node = 1, .incarnation = 1, .cause = CAUSE_NODE_LEASE_EXPIRED}};

    world_setup(&w, "A B");
    check_code(world_apply(&w, &down), ERROR_INVALID_STATE);
    down.node_down.node = 9;
    check_code(world_apply(&w, &down), ERROR_CLUSTER_NODE_NOT_FOUND);
    down =
        (struct command){.kind = COMMAND_NODE_DOWN,
                         .node_down = {.node = 1, .incarnation = world_node(&w, "A")->incarnation}};
    check_code(world_apply(&w, &down), ERROR_INVALID_PARAMETER);
    world_teardown(&w);
}

Test(node, data_dir_is_guarded)
{
    struct world w;
    struct command up = {.kind = COMMAND_NODE_UP,
                         .name = "A",
                         .node_up = {.levels.max = LEVEL_MAX, .node = 1, .disk = "emptied"}};

    world_setup(&w, "A B");
    check_code(world_apply(&w, &up), ERROR_CLUSTER_INSTANCE_ID_MISMATCH);
    up = (struct command){.kind = COMMAND_NODE_UP,
                          .name = "b",
                          .node_up = {.levels.max = LEVEL_MAX, .node = 3, .disk = "d"}};
    check_code(world_apply(&w, &up), ERROR_CLUSTER_NODE_EXISTS);
    up.name = "";
    check_code(world_apply(&w, &up), ERROR_INVALID_NAME);
    up.name = "C";
    up.node_up.node = 0;
    check_code(world_apply(&w, &up), ERROR_INVALID_PARAMETER);
    cr_assert_eq(world_node(&w, "A")->state, NODE_UP);
    world_teardown(&w);
}

Test(node, cluster_has_room_for_its_maximum)
{
    struct world w;
    struct command up = {.kind = COMMAND_NODE_UP,
                         .node_up = {.levels.max = LEVEL_MAX, .disk = "d"}};
    char name[16];

    world_setup(&w, "");
    up.name = name;
    for (up.node_up.node = 1; up.node_up.node <= NODES_MAX; up.node_up.node++) {
        snprintf(name, sizeof name, "n%u", up.node_up.node);
        check_code(world_apply(&w, &up), 0);
    }
    snprintf(name, sizeof name, "n%u", up.node_up.node);
    check_code(world_apply(&w, &up), ERROR_CLUSTER_TOO_MANY_NODES);
    world_teardown(&w);
}
