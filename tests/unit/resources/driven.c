/* Driven resources when their driver, guardian or monitor stops at a bad moment. A script stands
 * for all of them: the file `up` is what it has in the machine. */
#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"
#include "tests/unit/resources/world.h"

enum { RES = 7, LONG_MS = 600000 };

/* `cases` come before the usual ones. */
static void begin(struct world *w, const char *cases, uint32_t budget_ms)
{
    struct monitor_order order = world_default_order(w, RES, "script");
    char *path = xstrdup(world_path(w, "script"));
    FILE *f = fopen(path, "w");

    fprintf(f,
            "#!/bin/sh\ncd %s; echo $PPID >$1.driver; echo $1 >>calls\ncase $1 in\n%s\n"
            "online) touch up ;; offline | terminate) rm -f up ;; *) test -e up ;;\nesac\n",
            w->dir, cases);
    fclose(f);
    chmod(path, 0755);
    order.budget_ms = budget_ms;
    world_order(w, order, "ScriptFilepath", path, "StopTimeout", "600000", NULL);
    free(path);
}

static bool is_up(struct world *w)
{
    return access(world_path(w, "up"), F_OK) == 0;
}

static void freeze_monitor_until_terminated(struct world *w)
{
    monitor_set_lease(w->link.monitor, 42, clock_boot_ms(), clock_boot_ms() + 1000);
    world_settle(w);
    process_freeze(world_monitor_pid(w));
    world_wait_file(w, "calls", "terminate");
    process_thaw(world_monitor_pid(w));
    world_wait_state(w, RES, MONITOR_FAILED);
    cr_expect_str_eq(world_resource(w, RES)->text, "lease expired");
    cr_expect_not(is_up(w));
}

Test(driven, the_rest_of_an_interrupted_start_does_not_run_beside_the_next)
{
    struct world w;
    long rest;

    world_setup(&w);
    begin(&w, "online) test -e rest && exec touch up; sleep 1000 & echo $! >rest; wait ;;", 0);
    rest = world_read_pid(&w, "rest");
    kill((pid_t)world_read_pid(&w, "online.driver"), SIGKILL);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    world_wait_dead(&w, rest);
    world_teardown(&w);
}

/* The lease ended a while ago, so that the test need not wait for the budget. */
Test(driven, a_stop_that_hangs_leaves_a_part_of_the_budget_for_the_clean_up)
{
    enum { BUDGET_MS = 12000, PAST_MS = BUDGET_MS * 3 / 4 - 2000 };
    struct world w;
    uint64_t end_ms;

    world_setup(&w);
    begin(&w, "offline) sleep 1000 ;;", BUDGET_MS);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    world_offline(&w, RES);
    world_wait_file(&w, "calls", "offline");
    end_ms = clock_boot_ms() - PAST_MS;
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), end_ms);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_expect_geq(clock_boot_ms(), end_ms + BUDGET_MS * 3 / 4);
    cr_expect_not(is_up(&w));
    world_wait_file(&w, "monitor.log", "had not stopped it in time");
    char *log = world_read(&w, "monitor.log");
    cr_expect_null(strstr(log, "graceful stop did not finish"), "the budget was used up");
    free(log);
    world_teardown(&w);
}

Test(driven, is_cleaned_up_without_a_budget_though_the_monitor_is_frozen)
{
    struct world w;

    world_setup(&w);
    begin(&w, "", 0);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    freeze_monitor_until_terminated(&w);
    world_teardown(&w);
}

Test(driven, that_is_starting_is_cleaned_up_within_its_budget_though_the_monitor_is_frozen)
{
    struct world w;

    world_setup(&w);
    begin(&w, "online) echo up >up; sleep 1000 ;;", LONG_MS);
    world_wait_file(&w, "up", "up");
    freeze_monitor_until_terminated(&w);
    world_teardown(&w);
}

Test(driven, is_ended_though_its_guardian_was_stopped)
{
    struct world w;

    world_setup(&w);
    begin(&w, "", 0);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    kill((pid_t)process_parent(world_read_pid(&w, "online.driver")), SIGSTOP);
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() - 1);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_expect_not(is_up(&w));
    world_teardown(&w);
}

Test(driven, is_ended_though_monitor_guardian_and_driver_were_stopped)
{
    struct world w;

    world_setup(&w);
    begin(&w, "", LONG_MS);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    long driver = world_read_pid(&w, "online.driver");
    kill((pid_t)driver, SIGSTOP);
    kill((pid_t)process_parent(driver), SIGSTOP);
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() + 500);
    world_settle(&w);
    kill((pid_t)world_monitor_pid(&w), SIGSTOP);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_expect_not(is_up(&w));
    char *log = world_read(&w, "monitor.log");
    cr_expect_null(strstr(log, "its driver hung"), "%s", log);
    free(log);
    world_teardown(&w);
}
