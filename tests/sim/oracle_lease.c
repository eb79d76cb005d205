/* Direct renewals (node/lease/direct.h):
 * - an incarnation that was declared down for silence gets no lease afterwards;
 * - disks and elections cost no lease while the daemons of a node and of a majority run and reach
 *   each other. */
#include <string.h>

#include "node/daemon_private.h"
#include "node/lease/pulse_private.h"
#include "tests/sim/oracle.h"

enum { LOOK_MS = 50, SETTLE_MS = 3000 };

static struct watched {
    uint64_t dead;            /* Its last incarnation that was declared down for silence. */
    uint64_t facts, since_ns; /* A digest of all that its lease rests on; unchanged since then. */
} watched[MACHINES_MAX + 1];

void oracle_note_expiry(const struct machine *m, uint64_t incarnation)
{
    watched[m->id].dead = incarnation;
}

void oracle_judge_lease(const struct machine *m)
{
    if (m->lease_incarnation != 0 && m->lease_incarnation == watched[m->id].dead &&
        m->lease_deadline_ms > machine_boot_ns(m) / MS)
        fail("%s gets a lease after it was declared down", m->name);
}

static const struct daemon *running_daemon(const struct machine *m)
{
    const struct process *p = m != NULL && m->on && !m->frozen ? m->daemon : NULL;

    if (p == NULL || !p->started || p->frozen || p->daemon == NULL || m->evicted || m->lost ||
        m->set_back || m->left_behind || !oracle_is_current(m))
        return NULL;
    return p->daemon->consensus != NULL && p->daemon->stop == NULL ? p->daemon : NULL;
}

static bool should_grant(const struct daemon *voter, const struct daemon *d)
{
    uint64_t index = consensus_configuration(d->consensus);

    return relay_has_caught_up(voter->relay) && !consensus_is_catching_up(voter->consensus) &&
           consensus_configuration(voter->consensus) == index &&
           consensus_applied_index(voter->consensus) >= index &&
           node_may_renew_directly(replica_cluster(voter->replica), d->self, d->incarnation);
}

/* Get a digest of the processes that should keep the lease of `m`; 0: they are no majority. */
static uint64_t facts_of(const struct machine *m)
{
    const struct daemon *d = running_daemon(m);
    unsigned voters = 0, granting = 0;
    struct consensus_server s;

    if (d == NULL || pulse_life_to_renew(d->pulse) == 0 || sim.bad_network || links_are_cut())
        return 0;
    uint64_t facts = m->daemon->life + m->woke_ns + consensus_configuration(d->consensus);

    for (unsigned i = 0; consensus_server_at(d->consensus, i, &s); i++) {
        const struct machine *host = host_of(s.id);
        const struct daemon *voter = running_daemon(host);

        voters += s.role == CONSENSUS_VOTER;
        if (s.role != CONSENSUS_VOTER || voter == NULL || voter->self != s.id ||
            !should_grant(voter, d))
            continue;
        granting++;
        facts = facts * 1000003 + host->daemon->life + s.id;
    }
    return granting > voters / 2 ? facts : 0;
}

static void look(void *arg)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct machine *m = &sim.machines[id];
        struct watched *w = &watched[id];
        uint64_t facts = facts_of(m);

        if (facts == 0 || facts != w->facts)
            w->since_ns = sim.now_ns;
        w->facts = facts;
        if (sim.now_ns - w->since_ns > SETTLE_MS * MS &&
            m->daemon->daemon->lease_deadline_ms < machine_boot_ns(m) / MS)
            fail("%s has no lease, though a majority of the voters can grant it", m->name);
    }
    event_at(sim.now_ns + LOOK_MS * MS, NULL, look, arg, NULL);
}

void oracle_watch_leases(void)
{
    memset(watched, 0, sizeof watched);
    event_at(sim.now_ns + LOOK_MS * MS, NULL, look, NULL, NULL);
}
