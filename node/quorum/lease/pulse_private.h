/* Shared only by the files of node/quorum/lease/. A *life* of a node is one incarnation: from its
 * NODE_UP to its NODE_DOWN. */
#ifndef HOLDFAST_NODE_QUORUM_LEASE_PULSE_PRIVATE_H
#define HOLDFAST_NODE_QUORUM_LEASE_PULSE_PRIVATE_H

#include "base/os/vm_pause.h"
#include "consensus/consensus.h"
#include "node/peers/relay/relay.h"
#include "node/quorum/lease/direct.h"
#include "node/quorum/lease/idle_log.h"
#include "node/quorum/lease/lag_tracker.h"
#include "node/quorum/lease/lapse.h"
#include "node/quorum/lease/pulse.h"
#include "node/replica/replica.h"

enum {
    SENT_MAX = 64, /* Renewals whose sending time is remembered. */
    JOIN_TIMEOUT_MS = 10000,
    DOWN_TIMEOUT_MS = 2000,
};

/* A member's life, as this node knows it. */
struct member {
    uint32_t id; /* 0: this entry is free. */
    struct lag_tracker lag_tracker;
    uint64_t incarnation;
    uint64_t heard_ms;    /* Boot time at which its last renewal came to the log here, */
    uint64_t asked_ms;    /* at which it last asked this node to renew its lease, */
    uint64_t answered_ms; /* and at which it last answered this leader. */
    uint64_t granted_ms;  /* When this voter last renewed its lease directly. */
    uint64_t leased_ms;   /* Until when its direct requests succeeded, by its own account. */
    uint64_t awaited_ms;  /* Until when its daemon may take to restart; 0: none is restarting. */
    bool suspect_proposed, down_proposed;
    uint64_t down_ms; /* Boot time at which NODE_DOWN of that life was applied here; 0: not yet. */
    bool ended_proposed;
    uint64_t unrenewed_ms; /* For how long it has been up without a known lease: stall.c. */
};


/* This node's membership, as this process knows it. set_membership_phase() has the legal moves. */
enum pulse_phase {
    PULSE_DOWN,     /* It has no incarnation, and waits for pulse_join(). */
    PULSE_JOINING,  /* It asks for a new incarnation. */
    PULSE_RESUMING, /* It renews `former_incarnation`, and finds out whether that is still up. */
    PULSE_MEMBER,   /* It is up as `incarnation`. */
};

struct pulse {
    struct pulse_config config;
    struct consensus *consensus;
    struct peers *peers;
    uv_timer_t timer;
    uv_timer_t due;   /* As leader: runs until the state machine's next deadline. */
    uv_timer_t death; /* As leader: runs until the end of a silent node's lease. */
    bool closing;
    uint32_t self;

    /* This node as a member. */
    enum pulse_phase phase;
    uint64_t incarnation;        /* 0 unless PULSE_MEMBER. */
    uint64_t former_incarnation; /* 0 unless PULSE_RESUMING. */

    uint64_t lease_end_ms; /* End of the lease last renewed; 0: none in this life. */
    uint64_t started_ms;   /* When this process began. */
    uint32_t most_ms;      /* The longest lease of this life that this process knows of. */
    struct lapse_meter lapse;
    struct pause_meter pause;
    uint64_t missed_ms;     /* Sum of this machine's pauses, which the clock leaves out, */
    uint64_t noticed_ms;    /* boot time at which the last one was noticed; 0: none, */
    uint64_t allowed_ms;    /* and the part of missed_ms that the lease already allows for. */
    enum cause lapse_cause; /* Why the lease was lost, to be told; or CAUSE_NONE. */
    uint32_t lapse_ms;
    uint64_t seen_ms; /* Sending time of the last renewal whose pulse was applied here. */
    /* `told_position` is the first position that the leader of `told_term` has told and this node
     * has not applied. `told_since_ms` is when it was told; 0 if there is no such position. */
    uint64_t told_position, told_term, told_since_ms;
    uint64_t join_sent_ms;
    uint64_t join_client, join_seq; /* Identify the NODE_UP that was sent then. */
    bool join_under_way; /* A read or a NODE_UP is unanswered; it may outlast the phase. */
    bool stopped;        /* pulse_stop() was called, in any phase. */
    bool crashed; /* handle_monitor_process_crash() was called, and this node has not come up since.
                   */
    uint64_t crashed_ms; /* When that call ended an incarnation of this daemon; 0: it did not. */
    bool monitor_hangs;  /* See check_monitor_process_responds(). */
    uint64_t watched_ms; /* The part of the monitor's silence in which this process ran. */
    unsigned period_ms;  /* Period of `timer`. */
    uint64_t refusal;    /* Digest of the last logged reason why this node could not join. */
    bool life_under_way; /* A COMMAND_NODE_LIFE is under way. */
    uint64_t seq;        /* Number of the last renewal sent, */
    uint64_t renewed_ms; /* and when it was sent. */
    struct {
        uint64_t seq, sent_ms;
    } sent[SENT_MAX]; /* Ring of the last ones. */
    unsigned sent_count;
    uint64_t owing_ms; /* Since when this node owes (lag_tracker.h); 0: it does not. */
    uint64_t position; /* Entries applied at the last renewal. */
    bool has_warned;   /* The log says that this daemon is slow to join. */
    struct direct direct;
    struct {
        uint64_t looked_ms; /* When the last pulse was applied, */
        uint64_t term;      /* and in which term. */
        bool is_found;
    } stall;

    /* Used only as leader. */
    struct rest rest;
    bool is_pulsing; /* A pulse is being proposed. */
    struct renewal gathered[NODES_MAX];
    unsigned gathered_count;
    bool tick_under_way;
    uint64_t looked_ms;    /* When this leader last looked for silent nodes, */
    uint64_t listening_ms; /* and since when without a gap; 0: it does not lead. */

    struct member members[NODES_MAX + 1]; /* In no order. */
    struct grant_reports *grant_reports[NODES_MAX + 1]; /* For each of `members`; owned, or NULL. */
    uint32_t peers_lease_ms; /* The longest lease_ms that any node has sent in peer.hello. */
};

static inline struct cluster *pulse_state(const struct pulse *p)
{
    return replica_cluster(p->config.replica);
}

static inline bool pulse_is_joining(const struct pulse *p)
{
    return p->phase == PULSE_JOINING || p->phase == PULSE_RESUMING;
}

static inline bool pulse_has_passive_witness(const struct pulse *p)
{
    return p->config.has_passive_witness != NULL && p->config.has_passive_witness(p->config.data);
}

static inline uint64_t pulse_generation(const struct pulse *p, uint32_t id)
{
    return p->config.generation_of != NULL ? p->config.generation_of(id, p->config.data) : 0;
}

/* Get the entry of node `id`. A new node takes the place of one that is no longer a member. */
static inline struct member *pulse_member(struct pulse *p, uint32_t id)
{
    struct member *place = NULL;

    for (unsigned i = 0; i <= NODES_MAX; i++)
        if (p->members[i].id == id)
            return &p->members[i];
    for (unsigned i = 0; i <= NODES_MAX && place == NULL; i++)
        if (p->members[i].id == 0 || cluster_node(pulse_state(p), p->members[i].id) == NULL)
            place = &p->members[i];
    if (place != NULL && id != 0)
        *place = (struct member){.id = id};
    return place;
}

/* Get the number (`seq`) of a NODE_UP, when this node's copy has applied `index` and its clock says
 * `boot_ms`.
 *
 * The number rises from join to join, across daemons too: a NODE_UP that a former daemon left under
 * way must not end the life of its successor. Each attempt also has a number of its own, since the
 * lease of a life is counted from the sending of the very attempt that began it. The index alone is
 * not enough, because it does not change between two pulses. An abandoned attempt that is committed
 * after all would be taken for the last attempt. Its lease would then end after the other nodes had
 * stopped waiting for it. */
static inline uint64_t pulse_join_number(uint64_t index, uint64_t boot_ms)
{
    return (index + 1) << 24 | (boot_ms & 0xffffff); /* The clock's part repeats after 4.6 h. */
}

static inline void pulse_propose(struct pulse *p, const struct command *cmd, unsigned timeout_ms,
                                 change_done done)
{
    relay_change(p->config.relay, cmd, timeout_ms, done, p);
}

static inline void pulse_report_trouble(const struct pulse *p, const char *text)
{
    if (p->config.trouble != NULL && !p->closing)
        p->config.trouble(text, p->config.data);
}

static inline uint32_t clamp_ms(uint64_t ms)
{
    return ms > UINT32_MAX ? UINT32_MAX : (uint32_t)ms;
}

/* ------------------------------------------------------------------- pulse.c */

void pulse_on_timer(uv_timer_t *timer);
/* Ask for a renewal: directly, through the log, or both. */
void pulse_renew(struct pulse *p, uint64_t now);
void pulse_adjust_timer(struct pulse *p);
/* Get when renewal `seq` was sent. Returns false if this process did not send it, or sent it too
 * long ago. */
bool pulse_sent_time(const struct pulse *p, uint64_t seq, uint64_t *ret_ms);
/* The renewal that was sent at `sent_ms` was accepted; the leases of its life last `lease_ms`. */
void pulse_extend_lease(struct pulse *p, uint64_t sent_ms, uint32_t lease_ms);

/* -------------------------------------------------------------- pulse_join.c */

/* The only function that writes the phase and the incarnations. `incarnation` is the one to resume
 * or to be a member with; 0 for the other phases. */
void set_membership_phase(struct pulse *p, enum pulse_phase next, uint64_t incarnation);
/* Get the life whose lease this node asks to renew; 0: none. */
uint64_t get_own_or_resumed_incarnation(const struct pulse *p);
/* The same, but 0 while this node lets its lease expire. */
uint64_t get_incarnation_to_renew(const struct pulse *p);
/* Begin the next attempt to join, if one is due. */
void attempt_cluster_join(struct pulse *p);
/* Report that this node has entered PULSE_MEMBER. */
void on_local_node_joined(struct pulse *p, bool resumed);

/* --------------------------------------------------------- pulse_obstacles.c */

void check_monitor_process_responds(struct pulse *p);
void accumulate_vm_pause_time(struct pulse *p);
void measure_renewal_failure_causes(struct pulse *p);
void record_lease_expiry_cause(struct pulse *p);

/* ------------------------------------------------------------------- stall.c */

/* Call it for each pulse that is applied. */
void check_for_stalled_leases(struct pulse *p, const struct command *cmd);

/* ------------------------------------------------------------ length.c */

/* Get how long each lease lasts, in this node's present life or in one that it would begin now. */
uint32_t get_own_lease_ms(const struct pulse *p);
uint32_t
get_next_incarnation_lease_ms(const struct pulse *p); /* See choose_configured_lease_ms(). */
/* Get for how long this node, as leader, must hear nothing of `n` before it declares `n` down. */
uint64_t get_node_down_timeout_ms(const struct pulse *p, const struct node *n);
/* Get the facts with which this node begins a life. */
struct life_facts build_own_incarnation_info(const struct pulse *p, uint32_t lease_ms);
/* Go back to the longer lease once the cluster has a disk witness or a tiebreaker, and tell
 * `life.root` once the cluster can store it. */
void update_life_facts_if_due(struct pulse *p);
/* Log if the file gives another length than the one in force. */
void lease_length_warn_if_changed(const struct pulse *p);
/* get_lease_renewal_interval_ms() gets how often the lease of the present life is renewed.
 * get_lease_safety_margin_ms() gets how long before the end of the lease the monitor ends
 * everything. Each returns the configured value, or less if the lease is too short for it. */
unsigned get_lease_renewal_interval_ms(const struct pulse *p);
unsigned get_lease_safety_margin_ms(const struct pulse *p, uint32_t lease_ms);

/* -------------------------------------------------------------------- lease_told.c */

/* Get the flags (enum renewal_flags) of a renewal that is sent now. */
uint32_t renewal_flags_now(struct pulse *p, uint64_t now);

/* -------------------------------------------------------------------- lead_pulses.c */

/* Take a renewal for the next pulse, unless its node cannot act (lag_tracker.h). If the renewal is
 * late, propose a pulse at once, since its node's lease may be running out.
 *
 * Invariant: if the last accepted renewal of a node is older than a pulse and a half, and a new one
 * has reached the leader, then a pulse with the new renewal is under way, or is proposed as soon as
 * the present pulse is applied. If the leader must first apply a long log, it proposes the pulse at
 * once. So each leader that commits anything after it has heard of a node has renewed that node's
 * lease, no matter how quickly elections follow one another. */
void leader_queue_renewal(struct pulse *p, const struct renewal *r, struct node_progress e);
/* Tell a node that its renewal `r` was accepted: `r` is applied here, and the node has asked to be
 * told. */
void leader_confirm_renewal(const struct pulse *p, const struct renewal *r);
/* Return whether a renewal of `n` waits for the next pulse. If so, `n` is not dead: `n` or this
 * node is slow. */
bool leader_has_queued_renewal(const struct pulse *p, const struct node *n);
/* Propose the regular pulse, with the gathered renewals, unless the log may rest. */
void leader_propose_periodic_renewals(struct pulse *p);
/* Propose a pulse, even if one is under way. */
void leader_propose_renewals_now(struct pulse *p);
/* As voter: note a direct renewal, answered or not. */
void leader_track_udp_renewal(struct pulse *p, const struct renewal *r, struct node_progress e);

/* -------------------------------------------------------------------- lead_leases.c */

/* This node leads from now on. */
void lead_begin(struct pulse *p);
/* Check for silent nodes in the next loop iteration, if this node leads. */
void lead_check_leases_soon(struct pulse *p);
/* Commit the gathered renewals, and declare silent nodes down. */
void lead_tick(struct pulse *p, uint64_t now);

#endif
