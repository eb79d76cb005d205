/* Many guardians and the end of the lease (resources/guardian/lease_end.h). The test is the
 * monitor. */
#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "resources/guardian/lease_end.h"
#include "resources/guardian/private.h"
#include "tests/unit/resources/world.h"

enum { COUNT = 10, PATIENCE_MS = 60000, FAR_MS = 600000 };

struct service {
    struct guardian *guardian;
    pid_t pid;
    bool gone;
};

struct crowd {
    uv_loop_t loop;
    struct guardians *all;
    struct lease_end *end;
    char log[64];
    struct service services[COUNT];
};

static void on_started(pid_t pid, void *data)
{
    ((struct service *)data)->pid = pid;
}

static void on_gone(void *data)
{
    ((struct service *)data)->gone = true;
}

static void setup(struct crowd *c)
{
    static const struct guardian_events events = {.started = on_started, .gone = on_gone};
    static const char *const environment[] = {"PATH=/usr/bin:/bin", NULL};

    *c = (struct crowd){.end = lease_end_new(), .log = "/tmp/holdfast-lookouts-XXXXXX"};
    close(mkstemp(c->log));
    lease_end_set(c->end, clock_boot_ms() + FAR_MS);
    uv_loop_init(&c->loop);
    cr_assert_eq(guardians_open(&c->loop, -1, c->end, &c->all), 0);
    for (struct service *s = c->services; s < c->services + COUNT; s++) {
        const struct guardian_plan plan = {.commands = {"exec sleep 1000"},
                                           .directory = "/",
                                           .environment = environment,
                                           .log_path = c->log};

        s->guardian = guardian_start(c->all, &plan, &events, s);
        while (s->pid == 0)
            uv_run(&c->loop, UV_RUN_ONCE);
    }
}

static void end(struct crowd *c, struct service *s)
{
    if (!s->gone) {
        kill(guardian_pid(s->guardian), SIGCONT);
        guardian_kill(s->guardian);
    }
    while (!s->gone)
        uv_run(&c->loop, UV_RUN_ONCE);
    uv_run(&c->loop, UV_RUN_NOWAIT);
}

static void teardown(struct crowd *c)
{
    for (struct service *s = c->services; s < c->services + COUNT; s++) {
        end(c, s);
        guardian_free(s->guardian);
    }
    guardians_close(c->all);
    uv_run(&c->loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&c->loop), 0);
    lease_end_free(c->end);
    unlink(c->log);
}

/* The loop does not run meanwhile, as in a frozen monitor. */
static void wait_until_those_that_rest_have_ended(const struct crowd *c)
{
    uint64_t limit_ms = clock_boot_ms() + PATIENCE_MS;
    unsigned resting = 0;

    for (const struct service *s = c->services; s < c->services + COUNT; s++) {
        resting += s->guardian->duty == DUTY_RESTS;
        while (s->guardian->duty == DUTY_RESTS && process_lives(s->pid)) {
            cr_assert_lt(clock_boot_ms(), limit_ms, "a service outlives the lease");
            usleep(1000);
        }
    }
    cr_assert_gt(resting, 0);
    cr_assert_geq(clock_boot_ms(), c->end->at_ms);
}

static unsigned wake_ups(const struct guardian *g)
{
    char line[256];
    unsigned count = 0;
    FILE *f;

    snprintf(line, sizeof line, "/proc/%d/status", (int)guardian_pid(g));
    f = fopen(line, "r");
    while (fgets(line, sizeof line, f) != NULL)
        sscanf(line, "voluntary_ctxt_switches: %u", &count);
    fclose(f);
    return count;
}

Test(lookouts, the_alarm_alone_wakes_those_that_rest, .timeout = 120)
{
    struct crowd c;

    setup(&c);
    for (struct service *s = c.services; s < c.services + COUNT; s++)
        if (s->guardian->duty == DUTY_LOOKS_OUT)
            kill(guardian_pid(s->guardian), SIGSTOP);
    lease_end_set(c.end, clock_boot_ms() + 200);
    wait_until_those_that_rest_have_ended(&c);
    teardown(&c);
}

/* The alarm stays far away, as if the CPU that is to ring it stood still. */
Test(lookouts, their_successors_wake_the_others_when_the_alarm_fails, .timeout = 120)
{
    struct crowd c;

    setup(&c);
    c.end->at_ms = clock_boot_ms() + 1000;
    for (unsigned i = 0; i < 4; i++) {
        cr_assert_eq(c.services[i].guardian->duty, DUTY_LOOKS_OUT);
        guardian_kill(c.services[i].guardian);
    }
    uv_run(&c.loop, UV_RUN_NOWAIT);
    wait_until_those_that_rest_have_ended(&c);
    teardown(&c);
}

Test(lookouts, the_others_sleep_through_a_deadline_that_was_moved, .timeout = 120)
{
    enum { LEASE_MS = 1500 };
    struct crowd c;
    struct guardian *last;
    unsigned before;

    setup(&c);
    last = c.services[COUNT - 1].guardian;
    lease_end_set(c.end, clock_boot_ms() + LEASE_MS);
    guardian_set_undo(last, 1); /* Wakes it up, so that it sees this deadline. */
    do {
        before = wake_ups(last);
        usleep(100000);
    } while (wake_ups(last) != before);
    lease_end_set(c.end, clock_boot_ms() + FAR_MS);
    usleep(LEASE_MS * 1000);
    cr_assert_eq(wake_ups(last), before);
    cr_assert(process_lives(c.services[COUNT - 1].pid));
    teardown(&c);
}
