/* Looks are injected: a counter of 2 GHz, and a clock that does not count pauses. */
#include "base/os/vm_pause.h"

#include <criterion/criterion.h>

static struct {
    double ms, paused_ms, ghz;
} machine;

static uint64_t ticks(void)
{
    return 1000 + (uint64_t)((machine.ms + machine.paused_ms) * 1e6 * machine.ghz);
}

static uint64_t boot_ns(void)
{
    return 5000 + (uint64_t)(machine.ms * 1e6);
}

/* Pass `ms`, then look, and be kept for `kept_ms` from going on before or after the clock. */
static uint64_t look(struct pause_meter *m, double ms, double before_ms, double after_ms)
{
    struct pause_reading now;

    machine.ms += ms;
    now.before = ticks();
    machine.ms += before_ms;
    now.boot_ns = boot_ns();
    machine.ms += after_ms;
    now.after = ticks();
    return vm_pause_evaluate(m, &now);
}

static void setup(struct pause_meter *m)
{
    *m = (struct pause_meter){0};
    machine.ms = machine.paused_ms = 0;
    machine.ghz = 2;
    cr_assert_eq(look(m, 1, 0, 0), 0);
    cr_assert_eq(look(m, 20, 0, 0), 0);
}

Test(vm_pause, tells_once_what_the_clock_has_missed)
{
    struct pause_meter m;

    setup(&m);
    machine.paused_ms += 6000;
    uint64_t ms = look(&m, 20, 0, 0);
    cr_assert(ms >= 5998 && ms <= 6000, "%llu", (unsigned long long)ms);
    for (unsigned i = 0; i < 100; i++)
        cr_assert_eq(look(&m, 20, 0, 0), 0);
    machine.paused_ms += 100; /* And another one right after it. */
    cr_assert_geq(look(&m, 20, 0, 0), 90);
    machine.paused_ms += 100;
    cr_assert_geq(look(&m, 20, 0, 0), 90);
    look(&m, 20, 0, 0);
    look(&m, 20, 0, 0);
    machine.paused_ms += 50; /* Seen also by a look that follows at once. */
    cr_assert_geq(look(&m, 0.1, 0, 0), 48);
}

Test(vm_pause, one_before_the_rate_is_known_is_told_a_look_later)
{
    struct pause_meter m = {0};

    machine.ghz = 2;
    look(&m, 1, 0, 0);
    machine.paused_ms += 1000;
    cr_assert_eq(look(&m, 12, 0, 0), 0);
    uint64_t ms = look(&m, 20, 0, 0);
    cr_assert(ms >= 998 && ms <= 1000, "%llu", (unsigned long long)ms);
    cr_assert_eq(look(&m, 20, 0, 0), 0);
}

Test(vm_pause, who_was_held_for_long_misses_no_more_of_it)
{
    struct pause_meter m;

    setup(&m);
    machine.paused_ms += (double)PAUSE_MS_UNSEEN;
    cr_assert_geq(look(&m, 5000, 0, 0), PAUSE_MS_UNSEEN - 1);
}

Test(vm_pause, whoever_is_interrupted_while_looking_was_not_paused)
{
    struct pause_meter m;

    setup(&m);
    for (unsigned i = 0; i < 100; i++) {
        cr_assert_eq(look(&m, 20, i % 3 == 0 ? 300 : 0, i % 4 == 0 ? 300 : 0), 0);
        cr_assert_eq(look(&m, 20, 0, 0), 0);
    }
    machine.paused_ms += 3000;
    cr_assert_geq(look(&m, 20, 0, 0), 2950);
}

Test(vm_pause, a_counter_that_is_faster_after_a_migration_costs_two_looks_at_most)
{
    struct pause_meter m;
    unsigned told = 0;

    setup(&m);
    machine.ghz = 4;
    machine.paused_ms = -machine.ms / 2; /* The counter goes on from where it was. */
    for (unsigned i = 0; i < 100; i++)
        told += look(&m, 20, 0, 0) != 0;
    cr_assert_leq(told, 2);
}

Test(vm_pause, a_counter_that_began_anew_tells_nothing)
{
    struct pause_meter m;

    setup(&m);
    look(&m, 5000, 0, 0);
    machine.paused_ms = -machine.ms;
    cr_assert_eq(look(&m, 20, 0, 0), 0);
    cr_assert_eq(look(&m, 20, 0, 0), 0);
    machine.paused_ms += 1000;
    cr_assert_geq(look(&m, 20, 0, 0), 998);
}
