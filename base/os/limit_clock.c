#include "base/os/limit_clock.h"

#include <sys/param.h>

#include "base/clock.h"

/* Timers are a little late on any machine, and the kernel's clocks may be slewed. */
enum { LATENESS_MS_MIN = 50 };

static uint64_t excusable_part(uint64_t ms)
{
    return ms - (ms + LIMIT_CLOCK_STRETCH_MAX - 1) / LIMIT_CLOCK_STRETCH_MAX;
}

uint64_t limit_clock_excused_ms(const struct limit_clock_offset *offset, uint64_t boot_ms)
{
    bool is_late = offset->due_ms != 0 && boot_ms > offset->due_ms;

    return offset->excused_ms + (is_late ? excusable_part(boot_ms - offset->due_ms) : 0);
}

uint64_t limit_clock_read(struct limit_clock *c, uint64_t boot_ms)
{
    c->read_ms = MAX(c->read_ms, boot_ms - limit_clock_excused_ms(&c->offset, boot_ms));
    return c->read_ms;
}

void limit_clock_expect(struct limit_clock *c, uint64_t boot_ms, uint64_t wait_ms)
{
    c->offset.excused_ms = limit_clock_excused_ms(&c->offset, boot_ms);
    c->offset.due_ms = wait_ms != 0 ? boot_ms + wait_ms + LATENESS_MS_MIN : 0;
}

/* A stall shows both as lateness and as a wait, so the bound applies to their sum. */
void limit_clock_excuse(struct limit_clock *c, uint64_t boot_ms, uint64_t waited_ms)
{
    uint64_t late_ms = limit_clock_excused_ms(&c->offset, boot_ms) - c->sampled_excused_ms;
    uint64_t most_ms = excusable_part(boot_ms - c->sampled_ms);

    if (late_ms < most_ms)
        c->offset.excused_ms += MIN(waited_ms, most_ms - late_ms);
    c->sampled_ms = boot_ms;
    c->sampled_excused_ms = limit_clock_excused_ms(&c->offset, boot_ms);
}

void time_limit_start(struct time_limit *l, uint64_t limit_ms)
{
    uint64_t boot_ms = clock_boot_ms();

    *l = (struct time_limit){.end_ms = boot_ms + MIN(limit_ms, UINT64_MAX - boot_ms),
                             .sample_ms = boot_ms + LIMIT_CLOCK_STEP_MS};
}

uint64_t time_limit_left_ms(struct time_limit *l)
{
    uint64_t now_ms = limit_clock_read(&l->clock, clock_boot_ms());

    return l->end_ms > now_ms ? l->end_ms - now_ms : 0;
}

uint32_t time_limit_poll(struct time_limit *l, pid_t pid)
{
    uint64_t boot_ms = clock_boot_ms();

    if (boot_ms >= l->sample_ms) {
        cpu_wait_begin_sample(&l->meter, &pid, 1);
        cpu_wait_continue_sample(&l->meter, CPU_WAIT_THREADS_MAX);
        limit_clock_excuse(&l->clock, boot_ms, cpu_wait_ms(&l->meter));
        l->sample_ms = boot_ms + LIMIT_CLOCK_STEP_MS;
    }
    uint64_t left_ms = time_limit_left_ms(l), wait_ms = MIN(left_ms, l->sample_ms - boot_ms);

    limit_clock_expect(&l->clock, boot_ms, wait_ms);
    return (uint32_t)wait_ms;
}

void time_limit_release(struct time_limit *l)
{
    cpu_wait_release(&l->meter);
}
