/* Tracks what keeps this node from renewing its lease: a hanging monitor process, a paused VM, the
 * disk or the network. node/quorum/lease/lapse.h adds up the time of each cause. */
#include <inttypes.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "node/peers/peers.h"
#include "node/quorum/lease/pulse_private.h"

static bool any_peer_is_connected(const struct pulse *p)
{
    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n))
        if (n->id != p->self && peers_get(p->peers, n->id) != NULL)
            return true;
    return false;
}

static bool has_reply_from_any_voter(const struct pulse *p)
{
    const struct tally *t = &p->direct.replies;

    for (unsigned i = 0; i < t->count; i++)
        if (t->entries[i].voter != p->self && t->entries[i].value > p->direct.contact.last_ms)
            return true;
    return false;
}

/* Check whether the monitor process has been silent for a whole lease. By then the services were
 * killed, and that process can neither report this nor restart them. So this node lets its lease
 * expire, and other nodes take over its groups. */
void check_monitor_process_responds(struct pulse *p)
{
    uint64_t silent_ms = p->config.monitor_silent_ms(p->config.data);
    uint64_t most_ms = p->watched_ms + 2 * (uint64_t)p->period_ms;

    /* Do not count time in which this daemon was frozen: a reply may be waiting in the socket. */
    p->watched_ms = silent_ms < most_ms ? silent_ms : most_ms;
    bool hangs = p->watched_ms > get_own_lease_ms(p);

    if (hangs && !p->monitor_hangs)
        log_error("pulse",
                  "no monitor process has answered for %" PRIu64
                  " ms: this node gives up its lease until a monitor answers. If holdfast-monitor "
                  "hangs, kill it: another one is started",
                  silent_ms);
    if (hangs != p->monitor_hangs)
        pulse_report_trouble(
            p, hangs ? "the node's monitor does not answer: if holdfast-monitor hangs "
                       "there, kill it, and another one is started"
                     : NULL);
    if (hangs && p->lapse_cause == CAUSE_LAPSE_FROZEN)
        p->lapse_ms = clamp_ms(silent_ms); /* Report the whole hang, not just one lease. */
    p->monitor_hangs = hangs;
}

static enum cause find_renewal_failure_cause(const struct pulse *p)
{
    uint32_t leader = consensus_leader(p->consensus);

    if (p->monitor_hangs)
        return CAUSE_LAPSE_FROZEN;
    /* Neither the disk nor the leader is to blame while no majority of the voters replies. */
    if (node_may_renew_lease_with_voters(pulse_state(p), p->self,
                                         get_own_or_resumed_incarnation(p)) &&
        !node_has_contact_with_quorum(p, clock_boot_ms()))
        return has_reply_from_any_voter(p) ? CAUSE_LAPSE_NO_LEADER : CAUSE_LAPSE_NO_CONNECTION;
    /* A stalled disk blocks lease renewal, since a node applies only entries that it has stored. */
    if (consensus_writing_ms(p->consensus) >= p->config.config->timing.pulse_ms)
        return CAUSE_LAPSE_DISK;
    if (leader == 0)
        return any_peer_is_connected(p) ? CAUSE_LAPSE_NO_LEADER : CAUSE_LAPSE_NO_CONNECTION;
    if (leader != p->self && peers_get(p->peers, leader) == NULL)
        return CAUSE_LAPSE_NO_CONNECTION;
    return CAUSE_LAPSE_NO_ANSWER;
}

void accumulate_vm_pause_time(struct pulse *p)
{
    uint64_t ms = vm_pause_poll(&p->pause);

    p->missed_ms += ms;
    if (ms != 0)
        p->noticed_ms = clock_boot_ms();
}

uint64_t get_unhandled_vm_pause_ms(struct pulse *p)
{
    accumulate_vm_pause_time(p);
    return p->missed_ms - p->allowed_ms;
}

/* Attribute the time since the last call to the cause that now prevents lease renewals. A VM pause
 * counts as a freeze of this process, though clock_boot_ms() does not show it. */
void measure_renewal_failure_causes(struct pulse *p)
{
    accumulate_vm_pause_time(p);
    if (p->consensus != NULL && p->peers != NULL)
        lapse_tick(&p->lapse, clock_boot_ms() + p->missed_ms, clock_cpu_ms(),
                   p->config.config->timing.pulse_ms, find_renewal_failure_cause(p));
}

/* Find out why the lease was lost. Call this as soon as this node learns of the loss. */
void record_lease_expiry_cause(struct pulse *p)
{
    struct phrase phrase;
    uint64_t ms;

    measure_renewal_failure_causes(p); /* Include a freeze that has only just ended. */
    p->lapse_cause = lapse_verdict(&p->lapse, &ms);
    p->lapse_ms = clamp_ms(ms);
    lapse_reset(&p->lapse);
    if (p->lapse_cause != CAUSE_NONE)
        log_error("pulse", "this node lost its lease because %s, for %u ms",
                  cause_text(p->lapse_cause, NULL, &phrase), (unsigned)p->lapse_ms);
}
