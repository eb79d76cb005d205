/* What the end of a lease leaves to a resource with a TerminateBudget, what that asks of a
 * node (SelfFencing), and how hundreds are ended. */
#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "tests/lib/in_time.h"
#include "tests/unit/resources/world.h"

enum { RES = 7 };

static const char *mark(const struct world *w)
{
    static char text[80];

    snprintf(text, sizeof text, "TEST_DIR=%s", w->dir);
    return text;
}

static uint64_t begin(struct world *w, uint64_t id, const char *command, uint32_t budget_ms)
{
    struct monitor_order order = world_default_order(w, id, "process");

    order.budget_ms = budget_ms;
    world_order(w, order, "CommandLine", command, "CurrentDirectory", w->dir, "Environment",
                mark(w), "StopTimeout", "60000", NULL);
    world_wait_state(w, id, MONITOR_ONLINE);
    return order.operation;
}

#define STUBBORN "trap 'echo told >> told' TERM; echo up > up; while :; do sleep 0.05; done"

Test(budget, lets_it_stop_in_order_when_the_lease_is_over)
{
    struct world w;

    world_setup(&w);
    begin(&w, RES,
          "trap 'sleep 0.3; echo done > stopped; exit' TERM; echo up > up; "
          "while :; do sleep 0.05; done",
          60000);
    world_wait_file(&w, "up", "up");
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() - 1);
    world_wait_state(&w, RES, MONITOR_FAILED);
    world_wait_file(&w, "stopped", "done");
    cr_assert_eq(world_resource(&w, RES)->code, ERROR_CLUSTER_NODE_DOWN);
    cr_assert_str_eq(world_resource(&w, RES)->text, "lease expired");
    /* Never told of as anything else than being ended. */
    cr_assert_null(strstr(w.link.history, ":3\n"));
    world_teardown(&w);
}

Test(budget, when_it_is_used_up_everything_is_ended)
{
    uint64_t end_ms;
    struct world w;

    world_setup(&w);
    begin(&w, RES, STUBBORN, 1500);
    world_wait_file(&w, "up", "up");
    end_ms = clock_boot_ms() + 300;
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), end_ms);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_assert_geq(clock_boot_ms(), end_ms + 1500);
    world_wait_file(&w, "told", "told"); /* It was asked first. */
    world_teardown(&w);
}

Test(budget, of_one_is_not_that_of_another)
{
    uint64_t end_ms;
    struct world w;

    world_setup(&w);
    begin(&w, RES, STUBBORN, 60000);
    begin(&w, RES + 1, STUBBORN, 0);
    world_wait_file(&w, "up", "up");
    end_ms = clock_boot_ms();
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), end_ms - 1);
    world_wait_state(&w, RES + 1, MONITOR_FAILED);
    cr_assert_lt(clock_boot_ms(), end_ms + 60000);
    cr_assert_eq(world_resource(&w, RES)->state, MONITOR_TERMINATING);
    world_teardown(&w); /* A monitor that is to end waits for no budget. */
    cr_assert_lt(clock_boot_ms(), end_ms + 60000);
}

/* What is still being stopped is not started, though the node may run things again. */
Test(budget, nothing_begins_before_it_has_stopped)
{
    struct world w;
    uint64_t second;

    world_setup(&w);
    begin(&w, RES,
          "trap 'sleep 0.5; echo done > stopped; exit' TERM; echo up > up; "
          "while :; do sleep 0.05; done",
          60000);
    world_wait_file(&w, "up", "up");
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() - 1);
    world_wait_state(&w, RES, MONITOR_TERMINATING);
    monitor_set_lease(w.link.monitor, 43, clock_boot_ms(), clock_boot_ms() + 60000);
    second = world_online(&w, RES, "process", "CommandLine",
                          "test -e stopped || echo early > early; exec sleep 1000",
                          "CurrentDirectory", w.dir, "Environment", mark(&w), NULL);
    world_wait_life(&w, RES, second, MONITOR_ONLINE);
    world_wait_file(&w, "stopped", "done");
    cr_assert_null(world_read(&w, "early"));
    world_teardown(&w);
}

/* The monitor sleeps: the guardian knows the budget, too. */
Test(budget, is_kept_by_the_guardian_of_a_frozen_monitor)
{
    uint64_t end_ms;
    struct world w;
    long monitor, pid;

    world_setup(&w);
    end_ms = clock_boot_ms() + 4000;
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(),
                      end_ms); /* Before: or it has no timer. */
    begin(&w, RES, STUBBORN, 1500);
    world_wait_file(&w, "up", "up");
    pid = world_resource(&w, RES)->pid;
    monitor = world_monitor_pid(&w);
    process_freeze(monitor);
    world_wait_dead(&w, pid);
    cr_assert_geq(clock_boot_ms(), end_ms + 1500);
    process_thaw(monitor);
    world_wait_state(&w, RES, MONITOR_FAILED);
    world_teardown(&w);
}

Test(budget, is_kept_if_monitor_and_guardian_are_stopped_after_lease_expiry)
{
    struct world w;

    world_setup(&w);
    begin(&w, RES, STUBBORN, 1000);
    world_wait_file(&w, "up", "up");
    world_wait_state(&w, RES, MONITOR_ONLINE);
    long pid = world_resource(&w, RES)->pid, guardian = process_parent(pid);
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() - 1);
    world_settle(&w);
    kill((pid_t)world_monitor_pid(&w), SIGSTOP);
    kill((pid_t)guardian, SIGSTOP);
    world_wait_dead(&w, pid);
    world_wait_state(&w, RES, MONITOR_FAILED);
    world_teardown(&w);
}

/* It was on its way down when the lease ended: asked once. */
Test(budget, what_is_going_offline_goes_on)
{
    struct world w;
    char *told;

    world_setup(&w);
    begin(&w, RES, STUBBORN, 700);
    world_wait_file(&w, "up", "up");
    world_offline(&w, RES);
    world_wait_file(&w, "told", "told");
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() - 1);
    world_wait_state(&w, RES, MONITOR_FAILED);
    told = world_read(&w, "told");
    cr_assert_str_eq(told, "told\n");
    free(told);
    world_teardown(&w);
}

/* ---------------------------------------------------------------- self-fencing */

Test(budget, what_needs_a_watchdog_does_not_start_without)
{
    struct monitor_order order;
    struct world w;

    world_setup(&w);
    order = world_default_order(&w, RES, "dummy");
    order.self_fencing = true;
    order.budget_ms = 5000;
    world_order(&w, order, NULL);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_assert_not_null(strstr(world_resource(&w, RES)->text, "[fencing] self = watchdog"));
    cr_assert_eq(world_resource(&w, RES)->refusal, MONITOR_REFUSES_NODE);
    world_teardown(&w);

    world_setup_bare(&w);
    w.self_fence = "watchdog";
    w.watchdog = "/nonexistent/watchdog";
    world_link_open(&w, &w.link);
    order.operation = ++w.next_operation;
    world_order(&w, order, NULL);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_assert_not_null(strstr(world_resource(&w, RES)->text, "cannot be opened"));
    cr_assert_eq(world_resource(&w, RES)->refusal, MONITOR_REFUSES_NODE);
    world_teardown(&w);
}

/* ------------------------------------------------------------------------ many */

/* What the monitor's log has of the end of a lease. Its own times count: on a busy machine this
 * process, which has no priority, hears of everything later. */
struct ending {
    struct world *w;
    unsigned wanted;
    unsigned begun, begun_together, ended; /* together: before the first had ended. */
    uint64_t begun_ms, ended_ms;           /* The first, the last; clock_wall_ms(). */
    bool in_real_time;                     /* The monitor has that priority, */
    bool starved;                          /* and was not there all the same. */
};

static uint64_t time_of_line(const char *line)
{
    struct tm utc = {0};
    const char *rest = strptime(line, "%Y-%m-%dT%H:%M:%S.", &utc);

    cr_assert_not_null(rest, "no time: %.40s", line);
    return (uint64_t)timegm(&utc) * 1000 + strtoull(rest, NULL, 10);
}

static void read_line(struct ending *e, const char *line)
{
    e->in_real_time |= strstr(line, "real-time priority on ") != NULL;
    e->starved |= strstr(line, "the monitor did not react") != NULL;
    if (strstr(line, " -> Terminating") != NULL) {
        e->begun_ms = e->begun++ == 0 ? time_of_line(line) : e->begun_ms;
        e->begun_together += e->ended == 0;
    } else if (strstr(line, " -> Failed") != NULL) {
        e->ended_ms = time_of_line(line);
        e->ended++;
    }
}

static bool is_written(void *data)
{
    struct ending *e = data;
    char *log = world_read(e->w, "monitor.log"), *rest = log;

    *e = (struct ending){.w = e->w, .wanted = e->wanted};
    for (const char *line; (line = strsep(&rest, "\n")) != NULL;)
        read_line(e, line);
    free(log);
    return e->ended == e->wanted;
}

/* How long the kernel takes to end them depends on the machine (`make bench-ending`). The monitor's
 * part is to begin before the deadline, the more so the more there are, and to wait for none
 * before all are being ended. */
Test(budget, hundreds_are_ended_together_and_early)
{
    enum { MANY = 300, LEASE_MS = 1500 };
    uint64_t deadline_ms;
    struct world w;
    struct ending e = {.w = &w, .wanted = MANY};

    world_setup(&w);
    for (uint64_t id = 1; id <= MANY; id++)
        world_online(&w, id, "process", "CommandLine", "exec sleep 1000", "Environment", mark(&w),
                     NULL);
    for (uint64_t id = 1; id <= MANY; id++)
        world_wait_state(&w, id, MONITOR_ONLINE);
    deadline_ms = clock_wall_ms() + LEASE_MS;
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() + LEASE_MS);
    for (uint64_t id = 1; id <= MANY; id++)
        world_wait_state(&w, id, MONITOR_FAILED);
    world_wait(&w, is_written, &e, "the monitor's word of all ends");
    fprintf(stderr, "%d began to end %lld ms before the deadline, which took %lld ms\n", (int)MANY,
            (long long)deadline_ms - (long long)e.begun_ms,
            (long long)e.ended_ms - (long long)e.begun_ms);
    if (e.in_real_time && !e.starved) {
        cr_assert_eq(e.begun_together, MANY);
        cr_assert(machine_may_be_busy() || e.begun_ms < deadline_ms);
    }
    world_teardown(&w);
}
