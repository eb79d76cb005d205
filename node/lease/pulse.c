/* The leader counts a lease from the pulse's arrival in its log, because an election can delay
 * the apply. After a restart or snapshot, it uses the apply time, which is later and therefore
 * safe.
 *
 * Short-lived leaders cost no leases: nodes ask as soon as they know the leader. A renewal's
 * number is the node's clock reading, so even a newly started leader can see that it is late. */
#include "node/lease/pulse.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "consensus/consensus.h"
#include "consensus/idle.h"
#include "consensus/pending.h"
#include "groupmgr/state/level.h"
#include "net/msgpack.h"
#include "net/rpc/rpc.h"
#include "node/lease/pulse_private.h"
#include "node/peers/peers.h"
#include "node/relay/relay.h"
#include "node/replica/metrics.h"
#include "node/replica/replica.h"

/* ------------------------------------------------------------- what is in the way */

static bool reaches_somebody(const struct pulse *p)
{
    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n))
        if (n->id != p->self && peers_get(p->peers, n->id) != NULL)
            return true;
    return false;
}

/* Return whether another voter has replied since a majority last did. */
static bool hears_a_voter(const struct pulse *p)
{
    const struct tally *t = &p->direct.replies;

    for (unsigned i = 0; i < t->count; i++)
        if (t->entries[i].voter != p->self && t->entries[i].value > p->direct.contact.last_ms)
            return true;
    return false;
}

static void tell_trouble(const struct pulse *p, const char *text)
{
    if (p->config.trouble != NULL && !p->closing)
        p->config.trouble(text, p->config.data);
}

static uint32_t clamp_ms(uint64_t ms)
{
    return ms > UINT32_MAX ? UINT32_MAX : (uint32_t)ms;
}

/* Note whether the monitor has been silent for a whole lease. By then its services have ended, and
 * it can neither report that nor start them again. So this node lets its lease run out, and other
 * nodes take its groups. */
static void look_at_monitor(struct pulse *p)
{
    uint64_t silent_ms = p->config.monitor_silent_ms(p->config.data);
    uint64_t most_ms = p->watched_ms + 2 * (uint64_t)p->period_ms;

    /* If this process has stood still, the monitor's answer may only be unread. */
    p->watched_ms = silent_ms < most_ms ? silent_ms : most_ms;
    bool hangs = p->watched_ms > pulse_lease_ms(p);

    if (hangs && !p->monitor_hangs)
        log_error("pulse",
                  "no monitor has answered for %" PRIu64 " ms: this node gives up its lease until "
                  "one does. If holdfast-monitor hangs, kill it: another one is started",
                  silent_ms);
    if (hangs != p->monitor_hangs)
        tell_trouble(p, hangs ? "the node's monitor does not answer: if holdfast-monitor hangs "
                                "there, kill it, and another one is started"
                              : NULL);
    if (hangs && p->lapse_cause == CAUSE_LAPSE_FROZEN)
        p->lapse_ms = clamp_ms(silent_ms); /* The hang outlasts the lease. */
    p->monitor_hangs = hangs;
}

static enum cause situation(const struct pulse *p)
{
    uint32_t leader = consensus_leader(p->consensus);

    if (p->monitor_hangs)
        return CAUSE_LAPSE_FROZEN;
    /* Neither the disk nor the leader is to blame while no majority of the voters replies. */
    if (node_may_renew_directly(pulse_state(p), p->self, pulse_life(p)) &&
        !direct_has_contact(p, clock_boot_ms()))
        return hears_a_voter(p) ? CAUSE_LAPSE_NO_LEADER : CAUSE_LAPSE_NO_CONNECTION;
    /* A node applies only entries that it has written itself. */
    if (consensus_writing_ms(p->consensus) >= p->config.config->timing.pulse_ms)
        return CAUSE_LAPSE_DISK;
    if (leader == 0)
        return reaches_somebody(p) ? CAUSE_LAPSE_NO_LEADER : CAUSE_LAPSE_NO_CONNECTION;
    if (leader != p->self && peers_get(p->peers, leader) == NULL)
        return CAUSE_LAPSE_NO_CONNECTION;
    return CAUSE_LAPSE_NO_ANSWER;
}

static void look_for_pause(struct pulse *p)
{
    uint64_t ms = pause_look(&p->pause);

    p->missed_ms += ms;
    if (ms != 0)
        p->noticed_ms = clock_boot_ms();
}

/* Note what was in the way of renewals since the last call. When the machine was paused, this
 * process was frozen, too, though clock_boot_ms() does not show it. */
static void measure(struct pulse *p)
{
    look_for_pause(p);
    if (p->consensus != NULL && p->peers != NULL)
        lapse_tick(&p->lapse, clock_boot_ms() + p->missed_ms, clock_cpu_ms(),
                   p->config.config->timing.pulse_ms, situation(p));
}

/* Find out why the lease was lost. Call this as soon as this node learns of the loss. */
static void remember_why(struct pulse *p)
{
    struct phrase phrase;
    uint64_t ms;

    measure(p); /* Include what froze this process until just now. */
    p->lapse_cause = lapse_verdict(&p->lapse, &ms);
    p->lapse_ms = clamp_ms(ms);
    lapse_reset(&p->lapse);
    if (p->lapse_cause != CAUSE_NONE)
        log_error("pulse", "this node lost its lease because %s, for %u ms",
                  cause_text(p->lapse_cause, NULL, &phrase), (unsigned)p->lapse_ms);
}

/* ------------------------------------------------------------------- renewing */

static void send_renewal(struct pulse *p, const struct renewal *r, struct evidence e,
                         uint32_t leader)
{
    struct rpc_conn *conn = peers_get(p->peers, leader);
    struct bytes params = BYTES_INIT;
    struct msgpack_sink m;

    if (conn == NULL)
        return;
    msgpack_sink_init(&m, &params);
    sink_map(&m.sink, 6);
    sink_kv_uint(&m.sink, "node", r->node);
    sink_kv_uint(&m.sink, "incarnation", r->incarnation);
    sink_kv_uint(&m.sink, "seq", r->seq);
    sink_kv_uint(&m.sink, "flags", r->flags);
    sink_kv_uint(&m.sink, "position", e.position);
    sink_kv_bool(&m.sink, "owes", e.owes);
    rpc_notify(conn, "peer.renew", &params);
    bytes_release(&params);
}

/* Get the incarnation whose lease this node asks to renew; 0: none. A restarted daemon asks for a
 * renewal before it knows whether its former incarnation is still up; the state machine decides
 * that. If the daemon waited until it has joined, the leader might be gone by then. */
uint64_t pulse_life(const struct pulse *p)
{
    return p->incarnation != 0 ? p->incarnation : p->joining ? p->wanted : 0;
}

uint64_t pulse_life_to_renew(const struct pulse *p)
{
    return p->stopped || p->monitor_hangs ? 0 : pulse_life(p);
}

/* Ask the leader to renew the lease. COMPAT(level 2): the number of a renewal is the boot time at
 * which it is sent, by the clock that daemons of the first release use for this. A reboot begins a
 * new incarnation, so within one incarnation the numbers rise, even across restarts of the daemon.
 * The number also shows the leader how old the last renewal is. */
static void renew_through_log(struct pulse *p, uint64_t now)
{
    uint32_t leader = consensus_leader(p->consensus);
    bool leading = consensus_is_leader(p->consensus);
    uint64_t life = pulse_life_to_renew(p);

    if (life == 0 || (!leading && (leader == 0 || leader == p->self)))
        return;
    uint64_t number = clock_slewed_ms();
    p->seq = number > p->seq ? number : p->seq + 1;
    p->sent[p->sent_count % SENT_MAX].seq = p->seq;
    p->sent[p->sent_count++ % SENT_MAX].sent_ms = now;
    p->renewed_ms = now;
    struct renewal r = {
        .node = p->self, .incarnation = life, .seq = p->seq, .flags = renewal_flags_now(p, now)};
    if (consensus_is_low(p->consensus))
        r.flags |= RENEWAL_LOW;
    const struct evidence e = {consensus_position(p->consensus), p->owing_ms != 0};
    if (leading)
        lead_gather(p, &r, e);
    else
        send_renewal(p, &r, e, leader);
}

/* Return whether this node owes: see hearing.h. A restarted daemon does until it has joined, but
 * not while it works through a long log: that ends by itself. */
static bool owes(const struct pulse *p)
{
    if (p->incarnation != 0)
        return p->config.owes_outcome != NULL && p->config.owes_outcome(p->config.data);
    return pulse_life(p) != 0 && !(consensus_is_replaying(p->consensus) &&
                                   consensus_position(p->consensus) != p->position);
}

static void note_owing(struct pulse *p, uint64_t now)
{
    if (!owes(p))
        p->owing_ms = 0;
    else if (p->owing_ms == 0 || !direct_has_contact(p, now))
        p->owing_ms = now; /* Time in which this node is cut off does not count. */
    p->position = consensus_position(p->consensus);
    if (p->owing_ms != 0 && p->incarnation == 0 && !p->has_warned &&
        now - p->owing_ms > hearing_patience_ms(pulse_lease_ms(p))) {
        p->has_warned = true;
        log_warn("pulse",
                 "the restarted daemon has not joined the cluster yet, which can cost this "
                 "node its lease: check its disk, and TCP to and from the other nodes");
    }
}

static void renew(struct pulse *p, uint64_t now)
{
    note_owing(p, now);
    direct_ask(p, pulse_life_to_renew(p), now);
    if (direct_needs_log(p, now))
        renew_through_log(p, now);
}

static void on_timer(uv_timer_t *timer);

/* Set the timer to the pace that this node's leases need. A daemon may resume an incarnation whose
 * whole lease is shorter than pulse_ms in its file, and the timer must fire before that lease
 * ends. */
static void keep_pace(struct pulse *p)
{
    unsigned ms = lease_length_pulse_ms(p);

    if (ms == p->period_ms || p->closing)
        return;
    p->period_ms = ms;
    uv_timer_start(&p->timer, on_timer, ms, ms);
}

/* --------------------------------------------------------------------- joining */

/* Return whether `refusal` differs from the last reason. Attempts to join follow one another, and
 * each reason is logged once. */
static bool is_news(struct pulse *p, const char *refusal)
{
    uint64_t digest = digest_bytes(refusal, strlen(refusal)) | 1;
    bool news = digest != p->refusal;

    p->refusal = digest;
    return news;
}

static void join_done(uint32_t code, const struct reply *reply, void *data)
{
    struct pulse *p = data;
    char why[384], trouble[400];

    p->join_under_way = false;
    if (code != 0 || reply->code == 0 || !p->joining)
        return;
    snprintf(why, sizeof why, "%s%s%s (%u %s)", error_text(reply->code),
             reply->detail[0] != '\0' ? ": " : "", reply->detail, reply->code,
             error_name(reply->code));
    snprintf(trouble, sizeof trouble, "it cannot join: %s", why);
    tell_trouble(p, trouble);
    if (is_news(p, reply->detail))
        log_error("pulse", "this node cannot join: %s", why);
}

static void resumption_said(uint32_t code, const struct reply *reply, void *data)
{
    (void)code;
    (void)reply; /* The report is only for people. */
    (void)data;
}

/* Report that this daemon goes on with the incarnation of a former one, which died without a
 * report. Otherwise no other node would know of it. */
static void say_resumed(struct pulse *p)
{
    enum { SAY_MS = 10000 };
    const struct node *n = cluster_node(pulse_state(p), p->self);
    uint64_t now_ms = clock_slewed_ms(); /* The clock that numbers renewals. */
    struct command cmd = {.kind = COMMAND_NODE_LIFE,
                          .node_life = {.node = p->self, .incarnation = p->incarnation}};

    if (n == NULL || cluster_level(pulse_state(p)) < LIFE_FACTS_LEVEL)
        return;
    if (node_last_renewal(n) < now_ms && now_ms - node_last_renewal(n) < UINT32_MAX)
        cmd.node_life.silent_ms = (uint32_t)(now_ms - node_last_renewal(n));
    pulse_propose(p, &cmd, SAY_MS, resumption_said);
}

static void become(struct pulse *p, uint64_t incarnation, bool resumed)
{
    p->joining = p->crashed = false;
    p->incarnation = incarnation;
    p->lapse_cause = CAUSE_NONE; /* The reason was sent with the attempt to join. */
    p->lapse_ms = 0;
    p->refusal = p->crashed_ms = 0;
    if (!p->monitor_hangs)
        tell_trouble(p, NULL);
    replica_set_live(p->config.replica);
    log_info("pulse", "this node is a member, incarnation %" PRIu64 "%s", incarnation,
             resumed ? ", resumed: its resources never stopped" : "");
    lease_length_log(p);
    p->config.joined(incarnation, resumed, p->config.data);
    if (!resumed)
        return;
    renew(p, clock_boot_ms()); /* The rest of the old lease is running out. */
    keep_pace(p);
    say_resumed(p);
}

/* The former incarnation cannot be taken over: join anew when nothing runs. */
static void life_is_over(struct pulse *p)
{
    const struct node *n = cluster_node(pulse_state(p), p->self);
    uint64_t now = clock_boot_ms(), number = clock_slewed_ms();

    /* If this daemon has run for half a lease, its own measurements show what was in the way.
     * Otherwise the former daemon had died: the number of its last renewal is a boot time, and
     * shows since when it was silent. */
    if (n != NULL && n->why.cause == CAUSE_RECOVERED) {
        p->lapse_cause = CAUSE_NONE; /* The recovery ended all incarnations. */
    } else if (now - p->started_ms >= pulse_lease_ms(p) / 2) {
        remember_why(p);
    } else if (n != NULL && n->incarnation == p->wanted) {
        p->lapse_cause = CAUSE_LAPSE_DAEMON_DEAD;
        p->lapse_ms = node_last_renewal(n) < number && number - node_last_renewal(n) < UINT32_MAX
                          ? (uint32_t)(number - node_last_renewal(n))
                          : 0;
    }
    p->joining = false; /* Clear it first: lost() may begin to join. */
    p->config.lost(p->config.data);
}

/* Return whether services with a TerminateBudget ran here since this machine was booted, as far as
 * this copy of the state knows. */
static bool has_budgets(const struct pulse *p)
{
    const struct node *n = cluster_node(pulse_state(p), p->self);

    return n != NULL && n->life.boot != 0 && n->life.boot == p->config.place.boot &&
           node_has_budgets(pulse_state(p), n);
}

void pulse_on_crash(struct pulse *p)
{
    if (p->incarnation != 0 && !has_budgets(p))
        return;
    p->crashed = true;
    if (p->incarnation != 0)
        p->crashed_ms = clock_boot_ms();
    if (pulse_life(p) == 0)
        return;
    /* A daemon that is still resuming gives up in any case: its copy may lack the budgets. */
    p->incarnation = 0;
    p->joining = false;
    p->config.lost(p->config.data);
}

/* Return whether something of this node's former life may be left, and log why. `n` is this
 * node. */
static bool must_wait_to_join(struct pulse *p, const struct node *n, const struct life_facts *life)
{
    if (node_may_run_elsewhere(pulse_state(p), n, life)) {
        tell_trouble(p, "the node was last up on another machine, or with another copy of its data "
                        "directory: it rejoins once no service can still be running there");
        if (is_news(p, "elsewhere"))
            log_warn("pulse",
                     "this node was last up on another machine, or with another copy of %s, and "
                     "may still run there: it joins once its former lease, the TerminateBudget and "
                     "the wait for FencingRequired have expired",
                     p->config.config->data_dir);
        return true;
    }
    if (!p->crashed || !has_budgets(p))
        return false;
    tell_trouble(p, "the node's monitor was killed, so no StopCommand has run: it rejoins when the "
                    "TerminateBudget of its services expires");
    if (is_news(p, "crashed"))
        log_warn("pulse", "services were killed with their monitor, and no StopCommand has run: "
                          "this node joins once its lease and their TerminateBudget have expired");
    return true;
}

/* This copy of the state is up to date: take over the former incarnation, or begin a new one. */
static void join_read(uint32_t code, void *data)
{
    struct pulse *p = data;
    const struct node *n = cluster_node(pulse_state(p), p->self);
    const struct config_peer *self = config_self(p->config.config);

    p->join_under_way = false;
    if (code != 0 || !p->joining || p->closing || p->stopped)
        return;
    if (p->wanted != 0) {
        /* Take over an incarnation that is leaving, too: its resources need the lease to stop. */
        if (n != NULL && n->state != NODE_DOWN && n->incarnation == p->wanted) {
            p->unknown_ms = p->started_ms + TIMING_MS_MAX; /* Longest lease of a former daemon. */
            become(p, p->wanted, true);
        } else {
            life_is_over(p);
        }
        return;
    }
    struct life_facts life = pulse_life_facts(p, pulse_next_lease_ms(p));
    if (n != NULL && must_wait_to_join(p, n, &life))
        return;
    p->join_sent_ms = clock_boot_ms();
    if (p->crashed_ms != 0 && cluster_level(pulse_state(p)) >= MONITOR_KILLED_LEVEL) {
        p->lapse_cause = CAUSE_LAPSE_MONITOR_KILLED;
        p->lapse_ms = clamp_ms(p->join_sent_ms - p->crashed_ms);
    }
    p->join_client = digest_bytes(p->config.disk, strlen(p->config.disk)) | 1;
    p->join_seq = pulse_join_number(cluster_index(pulse_state(p)), p->join_sent_ms);
    struct command cmd = {.kind = COMMAND_NODE_UP,
                          .client = p->join_client,
                          .seq = p->join_seq,
                          .name = p->config.config->node,
                          .node_up = {.node = p->self,
                                      .flags = self->witness ? NODE_UP_WITNESS : 0,
                                      .address = self->address,
                                      .client_address = pulse_client_address(p),
                                      .disk = p->config.disk,
                                      .life = life,
                                      .levels.max = p->config.config->functional_level,
                                      .levels.min = LEVEL_MIN,
                                      .lapse = p->lapse_cause,
                                      .lapse_ms = p->lapse_ms}};
    p->join_under_way = true;
    pulse_propose(p, &cmd, JOIN_TIMEOUT_MS, join_done);
}

static void join_step(struct pulse *p)
{
    if (!p->joining || p->join_under_way || p->stopped || p->monitor_hangs)
        return;
    /* Do not join a cluster that has no name yet: the command that names it must come first. */
    if (cluster_name(pulse_state(p))[0] == '\0' && consensus_is_leader(p->consensus))
        return;
    p->join_under_way = true;
    relay_read(p->config.relay, JOIN_TIMEOUT_MS, join_read, p);
}

void pulse_join(struct pulse *p, uint64_t incarnation)
{
    p->incarnation = 0;
    p->wanted = incarnation;
    p->joining = true;
    if (p->consensus == NULL)
        return;
    renew(p, clock_boot_ms());
    join_step(p);
}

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

uint64_t pulse_paused_ms(struct pulse *p)
{
    look_for_pause(p);
    return p->missed_ms - p->allowed_ms;
}

uint64_t pulse_incarnation(const struct pulse *p)
{
    return p->incarnation;
}

const struct config_timing *pulse_timing(const struct pulse *p)
{
    return &p->config.config->timing;
}

void pulse_stop(struct pulse *p)
{
    p->stopped = true;
}

/* ------------------------------------------------------------ from the log back */

/* Get when the entry that is being applied came to this node's log, which was after its renewals
 * were sent. Do not use the time at which the entry is applied. A leader may die before it has
 * announced that its last pulse is committed. The other nodes would then count a whole lease from
 * the next leader's announcement. */
static uint64_t arrived_ms(const struct pulse *p)
{
    return p->consensus != NULL ? consensus_arrived_ms(p->consensus) : clock_boot_ms();
}

static void heard(struct pulse *p, uint32_t node, uint64_t incarnation, uint64_t at_ms)
{
    struct member *m = pulse_member(p, node);

    if (m == NULL)
        return;
    if (m->incarnation != incarnation)
        m->down_ms = m->awaited_ms = 0;
    m->incarnation = incarnation;
    m->heard_ms = at_ms;
}

/* Count the margin of a renewal that lasts until `end_ms`. A lease may also lapse without this node
 * being declared down, as while there is no majority: no event tells of that, so count it here. */
static void count_renewal(struct pulse *p, uint64_t now, uint64_t end_ms, uint32_t lease_ms)
{
    uint64_t ms;

    if (p->config.metrics == NULL || p->lease_end_ms == 0 || end_ms <= now)
        return;
    metrics_on_renewal(p->config.metrics, p->lease_end_ms > now ? p->lease_end_ms - now : 0,
                       lease_ms);
    if (p->lease_end_ms > now)
        return;
    measure(p);
    enum cause cause = lapse_verdict(&p->lapse, &ms);
    if (cause != CAUSE_NONE)
        metrics_on_lapse(p->config.metrics, cause);
}

void pulse_extend_lease(struct pulse *p, uint64_t sent_ms, uint32_t lease_ms)
{
    uint64_t end_ms = sent_ms + lease_ms - lease_length_guard_ms(p, lease_ms);
    uint64_t now = clock_boot_ms();

    if (sent_ms >= p->direct.unleased_ms)
        p->direct.unleased_ms = 0;
    if (lease_ms > p->most_ms)
        p->most_ms = lease_ms;
    keep_pace(p);
    if (end_ms <= p->lease_end_ms) /* Known before, from the log or the leader. */
        return;
    /* With regular pulses far more of the lease is left. So something delayed this renewal, usually
     * an election. */
    if (p->lease_end_ms != 0 && p->lease_end_ms < now + lease_ms / 2)
        log_info("pulse", "lease renewed with %" PRIu64 " ms left",
                 p->lease_end_ms > now ? p->lease_end_ms - now : 0);
    count_renewal(p, now, end_ms, lease_ms);
    p->lease_end_ms = end_ms;
    look_for_pause(p);
    if (sent_ms > p->noticed_ms)
        p->allowed_ms = p->missed_ms;
    if (end_ms > now) /* Skip the reset if the answer came after the end of that lease. */
        lapse_reset(&p->lapse);
    p->config.lease(pulse_life(p), sent_ms, end_ms, p->config.data);
}

/* Get when renewal `seq` was sent. Returns false if this process did not send it, or sent it too
 * long ago. */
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

/* Fall into step with the leader: send the next renewal shortly before its next pulse, so that the
 * renewal waits at the leader only for a moment, not for up to a whole pulse. Count from when this
 * pulse came to the log, since the disk delays only its commit. If the new schedule delays the
 * renewal by much, also send one now. Otherwise many extra pulses would delay the renewal for
 * ever. */
static void follow_step(struct pulse *p)
{
    unsigned ms = lease_length_pulse_ms(p);
    uint64_t due_ms = arrived_ms(p) + ms - ms / 8, now = clock_boot_ms();

    if (p->closing || consensus_is_leader(p->consensus) || due_ms <= now)
        return;
    if (due_ms > p->renewed_ms + ms + ms / 2)
        on_timer(&p->timer);
    uv_timer_start(&p->timer, on_timer, due_ms - now, ms);
}

static void on_pulse(struct pulse *p, const struct command *cmd)
{
    uint64_t sent_ms;

    if (p->consensus != NULL && p->incarnation != 0 && direct_needs_log(p, clock_boot_ms()))
        follow_step(p);
    for (unsigned i = 0; i < cmd->pulse.renewals.count; i++) {
        const struct renewal *r = &cmd->pulse.renewals.items[i];
        const struct node *n = cluster_node(pulse_state(p), r->node);
        /* Committed does not mean accepted: a renewal of an incarnation that is down, or an older
         * one that comes late, changes nothing. */
        if (n == NULL || n->state == NODE_DOWN || n->incarnation != r->incarnation ||
            n->renewed_seq != r->seq)
            continue;
        heard(p, r->node, r->incarnation, arrived_ms(p));
        if (r->node == p->self && r->incarnation == pulse_life(p) &&
            pulse_sent_time(p, r->seq, &sent_ms)) {
            p->seen_ms = sent_ms;
            pulse_extend_lease(p, sent_ms, pulse_lease_ms(p));
        } else if (r->node != p->self && (r->flags & RENEWAL_TELL) != 0 && p->peers != NULL &&
                   consensus_is_leader(p->consensus)) {
            lead_tell(p, r);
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
    heard(p, cmd->node_up.node, n->incarnation, arrived_ms(p));
    if (cmd->node_up.node != p->self || n->incarnation == p->incarnation || p->stopped)
        return;
    if (p->joining && cmd->client == p->join_client && cmd->seq == p->join_seq) {
        p->incarnation = n->incarnation;
        p->lease_end_ms = p->unknown_ms = 0; /* Left from another incarnation. */
        p->most_ms = p->said_ms = 0;
        /* Extend the lease before anything is started. */
        pulse_extend_lease(p, p->join_sent_ms, pulse_lease_ms(p));
        become(p, n->incarnation, false);
    } else if (p->incarnation != 0) {
        /* A NODE_UP of an earlier attempt, which was given up, was committed after all. That
         * command has ended the present incarnation, and this node does not know when it was
         * sent. */
        p->incarnation = 0;
        p->config.lost(p->config.data);
    }
}

/* Note when a node was declared down: from then on the budgets of what it ran are counted
 * (groupmgr/rules/recovery/terminate_budget.c). */
static void died(struct pulse *p, uint32_t node)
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

    if (n == NULL || n->state != NODE_DOWN || p->incarnation == 0 ||
        n->incarnation != p->incarnation)
        return;
    p->incarnation = 0;
    if (p->stopped)
        return; /* This node has reported its end itself. */
    log_error("pulse", "this node was declared down: %s",
              cause_text(n->why.cause, n->name, &phrase));
    remember_why(p);
    p->config.lost(p->config.data);
}

/* The leader asks for reports at once, and a suspected node clears itself at once. */
static void on_node_suspect(struct pulse *p, uint32_t node)
{
    if (p->consensus == NULL || p->closing)
        return;
    lead_look_soon(p);
    if (node == p->self && p->incarnation != 0)
        uv_timer_start(&p->timer, on_timer, 0, p->period_ms);
}

/* A restarted daemon is back: see say_resumed(). */
static void on_node_life(struct pulse *p, uint32_t node)
{
    struct member *m = known_member(p, node);

    if (m != NULL)
        m->awaited_ms = 0;
}

void pulse_on_command(struct pulse *p, const struct command *cmd, const struct reply *reply)
{
    rest_on_command(p, cmd);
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
        died(p, cmd->node_down.node);
        on_node_down(p);
        break;
    case COMMAND_CLUSTER_RECOVER:
        died(p, cmd->recover.node);
        on_node_down(p);
        break;
    case COMMAND_FENCE_RESULT:
        died(p, cmd->fence_result.node);
        on_node_down(p);
        break;
    case COMMAND_FENCE_CONFIRM:
        on_node_down(p);
        break;
    default:
        break;
    }
}

/* A snapshot says which nodes are up, not when they were last heard. These nodes get a whole lease
 * from now on. That lease ends later than the real one, which is safe. Nodes that are down likewise
 * get the whole budgets of what they ran. */
void pulse_on_restored(struct pulse *p)
{
    const struct node *self = NULL;

    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n)) {
        heard(p, n->id, n->incarnation, clock_boot_ms());
        died(p, n->id);
        if (n->id == p->self)
            self = n;
    }
    if (p->incarnation != 0 && !p->stopped &&
        (self == NULL || self->state == NODE_DOWN || self->incarnation != p->incarnation)) {
        p->incarnation = 0;
        remember_why(p);
        p->config.lost(p->config.data);
    }
}

void pulse_on_leadership(struct pulse *p)
{
    if (p->consensus == NULL || p->closing)
        return;
    if (consensus_is_leader(p->consensus))
        lead_begin(p);
    rest_before_proposal(p); /* A new leader needs an entry of its own term. */
    lead_look_soon(p);
    /* Renewals sent to the old leader may be lost: repeat at once. */
    renew(p, clock_boot_ms());
}

/* ------------------------------------------------------------------------ life */

static void on_timer(uv_timer_t *timer)
{
    struct pulse *p = timer->data;
    uint64_t now = clock_boot_ms();

    look_at_monitor(p);
    measure(p);
    keep_pace(p);
    renew(p, now);
    if (consensus_is_leader(p->consensus)) {
        lead_tick(p, now);
    } else {
        p->gathered_count = 0;
        p->listening_ms = 0;
    }
    join_step(p);
    lease_length_step(p);
    rest_tick(p);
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

    consensus_before_proposals(consensus, rest_before_proposal, p);
    p->consensus = consensus;
    p->peers = peers;
    p->started_ms = clock_boot_ms();
    p->period_ms = ms;
    direct_start(p);
    uv_timer_start(&p->timer, on_timer, 0, ms);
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
        free(p->inquiries[i]);
    free(p);
}
