/* Decides how long leases last: this node's own leases, and the leases of other nodes, whose expiry
 * it waits for as the leader.
 *
 * The replicated state holds the lease length of each incarnation of a node
 * (groupmgr/commands/nodes/former_incarnation.c). So the nodes' configuration files may differ. */
#include <inttypes.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/log/log.h"
#include "groupmgr/state/resources/data_places.h"
#include "node/quorum/lease/pulse_private.h"

void record_peer_lease_length(struct pulse *p, uint32_t lease_ms)
{
    if (lease_ms > p->peers_lease_ms)
        p->peers_lease_ms = lease_ms;
}

void warn_of_peer_election_timeout(const struct pulse *p, uint32_t node, uint32_t election_ms)
{
    unsigned lease_ms = p->config.config->timing.lease_ms;

    if (election_ms <= TIMING_MS_MAX &&
        config_lease_needed_ms(&p->config.config->timing, election_ms) > lease_ms)
        log_warn("pulse",
                 "node %s has election_ms = %" PRIu32
                 ": an election may then outlast this node's lease (%u ms), which would stop its "
                 "services. Shorten election_ms on all nodes first, and only then lease_ms",
                 replica_label(p->config.replica, node).text, election_ms, lease_ms);
}

uint32_t get_own_lease_ms(const struct pulse *p)
{
    const struct node *self = cluster_node(pulse_state(p), p->self);
    uint64_t life = get_own_or_resumed_incarnation(p);

    if (self != NULL && life != 0 && self->incarnation == life && self->life.lease_ms != 0)
        return self->life.lease_ms;
    return p->config.config->timing.lease_ms;
}

/* STORED(0.5.0): the state has no lease length for an incarnation that began below functional
 * level 3. All configuration files had to have the same lease_ms then. */
static uint32_t get_max_lease_ms_of_node(const struct pulse *p, const struct node *n)
{
    return n->life.lease_ms != 0 ? n->life.lease_ms : p->config.config->timing.lease_ms;
}

uint64_t get_node_down_timeout_ms(const struct pulse *p, const struct node *n)
{
    return lease_with_drift_ms(get_max_lease_ms_of_node(p, n));
}

uint32_t get_longest_node_lease_ms(const struct pulse *p)
{
    uint32_t most_ms = p->peers_lease_ms; /* This replica may lack a node or its incarnation. */

    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n))
        if (get_max_lease_ms_of_node(p, n) > most_ms)
            most_ms = get_max_lease_ms_of_node(p, n);
    return most_ms;
}

/* -------------------------------------------------------------------- reporting */

/* Choose the lease length: the shorter direct_lease_ms if nodes renew by UDP, which works during an
 * election, else lease_ms. A disk witness or a tiebreaker grants no leases by UDP, so with one, a
 * surviving node renews through Raft, and needs lease_ms to outlast the election. */
uint32_t choose_configured_lease_ms(const struct config_timing *t, bool has_passive_witness)
{
    return !has_passive_witness && t->direct_lease_ms != 0 ? t->direct_lease_ms : t->lease_ms;
}

uint32_t get_next_incarnation_lease_ms(const struct pulse *p)
{
    return choose_configured_lease_ms(&p->config.config->timing, pulse_has_passive_witness(p));
}

struct life_facts build_own_incarnation_info(const struct pulse *p, uint32_t lease_ms)
{
    struct life_facts life = p->config.place;

    life.lease_ms = lease_ms;
    life.direct = true;
    /* A replica that lacks this node may not have the cluster's level yet. */
    if (cluster_node(pulse_state(p), p->self) == nullptr ||
        cluster_level(pulse_state(p)) < DATA_PLACES_LEVEL)
        life.root = 0;
    return life;
}

static void on_lease_length_reported(uint32_t, const struct reply *reply, void *data)
{
    struct pulse *p = data;

    (void)reply; /* If the command failed, the lease length is proposed again later. */
    p->life_under_way = false;
}

static void propose_lease_length(struct pulse *p, uint32_t lease_ms)
{
    struct command cmd = {.kind = COMMAND_NODE_LIFE,
                          .node_life = {.node = p->self,
                                        .incarnation = p->incarnation,
                                        .life = build_own_incarnation_info(p, lease_ms),
                                        .client_address = p->config.config->client_address}};

    INVARIANT(lease_ms != 0 && !p->life_under_way);
    p->life_under_way = true;
    pulse_propose(p, &cmd, DOWN_TIMEOUT_MS, on_lease_length_reported);
}

void update_life_facts_if_due(struct pulse *p)
{
    const struct node *self = cluster_node(pulse_state(p), p->self);
    const struct config_timing *t = &p->config.config->timing;

    if (self == NULL || p->stopped || self->incarnation != p->incarnation || p->life_under_way)
        return;
    if (self->life.lease_ms < t->lease_ms && pulse_has_passive_witness(p))
        propose_lease_length(p, t->lease_ms);
    else if (self->life.direct && self->state != NODE_DOWN &&
             self->life.root != build_own_incarnation_info(p, self->life.lease_ms).root)
        propose_lease_length(p, self->life.lease_ms);
}

void lease_length_warn_if_changed(const struct pulse *p)
{
    uint32_t lease_ms = get_own_lease_ms(p), file_ms = get_next_incarnation_lease_ms(p);

    if (lease_ms != file_ms)
        log_warn("pulse",
                 "the leases of this node still last %" PRIu32
                 " ms; the configured lease_ms = %" PRIu32
                 " takes effect after a graceful stop and start of the node",
                 lease_ms, file_ms);
}

unsigned get_lease_renewal_interval_ms(const struct pulse *p)
{
    enum { RENEWALS = 8 }; /* Renewals per lease period, as in the timing profiles. */
    const struct config_timing *t = &p->config.config->timing;
    uint32_t lease_ms = get_own_lease_ms(p);

    /* Use a shorter lease length that the leader has sent; this replica may not have it yet. */
    if (p->most_ms != 0 && p->most_ms < lease_ms)
        lease_ms = p->most_ms;
    if (lease_ms >= t->lease_ms || lease_ms / RENEWALS >= t->pulse_ms)
        return t->pulse_ms;
    return lease_ms > RENEWALS ? lease_ms / RENEWALS : 1;
}

unsigned get_lease_safety_margin_ms(const struct pulse *p, uint32_t lease_ms)
{
    unsigned guard_ms = p->config.config->timing.guard_ms;

    return guard_ms < lease_ms / 2 ? guard_ms : lease_ms / 2;
}
