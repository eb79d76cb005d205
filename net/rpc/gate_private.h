/* The internals of net/rpc/gate.h:
 *
 *   gate.c        shares, and which connection belongs to which; capacity
 *   gate_schedule.c   who is served when
 *   gate_limits.c requests, buffers and times */
#ifndef HOLDFAST_NET_RPC_GATE_PRIVATE_H
#define HOLDFAST_NET_RPC_GATE_PRIVATE_H

#include "base/memory.h"
#include "net/rpc/rpc_private.h"

#define uthash_malloc(size) xmalloc(size)
#include <uthash.h>
#include <utlist.h>

#include "net/loop_timer.h"

enum { PEER_HOSTS_MAX = 128, HOST_BYTES_MAX = 64 };

/* The queues of a gate, in the order in which each loop iteration serves them. */
enum lane_kind {
    LANE_EXPECTED, /* Unauthorized clients that claim to be peers, from the hosts of peers. */
    LANE_CLIENTS,
    LANE_UNAUTHORIZED,
    LANE_COUNT,
};

struct lane {
    struct rpc_share *shares; /* By name; the oldest first. */
    struct rpc_share *ready;  /* Shares that have a connection to serve. */
    unsigned conn_count;
    size_t held_bytes;
    int64_t credit_ns; /* Time that unauthorized clients may still use. */
};

/* A share lives while it has connections or requests, or is being served. */
struct rpc_share {
    char *name;
    struct rpc_gate *gate;
    struct lane *lane;
    struct rpc_request *orphans; /* Unanswered requests of connections that have closed. */
    struct rpc_conn *conns;      /* The oldest first. */
    struct rpc_conn *ready;
    unsigned conn_count, ready_count, kept_count, requests;
    size_t request_bytes, held_bytes;
    bool has_parked;               /* A connection may wait for `request_bytes` to fall. */
    int64_t debt_ns;               /* Time used beyond the share's portions so far. */
    struct rpc_share *prev, *next; /* In `lane->ready`. */
    UT_hash_handle hh;
};

struct rpc_gate {
    struct rpc_gate_config config;
    struct lane lanes[LANE_COUNT];
    uv_idle_t idle; /* Idle and check run only while a connection can be served. */
    uv_check_t check;
    /* Runs while unauthorized clients wait for credit, or a busy share is throttled. */
    uv_timer_t pause;
    struct loop_timer sweep; /* Runs while there are connections, and once more. */
    unsigned handles_open;
    bool closing;

    struct rpc_share *serving;
    uint64_t slice_end_ns; /* When the connection that is being served must give way. */
    uint64_t credited_ns;  /* When unauthorized clients last got credit. */
    const struct rpc_share *last_client; /* Only compared: it may have been freed. */
    uint64_t contended_until_ns;
    const struct rpc_share *modest; /* The last modest share that was served. Only compared. */
    uint64_t modest_until_ns;

    size_t peak_bytes; /* The most that connections have held since relieved() was last called. */
    unsigned ended;    /* Connections that have closed since then, */
    unsigned ended_lately;                           /* and since the last sweep. */
    char peer_hosts[PEER_HOSTS_MAX][HOST_BYTES_MAX]; /* A ring. */
    unsigned peer_host_next;
};

static inline bool share_is_of_clients(const struct rpc_share *s)
{
    return s->lane == &s->gate->lanes[LANE_CLIENTS];
}

/* ------------------------------------------------------------- gate.c */

unsigned gate_conn_count(const struct rpc_gate *g);
/* Free `s` if it has no connections or requests, and is not being served. */
void share_free_if_unused(struct rpc_share *s);
/* Sort an unauthorized connection by its first bytes: does it claim to be a peer? */
void gate_classify_first_bytes(struct rpc_conn *c);

/* -------------------------------------------------------- gate_schedule.c */

void gate_schedule_init(struct rpc_gate *g);
/* Take `c` out of its share's queue. */
void gate_unqueue(struct rpc_conn *c);

/* ------------------------------------------------------ gate_limits.c */

void gate_sweep_start(struct rpc_gate *g);
/* Close `c` if one of its timeouts has expired. */
void gate_check_timeouts(struct rpc_conn *c);
/* Return whether more output must wait until the peer has read. */
bool gate_is_backed_up(const struct rpc_conn *c);
/* Resume reading large requests of `s`, if the share is below its limit again. */
void share_resume_reading(struct rpc_share *s);

#endif
