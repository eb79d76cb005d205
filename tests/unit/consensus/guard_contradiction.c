/* What the guard does when a leader contradicts the log: hazard committed-conflict. */
#include <criterion/criterion.h>
#include <unistd.h>

#include "consensus/libraft/guard.h"
#include "tests/unit/consensus/guard_fake.h"
#include "tests/unit/consensus/world.h"

enum { PASSED_ON = 0, DROPPED = 1, CONTRADICTED = 2, ENTRIES_MAX = 3 };

/* An AppendEntries. */
struct sent {
    raft_term term;
    raft_index prev_index;
    raft_term prev_term;
    raft_term terms[ENTRIES_MAX]; /* Of its entries; 0: no more. */
};

static struct fake fake;
static uint64_t sent_content; /* Of each entry that is sent. The follower's entries have 0. */
static bool has_restarted;    /* Raft has forgotten its commit index. */

static void on_message(struct raft_io *io, struct raft_message *m)
{
    (void)io;
    (void)m;
    _exit(PASSED_ON);
}

static void on_contradiction(const char *message, void *data) __attribute__((noreturn));
static void on_contradiction(const char *message, void *data)
{
    (void)message;
    (void)data;
    _exit(CONTRADICTED);
}

static struct raft_entry entry_of(raft_term term, const uint64_t *content)
{
    return (struct raft_entry){
        .term = term, .type = RAFT_COMMAND, .buf = {(void *)content, sizeof *content}};
}

static void write_entries_11_to_15(struct fake *f)
{
    static const uint64_t content = 0;
    struct raft_entry entries[5];
    struct raft_io_append req = {.data = f};

    for (unsigned i = 0; i < 5; i++)
        entries[i] = entry_of(i < 2 ? 3 : 4, &content);
    f->io.truncate(&f->io, 11);
    f->io.append(&f->io, &req, entries, 5, fake_appended);
    fake_written(f, 0);
}

/* A follower in term 5. Its snapshot ends at entry 10 of term 2; entries 11 and 12 have term 3, 13
 * to 15 have term 4. It knows that 13 is committed. */
static int receive(void *data)
{
    const struct sent *sent = data;
    struct fake *f = &fake;
    __typeof__(*f->raft.trail.records) records[3] = {{.index = 12, .term = 3}, {15, 4}};
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES, .server_id = 2, .server_address = "n2"};
    struct raft_append_entries *a = &m.append_entries;
    struct raft_entry entries[ENTRIES_MAX];

    f->io.start(&f->io, 10, NULL, on_message);
    f->raft.state = RAFT_FOLLOWER;
    f->raft.current_term = 5;
    f->raft.commit_index = 13;
    f->raft.trail.offset = f->raft.trail.snapshot.index = 10;
    f->raft.trail.snapshot.term = 2;
    f->raft.trail.records = records;
    f->raft.trail.size = 3;
    f->raft.trail.back = 2;
    guard_on_contradiction(f->guard, on_contradiction);
    write_entries_11_to_15(f);
    if (has_restarted)
        f->raft.commit_index = 10;
    *a = (struct raft_append_entries){.term = sent->term,
                                      .prev_log_index = sent->prev_index,
                                      .prev_log_term = sent->prev_term,
                                      .entries = entries};
    for (unsigned i = 0; i < ENTRIES_MAX && sent->terms[i] != 0; i++)
        entries[a->n_entries++] = entry_of(sent->terms[i], &sent_content);
    f->recv(&f->io, &m);
    return DROPPED;
}

/* Get the exit status of a process that receives `sent`. */
static int outcome(struct sent sent)
{
    fake_open(&fake);
    int status = in_child(receive, &sent);
    fake_close(&fake);
    return status;
}

Test(guard_contradiction, another_entry_than_a_committed_one_ends_the_process)
{
    cr_expect_eq(outcome((struct sent){5, 13, 5, {0}}), CONTRADICTED, "before a heartbeat");
    cr_expect_eq(outcome((struct sent){6, 10, 1, {3}}), CONTRADICTED, "at the snapshot's end");
    cr_expect_eq(outcome((struct sent){6, 12, 3, {6}}), CONTRADICTED, "the first entry");
    cr_expect_eq(outcome((struct sent){6, 10, 2, {3, 3, 6}}), CONTRADICTED, "the last entry");
}

Test(guard_contradiction, what_a_sound_cluster_sends_is_left_to_raft)
{
    cr_expect_eq(outcome((struct sent){5, 10, 2, {3, 3, 4}}), PASSED_ON, "the same entries again");
    cr_expect_eq(outcome((struct sent){6, 12, 3, {4, 6}}), PASSED_ON, "14 is not committed");
    cr_expect_eq(outcome((struct sent){6, 14, 6, {0}}), PASSED_ON, "nor before a heartbeat");
    cr_expect_eq(outcome((struct sent){6, 20, 6, {0}}), PASSED_ON, "beyond the log's end");
    cr_expect_eq(outcome((struct sent){6, 7, 1, {0}}), PASSED_ON, "within the snapshot");
    cr_expect_eq(outcome((struct sent){3, 12, 3, {3}}), PASSED_ON, "from a deposed leader");
}

Test(guard_contradiction, a_restart_does_not_forget_what_was_committed)
{
    has_restarted = true;
    cr_expect_eq(outcome((struct sent){6, 12, 3, {6}}), CONTRADICTED);
    cr_expect_eq(outcome((struct sent){6, 12, 3, {4, 6}}), PASSED_ON, "14 was not committed");
}

Test(guard_contradiction, another_entry_with_the_same_index_and_term_ends_the_process)
{
    sent_content = 1;
    cr_expect_eq(outcome((struct sent){5, 12, 3, {4}}), CONTRADICTED, "a committed one");
    cr_expect_eq(outcome((struct sent){5, 14, 4, {4}}), CONTRADICTED, "raft would keep its own");
    cr_expect_eq(outcome((struct sent){5, 14, 4, {5}}), PASSED_ON, "raft replaces its own");
    cr_expect_eq(outcome((struct sent){5, 15, 4, {4}}), PASSED_ON, "a new one");
}

/* Nodes of different versions compare these digests, and stop permanently if they differ. */
Test(guard_contradiction, the_digest_of_an_entry_never_changes)
{
    fake_open(&fake);
    write_entries_11_to_15(&fake);
    cr_expect_eq(guard_entry_digest(fake.guard, 11), 0x87b77dcb);
    fake_close(&fake);
}
