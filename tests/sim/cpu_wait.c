/* The wait of processes for a CPU (base/os/cpu_wait.h). With profile.starved, every resource waits
 * for half of the time, so that the monitor's time limits last twice as long. The resources' clocks
 * are the product's, and the checks of leases and budgets make no allowance for them. */
#include "base/os/cpu_wait.h"

#include "base/clock.h"
#include "tests/sim/sim.h"

void cpu_wait_begin_sample(struct cpu_wait_meter *m, const pid_t *roots, size_t root_count)
{
    (void)roots;
    m->before = m->now;
    m->now = (struct cpu_wait_sample){.at_ns = clock_boot_ns(), .count = root_count};
}

bool cpu_wait_continue_sample(struct cpu_wait_meter *m, size_t thread_count)
{
    (void)m, (void)thread_count;
    return true;
}

uint64_t cpu_wait_ms(const struct cpu_wait_meter *m)
{
    if (sim.profile.starved == 0 || m->before.at_ns == 0 || m->now.count == 0)
        return 0;
    return (m->now.at_ns - m->before.at_ns) / MS / 2;
}

void cpu_wait_release(struct cpu_wait_meter *m)
{
    *m = (struct cpu_wait_meter){0};
}
