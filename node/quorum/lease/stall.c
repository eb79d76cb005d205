/* Notices that leases have stalled although the Raft log works.
 *
 * The state shows a group as Online until its owner is declared down. That is true enough as long
 * as each node either renews its lease or is soon declared down. Both name the node's incarnation,
 * so both can miss this replica indefinitely if the replicas differ.
 *
 * Only the time between pulses counts, and at most two renewal intervals for each. So an outage, an
 * idle log or a pause of this process is never taken for a stall. Nothing but reports and reads
 * depends on the result. */
#include "base/clock.h"
#include "base/log/log.h"
#include "node/quorum/lease/pulse_private.h"

/* Longer than the leader waits for any node: see pulse_on_restart(). */
enum { STALL_LEASES = 4 };

/* A node's direct requests may reach the leader, but not this node. */
static bool leader_has_heard(const struct command *cmd, const struct node *n)
{
    for (unsigned i = 0; i < cmd->pulse.heard.count; i++) {
        const struct renewal *r = &cmd->pulse.heard.items[i];

        if (r->node == n->id)
            return r->incarnation == n->incarnation && (r->flags & RENEWAL_OLD) == 0;
    }
    return false;
}

void check_for_stalled_leases(struct pulse *p, const struct command *cmd)
{
    if (p->consensus == NULL || p->closing)
        return;
    uint64_t now = clock_boot_ms(), lease_ms = get_longest_node_lease_ms(p);
    uint64_t passed_ms = now - p->stall.looked_ms;
    /* A new leader needs time of its own before it may declare a node down. */
    bool starts_over = p->stall.term != consensus_term(p->consensus) && !p->stall.is_found;
    const struct node *stalled = NULL;

    if (passed_ms > 2 * (uint64_t)p->period_ms)
        passed_ms = 2 * (uint64_t)p->period_ms;
    if (consensus_is_catching_up(p->consensus))
        passed_ms = 0;
    p->stall.looked_ms = now;
    p->stall.term = consensus_term(p->consensus);
    for (const struct node *n = NULL; (n = cluster_next_node(pulse_state(p), n)) != NULL;) {
        struct member *m = n->state != NODE_DOWN ? pulse_member(p, n->id) : NULL;

        if (m == NULL)
            continue;
        bool renews = m->heard_ms + lease_ms > now || m->leased_ms + lease_ms > now ||
                      (n->suspicion == 0 && leader_has_heard(cmd, n));
        m->unrenewed_ms = renews || starts_over ? 0 : m->unrenewed_ms + passed_ms;
        if (m->unrenewed_ms > STALL_LEASES * lease_ms)
            stalled = n;
    }
    if (stalled != NULL && !p->stall.is_found)
        log_error("pulse",
                  "node %s neither renews its lease nor is declared down, although there is a "
                  "leader: see `holdfast cluster status --stale`",
                  stalled->name);
    p->stall.is_found = stalled != NULL;
}

bool pulse_leases_are_stalled(const struct pulse *p)
{
    return p->stall.is_found && !p->closing && consensus_leader(p->consensus) != 0;
}
