/* Which messages pass between machines, and how long they take. */
#include <string.h>

#include "tests/sim/choice.h"
#include "tests/sim/sim.h"
#include "tests/sim/socket.h"

static bool cut[MACHINES_MAX + 1][MACHINES_MAX + 1];

bool link_is_cut(uint32_t from, uint32_t to)
{
    return cut[from][to] || (from != to && (sim.machines[from].lost || sim.machines[to].lost));
}

bool links_are_cut(void)
{
    for (uint32_t from = 1; from <= sim.profile.machines; from++)
        for (uint32_t to = 1; to <= sim.profile.machines; to++)
            if (link_is_cut(from, to) || sim.machines[to].tcp_is_closed)
                return true;
    return dials_are_blocked();
}

void link_cut(uint32_t from, uint32_t to)
{
    cut[from][to] = from != to;
}

void links_mend(void)
{
    memset(cut, 0, sizeof cut);
    dials_allow();
}

uint64_t link_retry_ns(unsigned tries)
{
    enum { RETRY_MS = 40, RTO_MS = 200 };

    if (sim.profile.late == 0)
        return RETRY_MS * MS;
    return (RTO_MS * MS << (tries < 8 ? tries : 8)) + rng_range(&sim.net, 0, 4 * MS);
}

bool link_loses_segment(uint32_t from, uint32_t to)
{
    return sim.profile.late != 0 && sim.bad_network && from != to &&
           rng_chance(&sim.net, sim.profile.lossy_per_mille / 4);
}

uint64_t link_delay_ns(uint32_t from, uint32_t to)
{
    const struct profile *s = &sim.profile;

    if (from == to)
        return CHOOSE(MONITOR_LINK_US, machine_of(from)->name, rng_range(&sim.net, 20, 90)) * 1000;
    if (sim.bad_network && rng_chance(&sim.net, 100))
        return rng_range(&sim.net, s->delay_us_max, s->delay_us_max * 30) * 1000;
    return rng_skewed(&sim.net, s->delay_us_min, s->delay_us_max) * 1000;
}
