/* The leader's work: pulses, declaring nodes down, and the state machine's deadlines.
 * node/lease/pulse.h says what a pulse is, and why no group is owned twice. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "net/msgpack.h"
#include "net/rpc/rpc.h"
#include "node/identity/keyring.h"
#include "node/lease/pulse_private.h"
#include "node/peers/peers.h"

static void propose_pulse(struct pulse *p);

/* ------------------------------------------------------------------- gathering */

/* Return whether `r` is a late renewal, which must not wait for the next regular pulse. The asking
 * node's own clock decides: a renewal's number is the boot time at which it was sent, and the state
 * has the number of the last one accepted. Do not use the time at which this leader applied that
 * renewal: a leader that has just started has applied every node's last renewal a moment ago. */
static bool is_late(const struct pulse *p, const struct renewal *r)
{
    const struct node *n = cluster_node(pulse_state(p), r->node);
    unsigned late_ms = p->config.config->timing.pulse_ms * 3 / 2;

    /* A lease may be short compared with this leader's pulses. */
    if (n != NULL && n->life.lease_ms != 0 && n->life.lease_ms / 4 < late_ms)
        late_ms = n->life.lease_ms / 4;

    /* This copy does not know the node's incarnation yet: it is behind the log, for example after a
     * start. */
    if (n == NULL || n->incarnation < r->incarnation)
        return true;
    return n->state != NODE_DOWN && n->incarnation == r->incarnation && r->seq > n->renewed_seq &&
           r->seq - n->renewed_seq > late_ms;
}

static void gather(struct pulse *p, const struct renewal *r)
{
    for (unsigned i = 0; i < p->gathered_count; i++) {
        if (p->gathered[i].node != r->node)
            continue;
        if (r->incarnation != p->gathered[i].incarnation || r->seq > p->gathered[i].seq)
            p->gathered[i] = *r;
        return;
    }
    if (p->gathered_count < NODES_MAX)
        p->gathered[p->gathered_count++] = *r;
}

void lead_gather(struct pulse *p, const struct renewal *r)
{
    struct member *m =
        cluster_node(pulse_state(p), r->node) != NULL ? pulse_member(p, r->node) : NULL;

    if (m != NULL && m->incarnation == r->incarnation)
        m->asked_ms = clock_boot_ms();
    gather(p, r);
    if (is_late(p, r))
        propose_pulse(p);
}

void pulse_on_renewal(struct pulse *p, const struct value *params)
{
    struct renewal r;

    if (p->consensus == NULL || !consensus_is_leader(p->consensus) ||
        !value_get_u32(params, "node", &r.node) ||
        !value_get_uint(params, "incarnation", &r.incarnation) ||
        !value_get_uint(params, "seq", &r.seq))
        return;
    if (!value_get_u32(params, "flags", &r.flags) || r.flags > RENEWAL_FLAGS_ALL)
        r.flags = 0;
    lead_gather(p, &r);
}

/* Notify a node that its renewal was accepted, since it may not see that in its own log. The pulse
 * is committed and applied, so this is true even if this node does not lead any more. */
void lead_tell(const struct pulse *p, const struct renewal *r)
{
    struct rpc_conn *conn = peers_get(p->peers, r->node);
    const struct node *n = cluster_node(pulse_state(p), r->node);
    struct bytes params = BYTES_INIT;
    struct msgpack_sink m;

    if (conn == NULL)
        return;
    msgpack_sink_init(&m, &params);
    sink_map(&m.sink, 4);
    sink_kv_uint(&m.sink, "lease_ms", n != NULL ? n->life.lease_ms : 0);
    sink_kv_uint(&m.sink, "incarnation", r->incarnation);
    sink_kv_uint(&m.sink, "seq", r->seq);
    sink_kv_uint(&m.sink, "position", consensus_position(p->consensus));
    rpc_notify(conn, "peer.renewed", &params);
    bytes_release(&params);
}

/* ---------------------------------------------------------- pulses and deaths */

struct tick {
    struct proposal proposal; /* Must be first: it is cast to the tick. */
    struct pulse *pulse;
};

static void tick_done(struct proposal *proposal, uint32_t code)
{
    struct tick *t = (struct tick *)proposal;
    struct pulse *p = t->pulse;

    free(t);
    p->tick_under_way = false;
    if (code != 0 || p->closing)
        return; /* This node does not lead any more: all nodes ask the next leader. */
    for (unsigned i = 0; i < p->gathered_count; i++) {
        if (!is_late(p, &p->gathered[i]))
            continue;
        propose_pulse(p);
        return;
    }
}

static void propose_pulse(struct pulse *p)
{
    struct command cmd = {.kind = COMMAND_PULSE,
                          .pulse.renewals = {p->gathered, p->gathered_count}};
    struct bytes encoded = BYTES_INIT;
    struct msgpack_sink m;

    if (consensus_is_handing_over(p->consensus))
        return; /* Gathered renewals are kept. */
    /* Propose one pulse at a time, so that pulses do not queue up on a slow disk. Renewals that are
     * gathered meanwhile go with the next pulse, at once if one of them is late: see tick_done(). A
     * leader that is catching up does not wait for its last pulse: the other nodes apply a pulse,
     * and have their leases, long before this leader applies it. */
    if (p->tick_under_way && !consensus_is_catching_up(p->consensus))
        return;
    for (unsigned i = 0; i < p->gathered_count; i++)
        if (cluster_level(pulse_state(p)) < RENEWAL_FLAGS_LEVEL)
            p->gathered[i].flags = 0;
    struct tick *t = xcalloc(1, sizeof *t);
    t->proposal.done = tick_done;
    t->pulse = p;
    p->tick_under_way = true;
    if (replica_write_check(p->config.replica, &encoded))
        consensus_propose(p->consensus, encoded.data, encoded.len, encoded.len, NULL);
    bytes_clear(&encoded);
    msgpack_sink_init(&m, &encoded);
    command_write(&cmd, &m.sink);
    consensus_propose_urgent(p->consensus, encoded.data, encoded.len, &t->proposal);
    bytes_release(&encoded);
    p->gathered_count = 0;
}

static void down_done(uint32_t code, const struct reply *reply, void *data)
{
    struct pulse *p = data;

    (void)code;
    (void)reply;
    for (unsigned i = 0; i <= NODES_MAX; i++)
        p->members[i].down_proposed = false;
}

static void propose_death(struct pulse *p, const struct node *n, uint64_t silent_ms)
{
    struct command cmd = {.kind = COMMAND_NODE_DOWN,
                          .node_down = {.node = n->id,
                                        .incarnation = n->incarnation,
                                        .renewed_seq = n->renewed_seq,
                                        .cause = CAUSE_NODE_LEASE_EXPIRED,
                                        .silent_ms = (uint32_t)silent_ms}};

    log_warn("pulse", "no lease renewal from node %s for %" PRIu64 " ms: proposing that it is down",
             n->name, silent_ms);
    pulse_member(p, n->id)->down_proposed = true;
    pulse_propose(p, &cmd, DOWN_TIMEOUT_MS, down_done);
}

/* Return whether a renewal of `n` waits for the next pulse. If so, `n` is not dead: `n` or this
 * node is slow. */
static bool is_gathered(const struct pulse *p, const struct node *n)
{
    for (unsigned i = 0; i < p->gathered_count; i++)
        if (p->gathered[i].node == n->id && p->gathered[i].incarnation == n->incarnation)
            return true;
    return false;
}

static void on_death(uv_timer_t *timer);

/* Note since when this leader has been able to hear the others. Only silence since then counts.
 * While there was no leader, or this daemon stood still, no node could be heard. If that time
 * counted, all nodes would be declared down. The time of a handover of the lead does not count
 * either: this leader cannot put renewals into the log during a handover, and the handover may
 * fail. */
static void keep_listening(struct pulse *p, uint64_t now)
{
    uint64_t gap_ms = 2 * (uint64_t)p->config.config->timing.pulse_ms;

    if (p->listening_ms == 0 || now - p->looked_ms > gap_ms ||
        consensus_is_handing_over(p->consensus))
        p->listening_ms = now;
    p->looked_ms = now;
}

/* Get when `n` may be declared down. A node that answers this leader gets at least a whole lease
 * from when the leader began to listen, since its renewal is on the way. A node that does not
 * answer gets at least two election_ms. */
static uint64_t death_due_ms(const struct pulse *p, const struct node *n, const struct member *m)
{
    uint64_t patience_ms = pulse_patience_ms(p, n), due_ms = m->heard_ms + patience_ms;
    uint64_t least_ms =
        p->listening_ms + (m->answered_ms >= p->listening_ms
                               ? patience_ms
                               : 2 * (uint64_t)p->config.config->timing.election_ms);

    return due_ms > least_ms ? due_ms : least_ms;
}

/* Declare nodes down that were silent for the length of their lease. Leases often expire shortly
 * after a pulse. So do not wait for the next pulse: if a lease expires before that pulse, set a
 * timer to lease expiry. */
static void propose_deaths(struct pulse *p, uint64_t now)
{
    uint64_t wait_ms = p->config.config->timing.pulse_ms;

    keep_listening(p, now);
    if (consensus_is_catching_up(p->consensus))
        return; /* Renewals may be among the entries that are not applied yet. */
    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n)) {
        const struct member *m = pulse_member(p, n->id);
        if (m == NULL || n->state == NODE_DOWN || m->incarnation != n->incarnation ||
            m->down_proposed || is_gathered(p, n))
            continue;
        uint64_t due_ms = death_due_ms(p, n, m), left_ms = now > due_ms ? 0 : due_ms + 1 - now;
        if (left_ms == 0 && p->config.hears_majority(p->config.data))
            propose_death(p, n, now - m->heard_ms);
        else if (left_ms == 0)
            left_ms = p->config.config->timing.heartbeat_ms;
        if (left_ms > 0 && left_ms < wait_ms)
            wait_ms = left_ms;
    }
    if (wait_ms < p->config.config->timing.pulse_ms)
        uv_timer_start(&p->death, on_death, wait_ms, 0);
}

static void on_death(uv_timer_t *timer)
{
    struct pulse *p = timer->data;

    if (consensus_is_leader(p->consensus))
        propose_deaths(p, clock_boot_ms());
}

static void ended_done(uint32_t code, const struct reply *reply, void *data)
{
    struct pulse *p = data;

    (void)code;
    (void)reply;
    for (unsigned i = 0; i <= NODES_MAX; i++)
        p->members[i].ended_proposed = false;
}

/* Report for how long nodes have been down, for groups that wait until their resources on such a
 * node have certainly stopped (groupmgr/rules/terminate_budget.c). When this node applied the death
 * of another node, the lease of the dead node had already expired on the dead node's own clock.
 * Take the time since then on this node's clock, and subtract the drift between clocks: at least
 * that much time has passed on the other clock, too. The report may come up to a pulse late, which
 * matters little for waits of seconds. */
static void propose_endings(struct pulse *p, uint64_t now)
{
    for (const struct node *n = cluster_next_node(pulse_state(p), NULL); n != NULL;
         n = cluster_next_node(pulse_state(p), n)) {
        uint32_t least_ms = n->state == NODE_DOWN ? node_next_ending_ms(pulse_state(p), n) : 0;
        struct member *m = least_ms != 0 ? pulse_member(p, n->id) : NULL;

        if (m == NULL || m->incarnation != n->incarnation || m->down_ms == 0 || m->ended_proposed)
            continue;
        uint64_t passed_ms = (now - m->down_ms) * 1000 / (1000 + CLOCK_DRIFT_PER_MILLE);
        if (passed_ms <= least_ms)
            continue;
        struct command cmd = {.kind = COMMAND_NODE_ENDED,
                              .node_ended = {.node = n->id,
                                             .incarnation = n->incarnation,
                                             .passed_ms = passed_ms < UINT32_MAX
                                                              ? (uint32_t)passed_ms - 1
                                                              : UINT32_MAX}};
        m->ended_proposed = true;
        pulse_propose(p, &cmd, DOWN_TIMEOUT_MS, ended_done);
    }
}

static void init_done(uint32_t code, const struct reply *reply, void *data)
{
    (void)code;
    (void)reply;
    (void)data;
}

/* Return whether the state has the cluster's name. At CLUSTER_RENAME_LEVEL or above, the name must
 * be the one in the configuration file. All nodes that speak to this node have that same name in
 * their files. */
static bool is_named(const struct pulse *p)
{
    const char *name = cluster_name(pulse_state(p));

    return name[0] != '\0' && (cluster_level(pulse_state(p)) < CLUSTER_RENAME_LEVEL ||
                               strcmp(name, p->config.config->cluster) == 0);
}

/* Propose the cluster's name and level, before anything else that this leader proposes: earlier
 * commands would be applied at the first functional level, for a cluster without a name. If the log
 * already has such a command that is not applied yet, the new command is refused. */
void lead_begin(struct pulse *p)
{
    struct command cmd = {.kind = COMMAND_CLUSTER_INIT,
                          .name = p->config.config->cluster,
                          .cluster.level = p->config.config->functional_level};

    /* With the first command, so that no state of this cluster was ever open. */
    cmd.cluster.secured = p->config.keyring != NULL && keyring_is_secured(p->config.keyring);
    if (!is_named(p))
        pulse_propose(p, &cmd, DOWN_TIMEOUT_MS, init_done);
}

void lead_tick(struct pulse *p, uint64_t now)
{
    lead_begin(p);    /* Again, in case the first command was lost. */
    propose_pulse(p); /* Before any death, so that gathered renewals count. */
    propose_deaths(p, now);
    propose_endings(p, now);
}

/* ------------------------------------------------------------------- deadlines */

/* A deadline of the state machine has passed between two pulses: propose a command that carries
 * nothing but its time. */
static void on_due(uv_timer_t *timer)
{
    struct pulse *p = timer->data;
    struct command cmd = {.kind = COMMAND_TICK};
    struct bytes encoded = BYTES_INIT;
    struct msgpack_sink m;

    if (!consensus_is_leader(p->consensus))
        return;
    msgpack_sink_init(&m, &encoded);
    command_write(&cmd, &m.sink);
    consensus_propose(p->consensus, encoded.data, encoded.len, encoded.len, NULL);
    bytes_release(&encoded);
}

void pulse_on_applied(struct pulse *p)
{
    uint64_t deadline = cluster_next_deadline(pulse_state(p));
    uint64_t now = clock_wall_ms();

    if (p->closing || p->consensus == NULL)
        return;
    uv_timer_stop(&p->due);
    if (deadline == UINT64_MAX || !consensus_is_leader(p->consensus))
        return;
    uint64_t wait = deadline > now ? deadline - now : 1;
    if (wait < p->config.config->timing.pulse_ms)
        uv_timer_start(&p->due, on_due, wait, 0);
}
