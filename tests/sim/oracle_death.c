/* A node that is gone is declared down in time: as soon as its lease can be over, or somebody leads
 * again. Judged where a majority, the network and the leader have been well since before it went.
 *
 * And a node that is well is not declared down, however long nobody has led. */
#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "node/daemon_private.h"
#include "node/quorum/lease/pulse_private.h"
#include "resources/monitor/link/monitor_link.h"
#include "tests/sim/excuse.h"
#include "tests/sim/oracle.h"

enum { LOOK_MS = 50, BEFORE_MS = 500, LATE_MS = 300, HEALING_MS = 1500 };

static struct {
    uint64_t network_ns; /* Nothing is wrong with it since then. */
    uint64_t lead_ns;    /* `leader` leads. */
    uint64_t led_ns;     /* Last time that somebody did, */
    uint64_t former_ns;  /* and the same before `leader`. */
    const struct process *leader;
    uint64_t gone_ns[MACHINES_MAX + 1]; /* Switched off; 0: it is on. */
    uint64_t well_ns[MACHINES_MAX + 1]; /* As it is now; 0: something is wrong. */
    unsigned lives[MACHINES_MAX + 1];
    struct {
        uint64_t incarnation; /* That its daemon has led last; 0: none. */
        uint64_t ns;
        unsigned monitor;
    } member[MACHINES_MAX + 1];
    /* It may be refused a lease, or have none that goes on: its log is behind, or it is leaving. */
    bool behind[MACHINES_MAX + 1], leaving[MACHINES_MAX + 1];
    /* Leaders that stand still. One that wakes takes old renewals for new ones. */
    bool asleep[MACHINES_MAX + 1];
    uint64_t woke_ns;                         /* When the last of them woke. */
    uint64_t configuration, configured_ns[2]; /* The leader's, and its last two changes. */
} since;

/* With the same daemon and the same monitor the node goes on with the life that it had, whatever
 * the daemon thinks. Until the two are linked it has none to renew. */
static void look_at_life(const struct machine *m)
{
    uint64_t incarnation = m->daemon->daemon->incarnation;
    const struct monitor *link = m->daemon->daemon->monitor;
    bool linked = m->monitor != NULL && link != NULL && monitor_conn(link) != NULL;
    unsigned monitor = linked ? m->monitor->life : 0;

    if (since.lives[m->id] != m->daemon->life || since.member[m->id].monitor != monitor)
        since.member[m->id].incarnation = 0;
    since.member[m->id].monitor = monitor;
    if (monitor == 0 || incarnation == 0 || incarnation == since.member[m->id].incarnation)
        return;
    since.member[m->id].incarnation = incarnation;
    since.member[m->id].ns = sim.now_ns;
}

static void look_at(const struct machine *m)
{
    bool well = oracle_is_well(m);

    if (m->on)
        since.gone_ns[m->id] = 0;
    else if (since.gone_ns[m->id] == 0)
        since.gone_ns[m->id] = sim.now_ns;
    if (!well)
        since.well_ns[m->id] = 0;
    else if (since.well_ns[m->id] == 0 || since.lives[m->id] != m->daemon->life)
        since.well_ns[m->id] = sim.now_ns;
    if (well)
        look_at_life(m);
    since.lives[m->id] = well ? m->daemon->life : 0;
}

static void look_at_sleep(const struct machine *m)
{
    bool well = since.well_ns[m->id] != 0;

    if (since.asleep[m->id] && well)
        since.woke_ns = sim.now_ns;
    const struct daemon *d = m->daemon != NULL ? m->daemon->daemon : NULL;
    bool leads = d != NULL && d->consensus != NULL && consensus_is_leader(d->consensus);

    since.asleep[m->id] = !well && m->on && (since.asleep[m->id] || leads);
}

static void note_configuration(uint64_t index)
{
    if (index == since.configuration)
        return;
    since.configuration = index;
    since.configured_ns[1] = since.configured_ns[0];
    since.configured_ns[0] = sim.now_ns;
}

static void look(void *arg)
{
    const struct process *leader = NULL;

    (void)arg;
    for (uint32_t id = 1; id <= sim.profile.machines; id++) {
        const struct machine *m = &sim.machines[id];
        look_at(m);
        look_at_sleep(m);
        if (since.well_ns[id] != 0 && consensus_is_settled(m->daemon->daemon->consensus))
            leader = m->daemon;
    }
    if (leader != since.leader) {
        since.lead_ns = sim.now_ns;
        since.former_ns = since.led_ns;
    }
    if (leader != NULL)
        since.led_ns = sim.now_ns;
    if (leader != NULL)
        note_configuration(consensus_configuration(leader->daemon->consensus));
    since.leader = leader;
    if (sim.bad_network || links_are_cut())
        since.network_ns = sim.now_ns;
    event_at(sim.now_ns + LOOK_MS * MS, NULL, look, NULL, NULL);
}

/* Well since before `ns`, and still. */
static bool is_well_since(const struct machine *m, uint64_t ns)
{
    return since.well_ns[m->id] != 0 && since.well_ns[m->id] < ns && oracle_is_well(m) &&
           m->daemon->life == since.lives[m->id];
}

static uint32_t well_before(uint64_t ns)
{
    uint32_t set = 0;

    for (uint32_t id = 1; id <= sim.profile.machines; id++)
        if (is_well_since(&sim.machines[id], ns))
            set |= 1u << id;
    return set;
}

static const struct process *leader_of(uint32_t set)
{
    for (uint32_t id = 1; id <= sim.profile.machines; id++)
        if ((set >> id & 1) != 0 && consensus_is_leader(sim.machines[id].daemon->daemon->consensus))
            return sim.machines[id].daemon;
    return NULL;
}

/* Since before a whole lease it has run, and reached all others. */
static void judge_healthy(const struct cluster *c, const struct command *cmd,
                          const struct machine *m)
{
    const struct node *n = cluster_node(c, cmd->node_down.node);
    uint64_t from = sim.now_ns - BEFORE_MS * MS;
    const struct process *leader = leader_of(well_before(from));

    if (leader == NULL || n->fencing.state != FENCING_NONE || since.leaving[m->id] ||
        since.member[m->id].incarnation != cmd->node_down.incarnation)
        return;
    from -= get_node_down_timeout_ms(leader->daemon->pulse, n) * MS;
    uint32_t set = well_before(from);
    if ((set >> m->id & 1) != 0 && (set >> leader->machine->id & 1) != 0 &&
        since.member[m->id].ns < from && since.network_ns < from && oracle_is_majority(set) &&
        !excuse(EXCUSE_LOG_BEHIND, since.behind[m->id]))
        fail("%s is declared down, and nothing is wrong with it", m->name);
}

/* Known from the pulse before: a node that is down is neither behind nor leaving. */
static void note_lapsing(const struct cluster *c)
{
    for (const struct node *n = NULL; (n = cluster_next_node(c, n)) != NULL;) {
        if (host_of(n->id) == NULL)
            continue;
        since.behind[host_of(n->id)->id] = n->log != LOG_CURRENT;
        since.leaving[host_of(n->id)->id] = n->leaving;
    }
}

/* Return whether `leader`, a majority and the network have been well since before `gone_ns`. */
static bool had_majority(const struct process *leader, uint64_t gone_ns)
{
    uint64_t before = gone_ns - BEFORE_MS * MS;
    /* After it was without a majority, it waits for the other paths (struct contact). */
    uint64_t joined = sim.now_ns - (HEALING_MS + LATE_MS) * MS;
    uint64_t from = before < joined ? before : joined;

    if (leader == NULL || leader->machine->daemon != leader || since.network_ns > from ||
        !is_well_since(leader->machine, from) || !oracle_is_majority(well_before(from)))
        return false;
    /* Those nodes may not have been a majority of the former voters. */
    return since.lead_ns <= joined || since.configured_ns[0] <= joined;
}

static uint64_t later_of(uint64_t a_ns, uint64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

/* Get the time until which `leader` listens, if the node that it waits for went at `gone_ns`. */
static uint64_t listens_until(const struct process *leader, uint64_t gone_ns, uint64_t patience)
{
    /* It listens for a while before it takes anybody for gone (node/quorum/lease/lead_leases.c). */
    uint64_t until = since.lead_ns + 2 * (uint64_t)leader->machine->config->timing.election_ms * MS;

    /* What it found in its log when it began might have come just then: after a power cut of all,
     * each has a whole lease to be heard of. */
    if (since.well_ns[leader->machine->id] > since.former_ns)
        until = later_of(until, since.lead_ns + patience);
    return since.woke_ns > gone_ns ? later_of(until, since.woke_ns + patience) : until;
}

static void judge_gone(const struct node *n, const struct machine *m)
{
    const struct process *leader = since.leader;
    uint64_t gone = since.gone_ns[m->id];

    if (excuse(EXCUSE_NO_RESPONDING_MAJORITY, !had_majority(leader, gone)))
        return;
    uint64_t patience = get_node_down_timeout_ms(leader->daemon->pulse, n) * MS;
    /* The node's last renewal may have come to this leader late, through another leader. A voter
     * grants a request that the network has held back for seconds, too. */
    uint64_t due =
        later_of(gone, later_of(leader->sent_entries_ns, sim.datagram_ns[m->id])) + patience;
    uint64_t listened = listens_until(leader, gone, patience);
    /* Leases that were granted two configurations ago are waited out
     * (node/quorum/lease/direct.h). */
    uint64_t waited = since.configured_ns[1] + patience;
    /* A leader takes up what it has heard, and looks, with each pulse. */
    uint64_t pulse = leader->machine->config->timing.pulse_ms * MS, grace = pulse + LATE_MS * MS;

    if (excuse(EXCUSE_LEADER_LISTENS, listened > due))
        due = listened;
    if (is_unexcused(EXCUSE_VOTERS_CHANGED_TWICE, sim.now_ns > due + grace,
                     sim.now_ns <= waited + grace))
        fail("%s is declared down %" PRIu64 " ms later than it could be", m->name,
             (sim.now_ns - later_of(due, waited) - pulse) / MS);
}

void oracle_judge_death(const struct cluster *c, const struct command *cmd, uint32_t code)
{
    const struct machine *m;

    if (cmd->kind == COMMAND_PULSE)
        note_lapsing(c);
    if (cmd->kind != COMMAND_NODE_DOWN || code != 0 ||
        cmd->node_down.cause != CAUSE_NODE_LEASE_EXPIRED)
        return;
    m = host_of(cmd->node_down.node);
    if (m == NULL)
        return;
    if (since.gone_ns[m->id] == 0)
        judge_healthy(c, cmd, m);
    else
        judge_gone(cluster_node(c, cmd->node_down.node), m);
}

void oracle_watch_deaths(void)
{
    memset(&since, 0, sizeof since);
    event_at(sim.now_ns + LOOK_MS * MS, NULL, look, NULL, NULL);
}
