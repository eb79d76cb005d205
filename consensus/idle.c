#include "consensus/idle.h"

#include "consensus/consensus_private.h"
#include "consensus/libraft/guard.h"

void consensus_set_pre_proposal_hook(struct consensus *c, void (*hook)(void *data), void *data)
{
    c->before_proposal = hook;
    c->before_proposal_data = data;
}

uint64_t consensus_get_last_idle_time(const struct consensus *c)
{
    return guard_get_last_idle_time(c->guard);
}

bool consensus_snapshot_awaits_entry(const struct consensus *c)
{
    return c->measuring || retention_is_due(&c->retention);
}

void consensus_slow_heartbeats(struct consensus *c, unsigned period_ms)
{
    guard_begin_rest(c->guard, period_ms);
}
