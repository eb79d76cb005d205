#include "consensus/idle.h"

#include "consensus/consensus_private.h"
#include "consensus/guard/guard.h"

void consensus_before_proposals(struct consensus *c, void (*hook)(void *data), void *data)
{
    c->before_proposal = hook;
    c->before_proposal_data = data;
}

uint64_t consensus_idle_ms(const struct consensus *c)
{
    return guard_idle_ms(c->guard);
}

bool consensus_needs_entry(const struct consensus *c)
{
    return c->measuring || retention_is_due(&c->retention);
}
