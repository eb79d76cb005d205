#include "consensus/pending.h"

#include "consensus/consensus_private.h"
#include "consensus/libraft/guard.h"
#include "consensus/third_vote.h"

/* Count the voters of `conf` that do not vote in `other`, and note one of them in *ret_id. */
static unsigned count_voters_not_in(const struct raft_configuration *conf,
                                    const struct raft_configuration *other, uint32_t *ret_id)
{
    unsigned count = 0;

    for (unsigned i = 0; i < conf->n; i++) {
        if (conf->servers[i].role != RAFT_VOTER ||
            configuration_has_voter(other, conf->servers[i].id))
            continue;
        *ret_id = is_third_voter(conf->servers[i].id) ? THIRD_VOTER : (uint32_t)conf->servers[i].id;
        count++;
    }
    return count;
}

/* libraft's newest configuration directly follows its committed one (hazard config-rollback). */
bool consensus_get_pending_voter_change(const struct consensus *c, struct consensus_change *ret)
{
    const struct raft *r = &c->raft;
    struct consensus_change change = {.former = r->configuration_committed_index};

    if (change.former == 0 || r->configuration_uncommitted_index <= change.former)
        return false;
    unsigned gained =
        count_voters_not_in(&r->configuration, &r->configuration_committed, &change.voter);
    unsigned lost =
        count_voters_not_in(&r->configuration_committed, &r->configuration, &change.voter);
    if (gained + lost > 1)
        return false; /* Several voters differ only after a forced recovery. */
    *ret = change;
    return true;
}

bool consensus_is_replaying(const struct consensus *c)
{
    return consensus_is_catching_up(c) || guard_is_behind(c->guard);
}

uint64_t consensus_get_first_leader_time(const struct consensus *c)
{
    return c->first_leader_ms;
}
