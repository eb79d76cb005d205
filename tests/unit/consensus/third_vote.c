/* The third voter of a pair, with real libraft. tests/model/third_vote.pml shows what each of these
 * rules prevents. */
#include "consensus/third_vote.h"

#include <criterion/criterion.h>
#include <raft.h>

#include "consensus/consensus_private.h"
#include "tests/unit/consensus/world.h"

/* Wait for a leader that may change the configuration. */
static struct node *settled_leader(struct world *w)
{
    static struct ask ask; /* A barrier may be answered after this function has returned. */

    for (;; world_step(w)) {
        struct node *leader = world_leader(w);

        if (leader == NULL)
            continue;
        if (consensus_is_settled(leader->consensus) && !consensus_is_changing(leader->consensus))
            return leader;
        ask = (struct ask){0};
        node_barrier(leader, &ask);
        RUN_UNTIL(w, ask.finished > 0);
    }
}

static struct node *other_than(struct node *n)
{
    return &n->world->nodes[2 - n->id];
}

static struct third_voter third_voter_of(const struct node *n)
{
    struct third_voter third = {0};

    consensus_get_third_voter(n->consensus, &third);
    return third;
}

static void add_spare(struct world *w, uint64_t random)
{
    for (struct node *n; third_voter_of(n = settled_leader(w)).id == 0; world_step(w))
        (void)consensus_add_third_voter(n->consensus, random, "token");
}

static uint64_t seat(struct world *w, uint64_t random)
{
    struct node *n;

    add_spare(w, random);
    for (; !third_voter_of(n = settled_leader(w)).votes; world_step(w))
        (void)consensus_promote_third_voter(n->consensus);
    return third_voter_of(n).id;
}

static void unseat(struct world *w)
{
    for (struct node *n; third_voter_of(n = settled_leader(w)).id != 0; world_step(w))
        (void)consensus_remove_third_voter(n->consensus);
}

static void open_two(struct world *w)
{
    world_setup(w, 2, NULL);
    w->threshold = w->trailing = 8;
    node_open(&w->nodes[0]);
    node_open(&w->nodes[1]);
}

/* Get a node of a seated pair that leads alone. The other node is closed. */
static struct node *go_on_alone(struct world *w)
{
    open_two(w);
    uint64_t id = seat(w, 1000);
    struct node *winner = settled_leader(w);

    node_close(other_than(winner));
    consensus_cast_third_vote(winner->consensus, id);
    settled_leader(w);
    node_commit(winner, "alone");
    return winner;
}

static raft_index acknowledged_by_third_voter(const struct node *leader)
{
    raft_index index = 0;

    (void)raft_match_index(&leader->consensus->raft, third_voter_of(leader).id, &index);
    return index;
}

/* Restart `n`, whose peer is closed, let it cast the vote of `id`, and see whether it is elected.
 */
static bool is_elected_alone(struct node *n, uint64_t id)
{
    node_close(n);
    node_open(n);
    struct consensus *c = n->consensus;

    consensus_cast_third_vote(c, id);
    RUN_UNTIL(n->world,
              consensus_is_leader(c) || (c->third_vote.ballot.term != 0 && !third_vote_is_due(c)));
    return consensus_is_leader(c);
}

Test(third_vote, only_a_node_that_casts_it_is_elected_alone)
{
    struct world w;
    struct node *n = go_on_alone(&w);
    uint64_t id = third_voter_of(n).id;

    cr_assert_not(is_elected_alone(n, 0), "the third voter votes for a node that has not won");
    cr_assert(is_elected_alone(n, id));
    settled_leader(&w);
    node_commit(n, "after a restart");
    world_teardown(&w);
}

Test(third_vote, a_win_counts_for_no_later_third_voter)
{
    struct world w;

    open_two(&w);
    uint64_t former = seat(&w, 1000);

    unseat(&w);
    cr_assert_neq(seat(&w, 2000), former, "the new third voter has the id of the former");
    struct node *n = settled_leader(&w);

    node_close(other_than(n));
    cr_assert_not(is_elected_alone(n, former), "a win counts for another third voter");
    world_teardown(&w);
}

Test(third_vote, it_acknowledges_only_what_the_leader_has_stored)
{
    enum { PROPOSALS = 300 };
    struct ask asks[PROPOSALS] = {0};
    struct world w;
    struct node *n = go_on_alone(&w);
    const struct raft *raft = &n->consensus->raft;
    unsigned chances = 0;

    /* A proposal in each turn keeps the disk behind the log. */
    for (unsigned i = 0; i < PROPOSALS; i++) {
        if (consensus_is_leader(n->consensus))
            node_propose(n, "entry", &asks[i]);
        world_step(&w);
        chances += raft->last_stored < raft_last_index(&n->consensus->raft);
        cr_assert_leq(acknowledged_by_third_voter(n), raft->last_stored,
                      "the third voter has acknowledged an entry that is not stored");
    }
    cr_assert_gt(chances, 0);
    world_teardown(&w);
}

Test(third_vote, its_promotion_needs_the_peer)
{
    struct world w;
    struct node *n;

    open_two(&w);
    add_spare(&w, 1000);
    while (consensus_promote_third_voter((n = settled_leader(&w))->consensus) != 0)
        world_step(&w);
    node_close(other_than(n));
    RUN_UNTIL(&w, !consensus_is_leader(n->consensus) || !consensus_is_changing(n->consensus));
    cr_assert(!third_voter_of(n).votes || consensus_is_changing(n->consensus),
              "the promotion is committed without the peer");
    world_teardown(&w);
}

Test(third_vote, the_barrier_needs_the_peer)
{
    struct world w;
    struct node *n = go_on_alone(&w);
    struct consensus *c = n->consensus;
    uint64_t id = third_voter_of(n).id;

    consensus_begin_joint_barrier(c);
    for (; consensus_is_leader(c); world_step(&w))
        cr_assert_not(consensus_has_passed_joint_barrier(c), "a leader passes the barrier alone");
    cr_assert_not(consensus_has_passed_joint_barrier(c), "a follower passes the barrier alone");

    /* The peer needs a snapshot by now. */
    consensus_cast_third_vote(c, id);
    settled_leader(&w);
    while (consensus_snapshots(c) < 3)
        node_commit(n, "more");
    consensus_begin_joint_barrier(c);
    node_open(other_than(n));
    RUN_UNTIL(&w, consensus_has_passed_joint_barrier(c));
    RUN_UNTIL(&w, node_equal(n, other_than(n)));
    cr_assert_gt(other_than(n)->restores, 0);
    cr_assert_eq(third_voter_of(other_than(n)).id, id);

    consensus_cast_third_vote(c, id);
    cr_assert_not(consensus_has_passed_joint_barrier(c), "the barrier outlasts a cast vote");
    world_teardown(&w);
}

Test(third_vote, a_follower_passes_the_barrier_under_its_peer)
{
    struct world w;

    open_two(&w);
    seat(&w, 1000);
    struct node *follower = other_than(settled_leader(&w));

    consensus_begin_joint_barrier(follower->consensus);
    RUN_UNTIL(&w, consensus_has_passed_joint_barrier(follower->consensus));
    world_teardown(&w);
}

Test(third_vote, a_winner_removes_its_dead_peer_and_passes_no_barrier_then)
{
    struct world w;
    struct node *n = go_on_alone(&w);

    while (consensus_remove(settled_leader(&w)->consensus, other_than(n)->id) != 0)
        world_step(&w);
    unseat(&w);
    cr_assert_eq(consensus_voter_count(n->consensus), 1);
    consensus_begin_joint_barrier(n->consensus);
    node_commit(n, "sole voter");
    cr_assert_not(consensus_has_passed_joint_barrier(n->consensus),
                  "a sole voter passes the barrier");
    world_teardown(&w);
}
