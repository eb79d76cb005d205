#include "node/quorum/membership/voters.h"

#include <assert.h>
#include <stddef.h>

#include "base/text.h"

struct counters {
    unsigned voters, voters_up;
    unsigned kept;        /* Voters that are not evicted. */
    unsigned leaving;     /* Voters that are up and about to go. */
    unsigned standbys_up; /* Standbys that may become voters. */
    unsigned members;     /* Members that are not evicted. */
};

static bool may_vote_next(const struct voter_member *m)
{
    return m->role == VOTER_STANDBY && m->up && !m->departing && !m->leaving;
}

static struct counters tally_of(const struct voter_member *m, unsigned count)
{
    struct counters t = {0};

    for (unsigned i = 0; i < count; i++) {
        t.voters += m[i].role == VOTER_VOTER;
        t.voters_up += m[i].role == VOTER_VOTER && m[i].up;
        t.kept += m[i].role == VOTER_VOTER && !m[i].departing;
        t.leaving += m[i].role == VOTER_VOTER && m[i].up && m[i].leaving;
        t.standbys_up += may_vote_next(&m[i]);
        t.members += !m[i].departing;
    }
    return t;
}

/* Return whether this voter may go without costing the others their majority. */
static bool may_go(const struct counters *t, const struct voter_member *m)
{
    unsigned left = t->voters - 1, up = t->voters_up - m->up;

    assert(m->role == VOTER_VOTER);
    return !m->leader && left > 0 && up > left / 2;
}

static struct voter_change change_of(enum voter_change_kind kind, uint32_t id, enum voter_role role,
                                     const char *why)
{
    return (struct voter_change){.kind = kind, .id = id, .role = role, .why = why};
}

/* ------------------------------------------------------------- fault domains */

/* Get how well the voters would be spread without the member at index `less`, and with the one at
 * index `more` (`count`: none). Sites count first, then racks. Members without a site or rack share
 * one. */
static unsigned spread_of(const struct voter_member *m, unsigned count, unsigned less,
                          unsigned more)
{
    unsigned sites = 0, racks = 0;

    for (unsigned i = 0; i < count; i++) {
        bool site_is_new = true, rack_is_new = true;

        if (i == less || (m[i].role != VOTER_VOTER && i != more))
            continue;
        for (unsigned j = 0; j < i; j++) {
            if (j == less || (m[j].role != VOTER_VOTER && j != more) ||
                !name_equal(m[i].site, m[j].site))
                continue;
            site_is_new = false;
            rack_is_new = rack_is_new && !name_equal(m[i].rack, m[j].rack);
        }
        sites += site_is_new;
        racks += rack_is_new;
    }
    return sites * 256 + racks;
}

/* Get the index of the voter to demote. Prefer, in this order: a voter that is down, the one
 * without which the others are spread best, a witness, the highest id. Returns `count` if no voter
 * may go. */
static unsigned worst_voter(const struct voter_member *m, unsigned count)
{
    struct counters t = tally_of(m, count);
    unsigned worst = count, best_spread = 0;

    for (unsigned i = 0; i < count; i++) {
        if (m[i].role != VOTER_VOTER || !may_go(&t, &m[i]))
            continue;
        unsigned spread = spread_of(m, count, i, count);
        if (worst == count || m[i].up < m[worst].up ||
            (m[i].up == m[worst].up &&
             (spread > best_spread ||
              (spread == best_spread && m[i].witness >= m[worst].witness)))) {
            worst = i;
            best_spread = spread;
        }
    }
    return worst;
}

/* Get the index of the standby to promote. Prefer, in this order: the one that gives the best
 * spread, one that is not a witness, the lowest id. Returns `count` if there is none. */
static unsigned best_standby(const struct voter_member *m, unsigned count)
{
    unsigned best = count, best_spread = 0;

    for (unsigned i = 0; i < count; i++) {
        if (!may_vote_next(&m[i]))
            continue;
        unsigned spread = spread_of(m, count, count, i);
        if (best == count || spread > best_spread ||
            (spread == best_spread && m[i].witness < m[best].witness)) {
            best = i;
            best_spread = spread;
        }
    }
    return best;
}

/* --------------------------------------------------------------------- rules */

/* Index of a voter that is down and that the others can do without. `count`: there is none. */
static unsigned dead_voter(const struct voter_member *m, unsigned count, bool only_lost)
{
    struct counters t = tally_of(m, count);
    unsigned i = 0;

    while (i < count && !(m[i].role == VOTER_VOTER && !m[i].up && (m[i].lost || !only_lost) &&
                          may_go(&t, &m[i])))
        i++;
    return i;
}

/* Promote a standby to replace a voter that goes. If a dead voter still has its vote, demote that
 * voter first. Otherwise the new voter would be needed at once: if it died, the others would lose
 * their majority. */
static struct voter_change promote(const struct voter_member *m, unsigned count, unsigned standby,
                                   const char *why)
{
    unsigned dead = dead_voter(m, count, false);

    if (dead < count)
        return change_of(VOTER_CHANGE_ASSIGN, m[dead].id, VOTER_STANDBY,
                         "the node is down, and another node will vote instead");
    return change_of(VOTER_CHANGE_ASSIGN, m[standby].id, VOTER_VOTER, why);
}

/* Return whether there is another voter that could lead and is not evicted. */
static bool leader_has_heir(const struct voter_member *m, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        if (m[i].role == VOTER_VOTER && m[i].up && !m[i].leader && !m[i].departing)
            return true;
    return false;
}

static struct voter_change departure_of_non_voter(const struct voter_member *m, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        if (m[i].departing && m[i].role != VOTER_ABSENT && m[i].role != VOTER_VOTER)
            return change_of(VOTER_CHANGE_REMOVE, m[i].id, 0, "it was evicted");
    return (struct voter_change){0};
}

static struct voter_change departure(const struct voter_member *m, unsigned count,
                                     enum voters_mode mode)
{
    struct counters t = tally_of(m, count);
    unsigned standby = best_standby(m, count);
    struct voter_change non_voter = departure_of_non_voter(m, count);
    uint32_t stuck = 0;

    if (non_voter.kind != VOTER_CHANGE_NONE)
        return non_voter;
    /* Voters that are down go first: they weaken the others' majority. */
    for (unsigned up = 0; up <= 1; up++)
        for (unsigned i = 0; i < count; i++) {
            if (!m[i].departing || m[i].role != VOTER_VOTER || m[i].up != up)
                continue;
            if (m[i].leader && leader_has_heir(m, count))
                return change_of(VOTER_CHANGE_TRANSFER, m[i].id, 0, "the leader was evicted");
            /* With two voters neither may fail. So if standbys can bring the number back to three,
             * promote them before a voter goes. */
            bool replaced = mode != VOTERS_FIXED && standby < count &&
                            (t.voters % 2 == 1 || (t.voters == 2 && t.standbys_up > 1));
            if (replaced && mode == VOTERS_HEARSAY)
                return (struct voter_change){0};
            if (replaced && up)
                return promote(m, count, standby, "the node replaces an evicted voter");
            if (may_go(&t, &m[i]))
                return change_of(VOTER_CHANGE_REMOVE, m[i].id, 0, "it was evicted");
            stuck = m[i].id;
        }
    if (stuck != 0 && standby < count)
        return change_of(VOTER_CHANGE_ASSIGN, m[standby].id, VOTER_VOTER,
                         "an evicted voter is still needed for quorum");
    return change_of(VOTER_CHANGE_NONE, stuck, 0,
                     stuck != 0 ? "quorum would be lost without the node's vote" : NULL);
}

static struct voter_change arrival(const struct voter_member *m, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (m[i].departing)
            continue;
        if (m[i].role == VOTER_ABSENT)
            return change_of(VOTER_CHANGE_ADD, m[i].id, 0, "it is joining");
        if (m[i].role == VOTER_SPARE)
            return change_of(VOTER_CHANGE_ASSIGN, m[i].id, VOTER_STANDBY, "it is joining");
    }
    return (struct voter_change){0};
}

struct voter_change voters_next_for_non_voters(const struct voter_member *members, unsigned count)
{
    struct voter_change change = departure_of_non_voter(members, count);

    return change.kind != VOTER_CHANGE_NONE ? change : arrival(members, count);
}

struct voter_change voters_relieve(const struct voter_member *m, unsigned count)
{
    struct counters t = tally_of(m, count);
    unsigned stay = t.voters_up - t.leaving, standby = best_standby(m, count);

    for (unsigned i = 0; i < count; i++)
        stay -= m[i].role == VOTER_VOTER && m[i].up && m[i].gone && !m[i].leaving;

    if (t.leaving == 0 || stay > t.voters / 2 ||
        stay + t.standbys_up <= (t.voters + t.standbys_up - t.leaving) / 2)
        return (struct voter_change){0};
    if (standby < count)
        return promote(m, count, standby, "a voter that is needed for quorum is leaving");
    /* The leader goes last: its successor may be a node that goes, too. */
    for (unsigned lead = 0; lead <= 1; lead++)
        for (unsigned i = 0; i < count; i++)
            if (m[i].role == VOTER_VOTER && m[i].up && m[i].leaving && m[i].leader == lead)
                return change_of(lead ? VOTER_CHANGE_TRANSFER : VOTER_CHANGE_ASSIGN, m[i].id,
                                 VOTER_STANDBY, "the node is about to leave");
    return (struct voter_change){0};
}

static unsigned odd_at_most(unsigned n)
{
    n = n < VOTERS_MAX ? n : VOTERS_MAX;
    return n % 2 == 1 || n == 0 ? n : n - 1;
}

/* Return whether a promotion now, and the demotion that follows it, would spread the voters
 * better. */
static bool swap_spreads(const struct voter_member *m, unsigned count, unsigned standby)
{
    unsigned now = spread_of(m, count, count, count);

    for (unsigned i = 0; i < count; i++)
        if (m[i].role == VOTER_VOTER && m[i].up && !m[i].leader &&
            spread_of(m, count, i, standby) > now)
            return true;
    return false;
}

static struct voter_change balance(const struct voter_member *m, unsigned count)
{
    struct counters t = tally_of(m, count);
    unsigned reachable = t.voters + t.standbys_up;
    unsigned wanted = odd_at_most(reachable < t.members ? reachable : t.members);
    unsigned standby = best_standby(m, count);
    unsigned worst = worst_voter(m, count), lost = dead_voter(m, count, true);

    if (lost < count && standby < count)
        return change_of(VOTER_CHANGE_ASSIGN, m[lost].id, VOTER_STANDBY,
                         "the node is lost, and another node can take its place");
    /* Do not promote a standby that would be needed for the majority at once: if it died, the
     * others would lose their majority. The exception is growing from one voter to three, where
     * there is no other way. */
    bool is_needed = t.voters > 1 && t.voters_up <= (t.voters + 1) / 2;
    if (t.voters < wanted && standby < count && !is_needed)
        return change_of(VOTER_CHANGE_ASSIGN, m[standby].id, VOTER_VOTER,
                         "to keep the number of voters odd");
    /* Evicted voters alone must not be left with the cluster: their machines may go at any time. */
    if (t.voters > wanted && worst < count && t.kept > 1)
        return change_of(VOTER_CHANGE_ASSIGN, m[worst].id, VOTER_STANDBY,
                         "to keep the number of voters odd");
    if (t.voters != wanted || standby == count)
        return (struct voter_change){0};
    if (t.voters_up == t.voters && swap_spreads(m, count, standby))
        return change_of(VOTER_CHANGE_ASSIGN, m[standby].id, VOTER_VOTER,
                         "to spread voters over more fault domains");
    return (struct voter_change){0};
}

struct voter_change voters_next(const struct voter_member *members, unsigned count,
                                enum voters_mode mode)
{
    struct voter_change leaves = departure(members, count, mode), change = leaves;

    if (change.kind == VOTER_CHANGE_NONE)
        change = voters_relieve(members, count);
    if (change.kind == VOTER_CHANGE_NONE)
        change = arrival(members, count);
    if (change.kind == VOTER_CHANGE_NONE && mode == VOTERS_AUTOMATIC)
        change = balance(members, count);
    return change.kind != VOTER_CHANGE_NONE ? change : leaves;
}

/* ----------------------------------------------------------------- roll call */

static bool votes_after(const struct voter_member *m, const struct voter_change *change)
{
    if (m->id == change->id && change->kind == VOTER_CHANGE_ASSIGN)
        return change->role == VOTER_VOTER;
    return m->role == VOTER_VOTER && !(m->id == change->id && change->kind == VOTER_CHANGE_REMOVE);
}

bool voters_are_changed(const struct voter_member *m, unsigned count,
                        const struct voter_change *change)
{
    for (unsigned i = 0; i < count; i++)
        if (votes_after(&m[i], change) != (m[i].role == VOTER_VOTER))
            return true;
    return false;
}

bool voters_have_answered(const struct voter_member *m, unsigned count,
                          const struct voter_change *change)
{
    unsigned voters = 0, answered = 0;

    for (unsigned i = 0; i < count; i++) {
        if (!votes_after(&m[i], change))
            continue;
        if (m[i].role != VOTER_VOTER && !m[i].answered)
            return false;
        voters++;
        answered += m[i].answered;
    }
    return answered > voters / 2;
}
