/* While the disk hangs, the loop goes on, and nobody learns of the new term or vote. */
#include <criterion/criterion.h>
#include <semaphore.h>

#include "consensus/libraft/guard_private.h"
#include "tests/unit/consensus/guard_fake.h"

static struct fake f;
static sem_t disk; /* Each post lets one write finish. */
static raft_term disk_term;
static raft_id disk_vote;

static int slow_set_term(struct raft_io *io, raft_term term)
{
    (void)io;
    sem_wait(&disk);
    disk_term = term;
    disk_vote = 0;
    return 0;
}

static int slow_set_vote(struct raft_io *io, raft_id id)
{
    (void)io;
    sem_wait(&disk);
    disk_vote = id;
    return 0;
}

static void begin(void)
{
    fake_open(&f);
    sem_init(&disk, 0, 0);
    f.guard->original.set_term = slow_set_term;
    f.guard->original.set_vote = slow_set_vote;
    f.raft.current_term = 1;
    guard_start_term_writer(f.guard);
}

static void finish_last_write(void)
{
    sem_post(&disk);
    while (guard_is_writing_term(f.guard))
        guard_poll_term_writer(f.guard);
}

static void on_sent(struct raft_io_send *req, int status)
{
    (void)req;
    f.status = status;
}

Test(term_writer, a_vote_is_sent_only_once_term_and_vote_are_on_the_disk, .init = begin)
{
    struct raft_message vote = {.type = RAFT_REQUEST_VOTE_RESULT,
                                .server_address = "n3",
                                .request_vote_result = {.term = 2, .vote_granted = true}};
    struct raft_message ack = {.type = RAFT_APPEND_ENTRIES_RESULT, .append_entries_result.term = 2};
    struct raft_io_send req, other;

    f.raft.current_term = 2;
    f.io.set_term(&f.io, 2);
    f.io.set_vote(&f.io, 3);
    f.io.send(&f.io, &req, &vote, on_sent);
    f.io.send(&f.io, &other, &ack, on_sent);
    sem_post(&disk);
    while (f.guard->metadata_writes == 0)
        guard_poll_term_writer(f.guard);
    cr_assert(f.sent_term == 0 && f.sent_result.term == 0 && f.status == RAFT_CANCELED);
    cr_assert_eq(guard_get_saved_term(f.guard), 1);
    cr_assert_not(guard_save_term_before_message(f.guard, &ack));

    finish_last_write();
    cr_assert(disk_term == 2 && disk_vote == 3 && f.sent_term == 2);
    cr_assert_eq(guard_get_saved_term(f.guard), 2);
    cr_assert(guard_save_term_before_message(f.guard, &ack));
    fake_close(&f);
}

Test(term_writer, a_new_leaders_entries_come_after_its_term, .init = begin)
{
    struct raft_message entries = {.type = RAFT_APPEND_ENTRIES, .append_entries.term = 5};

    cr_assert_not(guard_save_term_before_message(f.guard, &entries));
    cr_assert_not(guard_save_term_before_message(f.guard, &entries));
    finish_last_write();
    cr_assert(disk_term == 5 && guard_save_term_before_message(f.guard, &entries));

    f.io.set_term(&f.io, 5);
    f.io.set_vote(&f.io, 0);
    cr_assert_not(guard_term_is_unsaved(f.guard));
    fake_close(&f);
}

Test(term_writer, a_term_that_is_being_written_ahead_is_not_saved_yet, .init = begin)
{
    struct raft_message entries = {.type = RAFT_APPEND_ENTRIES, .append_entries.term = 5};

    cr_assert_not(guard_save_term_before_message(f.guard, &entries));
    f.io.set_term(&f.io, 5);
    cr_assert(guard_term_is_unsaved(f.guard));
    sem_post(&disk);
    f.io.truncate(&f.io, 1); /* As before each append. */
    cr_assert(disk_term == 5 && !guard_term_is_unsaved(f.guard));
    fake_close(&f);
}
