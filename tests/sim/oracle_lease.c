/* Direct renewals (node/quorum/lease/direct.h):
 * - an incarnation that was declared down for silence gets no lease afterwards;
 * - disks, elections and changes of members cost no lease while the daemons of a node and of a
 *   majority run and reach each other;
 * - a node whose daemon has not joined loses its lease while a majority is well. */
#include <string.h>

#include "consensus/consensus_private.h"
#include "node/daemon_private.h"
#include "node/quorum/lease/pulse_private.h"
#include "tests/sim/excuse.h"
#include "tests/sim/oracle.h"

enum { LOOK_MS = 50, SETTLE_MS = 3000, UNJOINED_LEASES = 5 };

static struct watched {
    uint64_t dead;            /* Its last incarnation that was declared down for silence. */
    uint64_t facts, since_ns; /* A digest of all that its lease rests on; unchanged since then. */
    uint64_t joined_ns;       /* When it last was a member, or had an excuse. */
} watched[MACHINES_MAX + 1];

void oracle_note_expiry(const struct machine *m, uint64_t incarnation)
{
    watched[m->id].dead = incarnation;
}

/* Return whether `m` reaches the daemon of another node that a forced recovery has left behind. */
static bool reaches_former_cluster(const struct machine *m)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct machine *other = &sim.machines[id];

        if (other != m && other->left_behind && other->daemon != NULL && !other->lost &&
            !link_is_cut(m->id, id))
            return true;
    }
    return false;
}

void oracle_judge_lease(const struct machine *m)
{
    if (m->lease_incarnation == 0 || m->lease_deadline_ms <= machine_boot_ns(m) / MS)
        return;
    if (m->lease_incarnation == watched[m->id].dead)
        fail("%s gets a lease after it was declared down", m->name);
    /* Direct renewals need no log, so the old quorum can go on without applying a command. */
    if (m->left_behind && !sim.divided && reaches_former_cluster(m)) {
        sim.divided = true;
        trace(1, "---- a former epoch grants leases");
    }
}

static const struct daemon *running_daemon(const struct machine *m)
{
    const struct process *p = m != NULL && m->on && !m->frozen ? m->daemon : NULL;

    if (p == NULL || !p->started || p->frozen || p->daemon == NULL || m->evicted || m->lost ||
        m->set_back || m->left_behind || !oracle_is_current(m))
        return NULL;
    return p->daemon->consensus != NULL && p->daemon->stop == NULL ? p->daemon : NULL;
}

static const struct raft *raft_of(const struct daemon *d)
{
    return &d->consensus->raft;
}

/* Get the running daemon that knows most of the changes of members. */
static const struct daemon *best_informed(void)
{
    const struct daemon *best = NULL;

    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct daemon *d = running_daemon(&sim.machines[id]);

        if (d != NULL && (best == NULL || consensus_configuration(d->consensus) >
                                              consensus_configuration(best->consensus)))
            best = d;
    }
    return best;
}

static bool should_grant(const struct daemon *voter, const struct daemon *d)
{
    const struct cluster *c = replica_cluster(voter->replica);

    return relay_has_caught_up(voter->relay) && !consensus_is_catching_up(voter->consensus) &&
           node_may_renew_lease_with_voters(c, d->self, d->incarnation) &&
           !excuse(EXCUSE_LOG_BEHIND,
                   !lag_allows_renewal(cluster_node(c, d->self),
                                       (struct node_progress){.owes = d->pulse->owing_ms != 0}));
}

/* Return whether `voter` has applied the last change that `best` knows to be committed, and has
 * nothing newer than `best` has. It need not have stored a change that is under way. */
static bool is_in_step(const struct daemon *voter, const struct daemon *best)
{
    uint64_t committed = raft_of(best)->configuration_committed_index;
    uint64_t index = consensus_configuration(voter->consensus);

    return consensus_applied_index(voter->consensus) >= committed &&
           (index == committed || index == consensus_configuration(best->consensus));
}

static bool can_grant(const struct raft_configuration *conf, const struct daemon *best,
                      const struct daemon *d)
{
    unsigned voters = 0, granting = 0;

    for (unsigned i = 0; i < conf->n; i++) {
        uint32_t id = (uint32_t)conf->servers[i].id;
        const struct daemon *voter = running_daemon(host_of(id));
        enum consensus_role role;

        if (conf->servers[i].role != RAFT_VOTER)
            continue;
        voters++;
        granting += voter != NULL && voter->self == id && should_grant(voter, d) &&
                    is_in_step(voter, best) && consensus_role_of(d->consensus, id, &role);
    }
    return granting > voters / 2;
}

/* Get a digest of the processes that could keep the lease of `m`; 0: they are no majority. It does
 * not depend on who votes, so a change of members gets no time to settle. */
static uint64_t facts_of(const struct machine *m)
{
    const struct daemon *d = running_daemon(m), *best = best_informed();

    if (d == NULL || get_incarnation_to_renew(d->pulse) == 0 || sim.bad_network ||
        links_are_cut() || !can_grant(&raft_of(best)->configuration, best, d) ||
        !can_grant(&raft_of(best)->configuration_committed, best, d))
        return 0;
    uint64_t facts = m->daemon->life + m->woke_ns;

    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct daemon *other = running_daemon(&sim.machines[id]);

        if (other != NULL && should_grant(other, d))
            facts = facts * 1000003 + sim.machines[id].daemon->life + id;
    }
    return facts;
}

/* Get the leader of a majority without `m` that is well and connected; NULL: there is none. */
static const struct daemon *leader_of_others(const struct machine *m)
{
    const struct daemon *leader = NULL;
    uint32_t set = 0;

    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        if (id == m->id || !oracle_is_well(&sim.machines[id]))
            continue;
        for (uint32_t other = 1; other < id; other++)
            if ((set >> other & 1) != 0 && (link_is_cut(id, other) || link_is_cut(other, id)))
                return NULL;
        set |= 1U << id;
        if (consensus_is_settled(sim.machines[id].daemon->daemon->consensus))
            leader = sim.machines[id].daemon->daemon;
    }
    return !sim.bad_network && oracle_is_majority(set) ? leader : NULL;
}

static void judge_joining(const struct machine *m, struct watched *w)
{
    const struct daemon *d = running_daemon(m);
    const struct daemon *leader =
        d != NULL && executor_incarnation(d->executor) == 0 ? leader_of_others(m) : NULL;

    if (leader == NULL || m->lease_deadline_ms <= machine_boot_ns(m) / MS) {
        w->joined_ns = sim.now_ns;
        return;
    }
    uint64_t most_ms =
        SETTLE_MS + UNJOINED_LEASES * (uint64_t)get_longest_node_lease_ms(leader->pulse);

    if (sim.now_ns - w->joined_ns > most_ms * MS)
        fail("%s keeps its lease, though its daemon cannot join", m->name);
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
        judge_joining(m, w);
    }
    event_at(sim.now_ns + LOOK_MS * MS, NULL, look, arg, NULL);
}

void oracle_watch_leases(void)
{
    memset(watched, 0, sizeof watched);
    event_at(sim.now_ns + LOOK_MS * MS, NULL, look, NULL, NULL);
}
