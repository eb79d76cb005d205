/* Large messages go in parts, and whoever sent one hears of it once. */
#include "consensus/libraft/split_entries.h"

#include <criterion/criterion.h>
#include <string.h>

enum { ENTRIES = 9, PARTS_MAX = 16 };

static struct raft_message sent[PARTS_MAX];
static struct raft_io_send *requests[PARTS_MAX];
static raft_io_send_cb callbacks[PARTS_MAX];
static unsigned count, fails_at, ended;
static int ended_with;

static int note(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
                raft_io_send_cb cb)
{
    (void)io;
    if (count == fails_at)
        return RAFT_NOCONNECTION;
    sent[count] = *message;
    requests[count] = req;
    callbacks[count++] = cb;
    return 0;
}

static void on_end(struct raft_io_send *req, int status)
{
    cr_assert_not_null(req);
    ended++;
    ended_with = status;
}

/* Entries 11 to 19, of a third of a part each; the terms grow by one. */
static int play(struct raft_io_send *req, unsigned n)
{
    static struct raft_entry entries[ENTRIES];
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES,
                             .append_entries = {.term = 99,
                                                .prev_log_index = 10,
                                                .prev_log_term = 1,
                                                .leader_commit = 12,
                                                .entries = entries,
                                                .n_entries = n}};

    for (unsigned i = 0; i < n; i++)
        entries[i] = (struct raft_entry){.term = 2 + i, .buf.len = PART_BYTES / 3};
    return split_entries_send(note, NULL, req, &m, on_end);
}

static void setup(void)
{
    fails_at = PARTS_MAX;
}

TestSuite(split_entries, .init = setup);

Test(split_entries, each_is_a_message_behind_the_one_before)
{
    struct raft_io_send req;
    raft_index next = 11;

    cr_assert_eq(play(&req, ENTRIES), 0);
    cr_assert_eq(count, 3);
    for (unsigned i = 0; i < count; i++) {
        const struct raft_append_entries *a = &sent[i].append_entries;
        cr_expect_eq(a->prev_log_index, next - 1);
        cr_expect_eq(a->prev_log_term, next - 10, "the term of the entry before");
        cr_expect_eq(a->entries[0].term, next - 9);
        cr_expect_eq(a->n_entries, 3);
        cr_expect(a->term == 99 && a->leader_commit == 12);
        next += a->n_entries;
    }
    for (unsigned i = 0; i < count; i++) {
        cr_expect_eq(ended, 0);
        callbacks[i](requests[i], i == 1 ? RAFT_CANCELED : 0);
    }
    cr_expect_eq(ended, 1);
    cr_expect_eq(ended_with, RAFT_CANCELED);
}

Test(split_entries, what_fits_is_sent_as_it_is)
{
    struct raft_io_send req;

    for (unsigned n = 0; n <= 3; n += 3) {
        count = 0;
        cr_assert_eq(play(&req, n), 0);
        cr_expect(count == 1 && requests[0] == &req && callbacks[0] == on_end);
        cr_expect_eq(sent[0].append_entries.n_entries, n);
    }
}

Test(split_entries, an_entry_larger_than_a_part_goes_alone)
{
    struct raft_entry entries[] = {{.term = 1, .buf.len = PART_BYTES + 1},
                                   {.term = 1, .buf.len = 1}};
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES,
                             .append_entries = {.entries = entries, .n_entries = 2}};
    struct raft_io_send req;

    cr_assert_eq(split_entries_send(note, NULL, &req, &m, on_end), 0);
    cr_assert_eq(count, 2);
    for (unsigned i = 0; i < count; i++)
        callbacks[i](requests[i], 0);
    cr_expect_eq(ended, 1);
}

Test(split_entries, a_failure_is_told_once)
{
    struct raft_io_send req;

    fails_at = 0;
    cr_expect_eq(play(&req, ENTRIES), RAFT_NOCONNECTION);
    cr_expect_eq(ended, 0, "as raft_uv does");
    fails_at = 1;
    cr_expect_eq(play(&req, ENTRIES), 0);
    cr_expect_eq(count, 1, "nothing goes after a gap");
    callbacks[0](requests[0], 0);
    cr_expect_eq(ended, 1);
    cr_expect_eq(ended_with, RAFT_NOCONNECTION);
}
