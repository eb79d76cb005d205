#include "resources/types/postgresql/standby.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/format/shell_quote.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/repair.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/settings.h"
#include "resources/types/postgresql/upkeep.h"

enum {
    /* The primary drops a dead connection sooner than its standby does, so it never counts one
     * standby twice, by a dead connection and by a new one. */
    STREAM_TIMEOUT_MS = 3000,
    PROBE_MS = 500,
    PROBE_EVERY_MS = 500,
    STUCK_PROBES = 40,
    PATIENCE_MS = 3000, /* A problem that lasts this long is reported. */
    BUSY_MS = 2000,     /* For this long after a change, the driver polls more often. */
    LAG_EVERY_MS = 5000,
    LAG_BYTES_MIN = 64 << 10,
};
#define SENDER_OPTIONS                                                               \
    "-c wal_sender_timeout=5s -c tcp_user_timeout=2500 -c tcp_keepalives_idle=1 -c " \
    "tcp_keepalives_interval=1"

static const char status_query[] =
    "SELECT pg_is_in_recovery() AS in_recovery, pg_last_wal_receive_lsn() AS received, "
    "pg_last_wal_replay_lsn() AS replayed, current_setting('primary_conninfo') = '' AS is_cut_off, "
    "CASE WHEN pg_is_in_recovery() THEN pg_get_wal_replay_pause_state() = 'paused' END AS paused, "
    "pg_size_bytes(current_setting('wal_segment_size')) AS segment_bytes, s.pid AS startup, "
    "s.wait_event, w.pid AS receiver, r.status = 'streaming' AS streams, r.latest_end_lsn "
    "FROM (SELECT) AS one LEFT JOIN pg_stat_get_activity(NULL) s ON s.backend_type = 'startup' "
    "LEFT JOIN pg_stat_get_activity(NULL) w ON w.backend_type = 'walreceiver' "
    "LEFT JOIN pg_stat_wal_receiver r ON true";

struct facts {
    bool are_known;
    bool in_recovery, streams, is_cut_off, is_paused;
    bool is_idle;  /* The server has replayed all of its WAL, and has no receiver. */
    bool is_quiet; /* No WAL receiver runs, and none is about to start. */
    pid_t startup, receiver;
    uint64_t replayed, position, lag_bytes, segment_bytes;
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    struct facts facts;
    uint64_t well_ms; /* When the copy last streamed, or had no primary to stream from. */
    uint64_t probed_ms, lag_ms, cut_ms;
    pid_t alerted; /* The startup process that has surely been told to reload role.conf. */
    struct {
        pid_t startup;
        uint64_t received, reads;
    } woken; /* The state of the startup process when it was last woken to read WAL. */
    uint64_t stuck_at, stuck_probes;
    struct session probe;
    char last_error[DRIVER_TEXT_BYTES];
} standby;

uint64_t standby_wal_position(void)
{
    return standby.facts.position;
}

/* PostgreSQL's startup process may sleep with WAL still unread after the WAL receiver exits. Wake
 * it and wait for a read, so that its sleep is not mistaken for the end of the WAL. */
static bool startup_process_has_reread_wal(struct instance *in, pid_t startup, uint64_t received,
                                           uint64_t reads)
{
    if (standby.woken.startup == startup && standby.woken.received == received)
        return reads != standby.woken.reads;
    standby.woken.startup = startup;
    standby.woken.received = received;
    standby.woken.reads = server_child_read_syscalls(in, startup);
    server_signal_child(startup, SIGHUP);
    return false;
}

static struct facts query_standby_status(struct instance *in)
{
    uint64_t reads = server_child_read_syscalls(in, standby.woken.startup);
    const struct session *s = server_query(in, status_query);

    if (s == NULL)
        return (struct facts){0};
    uint64_t received = wal_position_parse(sql_text(s, 0, "received"));
    uint64_t sent = wal_position_parse(sql_text(s, 0, "latest_end_lsn"));
    const char *wait = sql_text(s, 0, "wait_event");
    struct facts f = {.are_known = true,
                      .in_recovery = sql_is_true(s, 0, "in_recovery"),
                      .streams = sql_is_true(s, 0, "streams") && sent != 0,
                      .is_cut_off = sql_is_true(s, 0, "is_cut_off"),
                      .is_paused = sql_is_true(s, 0, "paused"),
                      .startup = (pid_t)sql_number(s, 0, "startup"),
                      .receiver = (pid_t)sql_number(s, 0, "receiver"),
                      .replayed = wal_position_parse(sql_text(s, 0, "replayed")),
                      .segment_bytes = sql_number(s, 0, "segment_bytes")};

    bool sleeps = f.receiver == 0 && strcmp(wait, "RecoveryRetrieveRetryInterval") == 0;

    f.is_idle = sleeps && (f.replayed >= received ||
                           startup_process_has_reread_wal(in, f.startup, received, reads));
    f.is_quiet =
        sleeps || (f.receiver == 0 && received != 0 && (f.replayed < received || f.is_paused) &&
                   strcmp(wait, "RecoveryWalStream") != 0);
    /* After a start, `received` is unknown until the server has replayed its local WAL. */
    f.position = f.is_idle || received != 0 ? MAX(received, f.replayed) : 0;
    f.lag_bytes = MAX(MAX(sent, received), f.replayed) - f.replayed;
    return f;
}

/* ------------------------------------------------------------------ fencing */

static const char *stop_receiving_wal(struct instance *in)
{
    const char *role = settings_standby_conf(in, "");
    const struct facts *f = &standby.facts;

    if (!role_conf_equals(in, role)) {
        standby.alerted = 0;
        standby.cut_ms = clock_boot_ms();
        return server_write_role_conf(in, role);
    }
    /* Stop the WAL receiver now: the server would first replay all WAL that it has received. */
    if (f->are_known && f->is_cut_off && (standby.alerted != f->startup || f->receiver != 0)) {
        server_signal_child(f->startup, SIGHUP);
        server_signal_child(f->receiver, SIGTERM);
    }
    return NULL;
}

/* Stop receiving WAL. True if reception had permanently ended before `standby.facts` was read. */
static bool ensure_wal_receiver_stopped(struct instance *in, const char **ret_fault)
{
    const struct facts *f = &standby.facts;
    bool was_alerted = f->are_known && standby.alerted == f->startup &&
                       role_conf_equals(in, settings_standby_conf(in, ""));
    bool is_alerted = f->is_cut_off && role_conf_equals(in, settings_standby_conf(in, ""));

    *ret_fault = stop_receiving_wal(in);
    if (is_alerted)
        standby.alerted = f->startup;
    in->is_busy |= !(was_alerted && f->is_idle) && elapsed_ms(standby.cut_ms) < BUSY_MS;
    return was_alerted && f->is_quiet;
}

static const char *stop_wal_and_report_position(struct instance *in)
{
    const struct facts *f = &standby.facts;
    const char *fault = NULL;

    sql_close(&standby.probe);
    snprintf(standby.last_error, sizeof standby.last_error, "see the server's log");
    if (ensure_wal_receiver_stopped(in, &fault)) {
        in->report.fenced = in->view.record.version;
        in->report.position = f->is_idle ? f->replayed : f->position;
        in->report.is_exact = f->is_idle;
    }
    return fault;
}

/* ---------------------------------------------------------------- following */

static const char *build_streaming_conf(struct instance *in, const struct copy *copy,
                                        bool is_primary)
{
    /* Require a primary: the node that was the primary may be a diverged standby by now. */
    const char *conninfo = instance_text(
        in, "%s application_name=%s target_session_attrs=%s options='" SENDER_OPTIONS "'",
        settings_conninfo(in, copy, STREAM_TIMEOUT_MS), in->d->node,
        is_primary ? "primary" : "any");
    const char *quoted = "";

    for (const char *c = conninfo; *c != '\0'; c++)
        quoted = instance_text(in, "%s%.*s%c", quoted, *c == '\'' || *c == '\\', c, *c);
    return settings_standby_conf(in, quoted);
}

/* Ask the primary for its history and its oldest WAL segment, as a WAL sender: clients may have
 * taken all other connections. Returns NULL if there is no answer now. */
static const struct session *probe_primary(struct instance *in)
{
    const struct copy *primary = &in->view.copies[in->view.record.primary];
    struct session *s = &standby.probe;

    if (elapsed_ms(standby.probed_ms) < PROBE_EVERY_MS)
        return NULL;
    enum sql_outcome outcome = sql_run(
        s,
        instance_text(in, "%s replication=database application_name=holdfast",
                      settings_conninfo(in, primary, PROBE_MS + PROBE_EVERY_MS)),
        instance_text(in,
                      "SELECT pg_is_in_recovery() AS in_recovery, encode(pg_read_binary_file("
                      "'pg_wal/%08" PRIX64 ".history', 0, 1000000, true), 'escape') AS history, "
                      "(SELECT min(substr(f, 9)) FROM pg_ls_dir('pg_wal', true, false) f "
                      "WHERE f ~ '^[0-9A-F]{24}$') AS oldest",
                      in->view.record.timeline),
        PROBE_MS);

    standby.probed_ms = clock_boot_ms();
    in->report.refused =
        outcome == SQL_FAILED || (outcome == SQL_UNREACHED && strstr(s->error, "FATAL") != NULL);
    snprintf(standby.last_error, sizeof standby.last_error, "%s",
             outcome == SQL_DONE ? "see the server's log"
             : outcome == SQL_SILENT
                 ? "the primary does not answer; check that the firewall allows its port"
                 : s->error);
    if (outcome == SQL_DONE && !sql_is_true(s, 0, "in_recovery"))
        return s;
    if (outcome != SQL_SILENT) /* Disconnect: the primary may change before the next probe. */
        sql_close(s);
    return NULL;
}

static bool primary_lacks_needed_wal(const struct session *s)
{
    const struct facts *f = &standby.facts;
    uint64_t needed = (f->position >> 32 << 32) | (f->position & UINT32_MAX) / f->segment_bytes;

    return f->position != 0 && needed < strtoull(sql_text(s, 0, "oldest"), NULL, 16);
}

/* Return whether WAL replay has stood still over several answered probes of the primary. A primary
 * whose disk was restored while no standby ran has written different WAL on the same timeline. */
static bool replay_is_stuck(void)
{
    standby.stuck_probes =
        standby.facts.replayed == standby.stuck_at ? standby.stuck_probes + 1 : 0;
    standby.stuck_at = standby.facts.replayed;
    return standby.stuck_probes > STUCK_PROBES;
}

/* Follow the primary from an older timeline, once it is known where this copy's WAL ends. */
static const char *follow_new_timeline(struct instance *in, const char *role)
{
    const struct session *s = NULL;
    const char *fault = NULL;

    if (!ensure_wal_receiver_stopped(in, &fault) || !standby.facts.is_idle ||
        (s = probe_primary(in)) == NULL)
        return fault;
    bool is_on_history = rules_wal_is_in_history(sql_text(s, 0, "history"),
                                                 in->database.wal_timeline, standby.facts.replayed);

    sql_close(&standby.probe);
    if (is_on_history)
        return server_write_role_conf(in, role);
    repair_begin(in, REPAIR_REWIND, "the standby has WAL that the primary does not have");
    return NULL;
}

static const char *follow_primary(struct instance *in)
{
    const char *role = build_streaming_conf(in, &in->view.copies[in->view.record.primary], true);
    const struct facts *f = &standby.facts;
    const struct session *s = NULL;

    if (in->database.lineage != in->view.record.lineage) {
        repair_begin(in, REPAIR_CLONE, "another copy was promoted by force");
    } else if (server_is_recovering() &&
               server_unresponsive_ms(in) > instance_get_numeric_property(in, "HangTimeout")) {
        repair_begin(in, REPAIR_REWIND, "its recovery does not reach a consistent state");
    } else if (!role_conf_equals(in, role)) {
        if (in->database.wal_timeline != in->view.record.timeline)
            return follow_new_timeline(in, role);
        return server_write_role_conf(in, role);
    } else if (!f->streams && elapsed_ms(standby.well_ms) > BUSY_MS &&
               (s = probe_primary(in)) != NULL) {
        if (f->are_known && primary_lacks_needed_wal(s))
            repair_begin(in, REPAIR_CLONE, "the primary no longer has the WAL that it lacks");
        else if (f->is_idle && replay_is_stuck())
            repair_begin(in, REPAIR_CLONE, "the standby's WAL does not match the primary's WAL");
        sql_close(&standby.probe);
    }
    return NULL;
}

static void clone_if_primary_is_reachable(struct instance *in)
{
    in->report.role = ROLE_EMPTY;
    if (!rules_primary_is_running(&in->view) || in->view.record.primary == in->view.self ||
        driver_in_maintenance() || probe_primary(in) == NULL)
        return;
    sql_close(&standby.probe);
    repair_begin(in, REPAIR_CLONE, "it has no usable data");
}

/* A standby pauses WAL replay when the primary raises max_connections or the like above its own. */
static void restart_if_primary_raised_limits(struct instance *in)
{
    const char *control = directory_run_pg_controldata(in), *query = "SELECT false";

    for (const struct limit *l = settings_limits; l < settings_limits + LIMIT_COUNT; l++)
        query = instance_text(in, "%s OR current_setting('%s')::int < %llu", query, l->name,
                              strtoull(controldata_field(control, l->label), NULL, 10));
    const struct session *s = server_query(in, instance_text(in, "%s AS is_short", query));

    if (s != NULL && sql_is_true(s, 0, "is_short"))
        repair_begin(in, REPAIR_RESTART, "the primary has raised a limit such as max_connections");
}

/* ---------------------------------------------------------------- reporting */

static const char *explain_missing_primary(struct instance *in)
{
    const struct view *v = &in->view;
    const char *awaited = format_nodes(v, rules_awaited_copies(v), "", &in->arena);
    const char *record = instance_text(in, RECORD_PREFIX "%s", in->d->copy.instance);
    const char *consent = instance_text(in, CONSENT_PREFIX "%s=%" PRIu64, in->d->copy.instance,
                                        rules_data_loss_consent_value(v));
    const char *force = instance_text(in, "`holdfast attribute set %s`",
                                      shell_operand_with(consent, "--node", in->d->node).text);

    if (v->record.version == 0 && awaited[0] != '\0')
        return instance_text(in,
                             "the first promotion waits for the copies on %s, which may have "
                             "data: start them, or take their members offline",
                             awaited);
    if (in->database.system == 0 && v->record.version != 0)
        return instance_text(in,
                             "this copy has no data, and waits for the last primary, %s. If the "
                             "database is permanently gone, run `holdfast attribute delete %s`",
                             v->copies[v->record.primary].node, shell_operand(record).text);
    if (v->record.version == 0)
        return in->database.system == 0
                   ? NULL
                   : instance_text(in,
                                   "it is not clear which node has the newest database: to "
                                   "choose this one, run %s",
                                   force);
    if (v->record.primary == v->self)
        return instance_text(in,
                             "the last primary ran here, but this is not the data that it left: "
                             "start the standbys. To go on without the later commits, run %s",
                             force);
    return instance_text(in,
                         "no running copy is known to have every acknowledged commit: bring back "
                         "%s. To promote this copy, and lose the commits that only %s has, run %s",
                         awaited, awaited, force);
}

static void report_replication_problem(struct instance *in)
{
    const struct view *v = &in->view;
    const char *text = NULL;
    bool can_promote = false;

    for (unsigned i = 0; i < v->count; i++)
        can_promote |= v->copies[i].has_score || v->copies[i].is_promoted;
    if (in->report.role == ROLE_STANDBY || (can_promote && !rules_primary_is_running(v)) ||
        (in->report.role != ROLE_EMPTY && in->report.role != ROLE_DETACHED && can_promote))
        standby.well_ms = clock_boot_ms();
    if (elapsed_ms(standby.well_ms) > PATIENCE_MS)
        text = !rules_primary_is_running(v)
                   ? explain_missing_primary(in)
                   : instance_text(in, "this copy does not replicate from %s: %s",
                                   v->copies[v->record.primary].node, standby.last_error);
    text = repair_last_error() != NULL ? repair_last_error() : text;
    driver_report_notice(TOPIC_REPLICATION, NOTICE_WARNING, "%s", text != NULL ? text : "");
}

/* Round the replication lag and update it rarely: each change is written to the Raft log. */
static void update_reported_lag(struct instance *in, uint64_t bytes)
{
    if (bytes < LAG_BYTES_MIN) {
        in->report.lag_bytes = 0;
    } else if (elapsed_ms(standby.lag_ms) >= LAG_EVERY_MS) {
        standby.lag_ms = clock_boot_ms();
        in->report.lag_bytes = UINT64_C(1) << (63 - __builtin_clzll(bytes));
    }
}

/* -------------------------------------------------------------- reconciling */

static const char *start_standby(struct instance *in)
{
    const char *fault = in->database.is_standby ? NULL : directory_make_standby(in);

    in->is_behind = false;
    in->is_busy = true;
    standby.cut_ms = standby.well_ms = clock_boot_ms();
    return fault != NULL ? fault : server_start(in, settings_standby_conf(in, ""));
}

static const char *reconcile_running_standby(struct instance *in, const struct copy *source)
{
    const struct facts *f = &standby.facts;
    const struct record *r = &in->view.record;

    standby.facts = query_standby_status(in);
    if (f->are_known && !f->in_recovery)
        return "the standby was promoted without the cluster: use `holdfast group move` instead";
    directory_refresh_state(in);
    in->report.role = !f->are_known ? ROLE_STARTING : f->streams ? ROLE_STANDBY : ROLE_DETACHED;
    in->report.synchronous =
        r->standbys.quorum > 0 && (r->standbys.members & COPY_BIT(in->view.self)) != 0;
    in->is_busy |= !f->streams && elapsed_ms(standby.cut_ms) < BUSY_MS;
    if (f->streams) {
        in->report.refused = 0;
        sql_close(&standby.probe);
        repair_reset_on_streaming();
    }
    if (f->are_known) {
        update_reported_lag(in, f->lag_bytes);
        upkeep_sync_configuration(in, false);
    }
    if (f->is_paused && !driver_in_maintenance())
        restart_if_primary_raised_limits(in);
    if (repair_poll_progress(in))
        return NULL;
    if (source != NULL)
        return server_write_role_conf(in, build_streaming_conf(in, source, false));
    return rules_may_follow_primary(&in->view) ? follow_primary(in)
                                               : stop_wal_and_report_position(in);
}

static const char *reconcile_standby(struct instance *in, const struct copy *source)
{
    const struct record *r = &in->view.record;

    standby.facts = (struct facts){0};
    if (repair_poll_progress(in))
        return NULL;
    if (server_is_tracked() && server_has_exited(0)) {
        bool has_diverged = server_log_shows_divergence(in);
        const char *why = server_diagnose_exit(in);

        if (!(has_diverged || repair_rewind_is_unverified()) ||
            !rules_primary_is_running(&in->view))
            return instance_text(in, "the standby has exited: %s", why);
        repair_begin(in, REPAIR_CLONE, "the server does not start on the new timeline");
    } else if (server_is_tracked()) {
        return reconcile_running_standby(in, source);
    } else if (in->database.system == 0) {
        clone_if_primary_is_reachable(in);
    } else if (r->version == 0 || (r->primary == in->view.self && !in->database.is_standby)) {
        in->report.role = in->database.is_standby ? ROLE_STARTING : ROLE_STOPPED;
    } else {
        in->report.role = ROLE_STARTING;
        return driver_in_maintenance() ? NULL : start_standby(in);
    }
    return NULL;
}

enum driver_outcome standby_reconcile(struct instance *in, const struct copy *source)
{
    if (standby.well_ms == 0)
        standby.well_ms = clock_boot_ms();
    if (in->report.fenced != in->view.record.version)
        in->report.fenced = in->report.position = in->report.is_exact = 0;
    in->report.waiting = in->report.synchronous = 0;
    const char *fault = reconcile_standby(in, source);

    if (fault != NULL)
        return driver_set_answer(DRIVER_BROKEN, ERROR_RESOURCE_FAILED, "%s", fault);
    if (!server_is_tracked())
        upkeep_clear_notices(in);
    report_replication_problem(in);
    return DRIVER_DONE;
}
