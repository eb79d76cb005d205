#include "node/daemon.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/error.h"
#include "base/invariant.h"
#include "base/log/log.h"
#include "base/memory.h"
#include "base/os/stop_marker.h"
#include "node/calls/calls.h"
#include "node/checks/files/recorder.h"
#include "node/checks/guest_tasks.h"
#include "node/checks/move_checker.h"
#include "node/checks/standby.h"
#include "node/checks/unmanaged/boot_stops.h"
#include "node/checks/unmanaged/guest_gate.h"
#include "node/checks/unmanaged/start_check.h"
#include "node/daemon_private.h"
#include "node/daemon_sighup.h"
#include "node/host/identity/advertise_address.h"
#include "node/host/identity/credential.h"
#include "node/host/identity/peer_ids.h"
#include "node/host/loop_priority.h"
#include "node/host/machine_id.h"
#include "node/host/notify.h"
#include "node/host/peers_file.h"
#include "node/network/host_report.h"
#include "node/peers/exit_and_restart_notices.h"
#include "node/peers/paths/paths.h"
#include "node/quorum/membership/disk_witness.h"
#include "node/quorum/membership/rejoin_advice.h"
#include "node/quorum/witness/disk/host.h"
#include "node/replica/old_data.h"
#include "node/replica/sealed.h"
#include "node/services/executor/hangs.h"
#include "node/services/resets/resets.h"

#define TO(state) (1U << DAEMON_##state)
static const unsigned next_states[] = {
    [DAEMON_OPENING] = TO(AWAITING_MONITOR),
    [DAEMON_AWAITING_MONITOR] = TO(JOINING) | TO(DOWN), /* DOWN: a disk witness has no monitor. */
    [DAEMON_JOINING] = TO(JOINED) | TO(DOWN),
    [DAEMON_JOINED] = TO(DOWN) | TO(JOINING), /* JOINING: an evicted node gets a new monitor. */
    [DAEMON_DOWN] = TO(JOINING) | TO(DOWN),   /* DOWN: it gave up before it was declared down. */
};
#undef TO

void daemon_enter(struct daemon *d, enum daemon_state next)
{
    INVARIANT((next_states[d->state] & (1U << next)) != 0);
    d->state = next;
}

/* -------------------------------------------------------------------- opening */

/* Load the names of nodes from the peers file, or else from the configuration. Log lines use these
 * names until the state is loaded. */
static void recall_names(const struct daemon *d)
{
    struct peers_file_entry *members = xcalloc(NODES_MAX, sizeof *members);
    unsigned count = peers_file_read(d->config->data_dir, members);

    for (unsigned i = 0; i < count; i++)
        replica_recall_name(d->replica, members[i].id, members[i].name);
    for (unsigned i = 0; i < d->config->peer_count; i++)
        if (d->config->peers[i].id != 0)
            replica_recall_name(d->replica, d->config->peers[i].id, d->config->peers[i].name);
    free(members);
}

static void open_founding(struct daemon *d)
{
    struct bootstrap_keys_config config = {.loop = &d->loop,
                                           .config = d->config,
                                           .credential = &d->credential,
                                           .keyring = d->keyring,
                                           .peers = d->peers,
                                           .self = d->self,
                                           .founders = d->joined.founders,
                                           .expelled = daemon_on_evicted,
                                           .data = d};

    d->bootstrap_keys = bootstrap_keys_open(&config);
}

static void open_core(struct daemon *d)
{
    const struct config_timing *t = &d->config->timing;
    struct replica_listener listener = daemon_make_replica_listener(d);
    struct peers_config peers = {.loop = &d->loop,
                                 .keyring = d->keyring,
                                 .cluster = d->config->cluster_given,
                                 .disk = data_dir_disk(d->data_dir),
                                 .address = config_self(d->config)->address,
                                 .id = d->self,
                                 .level_max = d->config->functional_level,
                                 .epoch = d->recovery.epoch,
                                 .founders = d->joined.founders,
                                 .lease_ms = t->lease_ms,
                                 .election_ms = t->election_ms,
                                 .connect_timeout_ms = t->election_ms,
                                 .user_timeout_ms = 2 * t->election_ms,
                                 .data = d};
    struct pulse_config pulse = {.loop = &d->loop,
                                 .config = d->config,
                                 .disk = data_dir_disk(d->data_dir),
                                 .keyring = d->keyring,
                                 .data = d};
    struct rollback_config marks = {.loop = &d->loop,
                                    .store = d->generation_store,
                                    .self = d->self,
                                    .disk = data_dir_disk(d->data_dir),
                                    .address = config_self(d->config)->address,
                                    .election_ms = t->election_ms,
                                    .salvaged = d->recovery.salvaged,
                                    .recovers = d->recovery.pending,
                                    .moves = daemon_is_disk_witness(d),
                                    .data = d};
    if (daemon_is_disk_witness(d))
        pulse.place = make_disk_witness_machine_ids(d->config->witness_host);
    else
        machine_id_read(d->config->data_dir, &pulse.place);

    daemon_set_peers_callbacks(&peers);
    daemon_set_rollback_callbacks(&marks);
    daemon_set_lease_callbacks(&pulse);

    d->replica = replica_new(d->config->node, d->self, &listener);
    recall_names(d);
    d->relay = relay_open(&d->loop, d->self);
    relay_set_replica(d->relay, d->replica);
    d->peers = peers_open(&peers);
    open_founding(d);
    marks.peers = d->peers;
    d->rollback = rollback_open(&marks);
    d->executor = executor_new(&d->loop, d->replica, d->relay, d->self);
    d->recorder = recorder_open(&d->loop, d->executor, d->config->monitor, d->config->data_dir);
    d->members = members_open(&d->loop, d->config, d->replica, d->relay);
    d->key_announcer = key_announcer_open(&d->loop, d->keyring, d->replica, d->relay);
    d->space = space_open(&d->loop, d->config, d->replica);
    d->log_keeper = log_keeper_open(&d->loop, d->config, d->replica, d->relay);
    pulse.replica = d->replica;
    pulse.relay = d->relay;
    pulse.metrics = d->metrics;
    d->pulse = pulse_open(&pulse);
    d->self_report = self_report_open(&d->loop, d->replica, d->peers, d->self);
    members_set_reports(d->members, d->self_report);
    d->guest_gate = guest_gate_open(&d->loop, d->config, d->replica, d->self);
    d->check_record = check_record_new(d->self);
    struct standby_config checks = {.loop = &d->loop,
                                    .file = d->config,
                                    .replica = d->replica,
                                    .relay = d->relay,
                                    .peers = d->peers,
                                    .self = d->self,
                                    .record = d->check_record,
                                    .executor = d->executor,
                                    .recorder = d->recorder};
    d->guest_tasks = checks.guest_tasks = guest_tasks_open(&checks);
    d->standby = standby_open(&checks);
    d->start_check = start_check_open(&checks, d->standby, d->executor);
    d->boot_stops = boot_stops_open(&checks);
    d->move_checker = move_checker_open(&checks);
    d->tracker = tracker_open(
        &(struct tracker_config){&d->loop, d->config->monitor, d->replica, d->relay, d->self});
    d->resets = resets_open(&(struct resets_config){&d->loop, d->config->data_dir, d->replica,
                                                    d->peers, d->executor, d->self});
    d->hangs = hangs_open(&d->loop, d->executor);
    d->type_report = type_report_open(&d->loop, d->replica, d->relay, d->self);
    d->interface_report = interface_report_open(&d->loop, d->replica, d->relay, d->self,
                                                daemon_get_local_address(d, (char[300]){0}));
    d->host_report = host_report_open(
        &(struct host_report_config){&d->loop, d->replica, d->relay,
                                     interface_report_get_adapters(d->interface_report), d->self});
    d->fence = fence_open(&d->loop, d->replica, d->relay, d->pulse, d->members, d->self,
                          d->config->fence_test_s);
    d->witness_host = witness_host_open(&(struct witness_host_config){
        &d->loop, d->config, d->replica, d->self_report, d->pulse, d->self,
        interface_report_get_neighbours(d->interface_report)});
}

static uint32_t open_tiebreaker(struct daemon *d, char **ret_why)
{
    const struct tiebreaker_config config = {
        .loop = &d->loop,
        .file = d->config,
        .raft_dir = data_dir_raft_dir(d->data_dir),
        .replica = d->replica,
        .relay = d->relay,
        .peers = d->peers,
        .pulse = d->pulse,
        .fence = d->fence,
        .neighbours = interface_report_get_neighbours(d->interface_report),
        .self = d->self,
        .was_copied = generation_file_was_copied(d->generation_store)};

    return tiebreaker_open(&config, &d->tiebreaker, ret_why);
}

static uint32_t open_consensus(struct daemon *d, char **ret_why)
{
    struct consensus_server servers[CONFIG_PEERS_MAX];
    const struct config *c = d->config;

    unsigned count = 0;
    for (unsigned i = 0; i < c->peer_count; i++)
        if (c->peers[i].id != 0) /* A peer without an id is not one of the first servers. */
            servers[count++] =
                (struct consensus_server){c->peers[i].id, c->peers[i].address, c->peers[i].role};
    struct consensus_config config = {.dir = data_dir_raft_dir(d->data_dir),
                                      .cluster = c->cluster_given,
                                      .id = d->self,
                                      .address = config_self(c)->address,
                                      .disk = data_dir_disk(d->data_dir),
                                      .epoch = d->recovery.epoch,
                                      .founders = d->joined.founders,
                                      .alone = d->recovery.pending,
                                      .held = true, /* Until rollback.h releases it. */
                                      .servers = servers,
                                      .server_count =
                                          c->join == NULL && d->joined.count == 0 ? count : 0,
                                      .level_max = LEVEL_MAX,
                                      .setback_ms = CLOCK_SETBACK_MS,
                                      .election_ms = c->timing.election_ms,
                                      .heartbeat_ms = c->timing.heartbeat_ms};
    uint32_t code =
        consensus_open(&d->loop, &config, &daemon_consensus_callbacks, d, &d->consensus, ret_why);
    daemon_enter(d, DAEMON_AWAITING_MONITOR);
    return code;
}

static void on_recover_exit(uv_timer_t *)
{
    log_exit(EXIT_RECOVER);
}

/* cluster.recover: write the recovery down and end this process; the next one begins the new epoch.
 * So this process must not change anything more. As after a crash, the monitor keeps the services
 * until the lease ends. */
static uint32_t on_recover(uint32_t epoch, uint32_t lease_ms, void *data)
{
    enum { ANSWER_MS = 100 };
    struct daemon *d = data;
    uint32_t told_ms = get_longest_node_lease_ms(d->pulse);
    uint32_t code = recovery_confirm(d->config->data_dir, epoch, consensus_highest_id(d->consensus),
                                     told_ms > lease_ms ? told_ms : lease_ms);

    if (code != 0)
        return code;
    log_warn("daemon", "forced quorum recovery requested: restarting as epoch %u", epoch);
    pulse_stop(d->pulse);
    uv_timer_start(&d->recover_exit, on_recover_exit, ANSWER_MS, 0);
    return 0;
}

static uint32_t open_api(struct daemon *d, char **ret_why)
{
    struct api_config config = {
        .loop = &d->loop,
        .socket = d->config->socket,
        .listen = &d->config->listen,
        .reached = &d->config->reached,
        .has_other_addresses = address_book_next_node_id(d->address_book, d->self - 1) == d->self,
        .cluster = d->config->cluster_given,
        .disk = data_dir_disk(d->data_dir),
        .raft_dir = data_dir_raft_dir(d->data_dir),
        .self = d->self,
        .epoch = d->recovery.epoch,
        .founders = d->joined.founders,
        .lease_ms = d->config->timing.lease_ms,
        .file = d->config,
        .gap = &d->loop_latency,
        .metrics = d->metrics,
        .aio_room = &d->aio_limit,
        .keyring = d->keyring,
        .replica = d->replica,
        .credential = &d->credential,
        .founding = d->bootstrap_keys,
        .peers = d->peers,
        .marks = d->rollback,
        .witness_host = d->witness_host,
        .tiebreaker = d->tiebreaker,
        .witness = config_self(d->config)->witness,
        .relay = d->relay,
        .pulse = d->pulse,
        .executor = d->executor,
        .fence = d->fence,
        .exposure = d->self_report,
        .standby = d->standby,
        .guest_tasks = d->guest_tasks,
        .resets = d->resets,
        .catalog = d->type_report,
        .calls = &node_calls,
        .refuse_peer = daemon_check_peer_identity,
        .recover = on_recover,
        .learn = daemon_learn_address,
        .majority_ends = daemon_stop_before_quorum_loss,
        .data = d};

    return api_open(&config, &d->api, ret_why);
}

static void open_monitor(struct daemon *d);

static void on_monitor_retry(uv_timer_t *timer)
{
    open_monitor(timer->data);
}

static void open_monitor(struct daemon *d)
{
    struct monitor_config config = {
        .dir = d->config->data_dir,
        .program = d->config->monitor,
        .node_name = d->config->node,
        .self_fence = d->config->self_fence != NULL ? d->config->self_fence : "auto",
        .watchdog = d->config->watchdog,
        .log_format = d->config->log_format};
    uint32_t code = monitor_open(&d->loop, &config, &daemon_monitor_callbacks, d, &d->monitor);

    if (code != 0) {
        log_error("monitor", "cannot start the monitor: %s", error_text(code));
        uv_timer_start(&d->monitor_retry, on_monitor_retry, 1000, 0);
    }
}

static void on_signal(uv_signal_t *handle, int signum)
{
    struct daemon *d = handle->data;

    if (d->exit_status == EXIT_TEMPORARY)
        d->exit_status = EXIT_ORDERLY; /* SIGTERM overrides the planned restart. */
    if (d->stop != NULL)
        return;
    log_info("daemon", "%s: stopping gracefully", signum == SIGTERM ? "SIGTERM" : "SIGINT");
    notify_state("STOPPING=1");
    d->stop = stop_begin(d);
}

static void open_signals(struct daemon *d)
{
    uv_signal_init(&d->loop, &d->sigterm);
    uv_signal_init(&d->loop, &d->sigint);
    d->sigterm.data = d;
    d->sigint.data = d;
    uv_signal_start(&d->sigterm, on_signal, SIGTERM);
    uv_signal_start(&d->sigint, on_signal, SIGINT);
    sighup_handler_install(d);
}

/* --------------------------------------------------------------------- closing */

static void on_consensus_closed(void *data)
{
    struct daemon *d = data;

    d->consensus = NULL;
}

void daemon_close(struct daemon *d)
{
    const struct node *self = cluster_node(replica_cluster(d->replica), d->self);

    if (d->exit_status == EXIT_ORDERLY)
        stop_marker_set(d->config->socket,
                        self != NULL && self->paused ? STOP_MARKER_PAUSED : STOP_MARKER_STOPPED);
    keyring_set_change_callback(d->keyring, NULL, NULL);
    loop_latency_close(&d->loop_latency);
    aio_limit_close(&d->aio_limit);
    tiebreaker_close(d->tiebreaker);
    fence_close(d->fence); /* Before api_close(): fence_close() answers pending requests. */
    witness_host_close(d->witness_host);
    paths_close(d->paths);
    api_close(d->api);
    boot_stops_close(d->boot_stops);
    move_checker_close(d->move_checker);
    start_check_close(d->start_check);
    standby_close(d->standby);
    guest_gate_close(d->guest_gate);
    guest_tasks_close(d->guest_tasks);
    tracker_close(d->tracker);
    resets_close(d->resets);
    hangs_close(d->hangs);
    type_report_close(d->type_report);
    host_report_close(d->host_report);
    interface_report_close(d->interface_report);
    pulse_close(d->pulse);
    members_close(d->members);
    key_announcer_close(d->key_announcer);
    space_close(d->space);
    log_keeper_close(d->log_keeper);
    dir_keeper_close(d->dir_keeper);
    executor_close(d->executor);
    recorder_close(d->recorder);
    relay_close(d->relay);
    self_report_close(d->self_report);
    rollback_close(d->rollback);
    bootstrap_keys_close(d->bootstrap_keys);
    peers_close(d->peers);
    if (d->monitor != NULL)
        monitor_close(d->monitor);
    uv_close((uv_handle_t *)&d->monitor_retry, NULL);
    uv_close((uv_handle_t *)&d->recover_exit, NULL);
    uv_close((uv_handle_t *)&d->sigterm, NULL);
    uv_close((uv_handle_t *)&d->sigint, NULL);
    sighup_handler_remove(d);
    consensus_close(d->consensus, on_consensus_closed, d);
}

static void free_all(struct daemon *d)
{
    dir_keeper_free(d->dir_keeper);
    api_free(d->api);
    tiebreaker_free(d->tiebreaker);
    fence_free(d->fence);
    witness_host_free(d->witness_host);
    boot_stops_free(d->boot_stops);
    move_checker_free(d->move_checker);
    start_check_free(d->start_check);
    standby_free(d->standby);
    guest_gate_free(d->guest_gate);
    guest_tasks_free(d->guest_tasks);
    tracker_free(d->tracker);
    resets_free(d->resets);
    hangs_free(d->hangs);
    type_report_free(d->type_report);
    host_report_free(d->host_report);
    interface_report_free(d->interface_report);
    self_report_free(d->self_report);
    pulse_free(d->pulse);
    members_free(d->members);
    key_announcer_free(d->key_announcer);
    space_free(d->space);
    log_keeper_free(d->log_keeper);
    executor_free(d->executor);
    recorder_free(d->recorder);
    check_record_free(d->check_record);
    relay_free(d->relay);
    rollback_free(d->rollback);
    generation_store_close(d->generation_store);
    bootstrap_keys_free(d->bootstrap_keys);
    peers_free(d->peers);
    paths_free(d->paths);
    address_book_close(d->address_book);
    replica_free(d->replica);
    keyring_free(d->keyring);
    stop_free(d->stop);
    metrics_free(d->metrics);
    data_dir_close(d->data_dir);
}

/* ------------------------------------------------------------------------ run */

/* Report why the daemon cannot start, and end the process at once. What was opened so far belongs
 * to a loop that never ran, and only a running loop could close it. */
static void start_failed(const struct daemon *d, uint32_t code, const char *why)
    __attribute__((noreturn));
static void start_failed(const struct daemon *d, uint32_t code, const char *why)
{
    const struct config *config = d->config;
    char *text = code == ERROR_FILE_CORRUPT ? add_advice_for_lost_data(why, config)
                                            : adapt_advice_to_this_node(why, config);

    log_error("daemon", "cannot start: %s", text);
    fprintf(stderr, "holdfastd: cannot start: %s\n", text);
    fflush(stderr);
    /* Tell the other nodes, unless another daemon runs on this folder already. */
    bool tells = d->data_dir != nullptr || !farewell_daemon_runs(config);
    if (code == ERROR_FILE_CORRUPT) {
        if (tells)
            farewell_tell_trouble(config, "its daemon cannot start", text);
        log_exit(EXIT_UNUSABLE);
    }
    if (tells)
        farewell_tell_temporary_trouble(config, "its daemon cannot start", text);
    /* Under systemd, pause before the restart. systemd itself restarts almost at once, so that a
     * daemon that died is back within its lease. While each start fails, as with a full disk,
     * restarts without a pause would fill the journal. Without systemd, the supervisor makes the
     * pauses (daemon_supervisor.h). */
    if (notify_is_supervised())
        sleep(1);
    log_exit(EXIT_TEMPORARY);
}

/* Exit if the stored data or the configured level needs sealed rules that are missing. Returns
 * whether the data must be raised. */
static bool examine_stored_level(const struct daemon *d)
{
    struct state_fault fault;
    bool needs_raise;

    if (old_data_examine(data_dir_raft_dir(d->data_dir), &needs_raise, &fault) != 0 ||
        (d->config->functional_level < LEVEL_MAX &&
         sealed_check_installed(d->config->functional_level, &fault) != 0))
        daemon_exit_without_rules(fault.text, nullptr);
    if (needs_raise)
        log_warn("daemon",
                 "this data is below functional level %d. The cluster rises to that level once a "
                 "majority runs this release. Until then, this node refuses older releases",
                 LEVEL_MIN);
    return needs_raise;
}

void daemon_start(struct daemon *d, struct config *config)
{
    char *why = NULL;

    *d = (struct daemon){.config = config};
    uint32_t code = daemon_load_addresses(d, config, &why);
    if (code == 0)
        code = data_dir_open(config->data_dir, &d->data_dir, &why);
    bool needs_raise = code == 0 && examine_stored_level(d);

    if (code == 0)
        code = peer_ids_load_from_data_dir(config, &why);
    if (code == 0)
        code = advertise_address_check(config, &why);
    if (code == 0)
        code = keyring_open(config, &d->keyring, &why);
    if (code == 0)
        code = credential_load(config, &d->credential, &why);
    if (code == 0)
        code = own_id_find(config, d->data_dir, &(struct own_keys){&d->credential, d->keyring},
                           &d->joined, &why);
    if (code == 0)
        code = recovery_open(config->data_dir, d->data_dir, config->timing.lease_ms, &d->recovery,
                             &why);
    if (code == 0)
        code = generation_store_open(config->data_dir, config_self(config)->id,
                                     &d->generation_store, &why);
    if (code != 0)
        start_failed(d, code, why);
    d->self = config_self(config)->id;
    divergence_retry_open(&d->divergence_retry, config->data_dir);
    uv_loop_init(&d->loop);
    open_signals(d); /* Early: if SIGTERM killed the daemon, all services would be killed, too. */
    loop_latency_open(&d->loop_latency, &d->loop);
    aio_limit_open(&d->aio_limit, &d->loop);
    uv_timer_init(&d->loop, &d->monitor_retry);
    d->monitor_retry.data = d;
    uv_timer_init(&d->loop, &d->recover_exit);
    keyring_start(d->keyring, &d->loop);
    d->metrics = metrics_new(d->self);
    open_core(d);
    if (needs_raise)
        replica_expect_raise(d->replica);
    daemon_load_interrupted_starts(d);
    code = open_tiebreaker(d, &why);
    if (code == 0)
        code = open_api(d, &why);
    if (code == 0)
        code = recovery_begin(&d->recovery, &why);
    if (code == 0)
        code = open_consensus(d, &why);
    if (code != 0)
        start_failed(d, code, why);
    daemon_open_network_paths(d);
    own_id_note_log(config);
    d->dir_keeper =
        dir_keeper_open(&d->loop, config->data_dir, d->data_dir, d->generation_store, d->keyring);
    relay_start(d->relay, d->consensus, d->peers);
    pulse_start(d->pulse, d->consensus, d->peers);
    members_start(d->members, d->consensus, d->peers);
    key_announcer_start(d->key_announcer, d->consensus, d->peers);
    space_start(d->space, d->consensus, d->self_report);
    relay_set_disk_space_checker(d->relay, d->space);
    fence_start(d->fence, d->consensus);
    witness_host_start(d->witness_host, d->consensus);
    tiebreaker_start(d->tiebreaker, d->consensus);
    members_set_seat(d->members, tiebreaker_seat(d->tiebreaker));
    api_start(d->api, d->consensus);
    stop_marker_set(config->socket, STOP_MARKER_NONE);
    keyring_set_change_callback(d->keyring, daemon_on_keys_changed, d);
    daemon_on_keys_changed(d);
    if (!daemon_is_disk_witness(d))
        open_monitor(d);
    rollback_start(d->rollback, d->consensus);
    if (daemon_is_disk_witness(d))
        daemon_on_incarnation_lost(d); /* It has no monitor whose incarnation it could resume. */
    if (config->profile_unused)
        log_warn("daemon", "profile = %s has no effect: [timing] overrides all its values",
                 config->profile);
    log_info("daemon", "node %s (%u) of cluster %s is running", config->node, d->self,
             config->cluster);
    /* Report ready now that calls are answered, and do not wait for a quorum: otherwise the start
     * of the first of three nodes would wait for the second. */
    notify_state("READY=1");
    daemon_notify_status(d);
}

void daemon_finish(struct daemon *d)
{
    free_all(d);
    int rc = uv_loop_close(&d->loop);
    assert(rc == 0);
    (void)rc;
    log_info("daemon", "stopped");
}

int daemon_run(struct config *config)
{
    struct daemon d;

    loop_priority_raise();
    daemon_start(&d, config);
    uv_run(&d.loop, UV_RUN_DEFAULT);
    daemon_finish(&d);
    return d.exit_status;
}
