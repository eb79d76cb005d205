/* "Served": see trial.h. */
#include <string.h>

#include "tests/sim/runs.h"
#include "tests/sim/trial.h"

enum { PENDING_TIMEOUT_S = 180 }; /* The default, which trials keep. */

static struct outage {
    uint64_t since_ns; /* 0: the service is served, or need not be. */
    uint64_t looked_ns;
    uint64_t hung_ns[MACHINES_MAX + 1]; /* The time that is excused, by machine. */
    uint64_t excused_ns;                /* Their sum. */
} outages[SERVICES];

void oracle_forget_outages(void)
{
    memset(outages, 0, sizeof outages);
}

static bool is_owed(const struct service *s)
{
    return s->is_wanted && !s->is_cancelled && !s->is_in_maintenance &&
           !services_are_in_maintenance() && !service_is_served(s) && service_fit_machines(s) != 0;
}

/* Nobody can tell a start that hangs from one that is slow, so it must get its PendingTimeout. That
 * is excused once for each unfit machine: a cluster that tries it again loses its own time. */
static void excuse_hung_start(const struct service *s, struct outage *o)
{
    for (const struct run *r = runs_newest(); r != NULL; r = r->earlier) {
        uint32_t id = r->machine->id;

        if (r->hung_ns != 0 && r->end == RUN_LIVE && service_of(r->name) == s &&
            (service_fit_machines(s) >> id & 1) == 0 &&
            o->hung_ns[id] < PENDING_TIMEOUT_S * SECONDS) {
            o->hung_ns[id] += sim.now_ns - o->looked_ns;
            o->excused_ns += sim.now_ns - o->looked_ns;
            return;
        }
    }
}

void oracle_look_served(void)
{
    for (unsigned i = 0; i < SERVICES; i++) {
        const struct service *s = &services[i];
        struct outage *o = &outages[i];

        if (!is_owed(s)) {
            *o = (struct outage){0};
            continue;
        }
        if (o->since_ns == 0)
            o->since_ns = o->looked_ns = sim.now_ns;
        excuse_hung_start(s, o);
        o->looked_ns = sim.now_ns;
        if (sim.now_ns - o->since_ns - o->excused_ns > OUTAGE_S_MAX * SECONDS)
            trial_fail("served", s, "%s has not been served for %u s, although n%d is fit", s->name,
                       (unsigned)OUTAGE_S_MAX, __builtin_ctz(service_fit_machines(s)));
    }
}

bool oracle_awaits_service(void)
{
    for (unsigned i = 0; i < SERVICES; i++)
        if (outages[i].since_ns != 0)
            return true;
    return false;
}
