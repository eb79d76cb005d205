/* Shared by node/peers/relay/relay.c, node/peers/relay/relay_changes.c and
 * node/peers/relay/relay_reads.c only. */
#ifndef HOLDFAST_NODE_PEERS_RELAY_PRIVATE_H
#define HOLDFAST_NODE_PEERS_RELAY_PRIVATE_H

#include "base/os/vm_pause.h"
#include "net/loop_timer.h"
#include "node/peers/relay/relay.h"
#include "node/replica/replica.h"

struct change;
struct read;
struct barrier;

struct read_list {
    struct read *first, **tail;
};

struct relay {
    uv_loop_t *loop;
    uint32_t self;
    struct consensus *consensus;
    struct peers *peers;
    struct space *space;           /* NULL: no call is refused for lack of space. */
    const struct replica *replica; /* NULL: calls get no deadline (until_ms). */
    uint64_t told_now_ms;          /* Highest cluster time seen in a leader's reply. */
    struct pause_meter pause;
    uint64_t missed_ms; /* Sum of this machine's pauses, which clock_boot_ms() leaves out. */
    bool closing;
    struct loop_timer retry;    /* Runs while something waits to be sent. */
    struct change *changes;     /* All that are not done, oldest first. */
    unsigned forwards;          /* Changes that the leader has not answered yet. */
    bool holds_changes;         /* Some wait until there are fewer forwards. */
    struct read_list waiting;   /* For the next barrier. */
    struct read_list in_flight; /* For the barrier under way. */
    struct read_list catching;  /* Position known, but not reached by this copy yet. */
    bool has_caught_up;
    bool waking; /* The read of relay_wake() is under way. */
    bool barrier_running;
    uint32_t barrier_leader; /* Node that the barrier was asked of; may be this one. */
    unsigned barrier_number; /* Only the latest barrier counts: ignore answers to others. */
};

enum { RELAY_RETRY_MS = 20 };

void relay_schedule_retry(struct relay *relay);
/* Clock for the age of calls: clock_boot_ms() plus this machine's pauses, during which the other
 * nodes go on counting. */
uint64_t relay_clock_ms(struct relay *relay);

/* Get the highest value of cluster_call_ms() that the log is known to have reached. */
uint64_t relay_get_known_cluster_time(const struct relay *relay);

static inline bool relay_rests(const struct relay *relay)
{
    return relay->replica != NULL && replica_rests(relay->replica);
}

/* As consensus_barrier(), but without an entry if that is possible (quiet_barrier.c). `barrier` may
 * be finished from inside. */
void read_barrier_without_log_write(struct relay *relay, struct proposal *barrier);

/* Changes (relay_changes.c). */
void changes_send_waiting(struct relay *relay);
/* Another node leads now: send again what was sent to the previous leader. */
void changes_recall(struct relay *relay, uint32_t leader);
void changes_expire(struct relay *relay, uint64_t now_ms);
void changes_abort(struct relay *relay, uint32_t code);

/* Reads (relay_reads.c). */
void reads_start_barrier(struct relay *relay);
/* Another node leads now: see changes_recall(). */
void reads_recall(struct relay *relay, uint32_t leader);
void reads_expire(struct relay *relay, uint64_t now_ms);
void reads_abort(struct relay *relay, uint32_t code);
void reads_caught_up(struct relay *relay);
bool reads_waiting(const struct relay *relay);

#endif
