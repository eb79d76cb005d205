/* Which reports count. */
#include "tests/unit/groupmgr/world.h"

static void starting(struct world *w, struct report *report, struct command *cmd)
{
    world_setup(w, "A B; db: app");
    world_do(w, "online db");
    *report = (struct report){.resource = world_resource(w, "app")->id,
                              .operation = world_resource(w, "app")->operation,
                              .event = REPORT_ONLINE};
    *cmd = (struct command){.kind = COMMAND_REPORT,
                            .report = {.node = 1,
                                       .incarnation = world_node(w, "A")->incarnation,
                                       .reports = {report, 1}}};
}

Test(report, stale_ones_are_dropped_in_silence)
{
    struct world w;
    struct report report;
    struct command cmd;
    uint64_t digest;

    starting(&w, &report, &cmd);
    digest = cluster_objects_digest(w.cluster);
    report.operation--;
    check_code(world_apply(&w, &cmd), 0);
    report.operation++;
    cmd.report.incarnation--;
    check_code(world_apply(&w, &cmd), 0);
    cmd.report.incarnation = world_node(&w, "B")->incarnation;
    cmd.report.node = 2;
    check_code(world_apply(&w, &cmd), 0);
    cmd.report.node = 9;
    check_code(world_apply(&w, &cmd), 0);
    report.resource = 9999;
    cmd.report.node = 1;
    cmd.report.incarnation = world_node(&w, "A")->incarnation;
    check_code(world_apply(&w, &cmd), 0);
    cr_assert_eq(cluster_objects_digest(w.cluster), digest);
    world_teardown(&w);
}

Test(report, repeated_ones_do_no_harm)
{
    struct world w;
    struct report report;
    struct command cmd;
    uint64_t digest;

    starting(&w, &report, &cmd);
    world_apply(&w, &cmd);
    check_text(world_state(&w, "db"), "Online");
    digest = cluster_objects_digest(w.cluster);
    world_apply(&w, &cmd);
    cr_assert_eq(cluster_objects_digest(w.cluster), digest);
    world_teardown(&w);
}
