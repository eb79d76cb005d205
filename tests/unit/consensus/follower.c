/* One follower of real libraft. The test plays its leaders. */
#include <criterion/criterion.h>

#include "base/clock.h"
#include "consensus/consensus_private.h"
#include "consensus/libraft/guard_private.h"
#include "tests/unit/consensus/world.h"

TestSuite(follower, .timeout = 120);

struct follower {
    struct world world;
    struct node *node;
    struct raft *raft;
    struct raft_append_entries_result answer; /* The last one. */
    bool granted;                             /* The last vote or pre-vote. */
};

static void on_sent(const struct raft_message *m, void *data)
{
    if (m->type == RAFT_APPEND_ENTRIES_RESULT)
        ((struct follower *)data)->answer = m->append_entries_result;
    else if (m->type == RAFT_REQUEST_VOTE_RESULT)
        ((struct follower *)data)->granted = m->request_vote_result.vote_granted;
}

static void follower_open(struct follower *f)
{
    node_open(f->node);
    f->raft = &f->node->consensus->raft;
    guard_on_send(f->node->consensus->guard, on_sent, f);
}

/* Open node 1 of two voters, with a snapshot after `threshold` entries (0: none). */
static void setup(struct follower *f, unsigned threshold)
{
    world_setup(&f->world, 4, NULL);
    f->world.first = 2;
    f->world.threshold = threshold;
    f->world.trailing = 1;
    f->node = &f->world.nodes[0];
    follower_open(f);
}

static struct raft_entry plain(raft_term term)
{
    return (struct raft_entry){.term = term, .type = RAFT_BARRIER, .buf = {raft_calloc(1, 8), 8}};
}

static struct raft_entry change(const struct follower *f, raft_term term, unsigned voters)
{
    struct raft_entry e = {.term = term, .type = RAFT_CHANGE};
    struct raft_configuration c;

    raft_configuration_init(&c);
    for (unsigned i = 0; i < voters; i++)
        raft_configuration_add(&c, i + 1, f->world.nodes[i].address, RAFT_VOTER);
    cr_assert_eq(raft_configuration_encode(&c, &e.buf), 0);
    raft_configuration_close(&c);
    return e;
}

/* The leader of `term` sends `e`, which follows the entry `prev`. */
static void append(struct follower *f, raft_term term, struct log_end prev, struct raft_entry e,
                   raft_index commit)
{
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES,
                             .server_id = 2,
                             .server_address = f->world.nodes[1].address,
                             .append_entries = {.term = term,
                                                .prev_log_index = prev.index,
                                                .prev_log_term = prev.term,
                                                .leader_commit = commit,
                                                .entries = raft_malloc(sizeof e),
                                                .n_entries = 1}};

    e.batch = e.buf.base;
    m.append_entries.entries[0] = e;
    guard_recv(f->raft->io, &m);
}

static struct log_end after(raft_index index, raft_term term)
{
    return (struct log_end){.term = term, .index = index};
}

/* Commit by a heartbeat once the log is written up to `last`. A slow write would postpone a
 * snapshot until the next command. */
static void commit_when_written(struct follower *f, struct log_end last, raft_index commit)
{
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES,
                             .server_id = 2,
                             .server_address = f->world.nodes[1].address,
                             .append_entries = {.term = last.term,
                                                .prev_log_index = last.index,
                                                .prev_log_term = last.term,
                                                .leader_commit = commit}};

    RUN_UNTIL(&f->world, f->raft->last_stored == last.index);
    guard_recv(f->raft->io, &m);
}

Test(follower, a_change_that_is_cut_off_leaves_the_one_before)
{
    struct follower f;

    setup(&f, 0);
    append(&f, 2, after(1, 1), change(&f, 2, 3), 1);
    append(&f, 2, after(2, 2), change(&f, 2, 4), 2);
    append(&f, 3, after(2, 2), plain(3), 3);
    cr_expect_eq(f.raft->configuration.n, 3);
    world_teardown(&f.world);
}

Test(follower, a_snapshot_between_two_changes_has_the_first)
{
    struct follower f;

    setup(&f, 3);
    append(&f, 2, after(1, 1), change(&f, 2, 3), 1);
    append(&f, 2, after(2, 2), plain(2), 1);
    append(&f, 2, after(3, 2), change(&f, 2, 4), 1);
    commit_when_written(&f, after(4, 2), 3);
    RUN_UNTIL(&f.world, f.raft->trail.snapshot.index == 3);
    cr_expect_eq(f.raft->configuration_last_snapshot_index, 2);
    world_teardown(&f.world);
}

Test(follower, entries_after_the_last_compacted_one_are_not_rejected)
{
    struct follower f;

    setup(&f, 3);
    append(&f, 2, after(1, 1), plain(2), 1);
    append(&f, 2, after(2, 2), plain(2), 1);
    commit_when_written(&f, after(3, 2), 3);
    RUN_UNTIL(&f.world, f.raft->trail.offset == 2);
    append(&f, 2, after(2, 2), plain(2), 3);
    cr_expect_eq(f.answer.rejected, 0);
    cr_expect_eq(f.answer.last_log_index, 3);
    world_teardown(&f.world);
}

static int bring_entry_back(void *data)
{
    struct follower *f = data;

    uv_loop_fork(&f->world.loop);
    follower_open(f);
    append(f, 2, after(1, 1), plain(2), 1);
    append(f, 3, after(1, 1), plain(3), 1);
    append(f, 4, after(1, 1), plain(2), 1);
    append(f, 4, after(2, 2), plain(4), 1);
    RUN_UNTIL(&f->world, f->answer.last_log_index == 3);
    return 0;
}

Test(follower, an_entry_that_comes_back_while_its_first_copy_is_in_use_ends_the_process)
{
    struct follower f = {0};

    world_setup(&f.world, 2, NULL);
    f.node = &f.world.nodes[0];
    int status = in_child(bring_entry_back, &f);
    cr_expect_eq(status, WORLD_FATAL, "status %d", status);
    world_teardown(&f.world);
}

/* The follower asked for pre-votes while it heard no leader, and is refused late. */
Test(follower, a_late_refusal_of_a_pre_vote_does_not_raise_the_term)
{
    struct follower f;

    setup(&f, 0);
    raft_term term = raft_current_term(f.raft);
    struct raft_message refusal = {
        .type = RAFT_REQUEST_VOTE_RESULT,
        .server_id = 2,
        .server_address = f.world.nodes[1].address,
        .request_vote_result = {.version = 2, .term = term + 1, .pre_vote = true}};
    guard_recv(f.raft->io, &refusal);
    cr_expect_eq(raft_current_term(f.raft), term);
    world_teardown(&f.world);
}

/* Server `id`, whose log is long enough, asks for a pre-vote for `term`. */
static bool grants_pre_vote(struct follower *f, raft_id id, raft_term term)
{
    struct raft_message m = {.type = RAFT_REQUEST_VOTE,
                             .server_id = id,
                             .server_address = f->world.nodes[id - 1].address,
                             .request_vote = {.version = 2,
                                              .term = term,
                                              .candidate_id = id,
                                              .last_log_index = 100,
                                              .last_log_term = 2,
                                              .pre_vote = true}};

    guard_recv(f->raft->io, &m);
    return f->granted;
}

Test(follower, a_leader_that_asks_for_votes_is_no_leader_any_more)
{
    struct follower f;

    setup(&f, 0);
    append(&f, 2, after(1, 1), plain(2), 1);
    cr_expect_not(grants_pre_vote(&f, 3, 3), "there is a leader");
    cr_expect_not(grants_pre_vote(&f, 2, 2), "this one is from before it was elected");
    cr_expect(grants_pre_vote(&f, 2, 3));
    cr_expect(grants_pre_vote(&f, 3, 3));
    world_teardown(&f.world);
}

/* libraft lets no follower stand for election while it writes entries. */
Test(follower, a_dead_leader_is_not_named_while_the_disk_hangs)
{
    struct follower f;

    setup(&f, 0);
    append(&f, 2, after(1, 1), plain(2), 1);
    RUN_UNTIL(&f.world, f.raft->last_stored == 2);
    f.raft->last_stored = 1; /* As if the write had not ended. */
    append(&f, 2, after(1, 1), plain(2), 1);
    uint64_t silent_ms = clock_boot_ms() + UINT64_C(2) * f.world.election_ms;
    RUN_UNTIL(&f.world, clock_boot_ms() >= silent_ms);
    world_step(&f.world);
    cr_expect_eq(consensus_leader(f.node->consensus), 0);
    cr_expect_not(grants_pre_vote(&f, 3, 3), "writing a term would block the loop");
    world_teardown(&f.world);
}
