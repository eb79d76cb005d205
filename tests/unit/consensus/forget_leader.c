#include "consensus/libraft/forget_leader.h"

#include <criterion/criterion.h>
#include <string.h>

enum { ID = 3, TIMEOUT_MS = 400 };

static struct raft_server server = {.id = ID};

/* A follower with a leader, which it heard at 1000. */
static void begin(struct raft *raft, struct forget_leader *s, int role)
{
    static const struct raft_message message = {.type = RAFT_APPEND_ENTRIES};

    memset(raft, 0, sizeof *raft);
    server.role = role;
    raft->id = ID;
    raft->state = RAFT_FOLLOWER;
    raft->election_timeout = TIMEOUT_MS;
    raft->configuration = (struct raft_configuration){.servers = &server, .n = 1};
    raft->follower_state.current_leader.id = 1;
    forget_leader_on_message(s, &message, 1000);
}

static raft_id leader_of(bool waits, uint64_t now_ms, int role, bool installing)
{
    struct raft raft;
    struct forget_leader s = {0};

    begin(&raft, &s, role);
    raft.snapshot.installing = installing;
    forget_leader_if_silent(&s, &raft, waits, now_ms);
    return raft.follower_state.current_leader.id;
}

static raft_id leader_at(uint64_t now_ms, int role, bool installing)
{
    return leader_of(false, now_ms, role, installing);
}

Test(forget_leader, a_standby_forgets_a_leader_that_is_silent)
{
    cr_expect_eq(leader_at(1000 + TIMEOUT_MS - 1, RAFT_STANDBY, false), 1);
    cr_expect_eq(leader_at(1000 + TIMEOUT_MS, RAFT_STANDBY, false), 0);
}

Test(forget_leader, whoever_votes_has_a_time_out_of_its_own)
{
    cr_expect_eq(leader_at(1000 + 10 * TIMEOUT_MS, RAFT_VOTER, false), 1);
}

/* The one that it waits for needs its vote. */
Test(forget_leader, a_voter_that_lets_another_one_lead_forgets_the_last_leader)
{
    cr_expect_eq(leader_of(true, 1000 + TIMEOUT_MS - 1, RAFT_VOTER, false), 1);
    cr_expect_eq(leader_of(true, 1000 + TIMEOUT_MS, RAFT_VOTER, false), 0);
    cr_expect_eq(leader_of(true, 1000 + TIMEOUT_MS, RAFT_VOTER, true), 1);
}

Test(forget_leader, one_that_installs_a_snapshot_hears_nothing_meanwhile)
{
    cr_expect_eq(leader_at(1000 + 10 * TIMEOUT_MS, RAFT_SPARE, true), 1);
}

Test(forget_leader, only_a_leader_breaks_it)
{
    static const struct raft_message vote = {.type = RAFT_REQUEST_VOTE};
    struct raft raft;
    struct forget_leader s = {0};

    begin(&raft, &s, RAFT_STANDBY);
    forget_leader_on_message(&s, &vote, 2000);
    forget_leader_if_silent(&s, &raft, false, 2000);
    cr_expect_eq(raft.follower_state.current_leader.id, 0);
}
