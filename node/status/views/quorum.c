#include "node/status/views/quorum.h"

#include "base/clock.h"
#include "consensus/pending.h"
#include "node/host/config/config.h"
#include "node/peers/self_report.h"
#include "node/quorum/lease/pulse.h"
#include "node/quorum/membership/disk_witness.h"
#include "node/quorum/witness/pair/status.h"
#include "node/replica/history/renewal_gaps.h"
#include "node/replica/replica.h"
#include "node/status/views/view_pair.h"

bool quorum_is_stalled(const struct view *v)
{
    uint64_t progress_ms = consensus_progress_ms(v->consensus), now_ms = clock_boot_ms();
    struct consensus_end end;

    if (consensus_leader(v->consensus) == 0)
        return false;
    consensus_log_end(v->consensus, &end);
    if (end.index <= end.committed)
        return false;
    if (progress_ms == 0)
        progress_ms = consensus_get_first_leader_time(v->consensus);
    /* Use the configured lease length while the cluster state is still empty after a restart. */
    if (cluster_next_node(v->cluster, NULL) == NULL)
        return v->config != NULL && now_ms - progress_ms > v->config->timing.lease_ms;
    return log_gap_outlasts_leases(v->cluster, progress_ms, now_ms);
}

bool quorum_lacks_leases(const struct view *v)
{
    return v->pulse != NULL && pulse_leases_are_stalled(v->pulse);
}

bool quorum_has_working_log(const struct view *v)
{
    return consensus_leader(v->consensus) != 0 && !quorum_is_stalled(v);
}

/* Return whether the other node of a pair has gone on alone, and its entries do not arrive here.
 * Its heartbeats may arrive all the same, if only this node's answers are lost. */
static bool is_left_behind(const struct view *v)
{
    struct tiebreaker_status pair;

    if (v->config == NULL || !tiebreaker_get_status(v->tiebreaker, &pair) ||
        pair.phase != PAIR_PEER_ALONE)
        return false;
    uint64_t lease_ms = v->config->timing.lease_ms;

    return clock_wall_ms() > pair.since_ms + lease_ms &&
           clock_boot_ms() > consensus_arrived_ms(v->consensus) + lease_ms;
}

bool quorum_is_present(const struct view *v)
{
    return quorum_has_working_log(v) && !quorum_lacks_leases(v) && !is_left_behind(v);
}

/* List and count the voters that are up (or are `expected`), except those in the mask `down`. */
static unsigned find_up_voters(const struct view *v, uint64_t down, const struct node *expected,
                               const struct node *ret[NODES_MAX])
{
    enum consensus_role role;
    unsigned count = 0;

    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL; down >>= 1)
        if ((n->state != NODE_DOWN || n == expected) && (down & 1) == 0 &&
            consensus_role_of(v->consensus, n->id, &role) && role == CONSENSUS_VOTER)
            ret[count++] = n;
    return count;
}

void quorum_count_voters(const struct view *v, unsigned *ret_all, unsigned *ret_up)
{
    const struct pair p = view_get_pair(v);
    const struct node *up[NODES_MAX];

    *ret_all = consensus_voter_count(v->consensus);
    *ret_up = find_up_voters(v, 0, NULL, up);
    if (pair_survives_either_loss(&p) || (pair_find_winner(&p) != NULL && *ret_up == 1))
        ++*ret_up;
}

/* Get the side of the pair `p` that the loss of `down` leaves alone; NULL: both remain, or none. */
static const struct tiebreaker_side *find_lone_survivor(const struct view *v, const struct pair *p,
                                                        uint64_t down)
{
    const struct node *left[NODES_MAX];

    if (!p->votes || find_up_voters(v, down, NULL, left) != 1)
        return NULL;
    return left[0]->id == p->status.self.node ? &p->status.self : &p->status.peer;
}

const char *quorum_forecast_tiebreaker(const struct view *v, uint64_t down, struct arena *a)
{
    const struct pair p = view_get_pair(v);
    const struct tiebreaker_side *survivor = find_lone_survivor(v, &p, down);

    return down != 0 && survivor != NULL ? pair_forecast(&p, survivor, a) : NULL;
}

bool quorum_needs_confirmation(const struct view *v, uint64_t down)
{
    const struct pair p = view_get_pair(v);
    const struct tiebreaker_side *survivor = find_lone_survivor(v, &p, down);

    return survivor != NULL && pair_needs_confirmation(&p, survivor);
}

bool quorum_awaits_tiebreaker(const struct view *v, uint64_t down)
{
    const struct pair p = view_get_pair(v);
    const struct tiebreaker_side *survivor = find_lone_survivor(v, &p, down);

    return survivor != NULL && pair_is_undecided(&p, survivor);
}

static bool voter_majority_remains(const struct view *v, uint64_t down, const struct node *expected)
{
    const struct node *left[NODES_MAX];
    unsigned count = find_up_voters(v, down, expected, left);
    unsigned half = consensus_voter_count(v->consensus) / 2;

    for (unsigned i = 0; i < count; i++) {
        unsigned votes = 0;

        for (unsigned k = 0; k < count; k++)
            votes += !node_reports_peer_unreachable(v->exposure, left[i], left[k]) &&
                     !node_reports_peer_unreachable(v->exposure, left[k], left[i]);
        if (votes > half)
            return true;
    }
    return false;
}

static const struct node *find_moving_disk_witness(const struct view *v)
{
    const struct node *n = find_disk_witness_node(v->cluster);

    return n != NULL && n->state == NODE_DOWN && n->why.cause == CAUSE_NODE_STOPPED &&
                   v->replica != NULL && replica_now_ms(v->replica) - n->since_ms < WITNESS_MOVE_MS
               ? n
               : NULL;
}

/* Add the disk witness to the mask `down` of lost nodes if the node that runs it is lost. Set
 * `*ret_has_successor` if a remaining node can run the witness instead. */
static uint64_t add_witness_to_lost_nodes(const struct view *v, uint64_t down,
                                          bool *ret_has_successor)
{
    const struct node *witness = find_disk_witness_node(v->cluster);
    const struct node *host = find_disk_witness_host(v->cluster, witness);
    bool can_move = host != NULL || find_moving_disk_witness(v) != NULL;
    uint64_t bit = 1, witness_bit = 0, host_bit = 0;

    *ret_has_successor = false;
    for (const struct node *n = NULL; (n = cluster_next_node(v->cluster, n)) != NULL; bit <<= 1) {
        witness_bit |= n == witness ? bit : 0;
        host_bit |= n == host ? bit : 0;
        *ret_has_successor |= can_move && !n->witness && n->state != NODE_DOWN &&
                              (down & bit) == 0 &&
                              get_node_reported_problem(v->exposure, n) == NULL;
    }
    return (down & host_bit) != 0 || (host != NULL && witness->log != LOG_CURRENT)
               ? down | witness_bit
               : down;
}

bool quorum_needs_witness_takeover(const struct view *v, uint64_t down)
{
    bool has_successor;

    return !voter_majority_remains(v, add_witness_to_lost_nodes(v, down, &has_successor), NULL) &&
           has_successor && find_disk_witness_node(v->cluster)->log == LOG_CURRENT &&
           voter_majority_remains(v, down, find_moving_disk_witness(v));
}

bool quorum_survives_loss(const struct view *v, uint64_t down)
{
    const struct pair p = view_get_pair(v);
    const struct tiebreaker_side *survivor = find_lone_survivor(v, &p, down);
    bool has_successor;

    if (survivor != NULL)
        return pair_can_go_on(&p, survivor);
    return voter_majority_remains(v, add_witness_to_lost_nodes(v, down, &has_successor), NULL) ||
           quorum_needs_witness_takeover(v, down);
}

void view_disk_witness(const struct view *v, struct sink *s)
{
    const struct node *witness = find_disk_witness_node(v->cluster);
    const struct node *host = find_disk_witness_host(v->cluster, witness);
    struct witness_setting setting;
    enum consensus_role role;

    sink_str(s, "witness");
    if (!witness_setting_read_from_state(v->cluster, &setting)) {
        sink_nil(s);
        return;
    }
    sink_map(s, 7);
    sink_kv_str(s, "node", WITNESS_NAME);
    sink_kv_str(s, "disk", setting.disk);
    sink_kv_str(s, "uuid", setting.uuid);
    sink_kv_uint(s, "port", setting.port);
    sink_kv_str(s, "host", host != NULL ? host->name : NULL);
    sink_kv_bool(s, "member", witness != NULL);
    sink_kv_bool(s, "votes",
                 witness != NULL && host != NULL && witness->log == LOG_CURRENT &&
                     !witness->leaving && consensus_role_of(v->consensus, witness->id, &role) &&
                     role == CONSENSUS_VOTER);
}
