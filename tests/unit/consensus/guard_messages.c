/* What the guard does to snapshots and messages. */
#include "consensus/libraft/guard.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/consensus/guard_fake.h"

/* ------------------------------------------------------------------- snapshots */

static unsigned received;

static void on_recv(struct raft_io *io, struct raft_message *message)
{
    (void)io;
    received++;
    raft_configuration_close(&message->install_snapshot.conf);
    raft_free(message->install_snapshot.data.base);
}

/* With memory of its own: whoever drops it must free it. */
static void install(struct fake *f)
{
    struct raft_message m = {.type = RAFT_INSTALL_SNAPSHOT, .server_address = "127.0.0.1:1"};

    raft_configuration_init(&m.install_snapshot.conf);
    raft_configuration_add(&m.install_snapshot.conf, 1, "127.0.0.1:1", RAFT_VOTER);
    m.install_snapshot.data.base = raft_malloc(8);
    f->recv(&f->io, &m);
}

Test(guard_messages, a_snapshot_carries_the_last_configuration_up_to_its_index)
{
    struct raft_io_snapshot_put req;
    struct fake f;

    fake_open(&f);
    fake_put(&f, &req, 10, 50);
    cr_assert_eq(f.configuration_of_put, 0, "nothing newer is known");
    f.put_cb(f.put, 0);

    f.raft.configuration_uncommitted_index = 40; /* Applied, but not called committed yet. */
    fake_put(&f, &req, 10, 50);
    cr_assert_eq(f.configuration_of_put, 40);
    f.put_cb(f.put, 0);

    f.raft.configuration_uncommitted_index = 51;
    fake_put(&f, &req, 10, 50);
    cr_assert_eq(f.configuration_of_put, 0, "that one is after the snapshot");
    f.put_cb(f.put, 0);
    fake_close(&f);
}

/* ----------------------------------------------------------------------- votes */

/* The term in the answer of a node in term 5 to who asked for term `asked`. */
static raft_term answer(struct fake *f, bool pre_vote, bool granted, raft_term asked)
{
    struct raft_message m = {
        .type = RAFT_REQUEST_VOTE_RESULT,
        .request_vote_result = {.term = asked, .vote_granted = granted, .pre_vote = pre_vote}};
    struct raft_io_send send;

    f->raft.current_term = 5;
    f->io.send(&f->io, &send, &m, NULL);
    return f->sent_term;
}

Test(guard_messages, a_refusal_in_a_pre_vote_tells_of_a_later_term)
{
    struct fake f;

    fake_open(&f);
    cr_assert_eq(answer(&f, true, false, 3), 5);
    cr_assert_eq(answer(&f, true, false, 7), 7, "an earlier one would be ignored");
    cr_assert_eq(answer(&f, true, true, 6), 6);
    cr_assert_eq(answer(&f, false, false, 3), 3, "libraft's own word");
    fake_close(&f);
}

static void on_count(struct raft_io *io, struct raft_message *m)
{
    (void)io;
    (void)m;
    received++;
}

static void on_io_closed(struct raft_io *io)
{
    (void)io;
}

Test(guard_messages, only_a_candidate_that_is_not_closing_hears_of_a_granted_pre_vote)
{
    struct raft_message m = {
        .type = RAFT_REQUEST_VOTE_RESULT,
        .request_vote_result = {.term = 6, .vote_granted = true, .pre_vote = true}};
    struct fake f;

    fake_open(&f);
    f.io.start(&f.io, 10, NULL, on_count);
    f.raft.state = RAFT_FOLLOWER;
    f.recv(&f.io, &m);
    cr_assert_eq(received, 0);
    f.raft.state = RAFT_CANDIDATE;
    f.recv(&f.io, &m);
    cr_assert_eq(received, 1);
    f.io.close(&f.io, on_io_closed);
    f.recv(&f.io, &m);
    cr_assert_eq(received, 1);
    fake_close(&f);
}

static int role_seen;

static void on_request(struct raft_io *io, struct raft_message *m)
{
    (void)m;
    role_seen = ((struct raft *)io->data)->configuration.servers[0].role;
}

Test(guard_messages, a_server_votes_before_it_knows_that_it_is_a_voter)
{
    struct raft_message request = {.type = RAFT_REQUEST_VOTE, .server_id = 2};
    struct fake f;

    fake_open(&f);
    f.raft.id = 3;
    raft_configuration_add(&f.raft.configuration, 3, "127.0.0.1:3", RAFT_STANDBY);
    f.io.start(&f.io, 10, NULL, on_request);
    f.recv(&f.io, &request);
    cr_assert_eq(role_seen, RAFT_VOTER);
    cr_assert_eq(f.raft.configuration.servers[0].role, RAFT_STANDBY);
    raft_configuration_close(&f.raft.configuration);
    fake_close(&f);
}

enum { HEARD_MS = 100000, ELECTION_MS = 400, DELAY_MS = 170 };

static void on_leader_message(struct raft_io *io, struct raft_message *m)
{
    if (m->type == RAFT_APPEND_ENTRIES)
        ((struct raft *)io->data)->election_timer_start = HEARD_MS;
}

Test(guard_messages, a_follower_makes_up_for_the_sleep_of_a_leader_that_hears_no_answers)
{
    struct raft_message heartbeat = {.type = RAFT_APPEND_ENTRIES,
                                     .server_id = 2,
                                     .append_entries = {.version = DELAY_MS / 5, .term = 5}};
    struct raft_message request = {
        .type = RAFT_REQUEST_VOTE, .server_id = 2, .request_vote = {.term = 6, .pre_vote = true}};
    struct fake f;

    fake_open(&f);
    f.raft.state = RAFT_FOLLOWER;
    f.raft.current_term = 5;
    f.raft.election_timeout = ELECTION_MS;
    f.raft.follower_state.randomized_election_timeout = ELECTION_MS * 3 / 2;
    f.raft.follower_state.current_leader.id = 2;
    f.io.start(&f.io, 10, NULL, on_leader_message);
    f.recv(&f.io, &heartbeat);
    heartbeat.append_entries.version = 0;
    f.recv(&f.io, &heartbeat);
    cr_assert_eq(f.raft.election_timer_start, HEARD_MS - DELAY_MS / 2,
                 "the follower waits as long as if its leader had not slept");
    f.recv(&f.io, &request);
    cr_assert_eq(f.raft.election_timer_start, HEARD_MS - DELAY_MS,
                 "the follower waits too long for a leader that has stepped down");
    fake_close(&f);
}

static raft_term reached_term;
static raft_id reached_id;

static void on_reach(raft_id id, raft_term term, raft_index index, void *data)
{
    (void)data;
    cr_assert_eq(index, 0, "a term says nothing of a log");
    reached_id = id;
    reached_term = term;
}

static void on_vote(struct raft_io *io, struct raft_message *m)
{
    (void)io;
    (void)m;
}

Test(guard_messages, who_stands_votes_or_leads_in_a_term_must_remember_it)
{
    struct raft_message stands = {
        .type = RAFT_REQUEST_VOTE, .server_id = 2, .request_vote = {.term = 7}};
    struct raft_message votes = {
        .type = RAFT_REQUEST_VOTE_RESULT, .server_id = 3, .request_vote_result = {.term = 8}};
    struct raft_message asks = {
        .type = RAFT_REQUEST_VOTE, .server_id = 2, .request_vote = {.term = 9, .pre_vote = true}};
    struct fake f;

    fake_open(&f);
    f.io.start(&f.io, 10, NULL, on_vote);
    guard_on_reach(f.guard, on_reach, NULL);
    f.recv(&f.io, &stands);
    cr_assert(reached_id == 2 && reached_term == 7);
    f.recv(&f.io, &votes);
    cr_assert(reached_id == 3 && reached_term == 8);
    f.recv(&f.io, &asks);
    cr_assert_eq(reached_term, 8, "that term may never be");
    fake_close(&f);
}

/* --------------------------------------------------------------------- entries */

static struct {
    raft_index prev_index[4];
    raft_term prev_term[4];
    unsigned n[4];
    raft_index commit[4];
    unsigned count;
    char text[64]; /* What was in the entries, one after the other. */
} entries_seen;

static void on_entries(struct raft_io *io, struct raft_message *m)
{
    struct raft_append_entries *a = &m->append_entries;
    unsigned at = entries_seen.count++;

    (void)io;
    entries_seen.prev_index[at] = a->prev_log_index;
    entries_seen.prev_term[at] = a->prev_log_term;
    entries_seen.n[at] = a->n_entries;
    entries_seen.commit[at] = a->leader_commit;
    for (unsigned i = 0; i < a->n_entries; i++) {
        cr_assert_eq(a->entries[i].batch, a->entries[0].batch);
        strncat(entries_seen.text, a->entries[i].buf.base, a->entries[i].buf.len);
    }
    if (a->n_entries > 0)
        raft_free(a->entries[0].batch);
    raft_free(a->entries);
}

/* An entry for each letter, 'C' a change of the configuration. */
static void send_entries(struct fake *f, const char *letters)
{
    unsigned n = (unsigned)strlen(letters);
    char *batch = raft_malloc(n);
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES};
    struct raft_append_entries *a = &m.append_entries;

    memset(&entries_seen, 0, sizeof entries_seen);
    memcpy(batch, letters, n);
    a->prev_log_index = 10;
    a->prev_log_term = 3;
    a->leader_commit = 40;
    a->n_entries = n;
    a->entries = raft_calloc(n, sizeof *a->entries);
    for (unsigned i = 0; i < n; i++)
        a->entries[i] = (struct raft_entry){.term = 3 + i,
                                            .type = letters[i] == 'C' ? RAFT_CHANGE : RAFT_COMMAND,
                                            .buf = {.base = batch + i, .len = 1},
                                            .batch = batch};
    f->recv(&f->io, &m);
}

Test(guard_messages, a_change_of_the_configuration_comes_first_in_its_message)
{
    struct fake f;

    fake_open(&f);
    f.io.start(&f.io, 10, NULL, on_entries);
    send_entries(&f, "abc");
    cr_assert_eq(entries_seen.count, 1);
    send_entries(&f, "Cab");
    cr_assert_eq(entries_seen.count, 1);

    send_entries(&f, "abCdCe");
    cr_assert_eq(entries_seen.count, 3);
    cr_assert_str_eq(entries_seen.text, "abCdCe");
    cr_assert_eq(entries_seen.n[0], 2);
    cr_assert_eq(entries_seen.prev_index[1], 12);
    cr_assert_eq(entries_seen.prev_term[1], 4, "that of b");
    cr_assert_eq(entries_seen.n[1], 2);
    cr_assert_eq(entries_seen.prev_index[2], 14);
    cr_assert_eq(entries_seen.prev_term[2], 6, "that of d");
    cr_assert_eq(entries_seen.n[2], 2);
    fake_close(&f);
}

Test(guard_messages, entries_that_a_snapshot_stands_for_are_not_new_ones)
{
    struct fake f;

    fake_open(&f);
    f.io.start(&f.io, 10, NULL, on_entries);
    f.raft.trail.offset = 11;
    f.raft.trail.snapshot.index = 12;
    f.raft.trail.snapshot.term = 9;
    send_entries(&f, "abcd");
    cr_expect_str_eq(entries_seen.text, "cd");
    cr_expect_eq(entries_seen.prev_index[0], 12);
    cr_expect_eq(entries_seen.prev_term[0], 9);
    send_entries(&f, "ab");
    cr_expect_eq(entries_seen.n[0], 0);
    cr_expect_eq(entries_seen.prev_index[0], 12);
    f.raft.trail.offset = 9;
    send_entries(&f, "abcd");
    cr_expect_str_eq(entries_seen.text, "abcd", "they are in the log, too");
    fake_close(&f);
}

Test(guard_messages, old_entries_do_not_set_the_commit_index_back)
{
    struct fake f;

    fake_open(&f);
    f.io.start(&f.io, 10, NULL, on_entries);
    f.raft.commit_index = 20;
    send_entries(&f, "abc");
    cr_assert_eq(entries_seen.commit[0], 20, "entry 13 is the last of the message");
    f.raft.commit_index = 13;
    send_entries(&f, "abc");
    cr_assert_eq(entries_seen.commit[0], 40);
    fake_close(&f);
}

static void on_answer(struct raft_io *io, struct raft_message *m)
{
    (void)io;
    (void)m;
}

static unsigned send_again(struct fake *f)
{
    struct raft_entry entries[3] = {0};
    struct raft_message m = {
        .type = RAFT_APPEND_ENTRIES,
        .server_id = 2,
        .append_entries = {.prev_log_index = 7, .entries = entries, .n_entries = 3}};
    struct raft_io_send send;

    f->io.send(&f->io, &send, &m, NULL);
    return f->sent_entries;
}

Test(guard_messages, a_follower_that_is_back_is_not_kept_waiting)
{
    struct raft_message answer = {.type = RAFT_APPEND_ENTRIES_RESULT, .server_id = 2};
    struct fake f;

    fake_open(&f);
    f.io.start(&f.io, 10, NULL, on_answer);
    while (send_again(&f) != 0) {
    }
    f.recv(&f.io, &answer);
    cr_assert_eq(send_again(&f), 3);
    fake_close(&f);
}

/* Of three entries, the last of which changes the configuration: how many a server of that role is
 * sent. */
static unsigned sent_to(int role, bool committed)
{
    struct fake f;

    fake_open(&f);
    raft_configuration_add(&f.raft.configuration, 2, "127.0.0.1:2", role);
    f.raft.configuration_uncommitted_index = committed ? 0 : 10;
    unsigned sent = send_again(&f);
    raft_configuration_close(&f.raft.configuration);
    fake_close(&f);
    return sent;
}

Test(guard_messages, who_loses_its_vote_hears_of_it_when_that_is_committed)
{
    cr_expect_eq(sent_to(RAFT_STANDBY, false), 2);
    cr_expect_eq(sent_to(RAFT_STANDBY, true), 3);
    cr_expect_eq(sent_to(RAFT_VOTER, false), 3, "it is needed for the majority");
}

Test(guard_messages, a_snapshot_is_sent_to_where_its_server_is_now)
{
    struct raft_message m = {
        .type = RAFT_INSTALL_SNAPSHOT, .server_id = 2, .server_address = "was freed"};
    struct raft_io_send send;
    struct fake f;

    fake_open(&f);
    raft_configuration_add(&f.raft.configuration, 1, "127.0.0.1:1", RAFT_VOTER);
    cr_assert_eq(f.io.send(&f.io, &send, &m, NULL), RAFT_NOCONNECTION, "it was removed");
    raft_configuration_add(&f.raft.configuration, 2, "127.0.0.1:2", RAFT_VOTER);
    cr_assert_eq(f.io.send(&f.io, &send, &m, NULL), 0);
    cr_assert_str_eq(f.sent_address, "127.0.0.1:2");
    raft_configuration_close(&f.raft.configuration);
    fake_close(&f);
}

static void on_closed(struct raft_io *io)
{
    (void)io;
}

/* It was being read for a follower. */
Test(guard_messages, no_snapshot_is_sent_once_the_log_is_being_closed)
{
    struct raft_message m = {.type = RAFT_INSTALL_SNAPSHOT, .server_id = 2};
    struct raft_io_send send;
    struct fake f;

    fake_open(&f);
    raft_configuration_add(&f.raft.configuration, 2, "127.0.0.1:2", RAFT_VOTER);
    f.io.close(&f.io, on_closed);
    cr_assert_neq(f.io.send(&f.io, &send, &m, NULL), 0);
    cr_assert_null(f.sent_address);
    raft_configuration_close(&f.raft.configuration);
    fake_close(&f);
}

Test(guard_messages, a_snapshot_is_sent_with_its_own_term)
{
    struct raft_message m = {.type = RAFT_INSTALL_SNAPSHOT, .server_id = 1};
    struct raft_snapshot s = {.index = 50, .term = 7};
    struct raft_io_snapshot_put req;
    struct raft_io_send send;
    struct fake f;

    fake_open(&f);
    raft_configuration_add(&f.raft.configuration, 1, "127.0.0.1:1", RAFT_VOTER);
    req.data = &f;
    f.io.snapshot_put(&f.io, 10, &req, &s, fake_was_put);
    f.put_cb(f.put, 0);
    m.install_snapshot.last_index = 50;
    m.install_snapshot.last_term = 6;
    f.io.send(&f.io, &send, &m, NULL);
    cr_assert_eq(f.sent_term, 7);
    m.install_snapshot.last_index = 51;
    f.io.send(&f.io, &send, &m, NULL);
    cr_assert_eq(f.sent_term, 6, "of that one nothing is known");
    raft_configuration_close(&f.raft.configuration);
    fake_close(&f);
}

Test(guard_messages, no_snapshot_is_installed_while_one_is_taken)
{
    struct raft_io_snapshot_put req;
    struct raft_message other = {.type = RAFT_TIMEOUT_NOW};
    struct fake f;

    fake_open(&f);
    received = 0;
    f.io.start(&f.io, 10, NULL, on_recv);
    install(&f);
    cr_assert_eq(received, 1);

    fake_put(&f, &req, 10, 5);
    cr_assert(guard_is_taking_snapshot(f.guard));
    install(&f);
    install(&f);
    guard_watch(f.guard);
    cr_assert_eq(received, 1);
    f.recv(&f.io, &other);
    cr_assert_eq(received, 2, "other messages pass");

    f.put_cb(f.put, 0);
    cr_assert_not(guard_is_taking_snapshot(f.guard));
    guard_watch(f.guard);
    guard_watch(f.guard);
    cr_assert_eq(received, 3, "the newer one, once");

    fake_put(&f, &req, 0, 50); /* One that is being installed is not one that is taken. */
    install(&f);
    cr_assert_eq(received, 4);
    f.put_cb(f.put, 0);
    fake_close(&f);
}

/* libraft would ignore it, and not free it. */
Test(guard_messages, a_snapshot_that_comes_while_one_is_installed_is_dropped)
{
    struct fake f;

    fake_open(&f);
    received = 0;
    f.io.start(&f.io, 10, NULL, on_recv);
    f.raft.snapshot.installing = true;
    install(&f);
    cr_assert_eq(received, 0);
    f.raft.snapshot.installing = false;
    install(&f);
    cr_assert_eq(received, 1);
    fake_close(&f);
}

static bool has_room_for_100(uint64_t bytes, void *data)
{
    (void)data;
    return bytes <= 100;
}

Test(guard_messages, a_snapshot_is_wanted_only_if_it_could_be_installed)
{
    struct raft_install_snapshot head = {.term = 4, .last_index = 9, .data.len = 100};
    struct raft_io_snapshot_put req;
    struct fake f;

    fake_open(&f);
    guard_ask_room(f.guard, has_room_for_100, NULL);
    f.raft.current_term = 5;
    cr_assert_not(guard_wants_snapshot(f.guard, &head), "from a deposed leader");
    head.term = 5;
    cr_assert(guard_wants_snapshot(f.guard, &head));
    head.data.len++;
    cr_assert_not(guard_wants_snapshot(f.guard, &head), "no room");
    head.data.len--;
    f.raft.snapshot.installing = true;
    cr_assert_not(guard_wants_snapshot(f.guard, &head));
    f.raft.snapshot.installing = false;
    f.raft.trail.snapshot.index = 9;
    cr_assert_not(guard_wants_snapshot(f.guard, &head), "installed already");
    f.raft.trail.snapshot.index = 0;
    fake_put(&f, &req, 10, 5);
    cr_assert_not(guard_wants_snapshot(f.guard, &head), "one is being taken");
    f.put_cb(f.put, 0);
    cr_assert(guard_wants_snapshot(f.guard, &head));
    fake_close(&f);
}

/* As libraft answers a snapshot of a former term. */
static void answer_anything(struct raft_io *io, struct raft_message *m)
{
    struct raft_io_send send;
    struct raft_message answer = {
        .type = RAFT_APPEND_ENTRIES_RESULT,
        .server_id = m->server_id,
        .append_entries_result = {.term = 5, .rejected = 0, .last_log_index = 140736071356448}};

    io->send(io, &send, &answer, NULL);
}

Test(guard_messages, an_answer_to_a_former_leader_acknowledges_nothing)
{
    struct raft_message m = {.type = RAFT_INSTALL_SNAPSHOT,
                             .server_id = 2,
                             .server_address = "n2",
                             .install_snapshot = {.term = 4}};
    struct fake f;

    fake_open(&f);
    f.io.start(&f.io, 10, NULL, answer_anything);
    f.raft.current_term = 5;
    f.recv(&f.io, &m);
    cr_expect_eq(f.sent_result.term, 5);
    cr_expect_eq(f.sent_result.last_log_index, 0);
    m.install_snapshot.term = 5;
    f.recv(&f.io, &m);
    cr_expect_neq(f.sent_result.last_log_index, 0);
    fake_close(&f);
}
