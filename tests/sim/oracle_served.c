/* "Served": see trial.h. */
#include <string.h>

#include "tests/sim/excuse.h"
#include "tests/sim/runs.h"
#include "tests/sim/trial.h"
#include "tests/sim/truth.h"

enum { PENDING_TIMEOUT_S = 180 }; /* The default, which trials keep. */

static struct outage {
    uint64_t since_ns; /* 0: the service is served, or need not be. */
    uint64_t looked_ns;
    uint64_t hung_ns[MACHINES_MAX + 1]; /* The time that is excused, by machine. */
    uint64_t excused_ns;                /* Their sum, and the wait for a predecessor. */
} outages[SERVICES];

void oracle_forget_outages(void)
{
    memset(outages, 0, sizeof outages);
}

static bool is_owed(const struct service *s)
{
    bool is_down = s->is_wanted && !service_is_served(s) && service_fit_machines(s) != 0;

    is_down = is_unexcused(EXCUSE_CANCELLED_START, is_down, s->is_cancelled);
    is_down = is_unexcused(EXCUSE_RESOURCE_MAINTENANCE, is_down, s->is_in_maintenance);
    return is_unexcused(EXCUSE_CLUSTER_MAINTENANCE, is_down, services_are_in_maintenance());
}

/* Nobody can tell a start that hangs from one that is slow, so it must get its PendingTimeout. That
 * is excused once for each unfit machine: a cluster that tries it again loses its own time. */
static bool awaits_hung_start(const struct service *s, struct outage *o)
{
    for (const struct run *r = runs_newest(); r != NULL; r = r->earlier) {
        uint32_t id = r->machine->id;

        if (r->hung_ns != 0 && r->end == RUN_LIVE && service_of(r->name) == s &&
            (service_fit_machines(s) >> id & 1) == 0 &&
            o->hung_ns[id] < PENDING_TIMEOUT_S * SECONDS) {
            o->hung_ns[id] += sim.now_ns - o->looked_ns;
            return true;
        }
    }
    return false;
}

/* Each copy of a set has failures of its own, which only its own recovery ends. */
static void forget_harm(struct service *s)
{
    if (s == &services[SERVICE_PROXY])
        s->harmed &= ~service_hosts(s);
    else if (service_is_served(s))
        s->harmed = 0;
}

static void judge(const struct service *s, struct outage *o)
{
    if (excuse(EXCUSE_HUNG_START, awaits_hung_start(s, o)) ||
        excuse(EXCUSE_FROZEN_PREDECESSOR, truth_holds_frozen_lock(s->resource)))
        o->excused_ns += sim.now_ns - o->looked_ns;
    o->looked_ns = sim.now_ns;
    uint64_t lasted_ns = sim.now_ns - o->since_ns - o->excused_ns;

    if (is_unexcused(EXCUSE_SERVICE_FAILURES, lasted_ns > FAILOVER_S_MAX * SECONDS,
                     s->harmed != 0 && lasted_ns <= OUTAGE_S_MAX * SECONDS))
        trial_fail("served", s, "%s has not been served for %u s, although n%d is fit", s->name,
                   (unsigned)(lasted_ns / SECONDS), __builtin_ctz(service_fit_machines(s)));
}

void oracle_look_served(void)
{
    for (unsigned i = 0; i < SERVICES; i++) {
        struct outage *o = &outages[i];

        forget_harm(&services[i]);
        if (!is_owed(&services[i])) {
            *o = (struct outage){0};
            continue;
        }
        if (o->since_ns == 0)
            o->since_ns = o->looked_ns = sim.now_ns;
        judge(&services[i], o);
    }
}

bool oracle_awaits_service(void)
{
    for (unsigned i = 0; i < SERVICES; i++)
        if (outages[i].since_ns != 0)
            return true;
    return false;
}
