#include "resources/types/postgresql/standby.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "resources/types/postgresql/backups/archive.h"
#include "resources/types/postgresql/backups/timelines.h"
#include "resources/types/postgresql/backups/wal_files.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/config/conninfo.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/repairs/repair.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/slots/capture.h"
#include "resources/types/postgresql/slots/retention.h"
#include "resources/types/postgresql/tablespaces.h"
#include "resources/types/postgresql/upkeep.h"
#include "resources/types/postgresql/waiting.h"

enum {
    /* The primary drops a dead connection sooner than its standby does, so it never counts one
     * standby twice, by a dead connection and by a new one. */
    STREAM_TIMEOUT_MS = 3000,
    PROBE_MS = 500,
    PROBE_EVERY_MS = 500,
    /* A primary may take this long to write the end of a record that no commit has followed. */
    STALL_MS_MIN = 20000,
    PATIENCE_MS = 3000, /* A problem that lasts this long is reported. */
    BUSY_MS = 2000,     /* For this long after a change, the driver polls more often. */
    MUTE_MS = 2000,     /* A server that refuses logins is idle after this long without progress. */
    LAG_EVERY_MS = 5000,
    LAG_BYTES_MIN = 64 << 10,
};
#define OTHER_LINEAGE "the primary has another history, as after a forced promotion or a restore"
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
    bool are_known;   /* The server has answered. */
    bool is_measured; /* `replayed` and `position` were read from a mute server's files. */
    bool in_recovery, streams, is_cut_off, is_paused;
    bool is_idle;  /* The server has replayed all of its WAL, and has no receiver. */
    bool is_quiet; /* No WAL receiver runs, and none is about to start. */
    /* The replay waits for more WAL: it is neither busy, paused, delayed nor held up by a query. */
    bool needs_wal;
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
    struct {
        uint64_t replayed, reads; /* The replay's position and read calls at the last look. */
        pid_t receiver;
        uint64_t looked_ms;
        uint64_t lasted_ms;   /* For how long it has needed WAL, and the primary has answered. */
        uint64_t repaired_at; /* Where the replay stood when it last caused a repair. */
    } stall;
    bool has_had_source; /* The running server may have been told where to get WAL. */
    uint64_t measured;   /* Where its WAL ends by its files, if it has had no source; 0: unknown. */
    uint64_t measured_ms;
    /* The data is consistent only at this position, and its WAL ends before it; 0: unknown. */
    uint64_t needed;
    uint64_t admitted; /* The primary's timeline, once this copy is known to be in its history. */
    bool is_answered;  /* The primary has answered the last probe. */
    bool has_streamed; /* Since its start, the server has streamed WAL that it could replay. */
    unsigned failed_recoveries; /* Since then, or since the last repair. */
    uint64_t failed_ms;         /* When the last one ended. */
    bool uses_archive;
    bool was_candidate; /* This restored backup could have been chosen as the new database. */
    struct session probe;
    char last_error[DRIVER_TEXT_BYTES];
} standby = {.has_had_source = true, .has_streamed = true};

uint64_t standby_wal_position(void)
{
    return standby.facts.position;
}

uint64_t standby_replayed_position(void)
{
    return standby.facts.replayed;
}

bool standby_replay_is_paused(void)
{
    return standby.facts.is_paused;
}

uint64_t standby_lag_bytes(struct instance *in)
{
    const struct facts *f = &standby.facts;
    uint64_t newest = in->view.count > 0 ? cluster_newest_position(in) : 0;

    return MAX(f->lag_bytes, MAX(newest, f->replayed) - f->replayed);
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
    f.needs_wal =
        name_is_in_list(wait, "RecoveryWalStream RecoveryRetrieveRetryInterval RestoreCommand");
    /* After a start, `received` is unknown until the server has replayed its local WAL. */
    f.position = f.is_idle || received != 0 ? MAX(received, f.replayed) : 0;
    f.lag_bytes = MAX(MAX(sent, received), f.replayed) - f.replayed;
    return f;
}

/* ------------------------------------------------------------------ fencing */

static const char *fenced_conf(struct instance *in)
{
    return settings_standby_conf(in, (struct upstream){0});
}

static const char *connect_upstream(struct instance *in, const char *role)
{
    standby.has_had_source = true;
    standby.measured = standby.needed = 0;
    return server_write_role_conf(in, role);
}

/* Find the end of the WAL of a server that is idle, and yet refuses logins: a standby that has
 * started during a transaction with many savepoints does so until it sees that transaction end.
 * So does one that has replayed a lock on a catalog.
 * Nothing shows that such a server has stopped receiving WAL, so it is restarted without a source.
 */
static struct facts measure_mute_server(struct instance *in)
{
    bool needs_position = !rules_may_follow_primary(&in->view) ||
                          in->database.wal_timeline != in->view.record.timeline;

    if (standby.measured == 0 && standby.needed == 0 && needs_position &&
        role_conf_equals(in, fenced_conf(in)) && elapsed_ms(standby.measured_ms) > MUTE_MS &&
        (server_is_recovering() ? server_unresponsive_ms(in) > MUTE_MS
                                : server_lock_advice() != NULL) &&
        !driver_in_maintenance()) {
        if (standby.has_had_source)
            repair_begin(in, REPAIR_RESTART, "it refuses logins, and must report its position");
        else
            standby.measured = directory_find_wal_end(in, &standby.needed);
        standby.measured_ms = clock_boot_ms();
    }
    return (struct facts){.is_measured = standby.measured != 0,
                          .is_idle = standby.measured != 0,
                          .replayed = standby.measured,
                          .position = standby.measured};
}

static const char *stop_receiving_wal(struct instance *in)
{
    const char *role = fenced_conf(in);
    const struct facts *f = &standby.facts;

    standby.admitted = 0;
    if (!role_conf_equals(in, role)) {
        standby.alerted = 0;
        standby.cut_ms = clock_boot_ms();
        return server_write_role_conf(in, role);
    }
    /* Stop the WAL receiver now: the server would first replay all WAL that it has received. */
    if (f->are_known && f->is_cut_off && (standby.alerted != f->startup || f->receiver != 0)) {
        server_signal_child(f->startup, SIGHUP);
        server_signal_child(f->receiver, SIGTERM);
        /* A promotion would wait for this process, which may be waiting for a lost primary. */
        if (in->database.major >= FAILOVER_SLOTS_MAJOR)
            server_signal_by_title(in, ": slotsync worker", NULL, SIGTERM);
    }
    return NULL;
}

/* Stop receiving WAL. True if reception had permanently ended before `standby.facts` was read. */
static bool ensure_wal_receiver_stopped(struct instance *in, const char **ret_fault)
{
    const struct facts *f = &standby.facts;
    bool was_alerted =
        f->are_known && standby.alerted == f->startup && role_conf_equals(in, fenced_conf(in));
    bool is_alerted = f->is_cut_off && role_conf_equals(in, fenced_conf(in));

    *ret_fault = stop_receiving_wal(in);
    if (is_alerted)
        standby.alerted = f->startup;
    in->is_busy |= !(was_alerted && f->is_idle) && elapsed_ms(standby.cut_ms) < BUSY_MS;
    return f->is_measured || (was_alerted && f->is_quiet);
}

/* A server keeps a history file even if it then finds that its own WAL has gone another way. */
static bool has_left_its_timeline(struct instance *in)
{
    return in->database.wal_timeline < in->database.timeline &&
           !rules_wal_is_in_history(directory_read_history(in, in->database.timeline),
                                    in->database.wal_timeline, standby.facts.replayed);
}

static const char *stop_wal_and_report_position(struct instance *in)
{
    const struct facts *f = &standby.facts;
    const char *fault = NULL;

    sql_close(&standby.probe);
    standby.stall.lasted_ms = 0;
    snprintf(standby.last_error, sizeof standby.last_error, "see the server's log");
    if (ensure_wal_receiver_stopped(in, &fault)) {
        in->report.fenced = in->view.record.version;
        in->report.position = f->is_idle ? f->replayed : f->position;
        in->report.is_exact = f->is_idle;
        if (has_left_its_timeline(in))
            in->report.position = in->report.is_exact = 0;
    }
    return fault;
}

/* ---------------------------------------------------------------- following */

static const char *build_streaming_conf(struct instance *in, const struct copy *copy,
                                        bool is_primary)
{
    const struct view *v = &in->view;
    /* Require a primary: the node that was the primary may be a diverged standby by now. */
    const char *conninfo = instance_text(
        in, "%s application_name=%s target_session_attrs=%s options='" SENDER_OPTIONS "'",
        conninfo_for_hosts(in, copy->hosts, "", STREAM_TIMEOUT_MS),
        standby_name(v, v->self, &in->arena), is_primary ? "primary" : "any");

    return settings_standby_conf(
        in, (struct upstream){.conninfo = conninfo,
                              .slot = is_primary ? capture_stream_slot(in) : NULL,
                              .uses_archive = is_primary && standby.uses_archive});
}

/* Get the end of the name of the WAL segment that this standby needs next; 0: unknown. */
static uint64_t next_needed_segment(void)
{
    const struct facts *f = &standby.facts;

    return f->are_known ? (f->position >> 32 << 32) | (f->position & UINT32_MAX) / f->segment_bytes
                        : 0;
}

/* Ask the primary for its history, and whether it has removed the next needed segment. It may still
 * have older ones that wait for the archive. Ask as a WAL sender: clients may have taken all other
 * connections. Returns NULL if there is no answer now. */
static const struct session *probe_primary(struct instance *in)
{
    const struct copy *primary = &in->view.copies[in->view.record.primary];
    struct session *s = &standby.probe;

    if (elapsed_ms(standby.probed_ms) < PROBE_EVERY_MS)
        return NULL;
    enum sql_outcome outcome = sql_run(
        s,
        instance_text(in, "%s replication=database application_name=holdfast",
                      conninfo_for_hosts(in, primary->hosts, "", PROBE_MS + PROBE_EVERY_MS)),
        instance_text(
            in,
            "SELECT pg_is_in_recovery() AS in_recovery, encode(pg_read_binary_file("
            "'pg_wal/%08" PRIX64 ".history', 0, 1000000, true), 'escape') AS history, "
            "(SELECT coalesce(min(substr(f, 9) COLLATE \"C\") <> needed, false) FROM "
            "pg_ls_dir('pg_wal', true, false) f "
            "WHERE f ~ '^[0-9A-F]{24}$' AND substr(f, 9) >= needed COLLATE \"C\") AS is_removed "
            "FROM (SELECT '%016" PRIX64 "' AS needed) one",
            in->view.record.timeline, next_needed_segment()),
        PROBE_MS);

    standby.probed_ms = clock_boot_ms();
    in->report.refused = outcome == SQL_FAILED || (outcome == SQL_UNREACHED && s->is_refused);
    snprintf(standby.last_error, sizeof standby.last_error, "%s",
             outcome == SQL_DONE ? "see the server's log"
             : outcome == SQL_SILENT
                 ? "the primary does not answer; check that the firewall allows its port"
                 : s->error);
    standby.is_answered = outcome == SQL_DONE && !sql_is_true(s, 0, "in_recovery");
    if (standby.is_answered)
        return s;
    if (outcome != SQL_SILENT) /* Disconnect: the primary may change before the next probe. */
        sql_close(s);
    return NULL;
}

static void rewind_or_clone(struct instance *in, const char *why)
{
    if (in->database.wal_timeline < in->view.record.first_timeline)
        repair_begin(in, REPAIR_CLONE,
                     "it has WAL from before the cluster's record, which the "
                     "primary does not have");
    else if (in->database.lineage != in->view.record.lineage)
        repair_begin(in, REPAIR_CLONE, OTHER_LINEAGE);
    else
        repair_begin(in, REPAIR_REWIND, why);
}

/* Return whether WAL that ends at `position` is in the history that the probe `s` has fetched. If
 * so, the copy may connect: invariant 4 of rules.h. Ends the probe. */
static bool admit_to_history(struct instance *in, const struct session *s, uint64_t position)
{
    const char *history = sql_text(s, 0, "history");
    bool is_on_history = rules_wal_is_in_history(history, in->database.wal_timeline, position);

    if (is_on_history) {
        standby.admitted = in->view.record.timeline;
        /* The server would ask for the history file of each number, which the primary may lack. */
        timelines_skip(in, in->view.record.timeline - 1, history);
    }
    sql_close(&standby.probe);
    return is_on_history;
}

static bool has_begun_segment(struct instance *in, const struct ledger *sizes, uint64_t segment)
{
    return !wal_files_is_spoiled(
        in, WAL_DIRECTORY, wal_file_name(sizes, in->database.wal_timeline, segment, &in->arena),
        segment * sizes->segment_bytes, sizes->segment_bytes);
}

/* Return whether the replay has ended at a missing segment, behind which the WAL may go past the
 * fork. The pages may have those changes, and the server would replay them once the stream has
 * filled the hole: invariant 4 of rules.h. */
static bool has_wal_behind_hole(struct instance *in, const char *history)
{
    const struct ledger sizes = {.segment_bytes = standby.facts.segment_bytes};
    uint64_t fork = history_fork_position(history, in->database.wal_timeline);
    struct wal_range file;

    if (sizes.segment_bytes == 0)
        return false;
    const struct wal_names files = wal_files_list(in, WAL_DIRECTORY);
    uint64_t hole = standby.facts.replayed / sizes.segment_bytes;

    for (size_t i = 0; i < files.count && has_begun_segment(in, &sizes, hole); i++)
        hole++;
    for (size_t i = 0; i < files.count; i++)
        if (wal_file_parse(&sizes, files.items[i], "", &file) && file.first > hole &&
            file.end * sizes.segment_bytes > fork && has_begun_segment(in, &sizes, file.first))
            return true;
    return false;
}

/* Follow the primary from an older timeline, once it is known where this copy's WAL ends. */
static const char *follow_new_timeline(struct instance *in, const char *role)
{
    const struct session *s = NULL;
    const char *fault = NULL;

    if (!ensure_wal_receiver_stopped(in, &fault) || !standby.facts.is_idle ||
        (s = probe_primary(in)) == NULL)
        return fault;
    if (has_wal_behind_hole(in, sql_text(s, 0, "history"))) {
        sql_close(&standby.probe);
        repair_begin(in, REPAIR_CLONE, "its WAL has a hole, so it cannot be rewound");
        return NULL;
    }
    if (admit_to_history(in, s, standby.facts.replayed))
        return connect_upstream(in, role);
    rewind_or_clone(in, "the standby has WAL that the primary does not have");
    return NULL;
}

/* Begin to fetch WAL with restore_command. Returns false if there is none, or it is in use. */
static bool begin_using_archive(struct instance *in, const char *why)
{
    if (standby.uses_archive || settings_restore_command(in)[0] == '\0')
        return false;
    driver_log("fetching WAL from the archive, because %s", why);
    standby.uses_archive = true;
    standby.stall.lasted_ms = 0;
    server_reset_idle_time();
    return true;
}

static void catch_up_without_primary(struct instance *in)
{
    static const char why[] = "the primary no longer has the WAL that it lacks";

    begin_using_archive(in, why);
    snprintf(standby.last_error, sizeof standby.last_error, "%s%s", why,
             standby.uses_archive ? ", so it fetches that with restore_command" : "");
    if (!standby.uses_archive)
        repair_begin(in, REPAIR_CLONE, why);
}

static bool is_admitted(const struct instance *in)
{
    return in->database.wal_timeline == in->view.record.timeline ||
           standby.admitted == in->view.record.timeline;
}

/* The rewind becomes a clone if one has not helped. repair.h has the invariant. */
static void repair_stalled_copy(struct instance *in, const char *why)
{
    standby.stall.repaired_at = standby.facts.replayed;
    standby.failed_recoveries = 0;
    /* pg_rewind cannot undo pages whose WAL this copy has never received. */
    if (server_is_tracked() && !standby.facts.are_known && is_admitted(in))
        repair_begin(in, REPAIR_CLONE, why);
    else
        rewind_or_clone(in, why);
}

/* Return whether the replay has got further since the last look, or has no reason to. One that
 * keeps reading from the same receiver is working on a long record, or has a slow network. */
static bool replay_keeps_up(struct instance *in)
{
    const struct facts *f = &standby.facts;
    uint64_t reads = f->streams ? server_child_read_syscalls(in, f->startup) : 0;
    bool keeps_up = f->replayed != standby.stall.replayed ||
                    (f->streams && f->receiver == standby.stall.receiver &&
                     (reads != standby.stall.reads || standby_lag_bytes(in) < LAG_BYTES_MIN));

    standby.stall.replayed = f->replayed;
    standby.stall.receiver = f->receiver;
    standby.stall.reads = reads;
    /* A server that refuses logins shows its progress only in its processes. */
    return f->are_known ? keeps_up : server_unresponsive_ms(in) <= MUTE_MS;
}

/* Repair a copy that needs WAL and gets no further, although the primary answers. The cause does
 * not matter, except for a full disk, which no repair can free. */
static void repair_if_stalled(struct instance *in)
{
    const struct facts *f = &standby.facts;
    uint64_t step_ms = elapsed_ms(standby.stall.looked_ms);
    uint64_t limit_ms = standby.uses_archive ? repair_archive_patience_ms(in)
                                             : instance_get_numeric_property(in, "HangTimeout");

    if (step_ms < PROBE_EVERY_MS)
        return;
    standby.stall.looked_ms = clock_boot_ms();
    if (replay_keeps_up(in) || directory_is_full(in) || driver_in_maintenance()) {
        standby.stall.lasted_ms = 0;
        return;
    }
    if (!(f->are_known ? f->needs_wal : server_is_recovering()))
        return;
    /* An earlier probe would delay the one with which a standby joins a new primary. */
    bool probes = standby.stall.lasted_ms > BUSY_MS;

    if (probes && probe_primary(in) != nullptr)
        sql_close(&standby.probe);
    if (probes && !standby.is_answered)
        return;
    standby.stall.lasted_ms += MIN(step_ms, BUSY_MS); /* The driver itself may have stood still. */
    if (standby.stall.lasted_ms > MAX(limit_ms, STALL_MS_MIN))
        repair_stalled_copy(in, "its replay makes no progress, although the primary answers");
}

/* Help a server that refuses logins because its data is not consistent yet, as after a rewind or a
 * restore. Returns whether nothing else is to be done for it now. */
static bool tend_inconsistent_server(struct instance *in, const char **ret_fault)
{
    if (!server_is_recovering() || standby.facts.is_measured)
        return false;
    const struct session *s = server_unresponsive_ms(in) > MUTE_MS ? probe_primary(in) : NULL;

    if (server_unresponsive_ms(in) > PATIENCE_MS + MUTE_MS)
        begin_using_archive(in, "its recovery needs more WAL to reach a consistent state");
    /* pg_rewind cannot undo pages whose WAL this copy has never received. */
    if (s != NULL && standby.needed != 0 && !is_admitted(in) &&
        !admit_to_history(in, s, standby.needed)) {
        repair_begin(in, REPAIR_CLONE, "it has pages from a primary whose WAL is lost");
        return true;
    }
    if (s != NULL)
        sql_close(&standby.probe);
    if (!standby.uses_archive || is_admitted(in) || standby.needed != 0)
        return false;
    /* A copy connects to the primary only once its position is known: invariant 4 of rules.h. */
    *ret_fault =
        connect_upstream(in, settings_standby_conf(in, (struct upstream){.uses_archive = true}));
    return true;
}

static const char *stream_from_primary(struct instance *in)
{
    const struct facts *f = &standby.facts;
    const struct session *s = NULL;
    const char *fault = NULL;

    if (tend_inconsistent_server(in, &fault))
        return fault;
    const char *role = build_streaming_conf(in, &in->view.copies[in->view.record.primary], true);

    if (!role_conf_equals(in, role))
        return is_admitted(in) ? connect_upstream(in, role) : follow_new_timeline(in, role);
    if (!f->streams && elapsed_ms(standby.well_ms) > BUSY_MS && (s = probe_primary(in)) != NULL) {
        if (f->needs_wal && next_needed_segment() != 0 && sql_is_true(s, 0, "is_removed"))
            catch_up_without_primary(in);
        sql_close(&standby.probe);
    }
    return NULL;
}

static const char *follow_primary(struct instance *in)
{
    if (in->database.lineage != in->view.record.lineage) {
        repair_begin(in, REPAIR_CLONE, OTHER_LINEAGE);
        return stop_receiving_wal(in);
    }
    const char *fault = stream_from_primary(in);

    if (fault == nullptr && !repair_poll_progress(in) && server_is_tracked())
        repair_if_stalled(in);
    return fault;
}

static void clone_if_primary_is_reachable(struct instance *in, const char *why)
{
    if (!rules_primary_is_running(&in->view) || in->view.record.primary == in->view.self ||
        driver_in_maintenance() || probe_primary(in) == NULL)
        return;
    sql_close(&standby.probe);
    repair_begin(in, REPAIR_CLONE, why);
}

static bool may_adopt_lineage(const struct instance *in)
{
    return rules_may_adopt_lineage(&in->view, in->database.lineage, in->database.timeline);
}

/* Join the lineage of an heir, once it is sure that this copy has not heard of the lost timeline.
 */
static const char *adopt_lineage(struct instance *in)
{
    const char *fault = NULL;

    if (server_is_tracked() && !ensure_wal_receiver_stopped(in, &fault))
        return fault;
    directory_refresh_state(in);
    return may_adopt_lineage(in) ? directory_set_lineage(in, in->view.record.lineage) : NULL;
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

static void report_replication_problem(struct instance *in)
{
    const struct view *v = &in->view;
    const char *text = NULL;
    bool can_promote = false;

    for (unsigned i = 0; i < v->count; i++)
        can_promote |= v->copies[i].has_score || v->copies[i].is_promoted;
    bool is_restored = in->report.role == ROLE_RESTORED;
    bool is_chosen = v->copies[v->self].has_score || v->copies[v->self].is_promoted;
    bool waits_for_primary = in->report.role == ROLE_EMPTY || in->report.role == ROLE_DETACHED ||
                             (!server_is_tracked() && in->database.lineage != v->record.lineage);

    if (is_restored ? is_chosen
                    : in->report.role == ROLE_STANDBY ||
                          (can_promote && !(waits_for_primary && rules_primary_is_running(v))))
        standby.well_ms = clock_boot_ms();
    if (elapsed_ms(standby.well_ms) > PATIENCE_MS)
        text = is_restored ? explain_restored_backup(in)
               : !rules_primary_is_running(v)
                   ? explain_missing_primary(in, standby.facts.position)
                   : instance_text(in, "this copy does not replicate from %s: %s",
                                   v->copies[v->record.primary].node, standby.last_error);
    if (standby.facts.is_paused && (text == nullptr || rules_primary_is_running(v)))
        text = "the replay of this standby is paused, so it falls behind, and cannot follow a new "
               "primary: run `SELECT pg_wal_replay_resume()` there";
    notice_warn(TOPIC_REPLICATION, repair_last_error() != NULL ? repair_last_error() : text);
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
    if (in->database.is_restored)
        node_files_note_copy(in);
    archive_hand_over(in);
    const char *fault = tablespaces_set_leftovers_aside(in);

    if (fault == NULL && !in->database.is_standby)
        fault = directory_make_standby(in);
    if (fault != NULL)
        return fault;
    archive_forget_waiting_files(in, false);
    timelines_skip(in, 0, "");
    in->is_behind = false;
    in->is_busy = true;
    standby.cut_ms = standby.well_ms = clock_boot_ms();
    standby.has_streamed = false;
    standby.has_had_source = standby.uses_archive = standby.was_candidate = false;
    standby.measured = standby.needed = standby.admitted = standby.stall.lasted_ms = 0;
    return server_start(in, fenced_conf(in), NULL);
}

static const char *reconcile_running_standby(struct instance *in, const struct copy *source)
{
    const struct facts *f = &standby.facts;
    const struct record *r = &in->view.record;

    standby.facts = query_standby_status(in);
    if (f->are_known && !f->in_recovery)
        return "the standby was promoted without the cluster: use `holdfast group move` instead";
    directory_refresh_state(in);
    if (!f->are_known)
        standby.facts = measure_mute_server(in);
    in->report.role = f->streams                       ? ROLE_STANDBY
                      : f->are_known || f->is_measured ? ROLE_DETACHED
                                                       : ROLE_STARTING;
    in->report.synchronous =
        r->standbys.quorum > 0 && (r->standbys.members & COPY_BIT(in->view.self)) != 0;
    in->is_busy |= !f->streams && elapsed_ms(standby.cut_ms) < BUSY_MS;
    if (f->streams) {
        in->report.refused = 0;
        standby.uses_archive = false;
        if (standby.stall.lasted_ms == 0)
            sql_close(&standby.probe);
    }
    /* A server that cannot replay what it gets streams for a moment at each attempt. */
    if (f->streams && f->replayed != standby.stall.repaired_at) {
        standby.has_streamed = true;
        standby.failed_recoveries = 0;
        repair_reset_on_streaming();
    }
    if (f->are_known) {
        update_reported_lag(in, f->lag_bytes);
        upkeep_sync_configuration(in, false);
        archive_reconcile(in, f->position);
        retention_reconcile(in, NULL);
    } else {
        archive_reconcile_without_server(in);
    }
    if (f->is_paused && !driver_in_maintenance())
        restart_if_primary_raised_limits(in);
    if (repair_poll_progress(in))
        return NULL;
    if (may_adopt_lineage(in))
        return adopt_lineage(in);
    if (source != NULL)
        return connect_upstream(in, build_streaming_conf(in, source, false));
    return rules_may_follow_primary(&in->view) ? follow_primary(in)
                                               : stop_wal_and_report_position(in);
}

/* Start a stopped server as a standby, unless its data must stay as it is for now. */
static const char *reconcile_stopped_copy(struct instance *in)
{
    const struct record *r = &in->view.record;
    const char *fault = directory_was_restored(in) ? directory_inspect_database(in) : NULL;

    if (in->database.system == 0)
        repair_examine_leftover(in);
    if (fault == NULL && may_adopt_lineage(in))
        fault = adopt_lineage(in);
    if (fault != NULL)
        return fault;
    archive_reconcile_without_server(in);
    if (in->database.system == 0) {
        in->report.role = ROLE_EMPTY;
        clone_if_primary_is_reachable(in, "it has no usable data");
        return NULL;
    }
    /* Beside a running primary, a backup without a recovery target can only be meant as a standby.
     */
    in->report.has_target = in->database.is_restored && settings_have_recovery_target(in);
    if (in->database.is_restored &&
        (in->report.has_target != 0 || !rules_primary_is_running(&in->view))) {
        in->report.role = ROLE_RESTORED;
        standby.was_candidate |= r->version == 0 || r->is_restoring != 0;
        if (standby.was_candidate)
            clone_if_primary_is_reachable(in, "another copy was chosen as the new database");
        return NULL;
    }
    in->report.role =
        in->database.is_standby || in->database.is_restored ? ROLE_STARTING : ROLE_STOPPED;
    if (r->version == 0 || (r->primary == in->view.self && !in->database.is_standby))
        return NULL;
    if (in->database.lineage != r->lineage) {
        clone_if_primary_is_reachable(in, OTHER_LINEAGE);
        return NULL;
    }
    if (!driver_in_maintenance() && !archive_prepare_standby(in))
        return NULL;
    in->report.role = ROLE_STARTING;
    if (driver_in_maintenance() || elapsed_ms(standby.failed_ms) < BUSY_MS)
        return NULL;
    return start_standby(in);
}

/* A repair helps a server only if the data has made it exit. One exit does not show that. */
static const char *handle_server_exit(struct instance *in)
{
    bool blames_data = !standby.has_streamed && server_log_shows_failed_recovery(in) &&
                       server_has_exited_cleanly(in) && !directory_is_full(in);
    const char *cause = instance_text(in, "the standby has exited: %s", server_diagnose_exit(in));

    if (!blames_data || !rules_primary_is_running(&in->view) || driver_in_maintenance())
        return cause;
    driver_log("%s", cause);
    standby.failed_ms = clock_boot_ms();
    if (standby.failed_recoveries++ > 0)
        repair_stalled_copy(in, "its recovery keeps failing");
    return NULL;
}

static const char *reconcile_standby(struct instance *in, const struct copy *source)
{
    standby.facts = (struct facts){0};
    if (repair_poll_progress(in)) {
        standby.well_ms = clock_boot_ms();
        return NULL;
    }
    if (server_is_tracked() && server_has_exited(0))
        return handle_server_exit(in);
    return server_is_tracked() ? reconcile_running_standby(in, source) : reconcile_stopped_copy(in);
}

enum driver_outcome standby_reconcile(struct instance *in, const struct copy *source)
{
    if (standby.well_ms == 0)
        standby.well_ms = clock_boot_ms();
    if (in->report.fenced != in->view.record.version)
        in->report.fenced = in->report.position = in->report.is_exact = 0;
    in->report.waiting = in->report.synchronous = in->report.has_target = 0;
    in->report.distant = in->view.copies[in->view.self].is_distant;
    const char *fault = reconcile_standby(in, source);

    if (fault != NULL)
        return driver_set_answer(DRIVER_BROKEN, ERROR_RESOURCE_FAILED, "%s", fault);
    if (!server_is_tracked())
        upkeep_clear_notices(in);
    report_replication_problem(in);
    return DRIVER_DONE;
}
