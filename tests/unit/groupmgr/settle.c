/* What clients and owners see of a resource during an operation. */
#include "tests/unit/groupmgr/world.h"

Test(advance, waiting_resource_is_seen_pending_before_its_turn)
{
    struct world w;

    world_setup(&w, "A; db: disk app>disk");
    world_do(&w, "online db");
    cr_assert_eq(resource_visible_state(world_resource(&w, "app")), RESOURCE_ONLINE_PENDING);
    world_run(&w);
    cr_assert_eq(resource_visible_state(world_resource(&w, "app")), RESOURCE_ONLINE);
    world_do(&w, "offline db");
    cr_assert_eq(world_resource(&w, "disk")->state, RESOURCE_ONLINE);
    cr_assert_eq(resource_visible_state(world_resource(&w, "disk")), RESOURCE_OFFLINE_PENDING);
    world_run(&w);
    cr_assert_eq(resource_visible_state(world_resource(&w, "disk")), RESOURCE_OFFLINE);
    world_teardown(&w);
}

Test(advance, each_life_has_its_own_operation)
{
    struct world w;
    uint64_t first;

    world_setup(&w, "A; db: app");
    world_do(&w, "online db");
    first = world_resource(&w, "app")->operation;
    cr_assert_eq(first, cluster_index(w.cluster));
    world_run(&w);
    cr_assert_eq(world_resource(&w, "app")->operation, first, "Online goes on with the life");
    world_do(&w, "offline db");
    cr_assert_gt(world_resource(&w, "app")->operation, first);
    cr_assert_eq(world_group(&w, "db")->operation.id, cluster_index(w.cluster));
    world_teardown(&w);
}
