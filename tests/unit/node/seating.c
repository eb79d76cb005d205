/* How the leader gives the tiebreaker of two nodes its vote, and takes it away. */
#include "node/quorum/membership/seating.h"

#include <criterion/criterion.h>

#include "consensus/third_vote.h"

struct pair {
    struct voter_member members[3];
    unsigned count;
    struct seat seat;
};

static struct pair seated_pair(void)
{
    return (struct pair){.members = {{.id = 1, .role = VOTER_VOTER, .up = true, .leader = true},
                                     {.id = 2, .role = VOTER_VOTER, .up = true},
                                     {.id = 3, .role = VOTER_ABSENT, .up = true}},
                         .count = 2,
                         .seat = {.token = "a", .exists = true, .votes = true, .is_ready = true}};
}

static bool next_is(const struct pair *p, enum voter_change_kind kind, uint32_t id)
{
    struct voter_change change;

    return seating_next(p->members, p->count, &p->seat, &change) && change.kind == kind &&
           change.id == id;
}

Test(seating, the_third_voter_is_promoted_last_and_only_when_both_have_its_record)
{
    struct pair p = seated_pair();

    p.members[1].role = VOTER_STANDBY;
    p.seat = (struct seat){.token = "a"};
    cr_assert(next_is(&p, VOTER_CHANGE_ADD, THIRD_VOTER));
    p.seat.exists = true;
    cr_assert(next_is(&p, VOTER_CHANGE_NONE, 0));
    p.seat.is_ready = true;
    cr_assert(next_is(&p, VOTER_CHANGE_ASSIGN, 2));
    p.members[1].role = VOTER_VOTER;
    cr_assert(next_is(&p, VOTER_CHANGE_ASSIGN, THIRD_VOTER));
}

Test(seating, the_ordinary_rules_decide_unless_there_are_two_nodes_that_stay)
{
    struct pair p = seated_pair();
    struct voter_change change;

    p.seat = (struct seat){.token = "a"};
    p.count = 3;
    cr_assert(!seating_next(p.members, p.count, &p.seat, &change));
    p.count = 2;
    p.members[1].leaving = true;
    cr_assert(!seating_next(p.members, p.count, &p.seat, &change));
}

Test(seating, a_third_node_gets_no_vote)
{
    struct pair p = seated_pair();

    p.count = 3;
    cr_assert(next_is(&p, VOTER_CHANGE_ADD, 3));
    p.members[2].role = VOTER_STANDBY;
    p.members[1].up = false;
    p.members[1].lost = p.seat.is_cast = true;
    cr_assert(next_is(&p, VOTER_CHANGE_NONE, 0));
}

Test(seating, a_dead_node_goes_before_the_third_voter_and_a_live_one_after_it)
{
    struct pair p = seated_pair();

    p.members[1].departing = true;
    cr_assert(next_is(&p, VOTER_CHANGE_REMOVE, THIRD_VOTER));
    p.members[1].up = false;
    cr_assert(next_is(&p, VOTER_CHANGE_NONE, 0));
    p.seat.is_cast = true;
    cr_assert(next_is(&p, VOTER_CHANGE_REMOVE, 2));
    p.count = 1;
    cr_assert(next_is(&p, VOTER_CHANGE_REMOVE, THIRD_VOTER));
}

Test(seating, a_winner_removes_the_witness_alone)
{
    struct pair p = seated_pair();

    p.seat.is_void = p.seat.is_cast = true;
    p.members[1].up = false;
    cr_assert(next_is(&p, VOTER_CHANGE_ASSIGN, 2));
    p.members[1].role = VOTER_STANDBY;
    cr_assert(next_is(&p, VOTER_CHANGE_REMOVE, THIRD_VOTER));
}

/* Get members 1 to 3 from the bits of `bits`. Member 1 leads, and member 3 has no vote. */
static void describe_members(unsigned bits, struct voter_member ret[3])
{
    for (unsigned i = 0; i < 3; i++, bits >>= 5)
        ret[i] = (struct voter_member){
            .id = i + 1,
            .role = i == 0 || (i == 1 && (bits & 1) != 0) ? VOTER_VOTER : VOTER_STANDBY,
            .leader = i == 0,
            .up = i == 0 || (bits & 2) != 0,
            .departing = (bits & 4) != 0,
            .leaving = (bits & 8) != 0,
            .lost = i != 0 && (bits & 18) == 16,
            .site = "",
            .rack = ""};
}

/* tests/model/third_vote.pml relies on this. */
Test(seating, no_node_gets_a_vote_while_the_third_voter_has_one)
{
    for (unsigned bits = 0; bits < 1u << 17; bits++) {
        const struct seat seat = {.token = "token",
                                  .exists = true,
                                  .votes = true,
                                  .is_cast = (bits >> 15 & 1) != 0,
                                  .is_void = (bits >> 16 & 1) != 0};
        struct voter_member members[3];
        struct voter_change change;

        describe_members(bits, members);
        if (!seating_next(members, 3, &seat, &change) ||
            (change.kind == VOTER_CHANGE_ASSIGN && change.role == VOTER_VOTER))
            cr_assert_fail("case %u: a further node may get a vote", bits);
    }
}
