/* The timers and texts of failures. The scenarios restart-* and failover-* have the rules. */
#include <stdio.h>
#include <string.h>

#include "tests/unit/groupmgr/world.h"

#define ONLINE(plot)                                 \
    do {                                             \
        world_setup(&w, plot);                       \
        world_do(&w, "online db");                   \
        world_run(&w);                               \
        check_text(world_state(&w, "db"), "Online"); \
    } while (0)

Test(failure, due_restart_happens_with_whatever_command_comes)
{
    struct world w;

    ONLINE("A; db: app");
    world_do(&w, "report app failed");
    w.now_ms += 500;
    check_code(world_do(&w, "offline none"), ERROR_GROUP_NOT_FOUND);
    check_text(world_states(&w, "db"), "Pending: app OnlinePending");
    world_teardown(&w);
}

Test(failure, a_group_that_runs_tells_that_its_failovers_are_used_up)
{
    uint64_t until_ms = 0, since_ms;
    struct world w;

    ONLINE("A B; db: app");
    world_do(&w, "set db FailoverThreshold 1");
    cr_assert_not(group_failovers_used_up(w.cluster, world_group(&w, "db"), &until_ms));
    world_do(&w, "report app failed");
    world_do(&w, "wait 500");
    world_run(&w);
    world_do(&w, "report app failed");
    world_run(&w);
    check_text(world_states(&w, "db"), "Online: app Online");
    since_ms = world_group(&w, "db")->failovers_since_ms;
    cr_assert(group_failovers_used_up(w.cluster, world_group(&w, "db"), &until_ms));
    cr_assert_eq(until_ms, since_ms + UINT64_C(6) * 3600 * 1000);
    world_do(&w, "set app RestartAction 1");
    cr_assert_not(group_failovers_used_up(w.cluster, world_group(&w, "db"), &until_ms),
                  "it would not fail over anyway");
    world_do(&w, "set app RestartAction 2");
    world_do(&w, "set db FailoverThreshold 4294967295");
    cr_assert_not(group_failovers_used_up(w.cluster, world_group(&w, "db"), &until_ms),
                  "the default does not limit retries");
    world_do(&w, "set db FailoverThreshold 1");
    world_do(&w, "online db");
    cr_assert_not(group_failovers_used_up(w.cluster, world_group(&w, "db"), &until_ms));
    world_teardown(&w);
}

Test(failure, restarts_fall_due_in_their_order)
{
    struct world w;

    world_setup(&w, "A; db");
    for (unsigned i = 0; i < 20; i++) {
        world_do(&w, "add r%u to db", i);
        world_do(&w, "set r%u RestartDelay %u", i, 100 * (7 * i % 20 + 1));
    }
    world_do(&w, "online db");
    world_run(&w);
    for (unsigned i = 0; i < 20; i++)
        world_do(&w, "report r%u failed", i);
    /* One in the middle is taken out again. */
    check_code(world_do(&w, "stop r5"), 0);
    for (unsigned due = 1; due <= 20; due++) {
        unsigned i = 3 * (due - 1) % 20; /* 3 * 7 = 1 modulo 20. */
        char name[8];

        snprintf(name, sizeof name, "r%u", i);
        world_do(&w, "wait 100");
        check_text(world_state(&w, name), i == 5 ? "Offline" : "OnlinePending");
    }
    cr_assert_eq(cluster_next_deadline(w.cluster), UINT64_MAX);
    world_teardown(&w);
}

Test(failure, clock_gone_mad_does_not_wrap_round)
{
    struct world w;

    ONLINE("A; db: app");
    w.now_ms = UINT64_MAX - 10;
    world_do(&w, "report app failed");
    cr_assert_eq(cluster_next_deadline(w.cluster), UINT64_MAX - 1);
    world_teardown(&w);
}

Test(failure, restart_taken_out_of_the_middle_leaves_the_others_in_order)
{
    static const unsigned delays[] = {100, 1000, 200, 1100, 1200, 300, 400};
    struct world w;

    world_setup(&w, "A; db");
    for (unsigned i = 0; i < 7; i++) {
        world_do(&w, "add r%u to db", i);
        world_do(&w, "set r%u RestartDelay %u", i, delays[i]);
    }
    world_do(&w, "online db");
    world_run(&w);
    for (unsigned i = 0; i < 7; i++)
        world_do(&w, "report r%u failed", i);
    /* The last one of the heap takes the place of r3, under r1: it must rise. */
    check_code(world_do(&w, "stop r3"), 0);
    world_do(&w, "wait 400");
    check_text(world_state(&w, "r6"), "OnlinePending");
    check_text(world_state(&w, "r1"), "Failed");
    world_teardown(&w);
}

Test(failure, words_of_a_handler_are_cut_at_a_letter)
{
    struct world w;
    char text[2048] = "x";
    struct report report = {.event = REPORT_FAILED, .text = text};
    struct command cmd = {.kind = COMMAND_REPORT, .report = {.node = 1, .reports = {&report, 1}}};

    ONLINE("A; db: app");
    for (unsigned i = 1; i + 3 < sizeof text; i += 2)
        memcpy(text + i, "\xc3\xa4", 3);
    report.resource = world_resource(&w, "app")->id;
    report.operation = world_resource(&w, "app")->operation;
    cmd.report.incarnation = world_node(&w, "A")->incarnation;
    world_apply(&w, &cmd);
    cr_assert_eq(strlen(world_resource(&w, "app")->status_text), 1023);
    world_teardown(&w);
}
