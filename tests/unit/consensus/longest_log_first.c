#include "consensus/libraft/longest_log_first.h"

#include <criterion/criterion.h>
#include <string.h>

/* A server without entries after its snapshot, which ends with entry `index` of `term`. */
static struct raft server_with(raft_term term, raft_index index)
{
    struct raft raft;

    memset(&raft, 0, sizeof raft);
    raft.state = RAFT_FOLLOWER;
    raft.trail.snapshot.term = term;
    raft.trail.snapshot.index = index;
    raft.trail.offset = index;
    return raft;
}

static bool admits_candidate(const struct log_end *longest, const struct raft *raft, raft_term term,
                             raft_index index)
{
    const struct raft_message message = {
        .type = RAFT_REQUEST_VOTE,
        .request_vote = {.last_log_term = term, .last_log_index = index}};

    return longest_log_allows_message(longest, raft, &message);
}

Test(longest_log_first, a_shorter_log_waits)
{
    static const struct log_end longest = {.term = 3, .index = 20};
    static const struct {
        raft_term term;
        raft_index index;
        bool waits;
    } own[] = {{3, 19, true}, {2, 25, true}, {3, 20, false}, {3, 21, false}, {4, 10, false}};

    for (unsigned i = 0; i < sizeof own / sizeof own[0]; i++) {
        struct raft raft = server_with(own[i].term, own[i].index);
        cr_expect_eq(get_raft_log_end(&raft).index, own[i].index);
        cr_expect_eq(must_defer_to_longer_log(&longest, &raft), own[i].waits, "%u", i);
    }
}

Test(longest_log_first, only_as_long_a_log_gets_its_vote)
{
    static const struct log_end longest = {.term = 3, .index = 20};
    struct raft raft = server_with(3, 10);

    cr_expect_not(admits_candidate(&longest, &raft, 3, 15), "it lacks what another one has");
    cr_expect(admits_candidate(&longest, &raft, 3, 20));
    cr_expect(admits_candidate(&longest, &raft, 4, 5));
    raft = server_with(3, 20); /* Raft itself compares with that. */
    cr_expect(admits_candidate(&longest, &raft, 3, 15));
}

Test(longest_log_first, who_stood_for_election_before_it_heard_of_it_does_not_win)
{
    static const struct raft_message vote = {.type = RAFT_REQUEST_VOTE_RESULT};
    static const struct raft_message entries = {.type = RAFT_APPEND_ENTRIES};
    static const struct log_end longest = {.term = 3, .index = 20}, none = {0};
    struct raft raft = server_with(3, 10);

    raft.state = RAFT_CANDIDATE;
    cr_expect_not(longest_log_allows_message(&longest, &raft, &vote));
    cr_expect(longest_log_allows_message(&longest, &raft, &entries));
    cr_expect(longest_log_allows_message(&none, &raft, &vote));
    raft.state = RAFT_LEADER;
    cr_expect(longest_log_allows_message(&longest, &raft, &vote));
}

Test(longest_log_first, the_term_of_an_entry_is_found_in_a_ring_that_has_wrapped)
{
    struct raft raft = server_with(2, 10);
    __typeof__(*raft.trail.records) records[3] = {{.index = 15, .term = 5}, {0}, {12, 3}};
    static const raft_term terms[] = {0, 2, 3, 3, 5, 5, 5, 0}; /* From entry 9 on. */

    raft.trail.records = records;
    raft.trail.size = 3;
    raft.trail.front = 2;
    raft.trail.back = 1;
    for (unsigned i = 0; i < sizeof terms / sizeof terms[0]; i++)
        cr_expect_eq(log_term_at(&raft, 9 + i), terms[i], "entry %u", 9 + i);
}
