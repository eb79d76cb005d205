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

/* The classes of connections, in the order in which each loop iteration serves them. */
enum lane_kind {
    LANE_EXPECTED, /* Unauthorized connections that claim to be nodes, from known node hosts. */
    LANE_CLIENTS,
    LANE_UNAUTHORIZED,
    LANE_COUNT,
};

struct lane {
    struct rpc_share *shares; /* Hash table of the clients' quotas by name, oldest first. */
    struct rpc_share *ready;  /* Quotas of the clients that have a connection ready to be served. */
    unsigned conn_count;
    size_t held_bytes;
    int64_t credit_ns; /* CPU time that unauthorized clients may still use. */
};

/* The quota shared by one identity's connections. Freed when it is unused and not being served. */
struct rpc_share {
    char *name;
    struct rpc_gate *gate;
    struct lane *lane;
    struct rpc_request *orphans; /* Unanswered requests of connections that have closed. */
    struct rpc_conn *conns;      /* The client's connections, oldest first. */
    struct rpc_conn *ready;
    unsigned conn_count, ready_count, kept_count, requests;
    size_t request_bytes, held_bytes;
    bool has_parked;               /* A connection may be paused until `request_bytes` falls. */
    int64_t debt_ns;               /* CPU time that the client has used beyond its time slices. */
    struct rpc_share *prev, *next; /* Links in the list `lane->ready`. */
    UT_hash_handle hh;
};

struct rpc_gate {
    struct rpc_gate_config config;
    struct lane lanes[LANE_COUNT];
    uv_idle_t idle; /* `idle` and `check` run the scheduler while a connection has work. */
    uv_check_t check;
    /* Delays serving while only clients that have used up their CPU quota are ready. */
    uv_timer_t pause;
    struct loop_timer sweep; /* Checks timeouts; stops one tick after the last connection. */
    unsigned handles_open;
    bool closing;

    struct rpc_share *serving;
    uint64_t slice_end_ns; /* End of the current connection's time slice. */
    uint64_t credited_ns;  /* When the CPU credit of unauthorized clients was last raised. */
    const struct rpc_share *last_client; /* The client served last. May be freed: only compare. */
    uint64_t contended_until_ns;
    const struct rpc_share *modest; /* The last low-load client served. Never dereferenced. */
    uint64_t modest_until_ns;

    size_t peak_bytes; /* Peak memory of all connections since relieved() was last called. */
    unsigned ended;    /* Closed connections; at RELIEF_ENDED, memory goes back to the kernel. */
    unsigned ended_lately; /* Connections closed since the last timeout check. */
    char peer_hosts[PEER_HOSTS_MAX][HOST_BYTES_MAX]; /* Ring buffer of known node hosts. */
    unsigned peer_host_next;
};

static inline bool quota_is_for_authorized_client(const struct rpc_share *s)
{
    return s->lane == &s->gate->lanes[LANE_CLIENTS];
}

/* ------------------------------------------------------------- gate.c */

unsigned count_limited_connections(const struct rpc_gate *g);
/* Free `s` if it has no connections or requests, and is not being served. */
void client_quota_free_if_unused(struct rpc_share *s);
/* Move an unauthorized connection to the quota of nodes or of clients, by its first bytes. */
void classify_connection_by_first_bytes(struct rpc_conn *c);

/* -------------------------------------------------------- gate_schedule.c */

void gate_schedule_init(struct rpc_gate *g);
void dequeue_ready_connection(struct rpc_conn *c);

/* ------------------------------------------------------ gate_limits.c */

void start_connection_timeout_timer(struct rpc_gate *g);
void drop_connection_if_timed_out(struct rpc_conn *c);
/* Return whether `c` gets no more replies until its client has read the pending output. */
bool connection_output_is_blocked(const struct rpc_conn *c);
/* Resume reading large requests on the connections of `s`, if they are below their quota again. */
void client_quota_resume_reading(struct rpc_share *s);

#endif
