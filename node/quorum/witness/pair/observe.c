/* Observes the other node and the log, and decides when this node needs the third vote. */
#include <string.h>
#include <sys/param.h>

#include "groupmgr/state/resources/promotion.h"
#include "node/network/neighbour_watch.h"
#include "node/peers/relay/relay.h"
#include "node/quorum/lease/pulse.h"
#include "node/quorum/witness/pair/private.h"

enum {
    DEAD_PORT_MS = 3000, /* A node that clients cannot reach lets the other claim first. */
    /* A node that answers is powered off only after the log has been stuck for so many leases. Its
     * services may be down meanwhile, so this and the race must fit into the 30 s of a failover. */
    FENCE_STUCK_LEASES = 8,
};

uint32_t tiebreaker_find_peer(const struct tiebreaker *t)
{
    struct consensus_server s;
    unsigned others = 0;
    uint32_t other = 0;

    for (unsigned i = 0; consensus_server_at(t->consensus, i, &s); i++) {
        if (s.id == t->config.self)
            continue;
        if (s.role == CONSENSUS_VOTER)
            return s.id;
        other = s.id;
        others++;
    }
    return others == 1 && !consensus_has_third_vote(t->consensus) ? other : 0;
}

bool tiebreaker_has_record(const struct tiebreaker *t)
{
    struct third_voter third;

    return consensus_get_third_voter(t->consensus, &third) && t->round.record.voter == third.id &&
           t->round.record.number != 0;
}

bool tiebreaker_votes_in_pair(const struct tiebreaker *t)
{
    return consensus_has_third_vote(t->consensus) &&
           consensus_role(t->consensus) == CONSENSUS_VOTER;
}

bool tiebreaker_peer_is_long_silent(const struct tiebreaker *t)
{
    return MIN(t->raft_silence_ms, t->datagram_silence_ms) >= tiebreaker_timing(t)->lease_ms;
}

/* Only time in which this process has listened counts as silence. After a freeze, a node would
 * otherwise claim the round, or power off a peer whose messages are just waiting to be read. */
void tiebreaker_measure_silence(struct tiebreaker *t, uint64_t now)
{
    struct pair_progress progress = consensus_get_pair_progress(t->consensus);
    uint64_t listened_ms =
        MIN(now - t->looked_ms, 2 * (uint64_t)tiebreaker_timing(t)->heartbeat_ms);

    t->looked_ms = now;
    if (!tiebreaker_votes_in_pair(t)) {
        t->raft_silence_ms = t->datagram_silence_ms = t->stuck_ms = 0;
        return;
    }
    t->raft_silence_ms = MIN(t->raft_silence_ms + listened_ms, now - progress.heard_ms);
    t->datagram_silence_ms = MIN(t->datagram_silence_ms + listened_ms, now - t->peer.heard_ms);
    /* After a long partition, datagrams pass before TCP has reconnected. Only the time in which
     * the peer answers may count, or both nodes would now power each other off. */
    if (tiebreaker_is_by_fencing(t) && tiebreaker_peer_is_long_silent(t))
        listened_ms = 0;
    t->stuck_ms = progress.undecided_ms != 0
                      ? MIN(t->stuck_ms + listened_ms, now - progress.undecided_ms)
                      : 0;
}

static bool group_runs(const struct group *g)
{
    for (unsigned i = 0; i < g->resource_count; i++)
        if (g->resources[i]->state != RESOURCE_OFFLINE && g->resources[i]->state != RESOURCE_FAILED)
            return true;
    return false;
}

bool tiebreaker_yields_to_peer(const struct tiebreaker *t)
{
    const struct cluster *c = replica_cluster(t->config.replica);
    uint32_t peer = tiebreaker_find_peer(t);
    unsigned own_outdated = node_count_outdated_data(c, t->config.self);
    unsigned others_outdated = node_count_outdated_data(c, peer);
    unsigned own = 0, others = 0;

    if (own_outdated != others_outdated)
        return own_outdated > others_outdated;
    for (const struct group *g = NULL; (g = cluster_next_group(c, g)) != NULL;) {
        own += g->owner == t->config.self && group_runs(g);
        others += g->owner == peer && group_runs(g);
    }
    return own != others ? own < others : peer < t->config.self;
}

bool tiebreaker_has_dead_port(const struct tiebreaker *t)
{
    return t->config.neighbours != NULL && neighbour_watch_has_dead_port(t->config.neighbours);
}

bool tiebreaker_has_reason_to_fence(const struct tiebreaker *t)
{
    return !pulse_awaits_restart(t->config.pulse, tiebreaker_find_peer(t)) &&
           (tiebreaker_peer_is_long_silent(t) ||
            t->stuck_ms >= FENCE_STUCK_LEASES * (uint64_t)tiebreaker_timing(t)->lease_ms);
}

static bool needs_third_vote(const struct tiebreaker *t)
{
    const struct config_timing *timing = tiebreaker_timing(t);
    /* A winner that is closing has a service to keep running, and loses nothing by giving up. */
    uint64_t stuck_ms = t->round.is_closing ? timing->lease_ms / 2 : timing->lease_ms;

    return t->raft_silence_ms >= timing->election_ms || t->stuck_ms >= stuck_ms;
}

/* Return whether a node that needs the third vote has waited long enough to claim it. */
static bool is_time_to_claim(const struct tiebreaker *t, uint64_t now)
{
    const struct config_timing *timing = tiebreaker_timing(t);

    /* A daemon that has just started has yet to be connected. */
    if (t->stop != STOP_NONE || t->claim.is_running || now < t->next_claim_ms ||
        now - t->started_ms < timing->lease_ms)
        return false;
    if (tiebreaker_is_by_fencing(t))
        return tiebreaker_has_reason_to_fence(t);
    /* The waits add up, so that the groups still decide if both nodes have lost their link. */
    uint64_t more_ms = (tiebreaker_has_dead_port(t) ? timing->election_ms + DEAD_PORT_MS : 0) +
                       (tiebreaker_yields_to_peer(t) ? timing->election_ms : 0);

    return t->raft_silence_ms >= timing->election_ms + more_ms ||
           t->stuck_ms >= timing->lease_ms + more_ms;
}

bool tiebreaker_peer_stays(const struct tiebreaker *t)
{
    const struct node *peer =
        cluster_node(replica_cluster(t->config.replica), tiebreaker_find_peer(t));

    return peer != NULL && peer->state != NODE_DOWN && !peer->leaving &&
           peer->fencing.state != FENCING_UNDER_WAY && exchange_hears_peer(t);
}

const struct tiebreaker_setting *tiebreaker_find_setting_of(const struct tiebreaker *t,
                                                            const struct third_voter *third)
{
    const struct tiebreaker_setting *s = cluster_tiebreaker(replica_cluster(t->config.replica));

    return s != NULL && strcmp(s->token, third->label) == 0 ? s : NULL;
}

struct round_facts tiebreaker_observe(const struct tiebreaker *t, uint64_t now)
{
    struct third_voter third;

    if (!consensus_get_third_voter(t->consensus, &third))
        return (struct round_facts){0};
    bool needs_vote = needs_third_vote(t), is_open = t->round.record.outcome == ROUND_OPEN;

    return (struct round_facts){
        .voter = third.id,
        .votes = tiebreaker_votes_in_pair(t),
        .may_begin = !third.votes && tiebreaker_find_setting_of(t, &third) != NULL,
        .has_caught_up = relay_has_caught_up(t->config.relay),
        .is_changing = consensus_is_changing(t->consensus),
        .by_fencing = tiebreaker_is_by_fencing(t),
        .has_lower_id = t->config.self < tiebreaker_find_peer(t),
        .needs_vote = needs_vote,
        .may_claim = needs_vote && is_open && is_time_to_claim(t, now),
        .peer_is_back =
            tiebreaker_peer_stays(t) && consensus_get_pair_progress(t->consensus).peer_keeps_up,
        .has_passed_barrier = consensus_has_passed_joint_barrier(t->consensus),
        .hands_over =
            t->stop == STOP_HANDS_OVER && tiebreaker_votes_in_pair(t) && tiebreaker_peer_stays(t)};
}
