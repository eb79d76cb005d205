/* A majority that is there goes on: voters that have been up for a while, reach each other and
 * have good disks elect one of them. At the end of a history everybody is there (finale.c); here
 * just as many may be as are needed. */
#include <string.h>

#include "node/daemon_private.h"
#include "tests/sim/oracle.h"

/* Longer than a question to a node that has just died (node/quorum/membership/rollback.c), and an
 * election. */
enum { PATIENCE_S = 8, LOOK_MS = 100 };

static struct {
    uint32_t set; /* Machines that make the majority, a bit each; */
    uint64_t lives;
    uint64_t since_ns; /* since then, and nobody has led; 0: it is none, or somebody does. */
} waiting;

static const struct consensus *consensus_of(const struct machine *m)
{
    const struct process *p = m->daemon;

    return p != NULL && p->started && p->daemon != NULL ? p->daemon->consensus : NULL;
}

bool oracle_is_well(const struct machine *m)
{
    return m->on && !m->frozen && consensus_of(m) != NULL && !m->daemon->frozen &&
           m->daemon->daemon->stop == NULL && !m->daemon->daemon->recovery.pending &&
           !m->set_back && !m->evicted && !m->left_behind && !m->lost && !m->tcp_is_closed &&
           disk_mood(m->disk) == DISK_FINE && oracle_is_current(m);
}

static bool reaches_all(const struct machine *m, uint32_t set)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++)
        if ((set >> id & 1) != 0 && (link_is_cut(m->id, id) || link_is_cut(id, m->id)))
            return false;
    return true;
}

static uint32_t set_now(uint64_t *ret_lives)
{
    uint32_t set = 0;

    *ret_lives = 0;
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct machine *m = &sim.machines[id];
        if (!oracle_is_well(m) || !reaches_all(m, set))
            continue;
        set |= 1u << id;
        *ret_lives += m->daemon->life * (uint64_t)(id * 1000003);
    }
    return set;
}

static const struct machine *longest_log(uint32_t set)
{
    const struct machine *best = NULL;
    struct consensus_end last = {0}, end;

    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        if ((set >> id & 1) == 0)
            continue;
        consensus_log_end(consensus_of(&sim.machines[id]), &end);
        if (best != NULL &&
            (end.term < last.term || (end.term == last.term && end.index <= last.index)))
            continue;
        best = &sim.machines[id];
        last = end;
    }
    return best;
}

/* What is in force is the configuration of the longest log. */
bool oracle_is_majority(uint32_t set)
{
    const struct machine *longest = longest_log(set);
    const struct consensus *c = longest != NULL ? consensus_of(longest) : NULL;
    struct consensus_server s;
    unsigned voters = 0, there = 0;

    for (unsigned i = 0; c != NULL && consensus_server_at(c, i, &s); i++) {
        const struct machine *m = host_of(s.id);
        voters += s.role == CONSENSUS_VOTER;
        there += s.role == CONSENSUS_VOTER && m != NULL && (set >> m->id & 1) != 0 &&
                 m->daemon->daemon->self == s.id;
    }
    return there > voters / 2;
}

static bool somebody_leads(void)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct consensus *c = consensus_of(&sim.machines[id]);
        if (c != NULL && consensus_is_settled(c))
            return true;
    }
    return false;
}

/* Return whether `m` cannot help to elect a leader. */
static bool has_no_vote(const struct machine *m)
{
    return m->daemon == NULL ? m->condemned : machine_asks_to_join(m);
}

const struct machine *oracle_survivor(void)
{
    uint32_t set = 0;

    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct machine *m = &sim.machines[id];
        if (oracle_is_well(m))
            set |= 1u << id;
        else if (!has_no_vote(m))
            return NULL;
    }
    return somebody_leads() || oracle_is_majority(set) ? NULL : longest_log(set);
}

static void look(void *arg)
{
    uint64_t lives;
    uint32_t set = set_now(&lives);
    bool waits = !sim.bad_network && oracle_is_majority(set) && !somebody_leads();

    (void)arg;
    if (!waits || set != waiting.set || lives != waiting.lives)
        waiting.since_ns = 0;
    waiting.set = set;
    waiting.lives = lives;
    if (waits && waiting.since_ns == 0)
        waiting.since_ns = sim.now_ns;
    if (waits && sim.now_ns - waiting.since_ns > PATIENCE_S * SECONDS)
        fail("a majority has been there for %u s, and nobody leads (machines 0x%x)",
             (unsigned)PATIENCE_S, set >> 1);
    event_at(sim.now_ns + LOOK_MS * MS, NULL, look, NULL, NULL);
}

void oracle_watch_leads(void)
{
    memset(&waiting, 0, sizeof waiting);
    event_at(sim.now_ns + LOOK_MS * MS, NULL, look, NULL, NULL);
}
