/* When the watchdog is held, fed and starved, with a pipe in the place of the device. */
#include "resources/monitor/self_fencing.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/os/reset_mark.h"
#include "resources/monitor/lease.h"
#include "resources/monitor/mark_writer.h"

enum { PATIENCE_MS = 60000 };

static int least_s, device_s;
static unsigned device_sets; /* Which may make it count anew. */
static bool is_itco;         /* It refuses what is too short, and its timer runs out twice. */

static int fake_control(int fd, unsigned long request, void *argument)
{
    int *seconds = argument;

    (void)fd;
    if (request == WDIOC_GETSUPPORT) {
        struct watchdog_info *info = argument;

        snprintf((char *)info->identity, sizeof info->identity, "%s",
                 is_itco ? "iTCO_wdt" : "Software Watchdog");
        return 0;
    }
    if (request == WDIOC_SETTIMEOUT && is_itco && *seconds < least_s) {
        errno = EINVAL;
        return -1;
    }
    if (request == WDIOC_SETTIMEOUT) {
        device_sets++;
        device_s = *seconds < least_s ? least_s : *seconds;
    }
    *seconds = device_s;
    return 0;
}

struct world {
    uv_loop_t loop;
    uv_timer_t tick;
    char dir[64], path[96], message[256];
    struct mark_writer *marks;
    int reader;
    struct lease *lease;
    struct self_fencing fencing;
    unsigned broken;
    unsigned fed; /* Bytes read that are not the magic one. */
    bool closed;  /* By the magic one. */
};

static void on_nothing(void *data)
{
    (void)data;
}

static void on_broken(const char *text, void *data)
{
    cr_assert_neq(text[0], '\0');
    ((struct world *)data)->broken++;
}

static void on_tick(uv_timer_t *timer)
{
    (void)timer;
}

static void setup(struct world *w, enum self_fence how, unsigned lease_ms)
{
    struct watchdog watchdog;

    *w = (struct world){.dir = "/tmp/holdfast-fencing-XXXXXX"};
    least_s = 1;
    cr_assert_not_null(mkdtemp(w->dir));
    snprintf(w->path, sizeof w->path, "%s/watchdog", w->dir);
    cr_assert_eq(mkfifo(w->path, 0600), 0);
    w->reader = open(w->path, O_RDONLY | O_NONBLOCK);
    uv_loop_init(&w->loop);
    uv_timer_init(&w->loop, &w->tick);
    uv_timer_start(&w->tick, on_tick, 10, 10);
    cr_assert_eq(lease_open(&w->loop, on_nothing, on_nothing, NULL, &w->lease), 0);
    lease_set(w->lease, 5, clock_boot_ms(), clock_boot_ms() + lease_ms);
    watchdog_init(&watchdog, how, w->path, w->path);
    watchdog.control = fake_control;
    w->marks = mark_writer_open(w->dir, -1);
    self_fencing_init(&w->fencing, &w->loop, &watchdog, w->lease, w->marks, on_broken, w);
}

static void look(struct world *w, bool overdue, bool guarded, uint32_t budget_ms)
{
    self_fencing_update(&w->fencing, &(struct self_fencing_facts){overdue, guarded, budget_ms});
}

static void teardown(struct world *w)
{
    look(w, false, false, 0);
    self_fencing_close(&w->fencing);
    lease_close(w->lease);
    uv_close((uv_handle_t *)&w->tick, NULL);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&w->loop), 0);
    while (mark_writer_set_or_clear(w->marks, false) == ERROR_IO_PENDING)
        usleep(1000);
    mark_writer_close(w->marks);
    close(w->reader);
    unlink(w->path);
    cr_assert_eq(rmdir(w->dir), 0);
}

static void hear(struct world *w)
{
    char byte;

    while (read(w->reader, &byte, 1) == 1) {
        w->fed += byte != 'V';
        w->closed |= byte == 'V';
    }
}

static void run_until(struct world *w, uint64_t at_ms)
{
    while (clock_boot_ms() < at_ms) {
        uv_run(&w->loop, UV_RUN_ONCE);
        hear(w);
    }
}

static void wait_fed(struct world *w, unsigned more)
{
    uint64_t patience_ms = clock_boot_ms() + PATIENCE_MS;

    for (unsigned until = w->fed + more; w->fed < until;) {
        cr_assert_lt(clock_boot_ms(), patience_ms);
        uv_run(&w->loop, UV_RUN_ONCE);
        hear(w);
    }
}

static void wait_armed(struct world *w)
{
    uint64_t patience_ms = clock_boot_ms() + PATIENCE_MS;

    while (w->fencing.watchdog.held) {
        cr_assert_lt(clock_boot_ms(), patience_ms);
        uv_run(&w->loop, UV_RUN_ONCE);
    }
    hear(w);
}

static uint32_t admit_at_once(struct world *w, uint32_t budget_ms)
{
    return self_fencing_admit(&w->fencing, budget_ms, w->message, sizeof w->message);
}

/* On a busy machine the mark may take longer than self-fencing waits for it. Each try has it set
 * and cleared: without a pause, there would be more of them every time. */
static uint32_t admit(struct world *w, uint32_t budget_ms)
{
    uint32_t rc = admit_at_once(w, budget_ms);

    while (rc == ERROR_RETRY && strstr(w->message, "hangs") != NULL) {
        usleep(MARK_WRITER_WAIT_MS * 1000);
        rc = admit_at_once(w, budget_ms);
    }
    return rc;
}

static void wait_unmarked(const struct world *w)
{
    while (reset_mark_is_set(w->dir))
        usleep(1000);
}

Test(self_fencing, feeds_while_something_needs_it_and_closes_when_nothing_does)
{
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 62000); /* And a moment of it is gone when it is asked. */
    hear(&w);
    cr_assert_eq(w.fed, 0);
    cr_assert_eq(admit(&w, 5000), 0);
    look(&w, false, true, 5000);
    cr_assert_eq(device_s, 20, "a quarter of the lease and the budget");
    wait_fed(&w, 5);
    cr_assert_not(w.closed);
    look(&w, false, false, 0);
    hear(&w);
    cr_assert(w.closed);
    cr_assert_not(watchdog_is_armed(&w.fencing.watchdog));
    teardown(&w);
}

/* Invariant: fed only while a reset that begins to count comes before the end of lease and
 * budget. Fed late by a loaded machine it is only safer. */
Test(self_fencing, starves_it_in_time_when_the_lease_is_not_renewed)
{
    uint64_t end_ms;
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 3000);
    end_ms = lease_end_ms(w.lease);
    cr_assert_eq(admit(&w, 600), 0);
    look(&w, false, true, 600);
    cr_assert_eq(device_s, 1);
    run_until(&w, end_ms + 600 - 1000 + SELF_FENCING_FEED_MS);
    unsigned fed = w.fed;
    run_until(&w, end_ms + 200);
    cr_assert_eq(w.fed, fed);
    cr_assert_not(w.closed);
    lease_set(w.lease, 6, clock_boot_ms(), clock_boot_ms() + 62000);
    wait_fed(&w, 1); /* Renewed after all: another chance. */
    teardown(&w);
}

/* Invariant: the mark is there from before the watchdog is held for something until nothing
 * needs it any more. */
Test(self_fencing, marks_that_something_needs_a_reset_until_all_of_it_has_ended)
{
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 62000);
    cr_assert_neq(admit(&w, 0), 0);
    wait_unmarked(&w);
    unlink(w.path); /* Not to be opened. */
    cr_assert_neq(admit(&w, 5000), 0);
    wait_unmarked(&w);
    cr_assert_eq(mkfifo(w.path, 0600), 0);
    close(w.reader);
    w.reader = open(w.path, O_RDONLY | O_NONBLOCK);
    cr_assert_eq(admit(&w, 5000), 0);
    cr_assert(reset_mark_is_set(w.dir));
    look(&w, false, true, 5000);
    cr_assert_neq(admit(&w, 0), 0); /* Another one. */
    cr_assert(reset_mark_is_set(w.dir));
    look(&w, true, true, 5000);
    wait_armed(&w);
    cr_assert(reset_mark_is_set(w.dir));
    look(&w, true, false, 0); /* What is left ends with the monitor's lock. */
    wait_unmarked(&w);
    teardown(&w);
}

static void on_stop(uv_timer_t *timer)
{
    uv_stop(timer->loop);
}

static void on_all_ended(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    look(poll->data, false, false, 0);
    uv_poll_stop(poll);
}

/* The monitor stands still for the whole half second, and the report of the end waits to be read.
 * A timer may run before the loop reads it. */
Test(self_fencing, reads_what_has_arrived_before_it_arms_the_watchdog)
{
    struct world w;
    uv_poll_t report;
    int ends[2];

    setup(&w, SELF_FENCE_WATCHDOG, 62000);
    cr_assert_eq(pipe(ends), 0);
    uv_poll_init(&w.loop, &report, ends[0]);
    report.data = &w;
    uv_poll_start(&report, UV_READABLE, on_all_ended);
    look(&w, true, false, 0);
    cr_assert_eq(write(ends[1], "", 1), 1);
    usleep(600 * 1000);
    uv_update_time(&w.loop);
    /* In this mode every version of libuv begins with the timers. */
    uv_timer_start(&w.tick, on_stop, 1, 0);
    uv_run(&w.loop, UV_RUN_DEFAULT);
    hear(&w);
    cr_assert_eq(w.fed, 0);
    cr_assert_not(w.closed, "it was never opened");
    uv_close((uv_handle_t *)&report, NULL);
    teardown(&w);
    close(ends[0]);
    close(ends[1]);
}

Test(self_fencing, does_not_admit_what_it_cannot_mark)
{
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 62000);
    struct mark_writer *marks = w.fencing.marks;
    w.fencing.marks = mark_writer_open("/nonexistent", -1);
    cr_assert_eq(admit(&w, 5000), ERROR_FILE_NOT_FOUND);
    cr_assert_not_null(strstr(w.message, "/nonexistent/monitor.reset"));
    cr_assert_not(watchdog_is_armed(&w.fencing.watchdog));
    mark_writer_close(w.fencing.marks);
    w.fencing.marks = marks;
    teardown(&w);
}

Test(self_fencing, does_not_admit_what_it_cannot_make_sure_of)
{
    struct world w;

    setup(&w, SELF_FENCE_REBOOT, 62000);
    cr_assert_eq(admit(&w, 5000), ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR);
    cr_assert_not_null(strstr(w.message, "self = watchdog"));
    teardown(&w);

    setup(&w, SELF_FENCE_WATCHDOG, 2000);
    cr_assert_eq(admit(&w, SELF_FENCING_BUDGET_MS_MIN - 1),
                 ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR);
    hear(&w);
    cr_assert_eq(w.fed, 0);
    least_s = 60; /* It has one time only. */
    cr_assert_eq(admit(&w, 5000), ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR);
    cr_assert_not_null(strstr(w.message, "needs at least 60 s"));
    hear(&w);
    cr_assert(w.closed);
    cr_assert_eq(admit(&w, 60000), 0, "with that much time it will do: %s", w.message);
    teardown(&w);

    setup(&w, SELF_FENCE_WATCHDOG, 2000);
    unlink(w.path);
    cr_assert_eq(admit(&w, 5000), ERROR_FILE_NOT_FOUND);
    cr_assert_eq(mkfifo(w.path, 0600), 0);
    teardown(&w);
}

/* As Intel's: 30 s when it is opened, 3 s at least, and the reset comes when that is over twice. */
Test(self_fencing, allows_for_a_timer_that_runs_out_twice)
{
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 4000);
    is_itco = true;
    least_s = 3;
    device_s = 30;
    cr_assert_eq(admit(&w, 3500), ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, "%u", device_s);
    cr_assert_not_null(
        strstr(w.message,
               "at least 6 s to reset the node (its timer has to expire 2 times, 3 s each)"),
        "%s", w.message);
    cr_assert_not_null(strstr(w.message, "raise the TerminateBudget to 4"), "%s", w.message);
    cr_assert_eq(admit(&w, 5000), 0, "%s", w.message);
    cr_assert_eq(device_s, 3);
    cr_assert_eq(w.fencing.watchdog.timeout_s, 6);
    teardown(&w);
}

Test(self_fencing, one_that_is_not_admitted_changes_nothing_for_the_others)
{
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 2000);
    least_s = 8;
    cr_assert_eq(admit(&w, 60000), 0);
    look(&w, false, true, 60000);
    cr_assert_neq(admit(&w, 5000), 0);
    cr_assert_eq(w.broken, 0);
    cr_assert(w.fencing.watchdog.held);
    cr_assert_eq(w.fencing.facts.budget_ms, 60000);
    lease_set(w.lease, 5, clock_boot_ms(), clock_boot_ms() + 60000);
    wait_fed(&w, 2);
    teardown(&w);
}

Test(self_fencing, tells_when_it_can_feed_no_more)
{
    uint64_t patience_ms = clock_boot_ms() + PATIENCE_MS;
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 62000);
    cr_assert_eq(admit(&w, 5000), 0);
    look(&w, false, true, 5000);
    close(w.reader); /* The next write fails: EPIPE. */
    signal(SIGPIPE, SIG_IGN);
    while (w.broken == 0) {
        cr_assert_lt(clock_boot_ms(), patience_ms);
        uv_run(&w.loop, UV_RUN_ONCE);
    }
    cr_assert_eq(w.broken, 1);
    w.reader = open("/dev/null", O_RDONLY);
    teardown(&w);
}

Test(self_fencing, arms_what_it_holds_when_something_cannot_be_ended_and_holds_it_again_after)
{
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 62000);
    cr_assert_eq(admit(&w, 5000), 0);
    look(&w, false, true, 5000);
    look(&w, true, true, 5000);
    wait_armed(&w);
    cr_assert_eq(device_s, 1);
    unsigned fed = w.fed;
    run_until(&w, clock_boot_ms() + 3 * SELF_FENCING_FEED_MS);
    cr_assert_eq(w.fed, fed);
    cr_assert_neq(admit(&w, 5000), 0); /* Nothing more starts here. */
    look(&w, false, true, 5000);
    wait_fed(&w, 3);
    cr_assert_eq(device_s, 20);
    teardown(&w);
}

/* --------------------------------------------- the lease is over, or about to be */

/* It counts already, and resets the node at the end of lease and budget. Half a second after
 * the lease, the shortest time would be later; and all the more if it were held again, once
 * what could not be ended has ended. */
Test(self_fencing, does_not_put_off_a_reset_by_arming_or_standing_down)
{
    uint64_t end_ms;
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 3000);
    end_ms = lease_end_ms(w.lease);
    cr_assert_eq(admit(&w, 1000), 0);
    look(&w, false, true, 1000);
    cr_assert_eq(device_s, 1);
    run_until(&w, end_ms + 1);
    unsigned fed = w.fed, sets = device_sets;
    look(&w, true, true, 1000);
    wait_armed(&w);
    cr_assert_eq(w.fed, fed);
    cr_assert_eq(device_sets, sets);
    look(&w, false, true, 1000);
    run_until(&w, clock_boot_ms() + 3 * SELF_FENCING_FEED_MS);
    cr_assert_eq(w.fed, fed);
    cr_assert_eq(device_sets, sets);
    cr_assert_not(w.closed);
    cr_assert_eq(admit(&w, 60000), ERROR_INVALID_STATE);
    cr_assert_eq(w.broken, 0);
    look(&w, false, false, 0);
    hear(&w);
    cr_assert(w.closed); /* All has ended after all. */
    teardown(&w);
}

/* The driver's shortest time is longer than a second. */
Test(self_fencing, does_not_put_off_a_reset_by_what_the_driver_takes)
{
    uint64_t end_ms;
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 3000);
    end_ms = lease_end_ms(w.lease);
    least_s = 8;
    cr_assert_eq(admit(&w, 8000), 0);
    look(&w, false, true, 8000);
    run_until(&w, end_ms + 1);
    unsigned fed = w.fed, sets = device_sets;
    look(&w, true, true, 8000);
    wait_armed(&w);
    cr_assert_eq(w.fed, fed);
    cr_assert_eq(device_sets, sets);
    teardown(&w);
}

/* With a long budget there is time to arm it; and what needs it has the rest of its budget
 * when only that is left, but not as long a time-out as before. */
Test(self_fencing, holds_with_the_shortest_time_what_was_armed_after_the_lease)
{
    uint64_t end_ms;
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 3000);
    end_ms = lease_end_ms(w.lease);
    cr_assert_eq(admit(&w, 30000), 0);
    look(&w, false, true, 30000);
    cr_assert_eq(device_s, 30);
    run_until(&w, end_ms + 1);
    look(&w, true, true, 30000);
    wait_armed(&w);
    cr_assert_eq(device_s, 1);
    look(&w, false, true, 30000);
    cr_assert_eq(device_s, 1);
    wait_fed(&w, 3);
    cr_assert_eq(w.broken, 0);
    teardown(&w);
}

/* It starves since the lease runs out; one more that needs it does not change that. */
Test(self_fencing, does_not_admit_what_would_put_off_a_reset)
{
    uint64_t end_ms;
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 3000);
    end_ms = lease_end_ms(w.lease);
    cr_assert_eq(admit(&w, 600), 0);
    look(&w, false, true, 600);
    run_until(&w, end_ms + 600 - 1000 + SELF_FENCING_FEED_MS);
    unsigned fed = w.fed, sets = device_sets;
    cr_assert_eq(admit(&w, 600), ERROR_RETRY);
    cr_assert_not_null(strstr(w.message, "lease is about to expire"));
    cr_assert_eq(admit(&w, 60000), ERROR_RETRY);
    run_until(&w, clock_boot_ms() + 2 * SELF_FENCING_FEED_MS);
    cr_assert_eq(w.fed, fed);
    cr_assert_eq(device_sets, sets);
    cr_assert_eq(w.broken, 0);
    lease_set(w.lease, 6, clock_boot_ms(), clock_boot_ms() + 62000);
    cr_assert_eq(admit(&w, 600), 0, "renewed after all: %s", w.message);
    wait_fed(&w, 2);
    teardown(&w);
}

/* What runs has more time than what is to start. */
Test(self_fencing, admits_nothing_for_which_it_is_too_late_already)
{
    uint64_t end_ms;
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 3000);
    end_ms = lease_end_ms(w.lease);
    cr_assert_eq(admit(&w, 30000), 0);
    look(&w, false, true, 30000);
    run_until(&w, end_ms - 400 + SELF_FENCING_FEED_MS);
    unsigned sets = device_sets;
    cr_assert_eq(admit(&w, 600), ERROR_RETRY);
    cr_assert_eq(device_sets, sets);
    cr_assert_eq(w.fencing.facts.budget_ms, 30000);
    teardown(&w);
}

/* ------------------------------------------------------------------------ on trial */

enum { A_WHILE_MS = 3 * SELF_FENCING_FEED_MS };

static uint32_t try_it(struct world *w, unsigned *ret_timeout_s)
{
    uint32_t lasts_ms;

    return self_fencing_try(&w->fencing, ret_timeout_s, &lasts_ms, w->message, sizeof w->message);
}

static void end_trial(struct world *w)
{
    loop_timer_start(&w->fencing.trial, w->fencing.trial.due, 0, 0);
    while (self_fencing_is_trying(&w->fencing))
        uv_run(&w->loop, UV_RUN_ONCE);
    hear(w);
}

Test(self_fencing, on_trial_feeds_once_and_lets_go_if_nothing_comes_of_it)
{
    unsigned timeout_s = 0;
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 62000);
    least_s = 3;
    cr_assert_eq(try_it(&w, &timeout_s), 0, "%s", w.message);
    cr_assert_eq(timeout_s, 3, "the shortest that it has");
    hear(&w);
    cr_assert_eq(w.fed, 1);
    cr_assert_eq(try_it(&w, &timeout_s), ERROR_INVALID_STATE);
    look(&w, false, false, 0); /* Something that needed no watchdog has ended meanwhile. */
    run_until(&w, clock_boot_ms() + A_WHILE_MS);
    cr_assert_eq(w.fed, 1);
    cr_assert_not(w.closed);
    end_trial(&w);
    cr_assert(w.closed);
    teardown(&w);
}

Test(self_fencing, on_trial_starves_what_it_holds_and_feeds_it_again_after)
{
    unsigned timeout_s = 0;
    struct world w;

    setup(&w, SELF_FENCE_WATCHDOG, 62000);
    cr_assert_eq(admit(&w, 5000), 0);
    look(&w, false, true, 5000);
    wait_fed(&w, 2);
    cr_assert_eq(try_it(&w, &timeout_s), 0, "%s", w.message);
    cr_assert_eq(timeout_s, 20, "as it is held");
    hear(&w);
    unsigned fed = w.fed;
    run_until(&w, clock_boot_ms() + A_WHILE_MS);
    cr_assert_eq(w.fed, fed);
    end_trial(&w);
    wait_fed(&w, 3);
    cr_assert_not(w.closed);
    teardown(&w);
}

Test(self_fencing, on_trial_says_what_is_missing)
{
    unsigned timeout_s;
    struct world w;

    setup(&w, SELF_FENCE_REBOOT, 62000);
    cr_assert_eq(try_it(&w, &timeout_s), ERROR_NOT_SUPPORTED);
    cr_assert_not_null(strstr(w.message, "self = watchdog"));
    teardown(&w);
    setup(&w, SELF_FENCE_WATCHDOG, 62000);
    unlink(w.path);
    cr_assert_eq(try_it(&w, &timeout_s), ERROR_FILE_NOT_FOUND);
    cr_assert_not_null(strstr(w.message, "cannot be opened"));
    cr_assert_not(self_fencing_is_trying(&w.fencing));
    cr_assert_eq(mkfifo(w.path, 0600), 0);
    teardown(&w);
}
