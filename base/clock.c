#include "base/clock.h"

#include <assert.h>
#include <stdatomic.h>
#include <time.h>
#ifdef __x86_64__
#include <cpuid.h>
#include <x86intrin.h>
#endif

static uint64_t clock_ns(clockid_t id)
{
    struct timespec now;
    int rc = clock_gettime(id, &now);

    assert(rc == 0);
    (void)rc;
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

/* Get how long this machine has slept since its boot. Time passes between reading the two clocks,
 * so each result is a little too small, and never too large. The largest result so far is therefore
 * the most accurate. */
static uint64_t slept_ns(void)
{
    static _Atomic uint64_t most_ns;
    uint64_t boot_ns = clock_ns(CLOCK_BOOTTIME); /* Read this clock first: see above. */
    uint64_t awake_ns = clock_ns(CLOCK_MONOTONIC);
    uint64_t slept = boot_ns > awake_ns ? boot_ns - awake_ns : 0;
    uint64_t most = atomic_load(&most_ns);

    while (slept > most && !atomic_compare_exchange_weak(&most_ns, &most, slept))
        ;
    return slept > most ? slept : most;
}

uint64_t clock_boot_ns(void)
{
    uint64_t slept = slept_ns();

    return clock_ns(CLOCK_MONOTONIC_RAW) + slept;
}

uint64_t clock_boot_ms(void)
{
    return clock_boot_ns() / 1000000u;
}

uint64_t clock_slewed_ms(void)
{
    return clock_ns(CLOCK_BOOTTIME) / 1000000u;
}

uint64_t clock_wall_ms(void)
{
    return clock_ns(CLOCK_REALTIME) / 1000000u;
}

uint64_t clock_ticks(void)
{
#ifdef __x86_64__
    return __rdtsc();
#else
    return 0;
#endif
}

bool clock_is_virtual(void)
{
#ifdef __x86_64__
    enum { HYPERVISOR = 1u << 31 };
    unsigned a, b, c = 0, d;

    return __get_cpuid(1, &a, &b, &c, &d) != 0 && (c & HYPERVISOR) != 0;
#else
    return false;
#endif
}

uint64_t clock_cpu_ms(void)
{
    return clock_ns(CLOCK_PROCESS_CPUTIME_ID) / 1000000u;
}
