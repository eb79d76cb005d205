#include "base/clock.h"

#include <criterion/criterion.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* ---------------------------------------------------------- clocks of the test's own
 * In the place of the C library's, as soon as a test has set them. */

static struct {
    bool on;
    double raw_ms, monotonic_ms, slept_ms;
    double slewed; /* What the monotonic clock does in a ms of the raw one. */
} fake;

int clock_gettime(clockid_t id, struct timespec *ret)
{
    double ms = id == CLOCK_MONOTONIC_RAW ? fake.raw_ms
                : id == CLOCK_BOOTTIME    ? fake.monotonic_ms + fake.slept_ms
                                          : fake.monotonic_ms;

    if (!fake.on)
        return (int)syscall(SYS_clock_gettime, id, ret);
    ret->tv_sec = (time_t)(ms / 1000);
    ret->tv_nsec = (long)((ms - (double)ret->tv_sec * 1000) * 1e6);
    return 0;
}

/* After months the clocks are minutes apart. */
static void setup(double slewed)
{
    fake.raw_ms = 5e9;
    fake.monotonic_ms = 5e9 + 300000;
    fake.slewed = slewed;
    fake.on = true;
}

static void pass(double ms)
{
    fake.raw_ms += ms;
    fake.monotonic_ms += ms * fake.slewed;
}

Test(clock, counts_the_same_however_it_is_slewed)
{
    static const double rates[] = {0.9, 1, 1.1};

    for (size_t i = 0; i < sizeof rates / sizeof rates[0]; i++) {
        setup(rates[i]);
        uint64_t began_ms = clock_boot_ms();
        pass(2000);
        cr_assert_eq(clock_boot_ms() - began_ms, 2000, "slewed by %f", rates[i]);
    }
}

Test(clock, counts_while_the_machine_sleeps)
{
    setup(1);
    uint64_t began_ms = clock_boot_ms();
    fake.slept_ms += 7000;
    pass(500);
    cr_assert_eq(clock_boot_ms() - began_ms, 7500);
    fake.slept_ms += 1000;
    cr_assert_eq(clock_boot_ms() - began_ms, 8500);
}

/* Invariant: a timer that is armed again whenever it comes early is not late. */
Test(clock, a_timer_comes_in_time_however_clocks_are_slewed)
{
    static const double rates[] = {0.9, 1, 1.1};

    for (size_t i = 0; i < sizeof rates / sizeof rates[0]; i++) {
        unsigned fired = 0;
        setup(rates[i]);
        uint64_t due_ms = clock_boot_ms() + 60000;
        while (clock_boot_ms() < due_ms) {
            uint64_t at_ms = clock_timer_ms(due_ms);
            pass(0.01); /* A timer that is due already takes a moment, too. */
            if ((double)at_ms > fake.monotonic_ms)
                pass(((double)at_ms - fake.monotonic_ms) / fake.slewed);
            fired++;
        }
        cr_assert_leq(clock_boot_ms(), due_ms + 1, "slewed by %f", rates[i]);
        cr_assert_leq(fired, 15, "slewed by %f: %u", rates[i], fired);
    }
}

Test(clock, boot_time_never_goes_back)
{
    uint64_t last = clock_boot_ns();

    for (int i = 0; i < 1000; i++) {
        uint64_t now = clock_boot_ns();
        cr_assert_geq(now, last);
        last = now;
    }
}

Test(clock, boot_milliseconds_are_those_of_the_nanoseconds)
{
    uint64_t before = clock_boot_ns() / 1000000;
    uint64_t ms = clock_boot_ms();
    uint64_t after = clock_boot_ns() / 1000000;

    cr_assert(before <= ms && ms <= after);
}

Test(clock, wall_time_counts_from_1970)
{
    uint64_t before = (uint64_t)time(NULL);
    uint64_t ms = clock_wall_ms();

    /* time() may lag behind clock_gettime() by a tick. */
    cr_assert_geq(ms / 1000 + 1, before);
    cr_assert_leq(ms / 1000, (uint64_t)time(NULL) + 1);
}
