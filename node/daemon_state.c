/* The daemon's callbacks for the replicated log and state: commands, snapshots, leadership, and
 * replicas that diverge. */
#include <stdlib.h>

#include "base/error.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "consensus/pending.h"
#include "net/rpc/rpc.h"
#include "node/checks/move_checker.h"
#include "node/checks/standby.h"
#include "node/checks/unmanaged/boot_stops.h"
#include "node/checks/unmanaged/guest_gate.h"
#include "node/daemon_private.h"
#include "node/host/notify.h"
#include "node/network/host_report.h"
#include "node/peers/exit_and_restart_notices.h"
#include "node/peers/paths/paths.h"
#include "node/quorum/membership/rejoin_advice.h"
#include "node/replica/applier.h"
#include "node/replica/digest_vote.h"
#include "node/replica/old_data.h"
#include "node/replica/state_size.h"
#include "node/services/resets/resets.h"

/* ------------------------------------------------------------------ consensus */

static void on_apply(uint64_t position, uint64_t stamp_ms, const uint8_t *command, size_t len,
                     void *request, void *data)
{
    struct daemon *d = data;

    loop_latency_begin_task(&d->loop_latency, "applying commands");
    replica_apply(d->replica, position, stamp_ms, command, len, request);
    record_cluster_bootstrap_id(d->rollback, replica_origin(d->replica));
}

static void on_entry_applied(uint64_t position, void *data)
{
    struct daemon *d = data;

    loop_latency_begin_task(&d->loop_latency, "acting on applied commands");
    replica_applied(d->replica, position);
}

static bool state_is_sealed(void *data)
{
    const struct daemon *d = data;

    return applier_is_sealed(replica_cluster(d->replica));
}

static bool state_is_unsettled(void *data)
{
    const struct daemon *d = data;

    return replica_is_unsettled(d->replica);
}

static void settle_state(void *data)
{
    struct daemon *d = data;

    loop_latency_begin_task(&d->loop_latency, "loading the state of the previous level");
    replica_settle(d->replica);
}

static bool can_propose(const uint8_t *command, size_t len, void *data)
{
    const struct daemon *d = data;

    if (applier_can_propose(replica_cluster(d->replica), command, len))
        return true;
    log_warn("replica", "a command was not proposed, because the previous release cannot read it. "
                        "This is a fault in Holdfast: please report it");
    return false;
}

static const char *check_peer_level(uint32_t id, uint32_t level_max, void *data)
{
    const struct daemon *d = data;

    return old_data_refuse_peer(replica_cluster(d->replica), replica_awaits_raise(d->replica), id,
                                level_max);
}

void daemon_exit_without_rules(const char *message, void *)
{
    log_error("daemon", "%s. The daemon exits; its data is intact", message);
    log_exit(EXIT_CONFIG);
}

static void on_proposal_finished(void *request, uint32_t code, void *)
{
    struct proposal *p = request;

    p->done(p, code);
}

static void on_snapshot(struct bytes *out, void *data)
{
    struct daemon *d = data;

    loop_latency_begin_task(&d->loop_latency, "writing a snapshot");
    replica_snapshot(d->replica, out);
}

static bool state_size_is_below(size_t bytes, void *data)
{
    const struct daemon *d = data;

    return cluster_state_size_is_below(replica_cluster(d->replica), bytes);
}

static void on_snapshot_fork(void *data)
{
    struct daemon *d = data;

    loop_latency_begin_task(&d->loop_latency, "forking for a snapshot");
}

static uint32_t on_restore(const uint8_t *bytes, size_t len, void *data)
{
    struct daemon *d = data;
    uint32_t code = replica_restore(d->replica, bytes, len);

    if (code == ERROR_FILE_NOT_FOUND)
        daemon_exit_without_rules("a snapshot needs sealed rules that are missing", d);
    if (code != ERROR_CLUSTER_INCOMPATIBLE_VERSIONS)
        return code;
    log_error("daemon", "a snapshot needs a newer functional level: upgrade Holdfast on this node. "
                        "The daemon exits; its data is intact");
    log_exit(EXIT_CONFIG);
}

static void *decode_snapshot(const uint8_t *bytes, size_t len)
{
    struct cluster *c;

    return replica_read(bytes, len, &c) == 0 ? c : NULL;
}

static void read_snapshot_back(const uint8_t *bytes, size_t len, struct snapshot_review *ret)
{
    struct state_fault fault;

    ret->is_readable = replica_read_back(bytes, len, &fault);
    snprintf(ret->fault, sizeof ret->fault, "%s", fault.text);
}

static void on_snapshot_doubted(const char *fault, void *data)
{
    struct daemon *d = data;

    replica_report_policy_fault(replica_cluster(d->replica), fault);
}

static void discard_decoded_snapshot(void *read)
{
    cluster_free(read);
}

struct state_to_free {
    uv_work_t work;
    struct cluster *cluster;
};

static void free_state(uv_work_t *work)
{
    cluster_free(((struct state_to_free *)work)->cluster);
}

static void on_state_freed(uv_work_t *work, int)
{
    free(work);
}

/* Replace the cluster state by one from a snapshot. Free the former state in another thread: its
 * many small allocations would hold up the event loop. */
static void install_decoded_snapshot(void *read, void *data)
{
    struct daemon *d = data;
    struct state_to_free *f = xcalloc(1, sizeof *f);

    loop_latency_begin_task(&d->loop_latency, "installing a snapshot");
    f->cluster = replica_replace(d->replica, read);
    if (uv_queue_work(&d->loop, &f->work, free_state, on_state_freed) != 0)
        free(f); /* The former state leaks; this process is exiting. */
}

static uint64_t get_cluster_time_ms(void *data)
{
    const struct daemon *d = data;

    return cluster_now_ms(replica_cluster(d->replica));
}

void daemon_notify_status(const struct daemon *d)
{
    if (d->consensus == NULL || consensus_leader(d->consensus) == 0)
        notify_state("STATUS=no quorum: waiting for a majority of the voters");
    else if (d->state != DAEMON_JOINED)
        notify_state("STATUS=there is a quorum; becoming a member of the cluster");
    else
        notify_state("STATUS=member of the cluster");
}

static void on_leadership(uint32_t leader, uint64_t term, bool is_self, void *data)
{
    struct daemon *d = data;

    if (leader == 0)
        log_info("raft", "term %llu: no leader known", (unsigned long long)term);
    else
        log_info("raft", "term %llu: node %s is leader%s", (unsigned long long)term,
                 replica_label(d->replica, leader).text, is_self ? " (this node)" : "");
    metrics_on_leadership(d->metrics, leader, term);
    /* Raise old data before its recovery, because the first levels renew no fencing tokens. */
    if (is_self && d->recovery.pending && replica_awaits_raise(d->replica))
        old_data_propose_raise(d->consensus);
    if (is_self)
        recovery_on_lead(&d->recovery, d->relay, d->self);
    pulse_on_leadership(d->pulse); /* Renew the lease before API calls are forwarded. */
    relay_on_leadership(d->relay);
    fence_look(d->fence);
    tiebreaker_look_soon(d->tiebreaker);
    daemon_notify_status(d);
}

static void on_fatal(const char *message, void *data) __attribute__((noreturn));
static void on_fatal(const char *message, void *)
{
    log_error("raft", "%s", message);
    log_exit(EXIT_FAILSTOP);
}

static void on_replica_diverged(const char *message, void *data) __attribute__((noreturn));
static void on_replica_diverged(const char *message, void *data)
{
    const struct daemon *d = data;

    char *text = add_advice_for_lost_data(message, d->config);

    log_error("replica", "this node stops permanently, and the data in %s must not be used: %s",
              d->config->data_dir, text);
    data_dir_condemn(d->data_dir, message);
    farewell_tell_trouble(d->config, "its data must not be used", text);
    log_exit(EXIT_UNUSABLE);
}

const struct consensus_callbacks daemon_consensus_callbacks = {
    .apply = on_apply,
    .applied = on_entry_applied,
    .coalesces = state_is_sealed,
    .is_unsettled = state_is_unsettled,
    .settle = settle_state,
    .can_propose = can_propose,
    .finished = on_proposal_finished,
    .snapshot = on_snapshot,
    .is_smaller = state_size_is_below,
    .forking = on_snapshot_fork,
    .restore = on_restore,
    .read = decode_snapshot,
    .replace = install_decoded_snapshot,
    .discard = discard_decoded_snapshot,
    .read_back = read_snapshot_back,
    .doubted = on_snapshot_doubted,
    .reached_ms = get_cluster_time_ms,
    .leadership = on_leadership,
    .refuse_peer = daemon_check_peer_identity,
    .refuse_level = check_peer_level,
    .disk_of = daemon_get_node_data_dir_id,
    .known_by = daemon_record_own_dir_id_at_peer,
    .reached = daemon_on_log_progress,
    .mark = daemon_get_data_dir_generation,
    .refuse_mark = daemon_check_peer_dir_rollback,
    .origin = daemon_get_cluster_origin,
    .key_for = daemon_get_tls_key_for_peer,
    .vouchers = daemon_get_key_endorsements,
    .refuse_key = daemon_check_peer_key,
    .outlived = daemon_on_evicted,
    .address_of = daemon_get_connect_address,
    .fatal = on_fatal,
    .contradicted = on_replica_diverged};

/* -------------------------------------------------------------------- replica */

/* Terminate this process if the cluster's functional level is above this node's. The process may
 * not know the commands that come next in the log. It exits before it applies them, so the data
 * stays good, and a build that knows the level can go on from here. */
static void exit_if_level_unsupported(const struct daemon *d)
{
    uint32_t level = cluster_level(replica_cluster(d->replica));

    if (level <= d->config->functional_level)
        return;
    log_error("daemon",
              "the cluster works at functional level %u, and this node accepts at most %u: %s. The "
              "daemon exits; its data is intact",
              level, d->config->functional_level,
              level <= LEVEL_MAX ? "remove `functional_level` from this node's configuration file"
                                 : "upgrade Holdfast on this node");
    log_exit(EXIT_CONFIG);
}

static void on_command(const struct command *cmd, const struct reply *reply, void *data)
{
    struct daemon *d = data;
    uint32_t code =
        recovery_on_command(&d->recovery, cmd, cluster_epoch(replica_cluster(d->replica)));

    if (cmd->kind == COMMAND_CLUSTER_INIT || cmd->kind == COMMAND_CLUSTER_LEVEL)
        exit_if_level_unsupported(d);
    if (code != 0)
        on_fatal(error_text(code), d);
    keyring_update_from_state(d->keyring, replica_cluster(d->replica));
    lease_handle_applied_command(d->pulse, cmd, reply);
    /* Update metrics after the lease code, which may just have marked the log replay finished. */
    metrics_on_command(d->metrics, replica_cluster(d->replica), replica_is_live(d->replica));
    if (replica_rests(d->replica))
        generation_store_recreate_soon(d->generation_store);
    standby_on_state_change(d->standby, cmd);
    boot_stops_on_state_change(d->boot_stops);
    guest_gate_on_state_change(d->guest_gate);
    move_checker_on_state_change(d->move_checker);
    executor_on_command(d->executor);
    tcp_resets_on_applied_command(d->resets);
    if (d->api != NULL)
        api_on_command(d->api, cmd, reply);
}

/* Rejoin if the cluster state says that this node is leaving, but this daemon is not stopping. This
 * happens if a former daemon was killed during its stop. A leaving node receives no groups, so it
 * begins the new incarnation as soon as nothing runs here. Until then it does what the stop would
 * have done: the drain and the operations that stop resources go on, and then the rest is stopped
 * gracefully. */
static void rejoin_if_leaving(struct daemon *d)
{
    const struct node *n = cluster_node(replica_cluster(d->replica), d->self);

    if (d->stop != NULL || d->incarnation == 0 || d->state == DAEMON_JOINING || n == NULL ||
        !n->leaving || n->incarnation != d->incarnation || d->monitor == NULL ||
        !monitor_is_ready(d->monitor) || executor_serves_a_stop(d->executor))
        return;
    if (!executor_is_idle(d->executor)) {
        if (n->drain != DRAIN_IN_PROGRESS) {
            daemon_abandon_pending_starts(d);
            executor_wind_down(d->executor);
        }
        return;
    }
    log_warn("daemon", "the daemon restarted during this node's shutdown: rejoining the cluster");
    daemon_on_incarnation_lost(d);
}

static void on_applied(void *data)
{
    struct daemon *d = data;

    if (d->state == DAEMON_OPENING)
        return; /* consensus_open() is still running, so no API call waits. */
    if (replica_take_snapshot_wish(d->replica))
        consensus_measure(d->consensus);
    key_announcer_on_applied(d->key_announcer);
    relay_on_applied(d->relay);
    paths_on_state_changed(d->paths);
    schedule_next_state_deadline(d->pulse);
    if (replica_rests(d->replica) && space_doubts_disk(d->space))
        relay_wake(d->relay); /* Force a Raft log write, to test the suspect disk. */
    rejoin_if_leaving(d);
    if (d->state == DAEMON_DOWN)
        daemon_report_blocked_stop(d);
    type_report_on_state_change(d->type_report, lease_get_own_incarnation(d->pulse));
    if (!daemon_is_disk_witness(d))
        interface_report_on_state_change(d->interface_report, lease_get_own_incarnation(d->pulse));
    host_report_on_state_change(d->host_report, lease_get_own_incarnation(d->pulse));
    tracker_on_state_change(d->tracker, lease_get_own_incarnation(d->pulse));
    fence_look(d->fence);
    tiebreaker_look_soon(d->tiebreaker);
    if (d->stop != NULL)
        stop_on_applied(d->stop);
}

static void on_restored(void *data)
{
    struct daemon *d = data;

    exit_if_level_unsupported(d);
    keyring_update_from_state(d->keyring, replica_cluster(d->replica));
    metrics_on_snapshot_restored(d->metrics, replica_cluster(d->replica));
    lease_handle_restored_snapshot(d->pulse);
    tiebreaker_look_soon(d->tiebreaker);
    if (d->paths != NULL)
        paths_on_state_changed(d->paths);
    if (d->api != NULL)
        api_on_restored(d->api);
    standby_on_state_change(d->standby, NULL);
    executor_reconcile_all(d->executor);
}

/* Send the leader the digest of this node's replica. A leader has counted its own digest already. A
 * node that has not joined sends it, too, once it has read the log: a replica that differs may be
 * the very reason why the node cannot join. */
static void send_digest_to_leader(uint64_t position, uint64_t digest, void *data)
{
    const struct daemon *d = data;
    uint32_t leader = d->consensus != NULL ? consensus_leader(d->consensus) : 0;
    struct rpc_conn *conn;
    struct message m;

    if (leader == 0 || leader == d->self ||
        (d->state != DAEMON_JOINED && consensus_is_replaying(d->consensus)) ||
        (conn = peers_get(d->peers, leader)) == NULL)
        return;
    struct sink *s = message_begin_map(&m);
    sink_kv_uint(s, "position", position);
    sink_kv_uint(s, "digest", digest);
    message_notify(conn, "peer.digest", &m);
}

static unsigned list_replica_holders(struct replica_holder ret[NODES_MAX], void *data)
{
    const struct daemon *d = data;
    struct consensus_server server;
    unsigned count = 0;

    if (d->consensus == NULL)
        return 0;
    for (unsigned i = 0; count < NODES_MAX && consensus_server_at(d->consensus, i, &server); i++)
        if (server.role != CONSENSUS_SPARE)
            ret[count++] = (struct replica_holder){server.id, server.role == CONSENSUS_VOTER};
    return count;
}

/* Exit, because this replica differs from the majority's cluster state. The services keep running,
 * and the next daemon process renews the lease if the state on disk is right. */
static void on_replica_outvoted(uint64_t position, const char *message, void *data)
    __attribute__((noreturn));
static void on_replica_outvoted(uint64_t position, const char *message, void *data)
{
    struct daemon *d = data;

    if (!divergence_retry_record(&d->divergence_retry, position))
        on_replica_diverged(message, data);
    log_error("replica",
              "%s: the daemon restarts to reload the state from disk. If the replica still "
              "differs, this node stops permanently",
              message);
    log_exit(EXIT_FAILSTOP);
}

static void on_digest_confirmed(uint64_t position, void *data)
{
    struct daemon *d = data;

    divergence_retry_clear(&d->divergence_retry, position);
}

static void on_group_back_online(enum story_kind kind, uint64_t away_ms, void *data)
{
    const struct daemon *d = data;

    metrics_on_group_back_online(d->metrics, kind, away_ms);
}

struct replica_listener daemon_make_replica_listener(struct daemon *d)
{
    return (struct replica_listener){.command = on_command,
                                     .applied = on_applied,
                                     .restored = on_restored,
                                     .diverged = on_replica_diverged,
                                     .lacks_rules = daemon_exit_without_rules,
                                     .digested = send_digest_to_leader,
                                     .holders = list_replica_holders,
                                     .outvoted = on_replica_outvoted,
                                     .confirmed = on_digest_confirmed,
                                     .returned = on_group_back_online,
                                     .data = d};
}
