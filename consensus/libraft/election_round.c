#include "consensus/libraft/election_round.h"

#include <assert.h>
#include <sys/param.h>
#include <sys/random.h>

enum { USUAL_TERMS = 2, DOUBLINGS_MAX = 4 };

/* Get a random number from `least` to `most`, both included. */
static unsigned within(unsigned least, unsigned most)
{
    unsigned draw = 0;

    assert(least <= most);
    /* If there is no random number, take `least`. The only harm is that two candidates compete more
     * often. */
    if (getrandom(&draw, sizeof draw, 0) != (ssize_t)sizeof draw)
        return least;
    return least + draw % (most - least + 1);
}

/* Let the timeout of a follower run out now. A leader's message still restarts the timeout. */
static void stand_at_once(struct raft *raft)
{
    raft_time ms = raft->follower_state.randomized_election_timeout;

    raft->election_timer_start -= ms < raft->election_timer_start ? ms : raft->election_timer_start;
}

/* Shorten a follower's timeout while its leader is new. `election_timer_start` is when the leader
 * was last heard. */
static void watch_new_leader(struct election_round *r, struct raft *raft)
{
    unsigned t = raft->election_timeout;
    unsigned *timeout = &raft->follower_state.randomized_election_timeout;

    if (r->met_term != raft->current_term) {
        r->met_term = raft->current_term;
        r->met_ms = raft->election_timer_start;
        if (r->usual_ms == 0) /* libraft need not draw again for a follower that stays one. */
            r->usual_ms = *timeout;
        *timeout = within(t, t + t / 8);
    } else if (r->usual_ms != 0 && raft->election_timer_start >= r->met_ms + t) {
        *timeout = r->usual_ms;
        r->usual_ms = 0;
    }
}

static void count_leaderless_terms(struct election_round *r, const struct raft *raft)
{
    if (raft->state == RAFT_LEADER ||
        (raft->state == RAFT_FOLLOWER && raft->follower_state.current_leader.id != 0))
        r->leaderless_terms = 0;
    else if (r->seen_term != 0 && r->seen_term != raft->current_term)
        r->leaderless_terms += r->has_contact;
    r->has_contact &= r->seen_term == raft->current_term;
    r->seen_term = raft->current_term;
}

void election_round_on_turn(struct election_round *r, struct raft *raft)
{
    unsigned t = raft->election_timeout;
    unsigned timeout;

    count_leaderless_terms(r, raft);
    if (raft->state == RAFT_FOLLOWER && r->led_term != 0 && r->led_term == raft->current_term)
        stand_at_once(raft);
    if (raft->state == RAFT_FOLLOWER && raft->follower_state.current_leader.id != 0)
        watch_new_leader(r, raft);
    r->led_term = raft->state == RAFT_LEADER ? raft->current_term : 0;
    if (raft->state != RAFT_CANDIDATE) {
        r->candidate = false;
        return;
    }
    if (!r->candidate) {
        r->candidate = true;
        r->voted = false;
    } else if (raft->election_timer_start == r->began_ms && raft->current_term == r->term) {
        return;
    }
    r->began_ms = raft->election_timer_start;
    r->term = raft->current_term;
    if (raft->candidate_state.in_pre_vote) {
        timeout = within(t / 8, t / 4);
    } else if (r->leaderless_terms > USUAL_TERMS) {
        timeout = within(t, 2 * t) << MIN(r->leaderless_terms - USUAL_TERMS, DOUBLINGS_MAX);
    } else if (!r->voted) {
        r->voted = true;
        timeout = within(t / 4, t * 3 / 4);
    } else {
        return;
    }
    raft->candidate_state.randomized_election_timeout = timeout;
}

void election_round_on_write(struct election_round *r, struct raft *raft, bool is_unsaved,
                             raft_time now_ms)
{
    bool is_saved_now = r->was_unsaved && !is_unsaved;

    r->was_unsaved = is_unsaved;
    if (!is_saved_now || raft->state == RAFT_LEADER)
        return;
    r->began_ms = raft->election_timer_start = now_ms;
}
