/* The refusals and the instructions of calls on groups and resources. */
#include <string.h>

#include "tests/unit/groupmgr/world.h"

#define PLOT "A B C; db: disk app>disk; idle: x; empty"

static const struct refusal {
    const char *before[4]; /* What leads to it. */
    const char *words;
    uint32_t code;
    const char *detail; /* Some of it; NULL: none asked for. */
} refusals[] = {
    {{"online db"}, "offline db", ERROR_INVALID_STATE, "db: online"},
    {{0}, "offline db flags 2", ERROR_INVALID_PARAMETER, "0x2"},
    {{0}, "offline db flags 0x80000000", ERROR_INVALID_PARAMETER, NULL},
    {{0}, "offline none", ERROR_GROUP_NOT_FOUND, "none"},
    {{0}, "offline none flags 2", ERROR_INVALID_PARAMETER, NULL},
    {{"online db", "run", "report app locked"},
     "offline db",
     ERROR_CLUSTER_RESOURCE_LOCKED_STATUS,
     "app"},
    {{"online db", "run", "offline db"}, "offline db flags 1", ERROR_INVALID_STATE, "offline"},
    {{"online db", "run", "offline db"}, "online db", ERROR_INVALID_STATE, "offline"},
    {{"online db", "run", "offline db"}, "move db", ERROR_INVALID_STATE, "offline"},
    {{"online db", "run", "offline db"}, "bring app", ERROR_INVALID_STATE, NULL},
    {{"online db", "run", "offline db"}, "stop app", ERROR_INVALID_STATE, NULL},
    {{"online db", "run", "offline db"}, "depend disk app", ERROR_CIRCULAR_DEPENDENCY, NULL},
    {{"online db", "run", "offline db"}, "undepend app disk", ERROR_INVALID_STATE, NULL},
    {{0}, "online none", ERROR_GROUP_NOT_FOUND, "none"},
    {{0}, "online db flags 0x10", ERROR_INVALID_PARAMETER, "0x10"},
    {{0}, "online db on Z", ERROR_CLUSTER_NODE_NOT_FOUND, "Z"},
    {{"down B"}, "online db on B", ERROR_HOST_NODE_NOT_AVAILABLE, "B"},
    {{"leaving B"}, "online db on B", ERROR_HOST_NODE_NOT_AVAILABLE, "B"},
    {{"bring disk", "run", "report disk locked"},
     "online db",
     ERROR_CLUSTER_RESOURCE_LOCKED_STATUS,
     "disk"},
    {{"down A", "down B", "down C"}, "online db", ERROR_HOST_NODE_NOT_AVAILABLE, NULL},
    {{0}, "move none", ERROR_GROUP_NOT_FOUND, "none"},
    {{0}, "move db flags 0x40", ERROR_INVALID_PARAMETER, NULL},
    {{0}, "move db flags 5", ERROR_INVALID_PARAMETER, NULL},
    {{0}, "move db to Z", ERROR_CLUSTER_NODE_NOT_FOUND, "Z"},
    {{"down B"}, "move db to B", ERROR_HOST_NODE_NOT_AVAILABLE, "B"},
    {{"leaving B"}, "move db to B", ERROR_HOST_NODE_NOT_AVAILABLE, "B"},
    {{"down B", "down C"}, "move db", ERROR_HOST_NODE_NOT_AVAILABLE, NULL},
    {{"online db"}, "move db", ERROR_INVALID_STATE, NULL},
    {{"online db", "run", "report app locked"},
     "move db",
     ERROR_CLUSTER_RESOURCE_LOCKED_STATUS,
     "app"},
    {{"forbid app B"}, "move db to B", ERROR_HOST_NODE_NOT_RESOURCE_OWNER, "B"},
    {{"forbid app B"}, "online db on B", ERROR_HOST_NODE_NOT_RESOURCE_OWNER, "B"},
    {{"forbid app B", "forbid app C"}, "move db", ERROR_HOST_NODE_NOT_AVAILABLE, "db"},
    {{"forbid app A", "forbid app B", "forbid app C"},
     "online db",
     ERROR_HOST_NODE_NOT_RESOURCE_OWNER,
     "no possible owner in common"},
    {{"online db"}, "move db to Z flags 4", ERROR_CLUSTER_NODE_NOT_FOUND, "Z"},
    {{"online db", "down B"}, "move db to B flags 4", ERROR_HOST_NODE_NOT_AVAILABLE, "B"},
    {{"online db", "move db flags 4"}, "move db flags 4", ERROR_CLUSTER_GROUP_MOVING, "db"},
    {{"online db", "run", "report app locked", "move db flags 4"},
     "move db",
     ERROR_CLUSTER_GROUP_MOVING,
     "db"},
    {{0}, "cancel none", ERROR_GROUP_NOT_FOUND, "none"},
    {{0}, "cancel none flags 1", ERROR_INVALID_PARAMETER, "0x1"},
    {{0}, "cancel db", ERROR_INVALID_STATE, "nothing"},
    {{"online db", "cancel db"}, "cancel db", ERROR_INVALID_STATE, "already"},
    {{0}, "restart none", ERROR_RESOURCE_NOT_FOUND, "none"},
    {{0}, "restart app", ERROR_RESOURCE_NOT_ONLINE, "Offline"},
    {{"online db"}, "restart disk", ERROR_INVALID_STATE, "db"},
    {{"online db", "run", "report app locked"},
     "restart disk",
     ERROR_CLUSTER_RESOURCE_LOCKED_STATUS,
     "app"},
    {{0}, "maintain app flags 2", ERROR_INVALID_PARAMETER, "0x2"},
    {{0}, "maintain none flags 1", ERROR_RESOURCE_NOT_FOUND, "none"},
    {{0}, "maintain app flags 1", ERROR_RESOURCE_NOT_ONLINE, "Offline"},
    {{0}, "regroup none to db", ERROR_RESOURCE_NOT_FOUND, "none"},
    {{0}, "regroup app to none", ERROR_GROUP_NOT_FOUND, "none"},
    {{0}, "regroup app to db", ERROR_ALREADY_EXISTS, "db"},
    {{"online db"}, "regroup x to db", ERROR_INVALID_STATE, "db"},
    {{"online db"}, "regroup app to idle", ERROR_INVALID_STATE, "db"},
    {{"online db", "run", "report app locked"},
     "regroup x to db",
     ERROR_CLUSTER_RESOURCE_LOCKED_STATUS,
     "app"},
    {{"online db", "run", "move idle to C"}, "regroup app to idle", ERROR_RESOURCE_ONLINE, "disk"},
    {{"forbid disk C", "move idle to C"},
     "regroup app to idle",
     ERROR_HOST_NODE_NOT_RESOURCE_OWNER,
     "disk"},
    {{0}, "allow none A", ERROR_RESOURCE_NOT_FOUND, "none"},
    {{0}, "allow app Z", ERROR_CLUSTER_NODE_NOT_FOUND, "Z"},
    {{0}, "allow app A", ERROR_OBJECT_ALREADY_EXISTS, "A"},
    {{"forbid app B"}, "allow app A", ERROR_OBJECT_ALREADY_EXISTS, "A"},
    {{0}, "forbid app Z", ERROR_CLUSTER_NODE_NOT_FOUND, "Z"},
    {{"forbid app B"}, "forbid app B", ERROR_CLUSTER_NODE_NOT_FOUND, "B"},
    {{"online db", "run"}, "forbid app A", ERROR_INVALID_STATE, "A"},
    {{0}, "group db", ERROR_OBJECT_ALREADY_EXISTS, "db"},
    {{0}, "group DB", ERROR_OBJECT_ALREADY_EXISTS, "DB"},
    {{"down A", "down B", "down C"}, "group new", ERROR_HOST_NODE_NOT_AVAILABLE, NULL},
    {{0}, "drop db", ERROR_DIR_NOT_EMPTY, "2 resources"},
    {{0}, "drop none", ERROR_GROUP_NOT_FOUND, NULL},
    {{0}, "set db NoSuch 1", ERROR_INVALID_PARAMETER, "NoSuch"},
    {{0}, "set db PersistentState 1", ERROR_INVALID_PARAMETER, "PersistentState"},
    {{0}, "set db FailoverPeriod 1194", ERROR_INVALID_PARAMETER, "FailoverPeriod"},
    {{0}, "set db Description 5", ERROR_INVALID_PARAMETER, "Description"},
    {{0}, "add app to db", ERROR_OBJECT_ALREADY_EXISTS, "app"},
    {{0}, "add new to none", ERROR_GROUP_NOT_FOUND, "none"},
    {{0}, "bring none", ERROR_RESOURCE_NOT_FOUND, "none"},
    {{0}, "bring app flags 0x10", ERROR_INVALID_PARAMETER, NULL},
    {{0}, "stop none", ERROR_RESOURCE_NOT_FOUND, "none"},
    {{0}, "stop app flags 8", ERROR_INVALID_PARAMETER, NULL},
    {{"bring disk", "run", "report disk locked"},
     "bring app",
     ERROR_CLUSTER_RESOURCE_LOCKED_STATUS,
     "disk"},
    {{"online db", "run", "report app locked"},
     "stop disk",
     ERROR_CLUSTER_RESOURCE_LOCKED_STATUS,
     "app"},
    {{"down A", "down B", "down C"}, "bring app", ERROR_HOST_NODE_NOT_AVAILABLE, NULL},
    {{0}, "fail app", ERROR_INVALID_STATE, "Offline"},
    {{0}, "fail none", ERROR_RESOURCE_NOT_FOUND, "none"},
    {{0}, "remove none", ERROR_RESOURCE_NOT_FOUND, "none"},
    {{0}, "remove disk", ERROR_DEPENDENT_RESOURCE_EXISTS, "app depends on disk"},
    {{"online db", "run"}, "remove app", ERROR_RESOURCE_ONLINE, "app"},
    {{"online idle"}, "remove x", ERROR_INVALID_STATE, "x"},
    {{0}, "depend app none", ERROR_RESOURCE_NOT_FOUND, "none"},
    {{0}, "depend none app", ERROR_RESOURCE_NOT_FOUND, "none"},
    {{0}, "depend app app", ERROR_INVALID_PARAMETER, NULL},
    {{0}, "depend app x", ERROR_INVALID_PARAMETER, "idle"},
    {{0}, "depend app disk", ERROR_DEPENDENCY_ALREADY_EXISTS, NULL},
    {{0}, "depend disk app", ERROR_CIRCULAR_DEPENDENCY, NULL},
    {{0}, "undepend disk app", ERROR_DEPENDENCY_NOT_FOUND, NULL},
    {{"online idle", "run", "add y to idle"}, "depend x y", ERROR_RESOURCE_ONLINE, NULL},
    {{0}, "set app RestartAction 3", ERROR_INVALID_PARAMETER, "RestartAction"},
    {{0}, "set app PendingTimeout 9", ERROR_INVALID_PARAMETER, "PendingTimeout"},
    {{0}, "set app RestartDelay soon", ERROR_INVALID_PARAMETER, "RestartDelay"},
    {{0}, "set none A 1", ERROR_RESOURCE_NOT_FOUND, "none"},
};

Test(operation, refusal_has_its_code_and_changes_nothing)
{
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        const struct refusal *r = &refusals[i];
        struct world w;
        uint64_t digest;

        world_setup(&w, PLOT);
        for (unsigned j = 0; j < 4 && r->before[j] != NULL; j++) {
            if (strcmp(r->before[j], "run") == 0)
                world_run(&w);
            else
                world_do(&w, "%s", r->before[j]);
        }
        digest = cluster_objects_digest(w.cluster);
        cr_assert_eq(world_do(&w, "%s", r->words), r->code, "%s: %u", r->words, w.reply.code);
        cr_assert_eq(cluster_objects_digest(w.cluster), digest, "%s changed something", r->words);
        cr_assert_eq(cluster_change_count(w.cluster), 0, "%s left an event", r->words);
        if (r->detail != NULL)
            cr_assert_not_null(strstr(w.reply.detail, r->detail), "%s: \"%s\"", r->words,
                               w.reply.detail);
        world_teardown(&w);
    }
}

Test(operation, offline_keeps_its_instructions_until_it_ends)
{
    struct world w;
    const uint8_t list[] = {1, 2, 3};
    struct command cmd = {
        .kind = COMMAND_GROUP_OFFLINE, .name = "db", .operate.instructions = {list, sizeof list}};

    world_setup(&w, PLOT);
    world_do(&w, "online db");
    world_run(&w);
    check_code(world_apply(&w, &cmd), ERROR_IO_PENDING);
    cr_assert_eq(world_group(&w, "db")->operation.instructions_len, sizeof list);
    cr_assert_arr_eq(world_group(&w, "db")->operation.instructions, list, sizeof list);
    world_run(&w);
    cr_assert_null(world_group(&w, "db")->operation.instructions);
    world_teardown(&w);
}

Test(operation, instructions_have_a_limit)
{
    struct world w;
    static const uint8_t list[INSTRUCTIONS_BYTES_MAX + 1];
    struct command cmd = {
        .kind = COMMAND_GROUP_OFFLINE, .name = "db", .operate.instructions = {list, sizeof list}};

    world_setup(&w, PLOT);
    check_code(world_apply(&w, &cmd), ERROR_INVALID_PARAMETER);
    cmd.operate.instructions.len--;
    check_code(world_apply(&w, &cmd), 0);
    world_teardown(&w);
}
