/* A stop goes as it was told, or the monitor reports its end with a code. */
#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/proplist.h"
#include "tests/unit/resources/world.h"

enum { RES = 7, LONG_MS = 600000 };
enum { INDEX = 1000 }; /* Of a cluster state that is later than the start of the resource. */

#define LOOP "echo $$ >pid; while :; do sleep 0.05; done"
#define STUBBORN "trap 'echo told >told' TERM; " LOOP

/* Get the list with the instruction script=9. It lives as long as the test. */
static const struct bytes *script_9(void)
{
    static struct proplist_builder b;

    if (b.bytes.len == 0) {
        proplist_builder_init(&b, PROPLIST_UTF16);
        cr_assert_eq(proplist_add_dword(&b, "script", 9), 0);
    }
    return &b.bytes;
}

static void begin_process(struct world *w, const char *command, const char *name, const char *value)
{
    world_setup(w);
    world_online(w, RES, "process", "CommandLine", command, "CurrentDirectory", w->dir, name, value,
                 NULL);
    world_wait_state(w, RES, MONITOR_ONLINE);
    world_read_pid(w, "pid");
}

/* A script that writes what each offline is told to the file `told`, and then runs `offline`. */
static void begin_script(struct world *w, const char *offline, uint32_t budget_ms)
{
    struct monitor_order order;
    char *path;
    FILE *f;

    world_setup(w);
    order = world_default_order(w, RES, "script");
    path = xstrdup(world_path(w, "script"));
    f = fopen(path, "w");
    fprintf(f,
            "#!/bin/sh\ncd %s\ncase $1 in\nonline) touch up ;;\n"
            "offline) echo \"[$HOLDFAST_INSTRUCTION/$HOLDFAST_MUST_STOP]\" >>told; %s; rm up ;;\n"
            "terminate) echo \"[$HOLDFAST_INSTRUCTION]\" >terminated; rm -f up ;;\n"
            "*) test -e up ;;\nesac\n",
            w->dir, offline);
    fclose(f);
    chmod(path, 0755);
    order.budget_ms = budget_ms;
    order.instructions = script_9()->data;
    order.instructions_len = script_9()->len;
    world_order(w, order, "ScriptFilepath", path, "StopTimeout", "600000", NULL);
    world_wait_state(w, RES, MONITOR_ONLINE);
    free(path);
}

#define REFUSES "test \"$HOLDFAST_MUST_STOP\" || exit 75"
#define WAITS_AND_REFUSES "until test -e gate; do sleep 0.02; done; " REFUSES

static struct monitor_stop wish(struct world *w)
{
    return (struct monitor_stop){.id = RES,
                                 .next = ++w->next_operation,
                                 .pending_timeout_ms = LONG_MS,
                                 .instructions = script_9()->data,
                                 .instructions_len = script_9()->len,
                                 .may_stay = true};
}

/* Send the instructions `list` of the cluster state at `index`; NULL: there are none. */
static void instruct(struct world *w, const struct bytes *list, uint64_t index, bool is_unjoined)
{
    const struct monitor_instructions next = {.data = list != NULL ? list->data : NULL,
                                              .len = list != NULL ? list->len : 0,
                                              .index = index,
                                              .is_unjoined = is_unjoined};

    monitor_instruct(w->link.monitor, RES, &next);
}

static void end_lease(struct world *w)
{
    monitor_set_lease(w->link.monitor, 42, clock_boot_ms(), clock_boot_ms() - 1);
}

static void open_gate(struct world *w)
{
    world_settle(w);
    fclose(fopen(world_path(w, "gate"), "w"));
}

static void expect_file(struct world *w, const char *name, const char *expected)
{
    char *text = world_read(w, name);

    cr_expect_str_eq(text != NULL ? text : "(no file)", expected);
    free(text);
}

static void expect_offline(struct world *w, uint64_t stop, uint32_t code, const char *words)
{
    world_wait_life(w, RES, stop, MONITOR_OFFLINE);
    cr_expect_eq(world_resource(w, RES)->code, code);
    cr_expect_not_null(strstr(world_resource(w, RES)->text, words), "%s",
                       world_resource(w, RES)->text);
}

Test(deviations, a_kill_after_the_stop_timeout_has_a_code)
{
    struct world w;

    begin_process(&w, STUBBORN, "StopTimeout", "1");
    expect_offline(&w, world_offline(&w, RES), ERROR_RESOURCE_CALL_TIMED_OUT, "killed");
    world_teardown(&w);
}

Test(deviations, a_kill_that_was_asked_for_has_none)
{
    struct world w;

    begin_process(&w, STUBBORN, "StopTimeout", "0");
    expect_offline(&w, world_offline(&w, RES), 0, "killed");
    world_online(&w, RES, "process", "CommandLine", "exec sleep 1000", NULL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    expect_offline(&w, world_offline_dword(&w, RES, "process", 0), 0, "offline");
    world_teardown(&w);
}

Test(deviations, a_signal_in_place_of_a_failed_stop_command_has_a_code)
{
    struct world w;

    begin_process(&w, LOOP, "StopCommand", "exit 3");
    expect_offline(&w, world_offline(&w, RES), ERROR_RESOURCE_FAILED, "status 3");
    world_teardown(&w);
}

Test(deviations, a_service_that_is_killed_in_its_stop_has_a_code)
{
    struct world w;

    begin_process(&w, "trap 'kill -KILL $$' TERM; " LOOP, "StopTimeout", "600000");
    expect_offline(&w, world_offline(&w, RES), ERROR_PROCESS_ABORTED, "signal 9");
    world_teardown(&w);
}

Test(deviations, a_program_that_is_killed_behind_its_shell_has_a_code)
{
    struct world w;

    begin_process(&w,
                  "sh -c 'trap \"echo told >told\" TERM; echo $$ >pid; until test -e gate; "
                  "do sleep 0.05; done; kill -KILL $$'; exit",
                  "StopTimeout", "600000");
    uint64_t stop = world_offline(&w, RES);
    world_wait_file(&w, "told", "told");
    open_gate(&w);
    expect_offline(&w, stop, ERROR_PROCESS_ABORTED, "signal 9");
    world_teardown(&w);
}

Test(deviations, a_crash_that_the_shell_reports_has_a_code)
{
    struct world w;

    begin_process(&w, "ulimit -c 0; sh -c '" LOOP "'; exit", "StopCommand",
                  "kill -SEGV $(cat pid)");
    expect_offline(&w, world_offline(&w, RES), ERROR_PROCESS_ABORTED, "status 139");
    world_teardown(&w);
}

Test(deviations, a_terminate_cuts_a_stop_short)
{
    struct world w;
    uint64_t stop;

    begin_process(&w, STUBBORN, "StopTimeout", "600000");
    stop = world_offline(&w, RES);
    world_wait_file(&w, "told", "told");
    monitor_terminate(w.link.monitor, RES);
    expect_offline(&w, stop, ERROR_PROCESS_ABORTED, "terminated");
    world_teardown(&w);
}

Test(deviations, an_order_that_comes_after_a_failure_has_its_code)
{
    struct world w;

    world_setup(&w);
    world_online(&w, RES, "dummy", "FailAfter", "1", NULL);
    world_wait_state(&w, RES, MONITOR_FAILED);
    expect_offline(&w, world_offline(&w, RES), ERROR_RESOURCE_FAILED, "failure (FailAfter)");
    world_online(&w, RES, "dummy", "FailOnline", "5", NULL); /* A start has nothing to lose. */
    world_wait_state(&w, RES, MONITOR_FAILED);
    expect_offline(&w, world_offline(&w, RES), 0, "was not running");
    world_teardown(&w);
}

Test(deviations, an_instruction_that_comes_after_an_exit_has_a_code)
{
    struct proplist_builder own;
    struct world w;

    proplist_builder_init(&own, PROPLIST_UTF16);
    cr_assert_eq(proplist_add_dword(&own, "dummy", 1), 0);
    world_setup(&w);
    world_wait_life(&w, RES, world_online(&w, RES, "dummy", "EndAfter", "1", NULL),
                    MONITOR_OFFLINE);
    expect_offline(&w, world_offline_bytes(&w, RES, own.bytes.data, own.bytes.len),
                   ERROR_RESOURCE_NOT_ONLINE, "it exited before the instruction");
    world_wait_life(&w, RES, world_online(&w, RES, "dummy", "EndAfter", "1", NULL),
                    MONITOR_OFFLINE);
    expect_offline(&w, world_offline_bytes(&w, RES, script_9()->data, script_9()->len), 0,
                   "was not running"); /* That instruction is for another type. */
    bytes_release(&own.bytes);
    world_teardown(&w);
}

Test(deviations, an_instruction_that_cannot_be_read_has_a_code)
{
    struct world w;

    begin_script(&w, ":", 0);
    expect_offline(&w, world_offline_bytes(&w, RES, script_9()->data, 10), ERROR_INVALID_DATA,
                   "its stop instruction cannot be read");
    expect_file(&w, "told", "[/1]\n");
    world_teardown(&w);
}

Test(deviations, terminate_does_not_get_the_instruction_of_the_start)
{
    struct world w;

    begin_script(&w, ":", 0);
    monitor_terminate(w.link.monitor, RES);
    world_wait_state(&w, RES, MONITOR_OFFLINE);
    expect_file(&w, "terminated", "[]\n");
    world_teardown(&w);
}

Test(deviations, the_end_of_the_lease_follows_the_instruction_that_came_in_advance)
{
    struct world w;

    begin_script(&w, ":", LONG_MS);
    instruct(&w, script_9(), INDEX, false);
    world_settle(&w);
    end_lease(&w);
    world_wait_state(&w, RES, MONITOR_FAILED);
    expect_file(&w, "told", "[9/1]\n");
    world_teardown(&w);
}

static void expect_told_at_lease_end(struct world *w, const char *expected)
{
    world_settle(w);
    end_lease(w);
    world_wait_state(w, RES, MONITOR_FAILED);
    expect_file(w, "told", expected);
    world_teardown(w);
}

Test(deviations, an_unjoined_daemon_passes_a_later_instruction_on)
{
    struct world w;

    begin_script(&w, ":", LONG_MS);
    instruct(&w, NULL, INDEX, false);
    instruct(&w, script_9(), INDEX + 1, true);
    expect_told_at_lease_end(&w, "[9/1]\n");
}

Test(deviations, a_replay_does_not_bring_a_cancelled_instruction_back)
{
    struct world w;

    begin_script(&w, ":", LONG_MS);
    instruct(&w, NULL, INDEX, false);
    instruct(&w, script_9(), INDEX - 1, true);
    expect_told_at_lease_end(&w, "[/1]\n");
}

Test(deviations, a_replay_does_not_withdraw_a_later_instruction)
{
    struct world w;

    begin_script(&w, ":", LONG_MS);
    instruct(&w, script_9(), INDEX, false);
    instruct(&w, NULL, INDEX - 1, true);
    expect_told_at_lease_end(&w, "[9/1]\n");
}

Test(deviations, a_replay_does_not_pass_on_the_instruction_for_an_earlier_run)
{
    struct world w;

    begin_script(&w, ":", LONG_MS);
    instruct(&w, script_9(), w.next_operation - 1, true);
    expect_told_at_lease_end(&w, "[/1]\n");
}

Test(deviations, the_last_stop_of_an_unjoined_daemon_keeps_a_later_instruction)
{
    struct world w;

    begin_script(&w, ":", LONG_MS);
    instruct(&w, script_9(), INDEX, false);
    const struct monitor_stop stop = {.id = RES,
                                      .next = ++w.next_operation,
                                      .pending_timeout_ms = LONG_MS,
                                      .unjoined_index = INDEX - 1};
    monitor_offline(w.link.monitor, &stop);
    world_wait_state(&w, RES, MONITOR_OFFLINE);
    expect_file(&w, "told", "[9/1]\n");
    world_teardown(&w);
}

Test(deviations, the_end_of_the_lease_does_not_follow_a_stop_that_is_over)
{
    struct monitor_stop stop;
    struct world w;

    begin_script(&w, REFUSES, LONG_MS);
    stop = wish(&w);
    monitor_offline(w.link.monitor, &stop);
    world_wait_life(&w, RES, stop.next, MONITOR_ONLINE);
    end_lease(&w);
    world_wait_state(&w, RES, MONITOR_FAILED);
    expect_file(&w, "told", "[9/]\n[/1]\n");
    world_teardown(&w);
}

Test(deviations, a_refusal_is_tried_again_if_the_lease_has_ended_meanwhile)
{
    struct monitor_stop stop;
    struct world w;

    begin_script(&w, WAITS_AND_REFUSES, LONG_MS);
    stop = wish(&w);
    monitor_offline(w.link.monitor, &stop);
    world_wait_file(&w, "told", "[9/]");
    end_lease(&w);
    world_wait_state(&w, RES, MONITOR_TERMINATING);
    open_gate(&w);
    world_wait_state(&w, RES, MONITOR_FAILED);
    expect_file(&w, "told", "[9/]\n[9/1]\n");
    expect_file(&w, "terminated", "(no file)");
    world_teardown(&w);
}

Test(deviations, a_refusal_is_tried_again_if_a_later_order_has_made_the_stop_a_must)
{
    struct monitor_stop stop;
    struct world w;
    uint64_t last;

    begin_script(&w, WAITS_AND_REFUSES, 0);
    stop = wish(&w);
    monitor_offline(w.link.monitor, &stop);
    world_wait_file(&w, "told", "[9/]");
    last = world_offline(&w, RES);
    open_gate(&w);
    expect_offline(&w, last, 0, "offline");
    expect_file(&w, "told", "[9/]\n[9/1]\n");
    world_teardown(&w);
}
