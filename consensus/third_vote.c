#include "consensus/third_vote.h"

#include "base/clock.h"
#include "consensus/consensus_private.h"
#include "consensus/libraft/guard.h"
#include "consensus/libraft/longest_log_first.h"

/* -------------------------------------------------------------------- queries */

const struct raft_server *third_vote_find_server(const struct consensus *c)
{
    const struct raft_configuration *conf = &c->raft.configuration;

    for (unsigned i = 0; i < conf->n; i++)
        if (is_third_voter(conf->servers[i].id))
            return &conf->servers[i];
    return NULL;
}

bool consensus_get_third_voter(const struct consensus *c, struct third_voter *ret)
{
    const struct raft_server *third = c != NULL ? third_vote_find_server(c) : NULL;

    if (third == NULL)
        return false;
    bool votes = third->role == RAFT_VOTER;
    *ret = (struct third_voter){.id = third->id,
                                .label = third->address,
                                .votes = votes,
                                .is_cast = votes && third->id == c->third_vote.cast_for};
    return true;
}

bool consensus_has_third_vote(const struct consensus *c)
{
    struct third_voter third;

    return consensus_get_third_voter(c, &third) && third.votes;
}

bool consensus_casts_third_vote(const struct consensus *c)
{
    struct third_voter third;

    return consensus_get_third_voter(c, &third) && third.is_cast;
}

/* Get the id of the other voter that is a node; 0: there is none. */
static raft_id find_peer(const struct consensus *c)
{
    struct consensus_server s;

    for (unsigned i = 0; consensus_server_at(c, i, &s); i++)
        if (s.role == CONSENSUS_VOTER && s.id != c->id)
            return s.id;
    return 0;
}

static bool leads(const struct consensus *c)
{
    return c->raft.state == RAFT_LEADER;
}

static bool follows_peer(const struct consensus *c)
{
    return c->raft.state == RAFT_FOLLOWER && find_peer(c) != 0 &&
           c->raft.follower_state.current_leader.id == find_peer(c);
}

/* ------------------------------------------------------------------- answering */

void consensus_cast_third_vote(struct consensus *c, uint64_t id)
{
    struct third_vote *v = &c->third_vote;

    if (id == v->cast_for || c->closing)
        return;
    v->cast_for = id;
    if (id == 0)
        return;
    v->barrier = 0;
    v->was_sent_entries = true;
    uv_idle_start(&c->hurry, consensus_on_hurry);
}

/* The third voter acknowledges entries while this node casts its vote. It also does so while it is
 * being promoted, since libraft promotes only a server that has caught up. That commits no entry
 * behind the promotion, and the peer can win only once it has the promotion in its log. */
static bool acknowledges(const struct consensus *c, const struct raft_server *third)
{
    if (!leads(c))
        return false;
    return third->role == RAFT_VOTER ? third->id == c->third_vote.cast_for
                                     : third->id == c->raft.leader_state.promotee_id;
}

static bool owes_acknowledgement(const struct consensus *c, const struct raft_server *third)
{
    const struct third_vote *v = &c->third_vote;

    return acknowledges(c, third) &&
           (v->was_sent_entries || v->acknowledged != c->raft.last_stored);
}

static bool owes_vote(const struct consensus *c)
{
    return c->third_vote.ballot.term != 0 && consensus_casts_third_vote(c);
}

bool third_vote_is_due(const struct consensus *c)
{
    const struct raft_server *third = third_vote_find_server(c);

    return third != NULL && (owes_vote(c) || owes_acknowledgement(c, third));
}

void third_vote_on_send(struct consensus *c, const struct raft_message *message)
{
    if (message->type == RAFT_REQUEST_VOTE)
        c->third_vote.ballot = message->request_vote;
    else
        c->third_vote.was_sent_entries = true;
    if (!c->closing && third_vote_is_due(c))
        uv_idle_start(&c->hurry, consensus_on_hurry);
}

static void grant_vote(struct consensus *c, const struct raft_server *third)
{
    struct raft_request_vote *ballot = &c->third_vote.ballot;
    struct raft_message answer = {.type = RAFT_REQUEST_VOTE_RESULT,
                                  .server_id = third->id,
                                  .server_address = "tiebreaker",
                                  .request_vote_result = {.version = 2,
                                                          .term = ballot->term,
                                                          .vote_granted = true,
                                                          .pre_vote = ballot->pre_vote}};
    bool is_current =
        c->raft.state == RAFT_CANDIDATE && ballot->term == c->raft.current_term + ballot->pre_vote;

    ballot->term = 0;
    if (is_current)
        guard_receive(c->guard, &answer);
}

/* Acknowledge what this node's disk has, and never more. Otherwise the peer and the third voter
 * could commit an entry that the winner loses in a crash, and the winner would go on without it. */
static void acknowledge(struct consensus *c, const struct raft_server *third)
{
    struct raft_message answer = {.type = RAFT_APPEND_ENTRIES_RESULT,
                                  .server_id = third->id,
                                  .server_address = "tiebreaker",
                                  .append_entries_result = {.version = 1,
                                                            .term = c->raft.current_term,
                                                            .last_log_index = c->raft.last_stored}};

    c->third_vote.was_sent_entries = false;
    c->third_vote.acknowledged = c->raft.last_stored;
    guard_receive(c->guard, &answer);
}

/* ----------------------------------------------------------- watching the peer */

/* A leader whose disk hangs goes on sending heartbeats, and commits nothing. The node that casts
 * the third vote stops listening to such a leader, so that it stands for election itself. Each
 * new leader first gets its time: this node may have voted for it, and would else starve it. */
bool third_vote_on_receive(struct consensus *c, const struct raft_message *message)
{
    struct third_vote *v = &c->third_vote;

    if (third_vote_find_server(c) == NULL ||
        !configuration_has_voter(&c->raft.configuration, message->server_id))
        return true;
    v->heard_ms = clock_boot_ms();
    if (message->type != RAFT_APPEND_ENTRIES)
        return true;
    if (message->append_entries.term > v->followed_term) {
        v->followed_term = message->append_entries.term;
        v->followed_ms = v->heard_ms;
    }
    uint64_t since_ms = v->undecided_ms > v->followed_ms ? v->undecided_ms : v->followed_ms;

    return !consensus_casts_third_vote(c) || leads(c) || v->undecided_ms == 0 ||
           v->heard_ms - since_ms < 2 * (uint64_t)c->raft.election_timeout;
}

static void watch_commits(struct consensus *c, uint64_t now)
{
    struct third_vote *v = &c->third_vote;
    raft_index committed = raft_commit_index(&c->raft);

    if (c->leader != 0 && c->raft.last_stored <= committed)
        v->undecided_ms = 0;
    else if (v->undecided_ms == 0 || committed != v->committed)
        v->undecided_ms = now;
    v->committed = committed;
}

/* A leader that commits alone is always a little ahead of the peer. So the peer keeps up if it soon
 * has what was committed when it last caught up. */
static void watch_peer_log(struct consensus *c, uint64_t now)
{
    struct third_vote *v = &c->third_vote;
    raft_index has;

    if (!leads(c) || raft_match_index(&c->raft, find_peer(c), &has) != 0 || has < v->peer_goal)
        return;
    v->peer_was_prompt = now - v->peer_goal_ms < c->raft.election_timeout || has >= v->committed;
    v->peer_goal = v->committed;
    v->peer_goal_ms = now;
}

void third_vote_on_turn(struct consensus *c)
{
    const struct raft_server *third = third_vote_find_server(c);

    if (third == NULL) {
        c->third_vote.undecided_ms = 0;
        return;
    }
    if (owes_vote(c))
        grant_vote(c, third);
    else if (owes_acknowledgement(c, third))
        acknowledge(c, third);
    uint64_t now = clock_boot_ms();
    watch_commits(c, now);
    watch_peer_log(c, now);
}

struct pair_progress consensus_get_pair_progress(const struct consensus *c)
{
    const struct third_vote *v = &c->third_vote;
    bool has_kept_up = leads(c) && v->peer_was_prompt &&
                       clock_boot_ms() - v->peer_goal_ms < c->raft.election_timeout;

    return (struct pair_progress){.heard_ms = v->heard_ms,
                                  .undecided_ms = v->undecided_ms,
                                  .peer_keeps_up = has_kept_up || follows_peer(c)};
}

/* ------------------------------------------------------------ the joint barrier */

void consensus_begin_joint_barrier(struct consensus *c)
{
    c->third_vote.cast_for = 0;
    c->third_vote.barrier = raft_last_index(&c->raft);
    proposals_add_empty(c);
}

bool consensus_has_passed_joint_barrier(const struct consensus *c)
{
    raft_index barrier = c->third_vote.barrier, committed = raft_commit_index(&c->raft);

    if (barrier == 0 || !consensus_has_third_vote(c) || find_peer(c) == 0 ||
        c->raft.configuration_uncommitted_index != 0 ||
        log_term_at(&c->raft, committed) != c->raft.current_term)
        return false;
    return follows_peer(c) || (leads(c) && committed > barrier);
}
