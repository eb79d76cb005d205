/* The time-outs of election rounds. */
#include "consensus/libraft/election_round.h"

#include <criterion/criterion.h>

enum { T = 400, UNTOUCHED = 777 };

static void begin(struct raft *raft, raft_time at_ms, raft_term term, bool pre_vote)
{
    raft->state = RAFT_CANDIDATE;
    raft->election_timeout = T;
    raft->election_timer_start = at_ms;
    raft->current_term = term;
    raft->candidate_state.in_pre_vote = pre_vote;
    raft->candidate_state.randomized_election_timeout = UNTOUCHED;
}

static void expect(const struct raft *raft, unsigned least, unsigned most)
{
    cr_assert_geq(raft->candidate_state.randomized_election_timeout, least);
    cr_assert_leq(raft->candidate_state.randomized_election_timeout, most);
}

Test(election_round, every_pre_vote_round_is_short)
{
    struct raft raft = {0};
    struct election_round r = {0};

    for (raft_time at = 1; at < 100; at++) {
        begin(&raft, at, 5, true);
        election_round_on_turn(&r, &raft);
        expect(&raft, T / 8, T / 4);
    }
}

Test(election_round, the_first_real_round_is_short_and_the_next_is_librafts)
{
    struct raft raft = {0};
    struct election_round r = {0};

    begin(&raft, 10, 5, true);
    election_round_on_turn(&r, &raft);
    begin(&raft, 10, 6, false); /* In the same millisecond. */
    election_round_on_turn(&r, &raft);
    expect(&raft, T / 4, T * 3 / 4);
    begin(&raft, 300, 7, false);
    election_round_on_turn(&r, &raft);
    expect(&raft, UNTOUCHED, UNTOUCHED);
}

Test(election_round, rounds_grow_up_to_a_limit_until_a_leader_is_known)
{
    struct raft raft = {0};
    struct election_round r = {0};

    for (unsigned failed = 0; failed < 10; failed++) {
        r.has_contact = true;
        begin(&raft, 10 + failed, 5 + failed, false);
        election_round_on_turn(&r, &raft);
        if (failed == 3)
            expect(&raft, 2 * T, 4 * T);
    }
    expect(&raft, 16 * T, 32 * T);
    raft.state = RAFT_LEADER;
    election_round_on_turn(&r, &raft);
    begin(&raft, 100, 20, false);
    election_round_on_turn(&r, &raft);
    expect(&raft, T / 4, T * 3 / 4);
}

Test(election_round, rounds_of_a_candidate_that_is_cut_off_do_not_grow)
{
    struct raft raft = {0};
    struct election_round r = {.has_contact = true};

    for (unsigned failed = 0; failed < 10; failed++) {
        begin(&raft, 10 + failed, 5 + failed, false);
        election_round_on_turn(&r, &raft);
    }
    expect(&raft, UNTOUCHED, UNTOUCHED);
}

static void write_slowly(struct election_round *r, struct raft *raft, raft_time until_ms)
{
    election_round_on_turn(r, raft);
    election_round_on_write(r, raft, true, raft->election_timer_start);
    election_round_on_write(r, raft, false, until_ms);
    election_round_on_turn(r, raft);
    election_round_on_write(r, raft, false, until_ms + 1);
    cr_assert_eq(raft->election_timer_start, until_ms);
}

Test(election_round, a_round_begins_when_the_candidates_slow_write_has_ended)
{
    struct raft raft = {0};
    struct election_round r = {0};

    begin(&raft, 10, 5, false);
    write_slowly(&r, &raft, 2010);
    expect(&raft, T / 4, T * 3 / 4);
}

Test(election_round, a_voter_waits_for_the_candidate_after_a_slow_write)
{
    struct raft raft = {.state = RAFT_FOLLOWER, .election_timeout = T, .election_timer_start = 10};
    struct election_round r = {0};

    write_slowly(&r, &raft, 2010);
}

Test(election_round, a_round_is_touched_once)
{
    struct raft raft = {0};
    struct election_round r = {0};

    begin(&raft, 10, 5, true);
    election_round_on_turn(&r, &raft);
    raft.candidate_state.randomized_election_timeout = UNTOUCHED;
    election_round_on_turn(&r, &raft);
    expect(&raft, UNTOUCHED, UNTOUCHED);
}

Test(election_round, a_new_election_begins_anew)
{
    struct raft raft = {0};
    struct election_round r = {0};

    begin(&raft, 10, 5, false);
    election_round_on_turn(&r, &raft);
    raft.state = RAFT_FOLLOWER;
    election_round_on_turn(&r, &raft);
    begin(&raft, 10, 6, false);
    election_round_on_turn(&r, &raft);
    expect(&raft, T / 4, T * 3 / 4);
}

/* The leader of term 5 becomes a follower in `term`. Returns when it stands for election. */
static raft_time stands_after_leading(raft_time at_ms, raft_term term)
{
    struct raft raft = {.state = RAFT_LEADER, .current_term = 5, .election_timeout = T};
    struct election_round r = {0};

    election_round_on_turn(&r, &raft);
    raft.state = RAFT_FOLLOWER;
    raft.current_term = term;
    raft.election_timer_start = at_ms;
    raft.follower_state.randomized_election_timeout = UNTOUCHED;
    election_round_on_turn(&r, &raft);
    election_round_on_turn(&r, &raft);
    cr_assert_eq(raft.follower_state.randomized_election_timeout, UNTOUCHED);
    return raft.election_timer_start + UNTOUCHED;
}

Test(election_round, a_leader_that_has_lost_its_majority_stands_at_once)
{
    cr_expect_eq(stands_after_leading(5000, 5), 5000);
}

Test(election_round, a_leader_that_hears_of_a_later_term_waits)
{
    cr_expect_eq(stands_after_leading(5000, 6), 5000 + UNTOUCHED);
}

/* A follower hears the leader of `term` at `at_ms`. Returns how long it waits for the next word. */
static unsigned waits_after(struct election_round *r, struct raft *raft, raft_term term,
                            raft_time at_ms)
{
    raft->state = RAFT_FOLLOWER;
    raft->election_timeout = T;
    raft->current_term = term;
    raft->follower_state.current_leader.id = 2;
    raft->election_timer_start = at_ms;
    election_round_on_turn(r, raft);
    return raft->follower_state.randomized_election_timeout;
}

Test(election_round, a_follower_waits_less_for_each_leader_while_it_is_new)
{
    struct raft raft = {.follower_state.randomized_election_timeout = UNTOUCHED};
    struct election_round r = {0};

    for (raft_term term = 2; term < 100; term += 2) {
        raft_time met_ms = term * 1000;
        unsigned first;

        waits_after(&r, &raft, term - 1, met_ms - 1); /* A leader that is gone while it is new. */
        first = waits_after(&r, &raft, term, met_ms);

        cr_assert(first >= T && first <= T + T / 8, "%u ms", first);
        cr_assert_eq(waits_after(&r, &raft, term, met_ms + T - 1), first);
        cr_assert_eq(waits_after(&r, &raft, term, met_ms + T), UNTOUCHED);
        cr_assert_eq(waits_after(&r, &raft, term, met_ms + T + 1), UNTOUCHED);
    }
}
