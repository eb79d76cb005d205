/* Decides how long leases last: this node's own leases, and the leases of other nodes, whose expiry
 * it waits for as the leader.
 *
 * At functional level 3 or above, the replicated state holds the lease length of each incarnation
 * of a node (groupmgr/commands/nodes/former_incarnation.c). For an incarnation that began below
 * that level, the node reports the length once, by NODE_LIFE. Invariant: no lease that this
 * incarnation has at the time of the report, or gets later, is longer than the reported length. So
 * a node reports the longest lease that it was given, and from then on takes none that is longer. A
 * daemon that continues the incarnation of a former daemon does not know that daemon's leases,
 * which may be based on another lease_ms. So it reports the length only after any such lease has
 * expired.
 *
 * Below level 3 the state has no place for a length, and each node goes by its own file. Nodes
 * whose files differ refuse each other, but still vote and lead. So each node respects the lengths
 * that it receives in peer.hello, even from nodes that it refuses. As the leader, it waits for the
 * longest lease that the silent node has ever reported. As a member, it asks for a lease that is no
 * longer than that of any other member: a leader with an older program waits only for the length in
 * its own file. A node that has just started has received none, and knows only its own file. So
 * below level 3 change lease_ms only while the whole cluster is stopped. */
#include <inttypes.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/log/log.h"
#include "node/peers/peers.h"
#include "node/quorum/lease/pulse_private.h"

/* Get the index of `node` in the table of reported lease lengths; NODES_MAX: it has none. */
static unsigned find_peer_lease_length_slot(const struct pulse *p, uint32_t node)
{
    unsigned i = 0;

    while (i < NODES_MAX && p->told_leases[i].node != node)
        i++;
    return i;
}

/* Find `node` in the table of reported lease lengths. Otherwise take a free entry, or that of the
 * former member with the oldest hello. Former members pile up here because every node that joins
 * has a new id. Returns NODES_MAX if members have all entries and `node` is not a member. */
static unsigned allocate_peer_lease_length_slot(const struct pulse *p, uint32_t node)
{
    unsigned place = find_peer_lease_length_slot(p, node);

    if (place < NODES_MAX)
        return place;
    for (unsigned i = 0; i < NODES_MAX; i++) {
        const struct told_lease *t = &p->told_leases[i];

        if ((t->node == 0 || cluster_node(pulse_state(p), t->node) == NULL) &&
            (place == NODES_MAX || t->heard < p->told_leases[place].heard))
            place = i;
    }
    return place;
}

void record_peer_lease_length(struct pulse *p, uint32_t node, uint32_t lease_ms)
{
    unsigned place = allocate_peer_lease_length_slot(p, node);

    if (node == 0 || node == p->self || lease_ms == 0 || place == NODES_MAX)
        return;
    struct told_lease *t = &p->told_leases[place];
    bool differs = lease_ms != p->config.config->timing.lease_ms &&
                   cluster_level(pulse_state(p)) < LIFE_FACTS_LEVEL;
    /* Connect to the node, so that it gets a peer.hello with the lease length of this one. The
     * other node may later have to wait for a lease of this node, and must know the length by then.
     * This matters if this node leads: a leader does not otherwise call other nodes, and a lease
     * that it already has cannot be made shorter. */
    if (differs && p->peers != NULL)
        (void)peers_get(p->peers, node);
    if (t->node != node)
        *t = (struct told_lease){.node = node};
    t->heard = ++p->hellos;
    t->last_ms = lease_ms;
    if (lease_ms > t->most_ms)
        t->most_ms = lease_ms;
}

void record_peer_election_timeout(struct pulse *p, uint32_t node, uint32_t election_ms)
{
    unsigned place = find_peer_lease_length_slot(p, node),
             lease_ms = p->config.config->timing.lease_ms;

    if (node == 0 || place == NODES_MAX || p->told_leases[place].election_ms == election_ms)
        return;
    p->told_leases[place].election_ms = election_ms;
    if (election_ms <= TIMING_MS_MAX &&
        config_lease_needed_ms(&p->config.config->timing, election_ms) > lease_ms)
        log_warn("pulse",
                 "node %s has election_ms = %" PRIu32
                 ": an election may then outlast this node's lease (%u ms), which would stop its "
                 "services. Shorten election_ms on all nodes first, and only then lease_ms",
                 replica_label(p->config.replica, node).text, election_ms, lease_ms);
}

/* Get the lease length to use if the cluster state has none for this node: the minimum of the
 * configured length, the length that this node has reported, and the other members' lengths. */
static uint32_t get_shortest_known_lease_ms(const struct pulse *p)
{
    uint32_t least_ms = p->config.config->timing.lease_ms;

    if (p->said_ms != 0 && p->said_ms < least_ms)
        least_ms = p->said_ms;
    for (unsigned i = 0; i < NODES_MAX; i++) {
        const struct told_lease *t = &p->told_leases[i];

        if (t->node != 0 && t->last_ms < least_ms && cluster_node(pulse_state(p), t->node) != NULL)
            least_ms = t->last_ms;
    }
    return least_ms;
}

uint32_t get_own_lease_ms(const struct pulse *p)
{
    const struct node *self = cluster_node(pulse_state(p), p->self);
    uint64_t life = get_own_or_resumed_incarnation(p);

    if (self != NULL && life != 0 && self->incarnation == life && self->life.lease_ms != 0)
        return self->life.lease_ms;
    return get_shortest_known_lease_ms(p);
}

static uint32_t get_max_lease_ms_of_node(const struct pulse *p, const struct node *n)
{
    unsigned place = find_peer_lease_length_slot(p, n->id);
    uint32_t file_ms = p->config.config->timing.lease_ms;

    if (n->life.lease_ms != 0)
        return n->life.lease_ms;
    return place < NODES_MAX && p->told_leases[place].most_ms > file_ms
               ? p->told_leases[place].most_ms
               : file_ms;
}

uint64_t get_node_down_timeout_ms(const struct pulse *p, const struct node *n)
{
    return lease_with_drift_ms(get_max_lease_ms_of_node(p, n));
}

uint32_t get_longest_node_lease_ms(const struct pulse *p)
{
    uint32_t most_ms = 0;

    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n))
        if (get_max_lease_ms_of_node(p, n) > most_ms)
            most_ms = get_max_lease_ms_of_node(p, n);
    /* Also count nodes that have connected but are not in the cluster state yet. */
    for (unsigned i = 0; i < NODES_MAX; i++)
        if (p->told_leases[i].most_ms > most_ms)
            most_ms = p->told_leases[i].most_ms;
    return most_ms;
}

/* -------------------------------------------------------------------- reporting */

/* Choose the lease length: the shorter direct_lease_ms if nodes renew by UDP, which works during an
 * election, else lease_ms. A disk witness or a tiebreaker grants no leases by UDP, so with one, a
 * surviving node renews through Raft, and needs lease_ms to outlast the election. */
uint32_t choose_configured_lease_ms(const struct config_timing *t, const struct cluster *c,
                                    bool has_passive_witness)
{
    bool is_direct = cluster_level(c) >= DIRECT_LEASE_LEVEL && !has_passive_witness;

    return is_direct && t->direct_lease_ms != 0 ? t->direct_lease_ms : t->lease_ms;
}

uint32_t get_next_incarnation_lease_ms(const struct pulse *p)
{
    return choose_configured_lease_ms(&p->config.config->timing, pulse_state(p),
                                      pulse_has_passive_witness(p));
}

struct life_facts build_own_incarnation_info(const struct pulse *p, uint32_t lease_ms)
{
    struct life_facts life = p->config.place;

    life.lease_ms = lease_ms;
    life.direct = cluster_level(pulse_state(p)) >= DIRECT_LEASE_LEVEL;
    /* Below LIFE_FACTS_LEVEL, leave these fields out: older daemons could not read them. */
    return cluster_level(pulse_state(p)) >= LIFE_FACTS_LEVEL ? life : (struct life_facts){0};
}

const char *get_client_address_to_publish(const struct pulse *p)
{
    return cluster_level(pulse_state(p)) >= LIFE_FACTS_LEVEL ? p->config.config->client_address
                                                             : NULL;
}

static void on_lease_length_reported(uint32_t, const struct reply *reply, void *data)
{
    struct pulse *p = data;

    (void)reply; /* If the command failed, the lease length is proposed again later. */
    p->life_under_way = false;
}

/* Warn of nodes that are configured with another lease_ms. From LIFE_FACTS_LEVEL on, that is
 * allowed. So log nothing until this node has the cluster state, which shows the functional
 * level. */
static void warn_of_different_lease_lengths(struct pulse *p)
{
    uint32_t file_ms = p->config.config->timing.lease_ms;

    if (cluster_name(pulse_state(p))[0] == '\0' ||
        cluster_level(pulse_state(p)) >= LIFE_FACTS_LEVEL)
        return;
    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct told_lease *t = &p->told_leases[i];

        if (t->node == 0 || t->last_ms == t->warned_ms)
            continue;
        t->warned_ms = t->last_ms;
        if (t->last_ms != file_ms)
            log_warn("pulse",
                     "node %s has lease_ms = %" PRIu32 ", this node %" PRIu32
                     ": until all nodes agree, this node uses the shorter value for its own lease, "
                     "and the longer one when it waits for the other node's lease to expire",
                     replica_label(p->config.replica, t->node).text, t->last_ms, file_ms);
    }
}

/* Return whether this node came up below LIFE_FACTS_LEVEL, and has yet to record its lease length
 * in the cluster state. */
static bool lease_length_is_unreported(const struct pulse *p)
{
    const struct node *self = cluster_node(pulse_state(p), p->self);

    if (cluster_level(pulse_state(p)) < LIFE_FACTS_LEVEL || self == NULL)
        return false;
    return p->phase == PULSE_MEMBER && self->incarnation == p->incarnation &&
           self->state != NODE_DOWN && self->life.lease_ms == 0;
}

static void propose_lease_length(struct pulse *p, uint32_t lease_ms)
{
    struct command cmd = {.kind = COMMAND_NODE_LIFE,
                          .node_life = {.node = p->self,
                                        .incarnation = p->incarnation,
                                        .life = build_own_incarnation_info(p, lease_ms),
                                        .client_address = get_client_address_to_publish(p)}};

    INVARIANT(lease_ms != 0 && !p->life_under_way);
    p->life_under_way = true;
    pulse_propose(p, &cmd, DOWN_TIMEOUT_MS, on_lease_length_reported);
}

/* Switch to lease renewal by UDP once the cluster has reached DIRECT_LEASE_LEVEL, and go back to
 * the longer lease once the cluster has a disk witness or a tiebreaker. */
static void update_lease_renewal_mode(struct pulse *p)
{
    const struct node *self = cluster_node(pulse_state(p), p->self);
    const struct config_timing *t = &p->config.config->timing;

    if (cluster_level(pulse_state(p)) < DIRECT_LEASE_LEVEL || self == NULL || p->stopped ||
        self->incarnation != p->incarnation || self->life.lease_ms == 0 || p->life_under_way)
        return;
    if (self->life.lease_ms < t->lease_ms && pulse_has_passive_witness(p))
        propose_lease_length(p, t->lease_ms);
    else if (!self->life.direct)
        propose_lease_length(p, self->life.lease_ms);
}

void lease_length_report_if_due(struct pulse *p)
{
    warn_of_different_lease_lengths(p);
    update_lease_renewal_mode(p);
    if (!lease_length_is_unreported(p) || p->stopped || p->life_under_way)
        return;
    if (clock_boot_ms() < p->unknown_ms) /* A former daemon's lease may still be valid. */
        return;
    if (p->said_ms == 0)
        p->said_ms = get_own_lease_ms(p) > p->most_ms ? get_own_lease_ms(p) : p->most_ms;
    propose_lease_length(p, p->said_ms);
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
