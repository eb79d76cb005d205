/* The rules of a pair's rounds, played by two nodes whose steps a test orders. */
#include <criterion/criterion.h>

#include "node/quorum/witness/pair/round.h"

enum { VOTER = 77 };

struct player {
    struct round round;
    struct round_facts facts;
};

static struct player seated(uint64_t process, bool by_fencing)
{
    return (struct player){.round = {.process = process, .record = {.voter = VOTER, .number = 1}},
                           .facts = {.voter = VOTER,
                                     .votes = true,
                                     .has_caught_up = true,
                                     .by_fencing = by_fencing,
                                     .has_lower_id = process == 1,
                                     .may_claim = true}};
}

/* Let all writes and read barriers succeed, and return the step that follows them. */
static enum round_step advance(struct player *p)
{
    for (;;) {
        enum round_step step = round_next(&p->round, &p->facts);

        if (step == ROUND_WRITE)
            round_on_written(&p->round);
        else if (step == ROUND_ARM)
            round_on_read_barrier(&p->round, &p->round.record, true);
        else
            return step;
    }
}

static void tell(const struct player *from, struct player *to)
{
    const struct round_message message = round_tell(&from->round, VOTER);

    round_on_message(&to->round, &message);
    advance(to);
}

static void talk(struct player *a, struct player *b)
{
    for (unsigned i = 0; i < 3; i++) {
        tell(a, b);
        tell(b, a);
    }
}

static void win_by_store(struct player *p)
{
    const struct round_record of = p->round.record;

    p->facts.needs_vote = true;
    cr_assert_eq(advance(p), ROUND_CLAIM);
    round_on_claim_found(&p->round, &of, true);
    round_on_claim_ended(&p->round, &of);
    advance(p);
}

Test(tiebreaker_round, a_claim_follows_a_write_and_the_vote_follows_another)
{
    struct player a = seated(1, false);

    a.facts.needs_vote = true;
    cr_assert_eq(round_next(&a.round, &a.facts), ROUND_WRITE);
    cr_assert_eq(round_next(&a.round, &a.facts), ROUND_WAIT);
    round_on_written(&a.round);
    cr_assert_eq(round_next(&a.round, &a.facts), ROUND_CLAIM);
    round_on_claim_found(&a.round, &a.round.record, true);
    cr_assert_eq(round_next(&a.round, &a.facts), ROUND_WRITE);
    cr_assert_eq(round_casts(&a.round), 0);
    round_on_written(&a.round);
    cr_assert_eq(round_casts(&a.round), VOTER);
}

Test(tiebreaker_round, the_next_round_opens_only_behind_the_barrier)
{
    struct player a = seated(1, false), b = seated(2, false);

    win_by_store(&a);
    a.facts.needs_vote = false;
    a.facts.peer_is_back = true;
    cr_assert_eq(advance(&a), ROUND_CLOSE);
    cr_assert_eq(round_casts(&a.round), 0);
    talk(&a, &b);
    cr_assert(b.round.record.number == 1 && b.round.record.outcome == ROUND_CONCEDED);
    a.facts.has_passed_barrier = true;
    cr_assert_eq(round_next(&a.round, &a.facts), ROUND_WRITE);
    cr_assert_eq(round_tell(&a.round, VOTER).record.number, 1);
    round_on_written(&a.round);
    talk(&a, &b);
    cr_assert(b.round.record.number == 2 && b.round.record.outcome == ROUND_OPEN);
    cr_assert_eq(b.round.record.anchor, 1);
}

Test(tiebreaker_round, a_winner_casts_again_if_the_peer_fails_before_the_barrier)
{
    struct player a = seated(1, false);

    win_by_store(&a);
    a.facts.needs_vote = false;
    a.facts.peer_is_back = true;
    cr_assert_eq(advance(&a), ROUND_CLOSE);
    a.facts.needs_vote = true;
    cr_assert_eq(advance(&a), ROUND_WAIT);
    cr_assert_eq(round_casts(&a.round), VOTER);
}

Test(tiebreaker_round, a_conceded_round_keeps_the_old_anchor)
{
    struct player a = seated(1, false), b = seated(2, false);

    b.facts.hands_over = true;
    advance(&b);
    round_on_claim_found(&b.round, &b.round.record, true); /* Its own claim has come late. */
    talk(&a, &b);
    cr_assert(round_casts(&a.round) == VOTER && round_casts(&b.round) == 0);
    a.facts.peer_is_back = true;
    cr_assert_eq(advance(&a), ROUND_CLOSE);
    a.facts.has_passed_barrier = true;
    advance(&a);
    cr_assert(a.round.record.number == 2 && a.round.record.anchor == 0);
}

Test(tiebreaker_round, the_lower_id_wins_if_both_concede)
{
    struct player a = seated(1, false), b = seated(2, false);

    a.facts.hands_over = b.facts.hands_over = true;
    advance(&a);
    advance(&b);
    talk(&a, &b);
    cr_assert(round_casts(&a.round) == VOTER && round_casts(&b.round) == 0);
}

Test(tiebreaker_round, a_node_without_a_record_takes_no_part)
{
    struct player a = seated(1, true), b = seated(2, true);

    b.round.record = (struct round_record){0};
    b.facts.needs_vote = b.facts.hands_over = true;
    talk(&a, &b);
    cr_assert_eq(advance(&b), ROUND_WAIT);
    cr_assert(b.round.record.number == 0 && !a.round.is_armed && round_casts(&a.round) == 0);
}

Test(tiebreaker_round, a_booted_node_fences_nobody)
{
    struct player a = seated(1, true), b = seated(2, true);

    talk(&a, &b);
    cr_assert(round_excludes_peer(&a.round) && round_excludes_peer(&b.round));
    const struct round_message late = round_tell(&a.round, VOTER);

    a.facts.needs_vote = true;
    cr_assert_eq(advance(&a), ROUND_CLAIM);
    b = seated(3, true);
    b.facts.needs_vote = true;
    round_on_message(&b.round, &late);
    talk(&a, &b); /* The attempt of `a` still runs. */
    cr_assert_eq(advance(&b), ROUND_WAIT);
    cr_assert(!round_on_peer_off(&b.round) && !round_excludes_peer(&b.round));
    cr_assert(round_on_peer_off(&a.round));
    advance(&a);
    cr_assert_eq(round_casts(&a.round), VOTER);
}

static struct player armed_winner(void)
{
    struct player a = seated(1, true);

    a.round.record.outcome = ROUND_WON;
    a.facts.peer_is_back = true;
    cr_assert_eq(advance(&a), ROUND_CLOSE);
    cr_assert(round_excludes_peer(&a.round));
    return a;
}

Test(tiebreaker_round, a_winner_can_fence_a_peer_that_fails_before_it_hears_of_the_next_round)
{
    struct player a = armed_winner();

    a.facts.has_passed_barrier = true;
    advance(&a);
    cr_assert(a.round.record.number == 2 && round_excludes_peer(&a.round));
    a.facts.needs_vote = true;
    cr_assert_eq(advance(&a), ROUND_CLAIM);
}

Test(tiebreaker_round, a_restored_winner_is_not_armed_in_a_round_that_it_only_hears_of)
{
    struct player a = armed_winner();

    round_on_message(&a.round, &(struct round_message){{.voter = VOTER, .number = 2}, 2, 0});
    advance(&a);
    cr_assert(a.round.record.number == 2 && !round_excludes_peer(&a.round));
}

enum { OWN_PROCESS = 100, PEER_PROCESS = 200 };

/* Start a node in round 2, and return whether it can win by fencing after one message. */
static bool can_win_after(uint64_t voter, uint64_t number, uint64_t arms)
{
    const struct round_facts facts = {.voter = VOTER, .votes = true, .by_fencing = true};
    const struct round_message message = {{.voter = voter, .number = number}, PEER_PROCESS, arms};
    struct round r = {.process = OWN_PROCESS, .record = {.voter = VOTER, .number = 2}};

    round_on_message(&r, &message);
    if (round_next(&r, &facts) == ROUND_ARM)
        round_on_read_barrier(&r, &r.record, true);
    return round_on_peer_off(&r);
}

Test(tiebreaker_round, only_a_message_for_this_process_and_round_arms)
{
    cr_assert(can_win_after(VOTER, 2, OWN_PROCESS));
    cr_assert_not(can_win_after(VOTER, 2, 0), "a node wins without being armed");
    cr_assert_not(can_win_after(VOTER, 2, OWN_PROCESS - 1), "a message for another process arms");
    cr_assert_not(can_win_after(VOTER, 3, OWN_PROCESS), "a message of another round arms");
    cr_assert_not(can_win_after(VOTER + 1, 2, OWN_PROCESS), "a message for another voter arms");
}
