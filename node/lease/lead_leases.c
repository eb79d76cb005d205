/* The leader declares silent nodes down, and reports when their services have stopped.
 * node/lease/pulse.h says why no group is owned twice. */
#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "node/identity/keyring.h"
#include "node/lease/pulse_private.h"

static void down_done(uint32_t code, const struct reply *reply, void *data)
{
    struct pulse *p = data;

    (void)code;
    (void)reply;
    for (unsigned i = 0; i <= NODES_MAX; i++)
        p->members[i].down_proposed = false;
}

static void propose_death(struct pulse *p, const struct node *n, uint64_t silent_ms)
{
    struct command cmd = {.kind = COMMAND_NODE_DOWN,
                          .node_down = {.node = n->id,
                                        .incarnation = n->incarnation,
                                        .renewed_seq = n->renewed_seq,
                                        .cause = CAUSE_NODE_LEASE_EXPIRED,
                                        .silent_ms = (uint32_t)silent_ms}};

    log_warn("pulse", "no lease renewal from node %s for %" PRIu64 " ms: proposing that it is down",
             n->name, silent_ms);
    pulse_member(p, n->id)->down_proposed = true;
    pulse_propose(p, &cmd, DOWN_TIMEOUT_MS, down_done);
}

static void on_death(uv_timer_t *timer);

/* Note since when this leader has been able to hear the others. Only silence since then counts.
 * While there was no leader, or this daemon stood still, no node could be heard. If that time
 * counted, all nodes would be declared down. The time of a handover of the lead does not count
 * either: this leader cannot put renewals into the log during a handover, and the handover may
 * fail. */
static void keep_listening(struct pulse *p, uint64_t now)
{
    uint64_t gap_ms = 2 * (uint64_t)p->config.config->timing.pulse_ms;

    if (p->listening_ms == 0 || now - p->looked_ms > gap_ms ||
        consensus_is_handing_over(p->consensus))
        p->listening_ms = now;
    p->looked_ms = now;
}

/* Get when `n` may be declared down. A node that answers this leader gets at least a whole lease
 * from when the leader began to listen, since its renewal is on the way. A node that does not
 * answer gets at least two election_ms. */
static uint64_t death_due_ms(const struct pulse *p, const struct node *n, const struct member *m)
{
    uint64_t patience_ms = pulse_patience_ms(p, n), due_ms = m->heard_ms + patience_ms;
    uint64_t least_ms =
        p->listening_ms + (m->answered_ms >= p->listening_ms
                               ? patience_ms
                               : 2 * (uint64_t)p->config.config->timing.election_ms);

    return due_ms > least_ms ? due_ms : least_ms;
}

/* Declare nodes down that were silent for the length of their lease. Leases often expire shortly
 * after a pulse. So do not wait for the next pulse: if a lease expires before that pulse, set a
 * timer to lease expiry. */
static void propose_deaths(struct pulse *p, uint64_t now)
{
    uint64_t wait_ms = p->config.config->timing.pulse_ms;

    keep_listening(p, now);
    if (consensus_is_catching_up(p->consensus))
        return; /* Renewals may be among the entries that are not applied yet. */
    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n)) {
        const struct member *m = pulse_member(p, n->id);
        if (m == NULL || n->state == NODE_DOWN || m->incarnation != n->incarnation ||
            m->down_proposed || lead_is_gathered(p, n))
            continue;
        uint64_t due_ms = death_due_ms(p, n, m), left_ms = now > due_ms ? 0 : due_ms + 1 - now;
        if (left_ms == 0 && p->config.hears_majority(p->config.data))
            propose_death(p, n, now - m->heard_ms);
        else if (left_ms == 0)
            left_ms = p->config.config->timing.heartbeat_ms;
        if (left_ms > 0 && left_ms < wait_ms)
            wait_ms = left_ms;
    }
    if (wait_ms < p->config.config->timing.pulse_ms)
        uv_timer_start(&p->death, on_death, wait_ms, 0);
}

static void on_death(uv_timer_t *timer)
{
    struct pulse *p = timer->data;

    if (consensus_is_leader(p->consensus))
        propose_deaths(p, clock_boot_ms());
}

static void ended_done(uint32_t code, const struct reply *reply, void *data)
{
    struct pulse *p = data;

    (void)code;
    (void)reply;
    for (unsigned i = 0; i <= NODES_MAX; i++)
        p->members[i].ended_proposed = false;
}

/* Report for how long nodes have been down, for groups that wait until their resources on such a
 * node have certainly stopped (groupmgr/rules/terminate_budget.c). When this node applied the death
 * of another node, the lease of the dead node had already expired on the dead node's own clock.
 * Take the time since then on this node's clock, and subtract the drift between clocks: at least
 * that much time has passed on the other clock, too. The report may come up to a pulse late, which
 * matters little for waits of seconds. */
static void propose_endings(struct pulse *p, uint64_t now)
{
    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n)) {
        uint32_t least_ms = n->state == NODE_DOWN ? node_next_ending_ms(pulse_state(p), n) : 0;
        struct member *m = least_ms != 0 ? pulse_member(p, n->id) : NULL;

        if (m == NULL || m->incarnation != n->incarnation || m->down_ms == 0 || m->ended_proposed)
            continue;
        uint64_t passed_ms = (now - m->down_ms) * 1000 / (1000 + CLOCK_DRIFT_PER_MILLE);
        if (passed_ms <= least_ms)
            continue;
        struct command cmd = {.kind = COMMAND_NODE_ENDED,
                              .node_ended = {.node = n->id,
                                             .incarnation = n->incarnation,
                                             .passed_ms = passed_ms < UINT32_MAX
                                                              ? (uint32_t)passed_ms - 1
                                                              : UINT32_MAX}};
        m->ended_proposed = true;
        pulse_propose(p, &cmd, DOWN_TIMEOUT_MS, ended_done);
    }
}

static void init_done(uint32_t code, const struct reply *reply, void *data)
{
    (void)code;
    (void)reply;
    (void)data;
}

/* Return whether the state has the cluster's name. At CLUSTER_RENAME_LEVEL or above, the name must
 * be the one in the configuration file. All nodes that speak to this node have that same name in
 * their files. */
static bool is_named(const struct pulse *p)
{
    const char *name = cluster_name(pulse_state(p));

    return name[0] != '\0' && (cluster_level(pulse_state(p)) < CLUSTER_RENAME_LEVEL ||
                               strcmp(name, p->config.config->cluster) == 0);
}

/* Propose the cluster's name and level, before anything else that this leader proposes: earlier
 * commands would be applied at the first functional level, for a cluster without a name. If the log
 * already has such a command that is not applied yet, the new command is refused. */
void lead_begin(struct pulse *p)
{
    struct command cmd = {.kind = COMMAND_CLUSTER_INIT,
                          .name = p->config.config->cluster,
                          .cluster.level = p->config.config->functional_level};

    /* With the first command, so that no state of this cluster was ever open. */
    cmd.cluster.secured = p->config.keyring != NULL && keyring_is_secured(p->config.keyring);
    if (!is_named(p))
        pulse_propose(p, &cmd, DOWN_TIMEOUT_MS, init_done);
}

void lead_tick(struct pulse *p, uint64_t now)
{
    lead_begin(p); /* Again, in case the first command was lost. */
    lead_pulse(p); /* Before any death, so that gathered renewals count. */
    propose_deaths(p, now);
    propose_endings(p, now);
}
