/* Messages that a node sends: their order, their bounds, snapshots in pieces. */
#include <criterion/criterion.h>

#include "base/error.h"
#include "consensus/transport/send_queue.h"
#include "consensus/transport/snapshot_send.h"
#include "tests/unit/consensus/stage.h"

enum { PIECES = 10 };

static char zeros[PIECES * SNAPSHOT_CHUNK_BYTES];

static struct raft_message snapshot(raft_term term, raft_index index)
{
    return (struct raft_message){.type = RAFT_INSTALL_SNAPSHOT,
                                 .install_snapshot = {.term = term,
                                                      .last_index = index,
                                                      .last_term = term,
                                                      .data = {zeros, sizeof zeros - 1}}};
}

static struct raft_message with_entry(raft_index prev)
{
    static struct raft_entry entry = {.term = 3, .type = RAFT_COMMAND, .buf = {zeros, 256 << 10}};
    struct raft_message m = stage_heartbeat(3, prev);

    m.append_entries.entries = &entry;
    m.append_entries.n_entries = 1;
    return m;
}

/* Each of the two messages takes a turn or more: the answers have come by then. */
static void settle_answers(struct stage *s)
{
    stage_settle(s);
    stage_settle(s);
}

static void setup_sending(struct stage *s)
{
    stage_setup(s);
    stage_send(s, snapshot(3, 100));
    STAGE_UNTIL(s, s->far.pieces_held == 1);
}

static void take_the_rest(struct stage *s)
{
    while (s->receipts < s->sent) {
        if (s->far.pieces_held > 0)
            stage_answer_piece(s, 0);
        stage_step(s);
    }
}

Test(outbound, many_entries_wait_uncopied_and_no_heartbeat_overtakes_them)
{
    struct stage s;

    stage_setup(&s);
    stage_settle(&s);
    unsigned before = s.receipts;
    for (raft_index i = 1; i <= 100; i++)
        stage_send(&s, i == 100 ? stage_heartbeat(3, i) : with_entry(i));
    transport_on_turn(s.transport);
    cr_assert_leq(s.receipts - before, 4, "one turn copies only a few");
    STAGE_UNTIL(&s, s.far.heard_count == 100);
    for (unsigned i = 0; i < 100; i++)
        cr_assert_eq(s.far.heard[i].append_entries.prev_log_index, i + 1);
    stage_teardown(&s);
}

Test(outbound, entries_are_repeated_only_when_the_connection_is_idle)
{
    enum { ENTRIES = 100 };
    struct raft_entry two[] = {{.term = 2, .type = RAFT_COMMAND, .buf = {zeros, 8}},
                               {.term = 3, .type = RAFT_COMMAND, .buf = {zeros, 8}}};
    struct raft_message overlapping = with_entry(ENTRIES);
    struct stage s;

    overlapping.append_entries.entries = two;
    overlapping.append_entries.n_entries = 2;
    stage_setup(&s);
    stage_settle(&s);
    for (raft_index first = 1; first <= 3; first++)
        for (raft_index i = first; i <= ENTRIES; i++)
            stage_send(&s, with_entry(i));
    stage_send(&s, overlapping);
    STAGE_UNTIL(&s, s.receipts == s.sent);
    stage_settle(&s);
    cr_assert_eq(s.far.heard_count, ENTRIES + 1);
    const struct raft_append_entries *rest = &s.far.heard[ENTRIES].append_entries;
    cr_expect(rest->prev_log_index == ENTRIES + 1 && rest->prev_log_term == 2);
    cr_expect_eq(rest->n_entries, 1);
    for (raft_index i = 1; i <= ENTRIES; i++)
        stage_send(&s, with_entry(i));
    STAGE_UNTIL(&s, s.far.heard_count == 2 * ENTRIES + 1);
    stage_teardown(&s);
}

Test(outbound, messages_beyond_the_limit_are_answered_and_lost)
{
    struct stage s;

    stage_setup(&s);
    for (unsigned i = 0; i <= SEND_QUEUE_MESSAGES_MAX; i++)
        stage_send(&s, stage_heartbeat(3, i));
    STAGE_UNTIL(&s, s.far.heard_count > 0);
    stage_settle(&s);
    cr_assert_eq(s.far.heard_count, SEND_QUEUE_MESSAGES_MAX);
    stage_teardown(&s);
}

Test(outbound, entries_do_not_wait_for_a_peer_that_cannot_be_reached)
{
    struct stage s;

    stage_setup(&s);
    s.far.code = ERROR_NOT_READY;
    for (raft_index i = 1; i <= 5; i++)
        stage_send(&s, stage_heartbeat(3, i));
    stage_send(&s, with_entry(6));
    STAGE_UNTIL(&s, s.receipts == s.sent);
    s.far.code = 0;
    stage_settle(&s);
    cr_assert_eq(s.far.heard_count, SEND_QUEUE_KEPT_MAX - 1, "the newest, but for the entry");
    cr_assert_eq(s.far.heard[0].append_entries.prev_log_index, 4);
    stage_teardown(&s);
}

Test(outbound, entries_that_wait_end_with_their_connection)
{
    struct stage s;

    stage_setup(&s);
    stage_settle(&s);
    for (raft_index i = 1; i <= 100; i++)
        stage_send(&s, with_entry(i));
    rpc_close(s.far.conn);
    STAGE_UNTIL(&s, s.receipts == s.sent);
    stage_send(&s, stage_heartbeat(3, 0));
    STAGE_UNTIL(&s, s.far.heard_count > 0);
    cr_assert_eq(s.far.heard[0].append_entries.n_entries, 0, "entries after a gap are of no use");
    stage_teardown(&s);
}

Test(outbound, an_address_that_is_none_loses_the_message)
{
    struct stage s;

    stage_setup(&s);
    snprintf(s.far.address, sizeof s.far.address, "no port");
    stage_send(&s, with_entry(1));
    STAGE_UNTIL(&s, s.receipts == 1);
    stage_teardown(&s);
}

Test(outbound, what_is_sent_just_before_closing_arrives)
{
    struct stage s;

    stage_setup(&s);
    stage_settle(&s);
    stage_send(&s, stage_heartbeat(3, 9));
    stage_close(&s);
    STAGE_UNTIL(&s, s.far.closed > 0);
    cr_assert_eq(s.far.heard_count, 1);
    stage_teardown(&s);
}

Test(outbound, a_snapshot_goes_no_faster_than_its_pieces_are_answered)
{
    struct stage s;

    setup_sending(&s);
    settle_answers(&s);
    cr_assert_eq(s.far.pieces_held, 1, "the first piece asks");
    stage_answer_piece(&s, 0);
    STAGE_UNTIL(&s, s.far.pieces_held >= SNAPSHOT_CHUNKS_UNANSWERED_MAX);
    settle_answers(&s);
    cr_assert_eq(s.far.pieces_held, SNAPSHOT_CHUNKS_UNANSWERED_MAX);
    cr_assert_eq(s.receipts, s.sent - 1, "libraft keeps the snapshot meanwhile");
    take_the_rest(&s);
    cr_assert_eq(s.far.piece_bytes, sizeof zeros - 1);
    stage_teardown(&s);
}

Test(outbound, a_snapshot_that_is_refused_costs_one_piece)
{
    struct stage s;

    setup_sending(&s);
    stage_answer_piece(&s, ERROR_BUSY);
    STAGE_UNTIL(&s, s.receipts == s.sent);
    stage_settle(&s);
    cr_assert_eq(s.far.piece_bytes, SNAPSHOT_CHUNK_BYTES);
    stage_teardown(&s);
}

Test(outbound, heartbeats_that_overtake_a_snapshot_name_no_entry)
{
    struct stage s;

    setup_sending(&s);
    stage_send(&s, stage_heartbeat(3, 100));
    stage_send(&s, stage_heartbeat(4, 100));
    take_the_rest(&s);
    stage_send(&s, stage_heartbeat(3, 100));
    stage_settle(&s);
    const struct raft_append_entries *a = &s.far.heard[0].append_entries;
    cr_assert(a->term == 3 && a->prev_log_index == 0 && a->prev_log_term == 0 &&
              a->leader_commit == 0);
    cr_assert_eq(s.far.heard[1].append_entries.prev_log_index, 100, "of another term");
    cr_assert_eq(s.far.heard[2].append_entries.prev_log_index, 100, "behind the snapshot");
    stage_teardown(&s);
}

Test(outbound, a_snapshot_is_not_begun_anew_while_one_is_on_its_way)
{
    struct stage s;

    setup_sending(&s);
    stage_send(&s, snapshot(3, 100));
    stage_send(&s, snapshot(3, 200));
    take_the_rest(&s);
    cr_assert_eq(s.far.snapshots_begun, 1);
    stage_teardown(&s);
}

Test(outbound, a_snapshot_of_a_later_term_takes_the_place)
{
    struct stage s;

    setup_sending(&s);
    stage_send(&s, snapshot(4, 100));
    take_the_rest(&s);
    cr_assert_eq(s.far.snapshots_begun, 2);
    cr_assert_eq(s.far.piece_bytes, SNAPSHOT_CHUNK_BYTES + sizeof zeros - 1);
    stage_teardown(&s);
}

Test(outbound, a_snapshot_ends_with_its_connection)
{
    struct stage s;

    setup_sending(&s);
    rpc_close(s.far.conn);
    STAGE_UNTIL(&s, s.receipts == s.sent);
    stage_send(&s, stage_heartbeat(3, 100));
    STAGE_UNTIL(&s, s.far.heard_count > 0);
    cr_assert_eq(s.far.heard[0].append_entries.prev_log_index, 100);
    stage_teardown(&s);
}

Test(outbound, closing_gives_back_a_snapshot_on_its_way_and_entries_that_wait)
{
    struct stage s;

    setup_sending(&s);
    for (raft_index i = 1; i <= 20; i++)
        stage_send(&s, with_entry(i));
    stage_teardown(&s);
}
