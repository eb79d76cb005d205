/* Watches what keeps this node from renewing its lease: a hanging monitor, a paused machine, the
 * disk or the network. node/lease/lapse.h adds up their times. */
#include <inttypes.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "node/lease/pulse_private.h"
#include "node/peers/peers.h"

static bool has_any_connection(const struct pulse *p)
{
    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n))
        if (n->id != p->self && peers_get(p->peers, n->id) != NULL)
            return true;
    return false;
}

/* Return whether another voter has replied since a majority last did. */
static bool has_reply_from_any_voter(const struct pulse *p)
{
    const struct tally *t = &p->direct.replies;

    for (unsigned i = 0; i < t->count; i++)
        if (t->entries[i].voter != p->self && t->entries[i].value > p->direct.contact.last_ms)
            return true;
    return false;
}

/* Note whether the monitor has been silent for a whole lease. By then its services were killed, and
 * it can neither report that nor start them again. So this node lets its lease run out, and other
 * nodes take its groups. */
void pulse_check_monitor(struct pulse *p)
{
    uint64_t silent_ms = p->config.monitor_silent_ms(p->config.data);
    uint64_t most_ms = p->watched_ms + 2 * (uint64_t)p->period_ms;

    /* If this process was frozen, the monitor's answer may only be unread. */
    p->watched_ms = silent_ms < most_ms ? silent_ms : most_ms;
    bool hangs = p->watched_ms > pulse_lease_ms(p);

    if (hangs && !p->monitor_hangs)
        log_error("pulse",
                  "no monitor has answered for %" PRIu64 " ms: this node gives up its lease until "
                  "one does. If holdfast-monitor hangs, kill it: another one is started",
                  silent_ms);
    if (hangs != p->monitor_hangs)
        pulse_report_trouble(
            p, hangs ? "the node's monitor does not answer: if holdfast-monitor hangs "
                       "there, kill it, and another one is started"
                     : NULL);
    if (hangs && p->lapse_cause == CAUSE_LAPSE_FROZEN)
        p->lapse_ms = clamp_ms(silent_ms); /* The hang outlasts the lease. */
    p->monitor_hangs = hangs;
}

static enum cause current_obstacle(const struct pulse *p)
{
    uint32_t leader = consensus_leader(p->consensus);

    if (p->monitor_hangs)
        return CAUSE_LAPSE_FROZEN;
    /* Neither the disk nor the leader is to blame while no majority of the voters replies. */
    if (node_may_renew_directly(pulse_state(p), p->self, pulse_own_incarnation(p)) &&
        !direct_has_contact(p, clock_boot_ms()))
        return has_reply_from_any_voter(p) ? CAUSE_LAPSE_NO_LEADER : CAUSE_LAPSE_NO_CONNECTION;
    /* A node applies only entries that it has written itself. */
    if (consensus_writing_ms(p->consensus) >= p->config.config->timing.pulse_ms)
        return CAUSE_LAPSE_DISK;
    if (leader == 0)
        return has_any_connection(p) ? CAUSE_LAPSE_NO_LEADER : CAUSE_LAPSE_NO_CONNECTION;
    if (leader != p->self && peers_get(p->peers, leader) == NULL)
        return CAUSE_LAPSE_NO_CONNECTION;
    return CAUSE_LAPSE_NO_ANSWER;
}

void pulse_note_vm_pause(struct pulse *p)
{
    uint64_t ms = vm_pause_poll(&p->pause);

    p->missed_ms += ms;
    if (ms != 0)
        p->noticed_ms = clock_boot_ms();
}

uint64_t pulse_paused_ms(struct pulse *p)
{
    pulse_note_vm_pause(p);
    return p->missed_ms - p->allowed_ms;
}

/* Attribute the time since the last call to whatever prevents renewals now. When the machine was
 * paused, this process was frozen, too, though clock_boot_ms() does not show it. */
void pulse_measure_obstacles(struct pulse *p)
{
    pulse_note_vm_pause(p);
    if (p->consensus != NULL && p->peers != NULL)
        lapse_tick(&p->lapse, clock_boot_ms() + p->missed_ms, clock_cpu_ms(),
                   p->config.config->timing.pulse_ms, current_obstacle(p));
}

/* Find out why the lease was lost. Call this as soon as this node learns of the loss. */
void pulse_record_expiry_cause(struct pulse *p)
{
    struct phrase phrase;
    uint64_t ms;

    pulse_measure_obstacles(p); /* Include what froze this process until just now. */
    p->lapse_cause = lapse_verdict(&p->lapse, &ms);
    p->lapse_ms = clamp_ms(ms);
    lapse_reset(&p->lapse);
    if (p->lapse_cause != CAUSE_NONE)
        log_error("pulse", "this node lost its lease because %s, for %u ms",
                  cause_text(p->lapse_cause, NULL, &phrase), (unsigned)p->lapse_ms);
}
