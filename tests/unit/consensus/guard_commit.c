/* What is committed reaches raft little by little. */
#include <criterion/criterion.h>

#include "consensus/libraft/guard.h"
#include "tests/unit/consensus/guard_fake.h"

enum { ENTRIES = 40, ENTRY_BYTES = 1 << 10, TURN_ENTRIES_MAX = 4 };

static struct fake fake;
static unsigned taken; /* Entries that raft was given. */

/* Commits what it is told, as libraft does. */
static void on_message(struct raft_io *io, struct raft_message *m)
{
    struct raft_append_entries *a = &m->append_entries;
    raft_index last = a->prev_log_index + a->n_entries;
    raft_index commit = a->leader_commit < last ? a->leader_commit : last;

    (void)io;
    if (m->type == RAFT_APPEND_ENTRIES_RESULT) {
        commit = m->append_entries_result.last_log_index;
    } else if (a->n_entries > 0) {
        taken += a->n_entries;
        raft_free(a->entries[0].batch);
        raft_free(a->entries);
    }
    cr_expect_leq(commit, fake.raft.commit_index + TURN_ENTRIES_MAX);
    if (commit > fake.raft.commit_index)
        fake.raft.commit_index = commit;
}

static void begin(enum raft_state state)
{
    fake_open(&fake);
    fake.io.start(&fake.io, 10, NULL, on_message);
    fake.raft.state = (unsigned short)state;
    fake.raft.current_term = 3;
    fake.raft.commit_index = 10;
    taken = 0;
}

static void send_all(raft_term term)
{
    char *batch = raft_calloc(1, (size_t)ENTRIES * ENTRY_BYTES);
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES, .server_id = 2, .server_address = "n2"};
    struct raft_append_entries *a = &m.append_entries;

    *a = (struct raft_append_entries){.term = term,
                                      .prev_log_index = 10,
                                      .prev_log_term = 3,
                                      .leader_commit = 10 + ENTRIES,
                                      .n_entries = ENTRIES};
    a->entries = raft_calloc(ENTRIES, sizeof *a->entries);
    for (size_t i = 0; i < ENTRIES; i++)
        a->entries[i] = (struct raft_entry){.term = 3,
                                            .type = RAFT_COMMAND,
                                            .buf = {batch + i * ENTRY_BYTES, ENTRY_BYTES},
                                            .batch = batch};
    fake.recv(&fake.io, &m);
}

static unsigned turns_until_done(void)
{
    unsigned turns = 0;

    while (guard_is_behind(fake.guard) && turns < 100) {
        guard_watch(fake.guard);
        turns++;
    }
    return turns;
}

Test(guard_commit, a_follower_commits_a_part_in_each_turn)
{
    begin(RAFT_FOLLOWER);
    send_all(3);
    cr_expect_eq(taken, ENTRIES, "they are written at once");
    cr_expect_lt(fake.raft.commit_index, 10 + ENTRIES);
    cr_expect_geq(turns_until_done(), ENTRIES / TURN_ENTRIES_MAX - 1);
    cr_expect_eq(fake.raft.commit_index, 10 + ENTRIES);
    fake_close(&fake);
}

Test(guard_commit, what_a_former_leader_has_committed_is_left_to_the_next_one)
{
    begin(RAFT_FOLLOWER);
    send_all(3);
    raft_index before = fake.raft.commit_index;
    fake.raft.current_term = 4;
    turns_until_done();
    cr_expect_not(guard_is_behind(fake.guard));
    cr_expect_eq(fake.raft.commit_index, before);
    fake_close(&fake);
}

/* The leader has them all, and so has the follower that answers. */
Test(guard_commit, a_leader_commits_a_part_in_each_turn)
{
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES_RESULT,
                             .server_id = 2,
                             .server_address = "n2",
                             .append_entries_result = {.term = 3, .last_log_index = 10 + ENTRIES}};

    begin(RAFT_FOLLOWER);
    send_all(3); /* So that it knows how large they are. */
    turns_until_done();
    fake.raft.state = RAFT_LEADER;
    fake.raft.commit_index = 10;
    guard_watch(fake.guard);
    fake.recv(&fake.io, &m);
    cr_expect_eq(fake.raft.commit_index, 10 + TURN_ENTRIES_MAX);
    cr_expect_geq(turns_until_done(), ENTRIES / TURN_ENTRIES_MAX - 1);
    cr_expect_eq(fake.raft.commit_index, 10 + ENTRIES);
    fake_close(&fake);
}
