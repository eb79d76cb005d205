/* Follows the applied commands: whose leases were renewed, and which nodes came up or went down.
 *
 * The leader counts a lease from the pulse's arrival in its log, because an election can delay the
 * apply. After a restart or snapshot, it uses the apply time, which is later and so safe. */
#include "base/clock.h"
#include "base/invariant.h"
#include "base/log/log.h"
#include "node/lease/pulse_private.h"

static struct member *known_member(struct pulse *p, uint32_t node)
{
    const struct node *n = cluster_node(pulse_state(p), node);

    for (unsigned i = 0; n != NULL && i <= NODES_MAX; i++)
        if (p->members[i].id == node && p->members[i].incarnation == n->incarnation)
            return &p->members[i];
    return NULL;
}

void pulse_on_answer(struct pulse *p, uint32_t node)
{
    struct member *m = known_member(p, node);

    if (m != NULL)
        m->answered_ms = clock_boot_ms();
}

uint64_t pulse_silence_ms(struct pulse *p, uint32_t node)
{
    enum { HEARTBEATS = 4 };
    const struct member *m = known_member(p, node);

    if (m == NULL)
        return 0;
    uint64_t last_ms = m->asked_ms > m->heard_ms ? m->asked_ms : m->heard_ms;
    uint64_t ms = clock_boot_ms() - (last_ms > m->answered_ms ? last_ms : m->answered_ms);
    return ms > (uint64_t)HEARTBEATS * p->config.config->timing.heartbeat_ms ? ms : 0;
}

/* Get when the entry that is being applied came to this node's log, which was after its renewals
 * were sent. Do not use the time at which the entry is applied. A leader may die before it has
 * announced that its last pulse is committed. The other nodes would then count a whole lease from
 * the next leader's announcement. */
static uint64_t arrived_ms(const struct pulse *p)
{
    return p->consensus != NULL ? consensus_arrived_ms(p->consensus) : clock_boot_ms();
}

static void note_renewal_time(struct pulse *p, uint32_t node, uint64_t incarnation, uint64_t at_ms)
{
    struct member *m = pulse_member(p, node);

    if (m == NULL)
        return;
    if (m->incarnation != incarnation)
        m->down_ms = m->awaited_ms = 0;
    m->incarnation = incarnation;
    m->heard_ms = at_ms;
}

/* Align this node's renewals with the leader's pulses: send the next renewal shortly before its
 * next pulse, so that the renewal waits at the leader only for a moment, not for up to a whole
 * pulse. Count from when this pulse came to the log, since the disk delays only its commit. If the
 * new schedule delays the renewal by much, also send one now. Otherwise many extra pulses would
 * delay the renewal for ever. */
static void align_with_leader(struct pulse *p)
{
    unsigned ms = lease_length_pulse_ms(p);
    uint64_t due_ms = arrived_ms(p) + ms - ms / 8, now = clock_boot_ms();

    if (p->closing || consensus_is_leader(p->consensus) || due_ms <= now)
        return;
    if (due_ms > p->renewed_ms + ms + ms / 2)
        pulse_on_timer(&p->timer);
    uv_timer_start(&p->timer, pulse_on_timer, due_ms - now, ms);
}

static void on_pulse(struct pulse *p, const struct command *cmd)
{
    uint64_t sent_ms;

    if (p->consensus != NULL && p->phase == PULSE_MEMBER && direct_needs_log(p, clock_boot_ms()))
        align_with_leader(p);
    for (unsigned i = 0; i < cmd->pulse.renewals.count; i++) {
        const struct renewal *r = &cmd->pulse.renewals.items[i];
        const struct node *n = cluster_node(pulse_state(p), r->node);
        /* Committed does not mean accepted: a renewal of an incarnation that is down, or an older
         * one that comes late, changes nothing. */
        if (n == NULL || n->state == NODE_DOWN || n->incarnation != r->incarnation ||
            n->renewed_seq != r->seq)
            continue;
        note_renewal_time(p, r->node, r->incarnation, arrived_ms(p));
        if (r->node == p->self && r->incarnation == pulse_own_incarnation(p) &&
            pulse_sent_time(p, r->seq, &sent_ms)) {
            INVARIANT(sent_ms <= arrived_ms(p)); /* s <= a, in the terms of pulse.h. */
            p->seen_ms = sent_ms;
            pulse_extend_lease(p, sent_ms, pulse_lease_ms(p));
        } else if (r->node != p->self && (r->flags & RENEWAL_TELL) != 0 && p->peers != NULL &&
                   consensus_is_leader(p->consensus)) {
            lead_confirm_renewal(p, r);
        }
    }
}

static void on_node_up(struct pulse *p, const struct command *cmd, const struct reply *reply)
{
    const struct node *n = cluster_node(pulse_state(p), cmd->node_up.node);

    /* A repeated NODE_UP gets the first one's answer, and the incarnation that the first one began
     * may be over by now. */
    if (reply->code != 0 || n == NULL || n->state == NODE_DOWN || n->incarnation != reply->index)
        return;
    note_renewal_time(p, cmd->node_up.node, n->incarnation, arrived_ms(p));
    if (cmd->node_up.node != p->self || n->incarnation == p->incarnation || p->stopped)
        return;
    if (pulse_is_joining(p) && cmd->client == p->join_client && cmd->seq == p->join_seq) {
        pulse_enter(p, PULSE_MEMBER, n->incarnation);
        p->lease_end_ms = p->unknown_ms = 0; /* Left from another incarnation. */
        p->most_ms = p->said_ms = 0;
        /* Extend the lease before anything is started. */
        pulse_extend_lease(p, p->join_sent_ms, pulse_lease_ms(p));
        pulse_on_joined(p, false);
    } else if (p->phase == PULSE_MEMBER) {
        /* A NODE_UP of an earlier attempt, which was given up, was committed after all. That
         * command has ended the present incarnation, and this node does not know when it was
         * sent. */
        pulse_enter(p, PULSE_DOWN, 0);
        p->config.lost(p->config.data);
    }
}

/* Note when a node was declared down: from then on the budgets of what it ran are counted
 * (groupmgr/rules/recovery/terminate_budget.c). */
static void note_down_time(struct pulse *p, uint32_t node)
{
    const struct node *n = cluster_node(pulse_state(p), node);
    struct member *m = n != NULL && n->state == NODE_DOWN ? pulse_member(p, node) : NULL;

    if (m == NULL || (m->incarnation == n->incarnation && m->down_ms != 0))
        return;
    m->incarnation = n->incarnation;
    m->down_ms = clock_boot_ms();
}

static void on_node_down(struct pulse *p)
{
    struct phrase phrase;
    const struct node *n = cluster_node(pulse_state(p), p->self);

    if (n == NULL || n->state != NODE_DOWN || p->phase != PULSE_MEMBER ||
        n->incarnation != p->incarnation)
        return;
    pulse_enter(p, PULSE_DOWN, 0);
    if (p->stopped)
        return; /* This node has reported its shutdown itself. */
    log_error("pulse", "this node was declared down: %s",
              cause_text(n->why.cause, n->name, &phrase));
    pulse_record_expiry_cause(p);
    p->config.lost(p->config.data);
}

/* A node has become suspected. The leader asks the voters for their reports at once, and the
 * suspected node renews at once, which clears the suspicion. */
static void on_node_suspect(struct pulse *p, uint32_t node)
{
    if (p->consensus == NULL || p->closing)
        return;
    lead_check_leases_soon(p);
    if (node == p->self && p->phase == PULSE_MEMBER)
        uv_timer_start(&p->timer, pulse_on_timer, 0, p->period_ms);
}

/* A restarted daemon is back: see report_resumption(). */
static void on_node_life(struct pulse *p, uint32_t node)
{
    struct member *m = known_member(p, node);

    if (m != NULL)
        m->awaited_ms = 0;
}

void pulse_on_command(struct pulse *p, const struct command *cmd, const struct reply *reply)
{
    idle_log_on_command(p, cmd);
    switch (cmd->kind) {
    case COMMAND_PULSE:
        on_pulse(p, cmd);
        break;
    case COMMAND_NODE_UP:
        on_node_up(p, cmd, reply);
        break;
    case COMMAND_NODE_LIFE:
        on_node_life(p, cmd->node_life.node);
        break;
    case COMMAND_NODE_SUSPECT:
        on_node_suspect(p, cmd->node_suspect.node);
        break;
    case COMMAND_NODE_DOWN:
        note_down_time(p, cmd->node_down.node);
        on_node_down(p);
        break;
    case COMMAND_CLUSTER_RECOVER:
        note_down_time(p, cmd->recover.node);
        on_node_down(p);
        break;
    case COMMAND_FENCE_RESULT:
        note_down_time(p, cmd->fence_result.node);
        on_node_down(p);
        break;
    case COMMAND_FENCE_CONFIRM:
        on_node_down(p);
        break;
    default:
        break;
    }
}

/* A snapshot says which nodes are up, not when they last renewed their leases. These nodes get a
 * whole lease from now on. That lease ends later than the real one, which is safe. Nodes that are
 * down likewise get the whole budgets of what they ran. */
void pulse_on_restored(struct pulse *p)
{
    const struct node *self = NULL;

    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n)) {
        note_renewal_time(p, n->id, n->incarnation, clock_boot_ms());
        note_down_time(p, n->id);
        if (n->id == p->self)
            self = n;
    }
    if (p->phase == PULSE_MEMBER && !p->stopped &&
        (self == NULL || self->state == NODE_DOWN || self->incarnation != p->incarnation)) {
        pulse_enter(p, PULSE_DOWN, 0);
        pulse_record_expiry_cause(p);
        p->config.lost(p->config.data);
    }
}
