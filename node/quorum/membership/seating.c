#include "node/quorum/membership/seating.h"

#include <stddef.h>

#include "consensus/third_vote.h"

static struct voter_change change_of_third_voter(enum voter_change_kind kind, const char *why)
{
    return (struct voter_change){kind, THIRD_VOTER, VOTER_VOTER, why};
}

/* Get the other member of a cluster of exactly two; NULL if it is not such a cluster. */
static const struct voter_member *find_partner(const struct voter_member *m, unsigned count)
{
    if (count != 2 || m[0].departing || m[1].departing)
        return NULL;
    return m[0].leader ? &m[1] : &m[0];
}

static struct voter_change next_while_seated(const struct voter_member *m, unsigned count,
                                             const struct seat *seat)
{
    const struct voter_member *peer = NULL;
    bool leader_departs = false;

    for (unsigned i = 0; i < count; i++) {
        leader_departs |= m[i].leader && m[i].departing;
        if (m[i].role == VOTER_VOTER && !m[i].leader)
            peer = &m[i];
    }
    if (peer == NULL)
        return change_of_third_voter(VOTER_CHANGE_REMOVE, "only one node of the pair is left");
    bool is_evicted = leader_departs || peer->departing;

    if ((is_evicted || seat->is_void) && peer->up && !(peer->departing && seat->is_cast))
        return change_of_third_voter(VOTER_CHANGE_REMOVE,
                                     is_evicted ? "a node of the pair was evicted"
                                                : "it was changed, or a node has lost its record");
    if (peer->departing && seat->is_cast)
        return (struct voter_change){VOTER_CHANGE_REMOVE, peer->id, .why = "it was evicted"};
    if (seat->is_void && seat->is_cast && !leader_departs)
        return (struct voter_change){VOTER_CHANGE_ASSIGN, peer->id, VOTER_STANDBY,
                                     "the node is down, and the witness is being removed"};
    return voters_next_for_non_voters(m, count);
}

bool seating_next(const struct voter_member *members, unsigned count, const struct seat *seat,
                  struct voter_change *ret)
{
    const struct voter_member *partner = find_partner(members, count);
    bool both_stay = partner != NULL && partner->up && !partner->gone &&
                     partner->role >= VOTER_STANDBY && !members[0].leaving && !members[1].leaving;

    if (seat->votes)
        *ret = next_while_seated(members, count, seat);
    else if (seat->exists && (seat->is_void || partner == NULL))
        *ret = change_of_third_voter(VOTER_CHANGE_REMOVE, "its set-up cannot be finished");
    else if (seat->token[0] == '\0' || !both_stay)
        return false;
    else if (!seat->exists)
        *ret = change_of_third_voter(VOTER_CHANGE_ADD, "the cluster has two nodes");
    else if (!seat->is_ready)
        *ret = (struct voter_change){0};
    else if (partner->role != VOTER_VOTER)
        *ret = (struct voter_change){VOTER_CHANGE_ASSIGN, partner->id, VOTER_VOTER,
                                     "the witness will be the third voter"};
    else
        *ret = change_of_third_voter(VOTER_CHANGE_ASSIGN, "both nodes are ready for it");
    return true;
}
