/* Which triggers of a timer are new runs. */
#include "resources/types/systemd/timer_rules.h"

#include <criterion/criterion.h>

static const struct run_record ran = {.until_us = 105, .last_us = 105};

static bool is_new(struct schedule s)
{
    return schedule_trigger_is_new(&s, &ran);
}

Test(timer_rules, a_slot_runs_once_however_late_its_trigger_is)
{
    cr_expect_not(is_new((struct schedule){.slot_us = 100, .trigger_us = 101}), "a late clock");
    cr_expect_not(is_new((struct schedule){.slot_us = 100, .trigger_us = 109}), "a random delay");
    cr_expect_not(is_new((struct schedule){.slot_us = 105, .trigger_us = 106}));
    cr_expect(is_new((struct schedule){.slot_us = 110, .trigger_us = 110}));
}

Test(timer_rules, a_new_owner_keeps_the_interval)
{
    struct schedule s = {.interval_us = 50, .trigger_us = 120};

    cr_expect_not(is_new(s));
    cr_expect_eq(next_driver_started_run_us(&s, &ran), 155);
    cr_expect(schedule_trigger_is_new(&s, &(struct run_record){.until_us = 105}), "the first run");
    s.has_run = true;
    cr_expect_eq(next_driver_started_run_us(&s, &ran), 0);
    cr_expect(is_new(s));
}

Test(timer_rules, a_calendar_that_is_used_up_does_not_stop_the_interval)
{
    cr_expect(is_new((struct schedule){.slot_us = 100, .interval_us = 50, .trigger_us = 155}));
}

Test(timer_rules, a_run_by_a_late_clock_does_not_open_old_slots_again)
{
    struct run_record r = {.until_us = 105, .running_us = 90, .run = 7};

    run_record_finish(&r);
    cr_expect(r.until_us == 105 && r.last_us == 90 && r.running_us == 0);
    r.running_us = 110;
    run_record_finish(&r);
    cr_expect_eq(r.until_us, 110);
}

Test(timer_rules, a_trigger_just_after_the_end_of_a_run_is_not_served_by_it)
{
    cr_expect_eq(schedule_handled_trigger_us(&(struct schedule){.trigger_us = 100, .read_us = 101}),
                 100);
    cr_expect_eq(schedule_handled_trigger_us(&(struct schedule){.trigger_us = 102, .read_us = 101}),
                 0);
}
