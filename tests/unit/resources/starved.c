/* The monitor's time limits for a service that waits for a CPU. The service spins for ever at idle
 * priority, beside a busy loop on the same core. A slow machine can only make a limit last longer,
 * so the tests assert its least length, and that it expires once the service has the CPU. */
#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/unit/resources/world.h"

enum { RES = 7 };

static struct world w;

/* The busy loop shares the service's session, since the scheduler may weigh whole sessions. It is
 * orphaned, so that its CPU time does not count as the service's. */
static const char *starving_command(void)
{
    static char command[512];

    snprintf(command, sizeof command,
             "cd %s; trap '' TERM; taskset -pc %d $$ >/dev/null; "
             "(sh -c 'while :; do :; done' & echo $! >rival); "
             "exec chrt --idle 0 sh -c 'while :; do :; done'",
             w.dir, sched_getcpu());
    return command;
}

/* Starve the service until `least_ms` after `began_ms`, and expect that it has lasted so long. */
static void expect_end_not_before(uint64_t began_ms, uint64_t least_ms,
                                  enum monitor_resource_state state, const char *words)
{
    long rival = world_read_pid(&w, "rival");

    while (world_resource(&w, RES)->state != state && clock_boot_ms() < began_ms + least_ms)
        world_run_for(&w, 10);
    cr_expect_geq(clock_boot_ms() - began_ms, least_ms);
    if (process_lives(rival))
        kill((pid_t)rival, SIGKILL);
    world_wait_state(&w, RES, state);
    cr_expect_not_null(strstr(world_resource(&w, RES)->text, words), "%s",
                       world_resource(&w, RES)->text);
    world_teardown(&w);
}

Test(starved, a_start_outlasts_its_pending_timeout)
{
    world_setup(&w);
    struct monitor_order order = world_default_order(&w, RES, "process");
    uint64_t began_ms = clock_boot_ms();

    order.pending_timeout_ms = 1500;
    world_order(&w, order, "CommandLine", starving_command(), "ReadyNotify", "1", NULL);
    world_settle(&w);
    expect_end_not_before(began_ms, 2200, MONITOR_FAILED, "timed out after 1500 ms");
}

Test(starved, a_stop_outlasts_its_stop_timeout)
{
    world_setup(&w);
    world_online(&w, RES, "process", "CommandLine", starving_command(), "StopTimeout", "1000",
                 NULL);
    world_read_pid(&w, "rival");
    uint64_t began_ms = clock_boot_ms();

    world_offline(&w, RES);
    world_settle(&w);
    expect_end_not_before(began_ms, 1700, MONITOR_OFFLINE, "StopTimeout");
}

Test(starved, a_service_outlasts_its_watchdog_timeout)
{
    world_setup(&w);
    uint64_t began_ms = clock_boot_ms();

    world_online(&w, RES, "process", "CommandLine", starving_command(), "WatchdogTimeout", "3200",
                 NULL);
    world_settle(&w);
    expect_end_not_before(began_ms, 3900, MONITOR_FAILED, "no WATCHDOG=1");
}

Test(starved, a_health_check_outlasts_its_probe_timeout)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int silent = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char url[64];

    cr_assert(bind(silent, (struct sockaddr *)&address, len) == 0 && listen(silent, 1) == 0 &&
              getsockname(silent, (struct sockaddr *)&address, &len) == 0);
    snprintf(url, sizeof url, "http://127.0.0.1:%d/", ntohs(address.sin_port));
    world_setup(&w);
    struct monitor_order order = world_default_order(&w, RES, "process");
    uint64_t began_ms = clock_boot_ms();

    order.is_alive_ms = 500;
    world_order(&w, order, "CommandLine", starving_command(), "CheckHttp", url, "ProbeTimeout",
                "1000", "CheckFailures", "1", "ReadyCommand", "true", NULL);
    world_settle(&w);
    expect_end_not_before(began_ms, 2200, MONITOR_FAILED, "timed out");
    close(silent);
}

/* If the wait were excused, the stop would last until the TerminateBudget is used up. */
Test(starved, no_wait_is_excused_after_lease_expiry)
{
    world_setup(&w);
    struct monitor_order order = world_default_order(&w, RES, "process");

    order.budget_ms = 20000;
    world_order(&w, order, "CommandLine", starving_command(), "StopTimeout", "3000", NULL);
    world_read_pid(&w, "rival");
    world_wait_state(&w, RES, MONITOR_ONLINE);
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), clock_boot_ms() + 1);
    world_wait_state(&w, RES, MONITOR_FAILED);
    world_wait_file(&w, "monitor.log", "did not stop in 3000 ms");
    world_teardown(&w);
}

Test(starved, a_stall_of_the_monitor_does_not_count)
{
    enum { LIMIT_MS = 2000, COUNTED_MS = 400 }; /* A stall shows only when a step is overdue. */

    world_setup(&w);
    struct monitor_order order = world_default_order(&w, RES, "process");
    uint64_t began_ms = clock_boot_ms();

    order.pending_timeout_ms = LIMIT_MS;
    world_order(&w, order, "CommandLine", "exec sleep 1000", "ReadyNotify", "1", NULL);
    world_settle(&w);
    process_freeze(world_monitor_pid(&w));
    uint64_t frozen_ms = clock_boot_ms();
    world_run_for(&w, LIMIT_MS);
    uint64_t stall_ms = clock_boot_ms() - frozen_ms;
    process_thaw(world_monitor_pid(&w));
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_expect_geq(clock_boot_ms() - began_ms, LIMIT_MS + stall_ms - stall_ms / 10 - COUNTED_MS);
    world_teardown(&w);
}
