/* What a service leaves in the machine, an address or a mount, its StopCommand undoes before
 * anything starts elsewhere: in each life, however that ended. A file stands for it here. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "tests/unit/resources/world.h"

enum { RES = 7 };

#define UNDO "echo stop $HOLDFAST_PID >> said; rm -f left"

static const char *mark(const struct world *w)
{
    static char text[80];

    snprintf(text, sizeof text, "TEST_DIR=%s", w->dir);
    return text;
}

static void begin(struct world *w, const char *command, const char *stop, const char *timeout_ms,
                  uint32_t budget_ms)
{
    struct monitor_order order = world_default_order(w, RES, "process");

    order.budget_ms = budget_ms;
    world_order(w, order, "CommandLine", command, "CurrentDirectory", w->dir, "Environment",
                mark(w), "StopCommand", stop, "StopTimeout", timeout_ms, NULL);
}

static void expect(struct world *w, const char *name, const char *text)
{
    char *is = world_read(w, name);

    if (text == NULL)
        cr_assert_null(is, "%s is there: %s", name, is);
    else
        cr_assert(is != NULL && strcmp(is, text) == 0, "%s has \"%s\", not \"%s\"", name, is, text);
    free(is);
}

Test(undo, what_a_failed_service_has_left)
{
    struct world w;

    world_setup(&w);
    begin(&w, "echo > left; exit 3", UNDO, "60000", 0);
    world_wait_state(&w, RES, MONITOR_FAILED);
    expect(&w, "left", NULL);
    expect(&w, "said", "stop\n"); /* There is no process any more. */
    world_teardown(&w);
}

Test(undo, what_a_terminated_service_has_left)
{
    struct world w;

    world_setup(&w);
    begin(&w, "echo > left; exec sleep 1000", UNDO, "60000", 0);
    world_wait_file(&w, "left", "");
    monitor_terminate(w.link.monitor, RES);
    world_wait_state(&w, RES, MONITOR_OFFLINE);
    expect(&w, "left", NULL);
    world_teardown(&w);
}

Test(undo, is_done_once_by_an_orderly_stop_that_knows_the_process)
{
    char said[32];
    struct world w;

    world_setup(&w);
    begin(&w, "trap '' TERM; echo > left; while :; do sleep 0.05; done",
          UNDO "; kill -9 $HOLDFAST_PID", "60000", 0);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    snprintf(said, sizeof said, "stop %ld\n", world_resource(&w, RES)->pid);
    world_wait_file(&w, "left", "");
    world_offline(&w, RES);
    world_wait_state(&w, RES, MONITOR_OFFLINE);
    expect(&w, "said", said);
    world_teardown(&w);
}

/* The command leaves the undoing to the service while that runs, which then hangs. */
Test(undo, what_a_service_has_left_that_did_not_stop)
{
    char said[32];
    struct world w;

    world_setup(&w);
    begin(&w, "trap '' TERM; echo > left; while :; do sleep 0.05; done",
          "echo stop $HOLDFAST_PID >> said; kill $HOLDFAST_PID || rm left", "2000", 0);
    world_wait_state(&w, RES, MONITOR_ONLINE);
    snprintf(said, sizeof said, "stop %ld\nstop\n", world_resource(&w, RES)->pid);
    world_wait_file(&w, "left", "");
    world_offline(&w, RES);
    world_wait_state(&w, RES, MONITOR_OFFLINE);
    expect(&w, "left", NULL);
    expect(&w, "said", said);
    cr_assert_str_eq(world_resource(&w, RES)->text,
                     "did not stop in StopTimeout (2000 ms): killed");
    world_teardown(&w);
}

Test(undo, has_the_time_of_a_stop)
{
    uint64_t begun_ms;
    struct world w;

    world_setup(&w);
    begun_ms = clock_boot_ms();
    begin(&w, "exit 3", "echo stop >> said; exec sleep 1000", "700", 0);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_assert_geq(clock_boot_ms(), begun_ms + 700);
    expect(&w, "said", "stop\n");
    world_teardown(&w);
}

/* The lease ends while a StopCommand would still have a minute. */
static void expect_end_with(uint32_t budget_ms)
{
    uint64_t end_ms;
    struct world w;

    world_setup(&w);
    begin(&w, "exit 3", "echo stop >> said; exec sleep 1000", "60000", budget_ms);
    world_wait_file(&w, "said", "stop\n");
    end_ms = clock_boot_ms() - 1;
    monitor_set_lease(w.link.monitor, 42, clock_boot_ms(), end_ms);
    world_wait_state(&w, RES, MONITOR_FAILED);
    cr_assert_geq(clock_boot_ms(), end_ms + budget_ms);
    cr_assert_lt(clock_boot_ms(), end_ms + 30000);
    world_teardown(&w);
}

/* What has no budget may be started elsewhere at once. */
Test(undo, ends_with_the_lease)
{
    expect_end_with(0);
}

Test(undo, ends_with_the_budget)
{
    expect_end_with(1500);
}
