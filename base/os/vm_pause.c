#include "base/os/vm_pause.h"

#include "base/clock.h"

enum {
    RATE_NS_MIN = 5000000,   /* The shortest interval over which the TSC's rate is measured. */
    SPAN_NS_MAX = 100000000, /* The tolerated TSC drift grows with the interval, up to this one. */
    STEADY = 1000,           /* Reading the clocks may take at most 1/STEADY of the interval. */
};

/* Get how far the TSC may run ahead of the clock before that counts as a VM pause. Even without a
 * pause, the counter runs ahead while the clock is slewed, and after a migration to a host with a
 * faster counter. A pause that is shorter than the tolerance goes unseen, so the tolerance has a
 * limit. */
static double get_drift_tolerance_ns(double span_ns)
{
    const double most_ns = SPAN_NS_MAX;

    return (double)PAUSE_MS_MIN * 1e6 + (span_ns < most_ns ? span_ns : most_ns) / 8;
}

/* Return whether both readings of the clocks were quick, compared with the time between them. A
 * slow reading was interrupted. */
static bool clock_reads_were_quick(const struct pause_reading *last,
                                   const struct pause_reading *now)
{
    uint64_t reading_ticks = (last->after - last->before) + (now->after - now->before);

    return reading_ticks <= (now->before - last->after) / STEADY;
}

/* Measure the rate of the CPU's time stamp counter (TSC) over an interval without a known VM pause.
 * A pause in the first interval looks like a fast TSC, and shows only when the next interval has a
 * lower rate. Returns the length of such a pause in ms. */
static uint64_t calibrate_tsc_rate(struct pause_meter *m, double ticks, double ns, bool steady)
{
    bool proves = steady && m->ticks > 0;

    if (!proves && (m->ticks == 0 || m->unproved_ns > 0)) {
        m->unproved_ticks += ticks;
        m->unproved_ns += ns;
    }
    if (steady)
        m->ticks = ticks / ns;
    if (!proves || m->ticks == 0)
        return 0;
    double missed_ns = m->unproved_ticks / m->ticks - m->unproved_ns;
    bool paused = missed_ns > get_drift_tolerance_ns(m->unproved_ns);

    m->unproved_ticks = m->unproved_ns = 0;
    return paused ? (uint64_t)(missed_ns / 1e6) : 0;
}

uint64_t vm_pause_evaluate(struct pause_meter *m, const struct pause_reading *now)
{
    struct pause_reading last = m->last;
    double ns, missed_ns = 0;

    /* Start over if this is the first reading, or if the TSC or the clock went back. They go back
     * if the machine slept, or now runs on another host. */
    if (last.after == 0 || now->before < last.after || now->boot_ns < last.boot_ns) {
        m->last = *now;
        return 0;
    }
    ns = (double)(now->boot_ns - last.boot_ns);
    if (m->ticks > 0)
        missed_ns = (double)(now->before - last.after) / m->ticks - ns;
    if (missed_ns > get_drift_tolerance_ns(ns)) {
        m->last = *now;
        if (m->doubted) /* Two VM pauses in a row may mean a faster TSC: recalibrate. */
            m->ticks = 0;
        m->doubted = true;
        return (uint64_t)(missed_ns / 1e6);
    }
    if (ns < (double)RATE_NS_MIN)
        return 0; /* The interval is too short; keep measuring from `last`. */
    m->doubted = false;
    m->last = *now;
    return calibrate_tsc_rate(m, (double)(now->before - last.after), ns,
                              clock_reads_were_quick(&last, now));
}

uint64_t vm_pause_poll(struct pause_meter *m)
{
    struct pause_reading now;

    now.before = clock_ticks();
    if (now.before == 0)
        return 0;
    now.boot_ns = clock_boot_ns();
    now.after = clock_ticks();
    return vm_pause_evaluate(m, &now);
}
