#include "consensus/libraft/forget_leader.h"

#include <stddef.h>

#include "consensus/libraft/guard.h"

void forget_leader_on_message(struct forget_leader *s, const struct raft_message *message,
                              uint64_t now_ms)
{
    if (message->type == RAFT_APPEND_ENTRIES || message->type == RAFT_INSTALL_SNAPSHOT)
        s->heard_ms = now_ms;
}

/* Clear a follower's current leader, as libraft's convertClearFollower() does. */
static void clear_leader(struct raft *raft)
{
    raft_free(raft->follower_state.current_leader.address);
    raft->follower_state.current_leader.address = NULL;
    raft->follower_state.current_leader.id = 0;
}

void forget_leader_if_silent(const struct forget_leader *s, struct raft *raft, bool waits,
                             uint64_t now_ms)
{
    if (raft->state != RAFT_FOLLOWER || raft->follower_state.current_leader.id == 0 ||
        now_ms - s->heard_ms < raft->election_timeout || raft->snapshot.installing ||
        (configuration_has_voter(&raft->configuration, raft->id) && !waits))
        return;
    clear_leader(raft);
}

bool leader_contact_is_overdue(const struct forget_leader *s, const struct raft *raft,
                               uint64_t now_ms)
{
    return raft->state == RAFT_FOLLOWER &&
           now_ms - s->heard_ms >= 2 * (uint64_t)raft->election_timeout;
}

bool forget_leader_if_candidate(struct raft *raft, const struct raft_message *request)
{
    if (raft->state != RAFT_FOLLOWER ||
        raft->follower_state.current_leader.id != request->server_id ||
        request->request_vote.term <= raft->current_term)
        return false;
    clear_leader(raft);
    return true;
}
