/* The daemon: makes all parts and connects them. Loop thread. */
#ifndef HOLDFAST_NODE_DAEMON_H
#define HOLDFAST_NODE_DAEMON_H

#include <stdint.h>
#include <uv.h>

#include "consensus/consensus.h"
#include "node/calls/server/api.h"
#include "node/dir_keeper.h"
#include "node/host/aio_limit.h"
#include "node/host/config/config.h"
#include "node/host/data_dir.h"
#include "node/host/divergence_retry.h"
#include "node/host/identity/keyring.h"
#include "node/host/identity/own_id.h"
#include "node/host/loop_latency.h"
#include "node/network/interface_report.h"
#include "node/peers/bootstrap_keys.h"
#include "node/peers/peers.h"
#include "node/peers/relay/relay.h"
#include "node/peers/self_report.h"
#include "node/peers/space.h"
#include "node/quorum/fencing/fence.h"
#include "node/quorum/lease/pulse.h"
#include "node/quorum/membership/key_announcer.h"
#include "node/quorum/membership/members.h"
#include "node/quorum/membership/recovery.h"
#include "node/quorum/membership/rollback.h"
#include "node/quorum/witness/pair/tiebreaker.h"
#include "node/replica/metrics.h"
#include "node/replica/replica.h"
#include "node/services/executor/executor.h"
#include "node/services/executor/service_logs.h"
#include "node/services/tracking/tracker.h"
#include "node/services/type_report.h"
#include "resources/monitor/link/monitor.h"

/* Exit status of the process. The supervisor uses it to decide whether to start the daemon
 * again. */
enum {
    EXIT_ORDERLY = 0,
    EXIT_FAILSTOP = 70,  /* Going on was unsafe: start again. */
    EXIT_UNUSABLE = 71,  /* The data must not be used: a person must act. */
    EXIT_RECOVER = 72,   /* Start again: the cluster is to be recovered (recovery.h). */
    EXIT_TEMPORARY = 75, /* Could not start (disk full, port in use): try again. */
    EXIT_CONFIG = 78,    /* The configuration is wrong. */
};

/* daemon_enter() has the legal moves. A stop has its own steps, and runs beside these states. */
enum daemon_state {
    DAEMON_OPENING,          /* Until consensus_open() has returned. */
    DAEMON_AWAITING_MONITOR, /* The monitor knows whether there is an incarnation to resume. */
    DAEMON_JOINING,          /* pulse_join() was called, and has not led to joined(). */
    DAEMON_JOINED,
    DAEMON_DOWN, /* The incarnation is over. The node joins again when nothing runs here. */
};

struct stop;

struct daemon {
    uv_loop_t loop;
    const struct config *config;
    uint32_t self;
    struct data_dir *data_dir;
    struct dir_keeper *dir_keeper;
    struct keyring *keyring;
    struct key_announcer *key_announcer;
    struct replica *replica;
    struct relay *relay;
    struct peers *peers;
    struct address_book *address_book;
    struct paths *paths;
    struct generation_store *generation_store;
    struct rollback *rollback;
    struct pulse *pulse;
    struct members *members;
    struct witness_host *witness_host;
    struct tiebreaker *tiebreaker;
    struct metrics *metrics;
    struct space *space;
    struct log_keeper *log_keeper;
    struct credential credential;
    struct bootstrap_keys *bootstrap_keys;
    struct joined joined;
    struct {
        uint32_t id;
        char disk[DISK_BYTES_MAX];
    } known_by[NODES_MAX];   /* Callers that named this node's data folder, at id % NODES_MAX. */
    struct node_label label; /* Last result of daemon_get_node_label(). */
    struct recovery recovery;
    struct divergence_retry divergence_retry;
    struct loop_latency loop_latency;
    struct aio_limit aio_limit;
    struct executor *executor;
    struct recorder *recorder;
    struct fence *fence;
    struct self_report *self_report;
    struct resets *resets;
    struct hangs *hangs;
    struct check_record *check_record;
    struct standby *standby;
    struct start_check *start_check;
    struct boot_stops *boot_stops;
    struct guest_gate *guest_gate;
    struct guest_tasks *guest_tasks;
    struct move_checker *move_checker;
    struct tracker *tracker;
    struct type_report *type_report;
    struct interface_report *interface_report;
    struct host_report *host_report;
    struct consensus *consensus;
    struct api *api;
    struct monitor *monitor;
    struct stop *stop; /* Orderly stop under way, or NULL. */
    enum daemon_state state;
    uint64_t expiry_reported_ms; /* When the monitor last reported an expired lease; 0: never. */
    bool stranded;               /* The monitor died, and what it ran may go on until a reset. */
    /* The lease is for this incarnation. After a restart it may be set before the join. */
    uint64_t incarnation;
    uint64_t lease_asked_ms, lease_deadline_ms;
    uint64_t monitor_ready_ms;
    bool released; /* This incarnation has ended, and the monitor has forgotten it. */
    uv_signal_t sigterm, sigint, sighup;
    struct sigaction before_sighup;
    uv_timer_t monitor_retry;
    uv_timer_t recover_exit; /* Ends the process for a recovery, after time to send the answer. */
    int exit_status;
};

static inline bool daemon_is_disk_witness(const struct daemon *d)
{
    return d->config->witness_host != 0;
}

/* Note in the data folder which starts this daemon's stop breaks off. If this daemon is killed
 * before the state knows that they were broken off, its successor must not begin those lives
 * again. */
void daemon_abandon_pending_starts(struct daemon *d);
/* Stop this node in order, because node `id` is stopping and the remaining nodes are no majority.
 * Node `id` goes on voting until nothing runs on this node any more: see stop.c. */
void daemon_stop_before_quorum_loss(uint32_t id, void *data);

/* Run until told to stop. Returns an exit status. */
int daemon_run(struct config *config);
/* The two halves of daemon_run(), for callers that run the loop themselves. daemon_start() opens
 * everything, or ends the process. If the node joins a cluster, its new id is written to `config`.
 * daemon_finish() frees everything once the loop has nothing left. */
void daemon_start(struct daemon *d, struct config *config);
void daemon_finish(struct daemon *d);

/* Stop this node in order (stop.c). */
struct stop *stop_begin(struct daemon *d);
/* Stop in order because the cluster is losing its majority. The process then ends, and its
 * supervisor starts it again, to wait for a majority. */
struct stop *stop_begin_for_majority(struct daemon *d);
/* Another node has said that it runs nothing that needs a lease. */
void stop_on_node_wound_down(struct stop *s, uint32_t node);
void stop_on_applied(struct stop *s);
/* A resource that runs here has changed. */
void stop_on_progress(struct stop *s);
void stop_free(struct stop *s);
/* The last step of a stop: close everything, so that the loop ends. */
void daemon_close(struct daemon *d);

#endif
