/* The names of new groups and resources. */
#include "tests/unit/groupmgr/world.h"

Test(group, names_are_checked)
{
    struct world w;
    struct command cmd = {.kind = COMMAND_GROUP_CREATE, .name = "  "};

    world_setup(&w, "A; g");
    check_code(world_apply(&w, &cmd), ERROR_INVALID_NAME);
    cmd.name = NULL;
    check_code(world_apply(&w, &cmd), ERROR_INVALID_NAME);
    cmd = (struct command){
        .kind = COMMAND_RESOURCE_CREATE, .name = "", .settings = {.group = "g", .type = "dummy"}};
    check_code(world_apply(&w, &cmd), ERROR_INVALID_NAME);
    cmd.name = "r";
    cmd.settings.type = "";
    check_code(world_apply(&w, &cmd), ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    world_teardown(&w);
}
