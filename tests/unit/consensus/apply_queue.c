/* What a new leader finds in its log is applied little by little, and nobody notices. */
#include <criterion/criterion.h>
#include <string.h>

#include "base/error.h"
#include "consensus/consensus_private.h"
#include "consensus/libraft/guard_private.h"
#include "consensus/storage/image.h"
#include "tests/unit/consensus/world.h"

enum { ENTRIES = 100, ENTRY_BYTES = 4000, TURN_BYTES_MAX = 64 << 10 };

static struct world w;

/* One that finds ENTRIES in its log, and takes a snapshot after `threshold`. */
static struct node *open_with_log(unsigned threshold)
{
    struct node *n = &w.nodes[0];

    world_setup(&w, 1, NULL);
    w.threshold = 10 * ENTRIES;
    node_run_and_die(n, ENTRIES, ENTRY_BYTES);
    w.threshold = threshold;
    node_open(n);
    return n;
}

Test(apply_queue, no_turn_applies_a_long_log)
{
    struct node *n = open_with_log(10 * ENTRIES);
    unsigned turns = 0, before;

    cr_assert_lt(n->commands, ENTRIES);
    while (n->commands < ENTRIES) {
        before = n->commands;
        cr_expect(!consensus_is_settled(n->consensus));
        world_step(&w);
        cr_expect_leq((n->commands - before) * ENTRY_BYTES, TURN_BYTES_MAX);
        turns += n->commands > before;
    }
    cr_expect_gt(turns, ENTRIES * ENTRY_BYTES / TURN_BYTES_MAX);
    world_teardown(&w);
}

Test(apply_queue, who_asks_meanwhile_is_answered_when_it_is_his_turn)
{
    struct ask change = {0}, barrier = {0};
    struct node *n = open_with_log(10 * ENTRIES);

    RUN_UNTIL(&w, consensus_is_leader(n->consensus));
    cr_assert_lt(n->commands, ENTRIES);
    node_propose(n, "late", &change);
    node_barrier(n, &barrier);
    RUN_UNTIL(&w, barrier.finished > 0 && change.finished > 0);
    cr_expect_eq(change.code, 0);
    cr_expect_eq(change.applied, 1);
    cr_expect_eq(barrier.code, 0);
    cr_expect_eq(n->commands, ENTRIES + 1);
    cr_expect_gt(change.entries_at_finish, ENTRIES);
    cr_expect_gt(barrier.entries_at_finish, ENTRIES);
    cr_expect(consensus_is_settled(n->consensus));
    world_teardown(&w);
}

Test(apply_queue, whoever_waits_when_it_is_closed_is_told)
{
    struct ask change = {0};
    struct node *n = open_with_log(10 * ENTRIES);

    RUN_UNTIL(&w, consensus_is_leader(n->consensus));
    node_propose(n, "late", &change);
    for (unsigned i = 0; i < 3; i++)
        world_step(&w);
    cr_assert_lt(n->commands, ENTRIES);
    node_close(n);
    cr_expect_eq(change.finished, 1);
    cr_expect_eq(change.applied, 0);
    cr_expect_eq(change.code, ERROR_RETRY);
    world_teardown(&w);
}

Test(apply_queue, no_snapshot_leaves_out_what_waits)
{
    struct node *n = open_with_log(10);

    RUN_UNTIL(&w, consensus_is_leader(n->consensus));
    while (consensus_snapshots(n->consensus) == 0)
        node_commit(n, "more");
    unsigned commands = n->commands;
    size_t bytes = n->state.len;
    cr_expect_geq(commands, ENTRIES);
    node_close(n);
    node_open(n);
    RUN_UNTIL(&w, n->state.len >= bytes);
    cr_expect_eq(n->state.len, bytes);
    world_teardown(&w);
}

/* The next leader, node 2, sends `n` a snapshot that stands for position `position`. */
static void send_snapshot(struct node *n, uint64_t position)
{
    struct consensus *c = n->consensus;
    struct bytes image = BYTES_INIT;
    struct raft_message message = {
        .type = RAFT_INSTALL_SNAPSHOT, .server_id = 2, .server_address = n->address};
    struct raft_install_snapshot *s = &message.install_snapshot;

    image_begin(&image);
    bytes_append(&image, &position, sizeof position);
    image_end(&image, position);
    *s = (struct raft_install_snapshot){.term = raft_current_term(&c->raft) + 1,
                                        .last_index = raft_last_index(&c->raft) + 1000,
                                        .last_term = raft_current_term(&c->raft),
                                        .conf_index = 1,
                                        .data = {raft_malloc(image.len), image.len}};
    memcpy(s->data.base, image.data, image.len);
    raft_configuration_init(&s->conf);
    cr_assert_eq(raft_configuration_add(&s->conf, 2, n->address, RAFT_VOTER), 0);
    guard_recv(&c->io, &message);
    bytes_release(&image);
}

/* raft frees its log when the snapshot comes, and has it restored when the disk has it. */
Test(apply_queue, nothing_that_waits_is_applied_once_a_snapshot_has_come)
{
    const uint64_t position = 1000;
    struct node *n = open_with_log(10 * ENTRIES);

    send_snapshot(n, position);
    RUN_UNTIL(&w, n->consensus->raft.snapshot.installing);
    unsigned commands = n->commands;
    cr_assert_lt(commands, ENTRIES);
    RUN_UNTIL(&w, n->restores > 0);
    cr_expect_eq(n->commands, commands);
    cr_expect_eq(consensus_position(n->consensus), position);
    world_teardown(&w);
}
