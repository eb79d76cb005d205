/* Renews this node's lease, and runs the timer that drives all of node/quorum/lease/.
 *
 * Frequent elections cost no leases: nodes ask as soon as they know the leader. A renewal's number
 * is the node's clock reading, so even a newly started leader can see that it is late. */
#include "node/quorum/lease/pulse.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/invariant.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "consensus/idle.h"
#include "consensus/pending.h"
#include "net/housekeeping.h"
#include "net/rpc/rpc.h"
#include "node/peers/peers.h"
#include "node/quorum/lease/pulse_private.h"
#include "node/replica/metrics.h"

/* ------------------------------------------------------------------- renewing */

static void send_renewal(struct pulse *p, const struct renewal *r, struct node_progress e,
                         uint32_t leader)
{
    struct rpc_conn *conn = peers_get(p->peers, leader);
    struct message m;

    if (conn == NULL)
        return;
    struct sink *s = message_begin_map(&m);
    sink_kv_uint(s, "node", r->node);
    sink_kv_uint(s, "incarnation", r->incarnation);
    sink_kv_uint(s, "seq", r->seq);
    sink_kv_uint(s, "flags", r->flags);
    sink_kv_uint(s, "position", e.position);
    sink_kv_bool(s, "owes", e.owes);
    message_notify(conn, "peer.renew", &m);
}

/* Ask the leader to renew the lease. The number of a renewal is the boot time at which it is sent.
 * A reboot begins a new incarnation, so within one incarnation the numbers rise, even across
 * restarts of the daemon. The number also shows the leader how old the last renewal is. */
static void renew_through_log(struct pulse *p, uint64_t now)
{
    uint32_t leader = consensus_leader(p->consensus);
    bool leading = consensus_is_leader(p->consensus);
    uint64_t incarnation = get_incarnation_to_renew(p);

    if (incarnation == 0 || (!leading && (leader == 0 || leader == p->self)))
        return;
    uint64_t number = clock_slewed_ms();
    p->seq = number > p->seq ? number : p->seq + 1;
    p->sent[p->sent_count % SENT_MAX].seq = p->seq;
    p->sent[p->sent_count++ % SENT_MAX].sent_ms = now;
    p->renewed_ms = now;
    struct renewal r = {.node = p->self,
                        .incarnation = incarnation,
                        .seq = p->seq,
                        .flags = renewal_flags_now(p, now)};
    if (consensus_is_low(p->consensus))
        r.flags |= RENEWAL_LOW;
    const struct node_progress e = {consensus_position(p->consensus), p->owing_ms != 0};
    if (leading)
        leader_queue_renewal(p, &r, e);
    else
        send_renewal(p, &r, e, leader);
}

/* Return whether this node has an unreported outcome: see lag_tracker.h. A restarted daemon has one
 * until it has joined, but not while it replays a long log: a replay always finishes. */
static bool has_unreported_outcome(const struct pulse *p)
{
    if (p->phase == PULSE_MEMBER)
        return p->config.owes_outcome != NULL && p->config.owes_outcome(p->config.data);
    return p->phase == PULSE_RESUMING && !(consensus_is_replaying(p->consensus) &&
                                           consensus_position(p->consensus) != p->position);
}

static void note_unreported_outcome(struct pulse *p, uint64_t now)
{
    if (!has_unreported_outcome(p))
        p->owing_ms = 0;
    else if (p->owing_ms == 0 || !node_has_contact_with_quorum(p, now))
        p->owing_ms = now; /* Time in which this node is cut off does not count. */
    p->position = consensus_position(p->consensus);
    if (p->owing_ms != 0 && p->phase != PULSE_MEMBER && !p->has_warned &&
        now - p->owing_ms > get_max_log_lag_ms(get_own_lease_ms(p))) {
        p->has_warned = true;
        log_warn("pulse",
                 "the restarted daemon has not joined the cluster yet, which can cost this "
                 "node its lease: check its disk, and TCP to and from the other nodes");
    }
}

void pulse_renew(struct pulse *p, uint64_t now)
{
    note_unreported_outcome(p, now);
    INVARIANT(p->phase != PULSE_MEMBER || !p->crashed); /* See handle_monitor_process_crash(). */
    request_lease_from_voters(p, get_incarnation_to_renew(p), now);
    if (lease_needs_raft_renewal(p, now))
        renew_through_log(p, now);
}

/* Set the timer to the renewal interval that this node's leases need. A daemon may resume an
 * incarnation whose lease is shorter than its configured pulse_ms, and must renew it in time. */
void pulse_adjust_timer(struct pulse *p)
{
    unsigned ms = get_lease_renewal_interval_ms(p);

    if (ms == p->period_ms || p->closing)
        return;
    p->period_ms = ms;
    uv_timer_start(&p->timer, pulse_on_timer, ms, ms);
}

/* Count the margin of a renewal that lasts until `end_ms`. A lease may also expire without this
 * node being declared down, as without quorum: no event reports that, so count it here. */
static void count_renewal_metrics(struct pulse *p, uint64_t now, uint64_t end_ms, uint32_t lease_ms)
{
    uint64_t ms;

    if (p->config.metrics == NULL || p->lease_end_ms == 0 || end_ms <= now)
        return;
    metrics_on_renewal(p->config.metrics, p->lease_end_ms > now ? p->lease_end_ms - now : 0,
                       lease_ms);
    if (p->lease_end_ms > now)
        return;
    measure_renewal_failure_causes(p);
    enum cause cause = lapse_verdict(&p->lapse, &ms);
    if (cause != CAUSE_NONE)
        metrics_on_lease_expiry(p->config.metrics, cause);
}

void pulse_extend_lease(struct pulse *p, uint64_t sent_ms, uint32_t lease_ms)
{
    uint64_t end_ms = sent_ms + lease_ms - get_lease_safety_margin_ms(p, lease_ms);
    uint64_t now = clock_boot_ms();

    INVARIANT(get_own_or_resumed_incarnation(p) != 0 && sent_ms <= now);
    if (sent_ms >= p->direct.unleased_ms)
        p->direct.unleased_ms = 0;
    if (lease_ms > p->most_ms)
        p->most_ms = lease_ms;
    pulse_adjust_timer(p);
    if (end_ms <= p->lease_end_ms) /* The lease lasts that long already. */
        return;
    /* With regular pulses far more of the lease is left. So something delayed this renewal, usually
     * an election. */
    if (p->lease_end_ms != 0 && p->lease_end_ms < now + lease_ms / 2)
        log_info("pulse", "lease renewed with %" PRIu64 " ms left",
                 p->lease_end_ms > now ? p->lease_end_ms - now : 0);
    count_renewal_metrics(p, now, end_ms, lease_ms);
    p->lease_end_ms = end_ms;
    accumulate_vm_pause_time(p);
    if (sent_ms > p->noticed_ms)
        p->allowed_ms = p->missed_ms;
    if (end_ms > now) /* Skip the reset if the answer came after the end of that lease. */
        lapse_reset(&p->lapse);
    p->config.lease(get_own_or_resumed_incarnation(p), sent_ms, end_ms, p->config.data);
}

bool pulse_sent_time(const struct pulse *p, uint64_t seq, uint64_t *ret_ms)
{
    for (unsigned i = 0; i < SENT_MAX; i++) {
        if (p->sent[i].seq != seq)
            continue;
        *ret_ms = p->sent[i].sent_ms;
        return true;
    }
    return false;
}

void pulse_on_leadership(struct pulse *p)
{
    if (p->consensus == NULL || p->closing)
        return;
    if (consensus_is_leader(p->consensus))
        lead_begin(p);
    idle_log_wake_for_proposal(p); /* A new leader needs an entry of its own term. */
    lead_check_leases_soon(p);
    /* Renewals sent to the old leader may be lost: repeat at once. */
    pulse_renew(p, clock_boot_ms());
}

void pulse_on_third_vote(struct pulse *p)
{
    if (p->consensus != NULL && !p->closing)
        pulse_renew(p, clock_boot_ms());
}

/* ----------------------------------------------------------------------- timer */

void pulse_on_timer(uv_timer_t *timer)
{
    struct pulse *p = timer->data;
    uint64_t now = clock_boot_ms();

    check_monitor_process_responds(p);
    measure_renewal_failure_causes(p);
    pulse_adjust_timer(p);
    /* During a rest no renewal has a pulse to meet, so share a wakeup. That shortens one interval,
     * and lengthens none. */
    if (replica_rests(p->config.replica))
        uv_timer_start(timer, pulse_on_timer, housekeeping_wait_ms(timer->loop, p->period_ms),
                       p->period_ms);
    pulse_renew(p, now);
    if (consensus_is_leader(p->consensus)) {
        lead_tick(p, now);
    } else {
        p->gathered_count = 0;
        p->listening_ms = 0;
    }
    attempt_cluster_join(p);
    update_life_facts_if_due(p);
    idle_log_tick(p);
}

const struct config_timing *pulse_timing(const struct pulse *p)
{
    return &p->config.config->timing;
}

void pulse_stop(struct pulse *p)
{
    p->stopped = true;
}

struct pulse *pulse_open(const struct pulse_config *config)
{
    struct pulse *p = xcalloc(1, sizeof *p);

    p->config = *config;
    p->self = config_self(config->config)->id;
    uv_timer_init(config->loop, &p->timer);
    p->timer.data = p;
    uv_timer_init(config->loop, &p->due);
    p->due.data = p;
    uv_timer_init(config->loop, &p->death);
    p->death.data = p;
    uv_timer_init(config->loop, &p->direct.retry);
    p->direct.retry.data = p;
    return p;
}

void pulse_start(struct pulse *p, struct consensus *consensus, struct peers *peers)
{
    unsigned ms = p->config.config->timing.pulse_ms;

    consensus_set_pre_proposal_hook(consensus, idle_log_wake_for_proposal, p);
    p->consensus = consensus;
    p->peers = peers;
    p->started_ms = clock_boot_ms();
    p->period_ms = ms;
    register_lease_datagram_handlers(p);
    uv_timer_start(&p->timer, pulse_on_timer, 0, ms);
}

void pulse_close(struct pulse *p)
{
    p->closing = true;
    uv_close((uv_handle_t *)&p->timer, NULL);
    uv_close((uv_handle_t *)&p->due, NULL);
    uv_close((uv_handle_t *)&p->death, NULL);
    uv_close((uv_handle_t *)&p->direct.retry, NULL);
}

void pulse_free(struct pulse *p)
{
    for (unsigned i = 0; p != NULL && i <= NODES_MAX; i++)
        free(p->grant_reports[i]);
    free(p);
}
