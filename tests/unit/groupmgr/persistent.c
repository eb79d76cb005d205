/* The wanted state, set by itself. tests/scenarios/persistent-*.txt tell what follows from it. */
#include "tests/unit/groupmgr/world.h"

Test(persistent, group_setting_replaces_those_of_its_resources)
{
    struct world w;

    world_setup_online(&w, "A B; db: disk app");
    check_code(world_do(&w, "want app 0"), 0);
    cr_assert_eq(world_resource(&w, "app")->persistent, 0);
    check_text(cluster_change(w.cluster, 0)->text, "PersistentState");
    check_code(world_do(&w, "want db 1"), 0);
    cr_assert_eq(world_resource(&w, "app")->persistent, -1);
    check_text(world_states(&w, "db"), "Online: disk Online, app Online");
    world_teardown(&w);
}

Test(persistent, is_refused_during_an_operation)
{
    struct world w;

    world_setup(&w, "A; db: app");
    world_do(&w, "online db");
    check_code(world_do(&w, "want app 0"), ERROR_INVALID_STATE);
    check_text(w.reply.detail, "db: online under way");
    world_teardown(&w);
}

Test(persistent, is_refused_while_a_restart_is_planned)
{
    struct world w;

    world_setup_online(&w, "A B; db: app");
    world_do(&w, "report app failed");
    check_code(world_do(&w, "want db 0"), ERROR_INVALID_STATE);
    cr_assert(world_group(&w, "db")->persistent_online);
    world_teardown(&w);
}

Test(persistent, needs_its_level)
{
    struct world w;

    world_setup_at_level(&w, PERSISTENT_LEVEL - 1, "A; db: app");
    check_code(world_do(&w, "want db 1"), ERROR_CLUSTER_INCOMPATIBLE_VERSIONS);
    check_code(world_do(&w, "want app 1"), ERROR_CLUSTER_INCOMPATIBLE_VERSIONS);
    world_teardown(&w);
}
