/* What the guard does when a leader contradicts the log: hazard committed-conflict. */
#include <criterion/criterion.h>
#include <unistd.h>

#include "consensus/guard/guard.h"
#include "tests/unit/consensus/guard_fake.h"
#include "tests/unit/consensus/world.h"

enum { PASSED_ON = 0, DROPPED = 1, ENTRIES_MAX = 3 };

/* An AppendEntries. */
struct sent {
    raft_term term;
    raft_index prev_index;
    raft_term prev_term;
    raft_term terms[ENTRIES_MAX]; /* Of its entries; 0: no more. */
};

static struct fake fake;

static void on_message(struct raft_io *io, struct raft_message *m)
{
    (void)io;
    (void)m;
    _exit(PASSED_ON);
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
    *a = (struct raft_append_entries){.term = sent->term,
                                      .prev_log_index = sent->prev_index,
                                      .prev_log_term = sent->prev_term,
                                      .entries = entries};
    for (unsigned i = 0; i < ENTRIES_MAX && sent->terms[i] != 0; i++)
        entries[a->n_entries++] = (struct raft_entry){.term = sent->terms[i], .type = RAFT_COMMAND};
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
    cr_expect_eq(outcome((struct sent){5, 13, 5, {0}}), WORLD_FATAL, "before a heartbeat");
    cr_expect_eq(outcome((struct sent){6, 10, 1, {3}}), WORLD_FATAL, "at the snapshot's end");
    cr_expect_eq(outcome((struct sent){6, 12, 3, {6}}), WORLD_FATAL, "the first entry");
    cr_expect_eq(outcome((struct sent){6, 10, 2, {3, 3, 6}}), WORLD_FATAL, "the last entry");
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
