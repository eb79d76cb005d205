#include "resources/types/postgresql/primary.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/random.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "resources/types/postgresql/backups/archive.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/slots/capture.h"
#include "resources/types/postgresql/slots/retention.h"
#include "resources/types/postgresql/upkeep.h"

enum {
    GRACE_MS = 3000,   /* How long commits keep waiting for a standby that stopped streaming. */
    RELOAD_MS = 50,    /* Time for each server process to read a reloaded setting. */
    VERDICT_MS = 6000, /* Time for a standby to notice and report that it is cut off. */
    WAITING_MS = 2000,
    TRIAL_MS = 1000, /* Writers that flush no WAL for this long cause a trial commit. */
    BUSY_MS = 2000,
    ADMIT_EVERY_MS = 5000,
    CHECKPOINT_EVERY_MS = 400,
    REACHED_EVERY_MS = 10000,
    HANDOVER_MS = 10000, /* A handover ends after this time, since it holds up the archive. */
    STRANGER_SHOWN_MS = 60000,
    PASSWORD_BYTES = 32,
};

/* Returns one row per WAL sender, or one row if there is none. Commits begin to wait only once the
 * checkpointer has read synchronous_standby_names, which it does not while it syncs files. The view
 * pg_stat_replication reads pg_authid, and a lost standby must be dropped while that is locked.
 *
 * The parameters are the snapshot of the former query, and the ID of the last trial commit. Any
 * other transaction that had not ended in that snapshot, and has committed, is a client's. */
static const char status_query[] =
    "SELECT pg_current_wal_flush_lsn() AS flushed, pg_current_snapshot() AS snapshot, "
    "EXISTS (SELECT FROM (SELECT nullif('%s', '')::pg_snapshot AS former) f, LATERAL (SELECT "
    "pg_snapshot_xip(former) UNION ALL SELECT "
    "generate_series(pg_snapshot_xmax(former)::text::int8, "
    "pg_snapshot_xmax(pg_current_snapshot())::text::int8 - 1)::text::xid8) t (id) "
    "WHERE id <> '%" PRIu64 "' AND pg_xact_status(id) = 'committed') AS has_commit, "
    "current_setting('synchronous_standby_names') AS setting, a.*, r.application_name, "
    "r.pid AS sender, coalesce(r.usesysid = a.own_role, false) AS is_own, "
    "r.state = 'streaming' AS streams, r.flush_lsn, r.sync_priority > 0 AS counts FROM (SELECT "
    "to_regrole('" REPLICATION_USER "')::oid AS own_role, "
    "bool_or(wait_event = 'SyncRep') AS commits_wait, "
    "bool_or(backend_xid IS NOT NULL AND state NOT LIKE 'idle%%' OR "
    "backend_type = 'walwriter' AND wait_event_type <> 'Activity') AS writes, "
    "bool_or(wait_event IN ('CheckpointerMain', 'CheckpointWriteDelay')) AS checkpointer_rests "
    "FROM pg_stat_get_activity(NULL)) a LEFT JOIN (pg_stat_get_wal_senders() JOIN "
    "(SELECT pid, usesysid, application_name FROM pg_stat_get_activity(NULL)) s USING (pid)) r ON "
    "r.state <> 'startup'";

/* pg_rewind needs to call these functions and to request a checkpoint. */
static const char create_user_query[] =
    "DO $$BEGIN CREATE ROLE " REPLICATION_USER "; EXCEPTION WHEN duplicate_object THEN END$$; "
    "GRANT pg_checkpoint TO " REPLICATION_USER "; "
    "GRANT CONNECT ON DATABASE postgres TO " REPLICATION_USER "; "
    "GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), "
    "pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) "
    "TO " REPLICATION_USER "; "
    "ALTER ROLE " REPLICATION_USER " LOGIN REPLICATION VALID UNTIL 'infinity' PASSWORD ";

struct facts {
    uint64_t flushed;
    struct standbys setting;
    uint64_t streaming;
    uint64_t positions[COPIES_MAX]; /* Of the standbys that stream. */
    uint64_t received[COPIES_MAX];  /* Also of those that are catching up. */
    bool commits_wait, writes;
    bool has_commit; /* A client has committed since the former query. */
    bool is_settled; /* All server processes seem to have read synchronous_standby_names. */
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    uint64_t streamed_ms[COPIES_MAX]; /* When each standby was last seen to stream. */
    uint64_t answered_ms[COPIES_MAX]; /* When each standby last let its driver log in. */
    uint64_t managed_ms, stranger_ms, queried_ms;
    uint64_t changed_ms; /* When the synchronous standbys last had to change. */
    bool is_overridden;  /* At the last change, the active setting differed from role.conf. */
    uint64_t admitted_ms, reached_ms;
    uint64_t checkpoint_ms; /* When the timeline of the last checkpoint was last looked at. */
    bool has_checkpoint;    /* The control file has the primary's timeline. */
    /* `confirming`: synchronous standbys that are not in the replication record yet. `settled_ms`:
     * when the server had applied them. `barrier`: the WAL position they must reach. 0: not yet. */
    struct standbys confirming;
    uint64_t settled_ms, barrier;
    uint64_t flushed, flowed_ms;      /* Flushed WAL position; when it last grew or was idle. */
    uint64_t committed_ms;            /* When a client last committed, or none wrote. */
    char *snapshot;                   /* See status_query; owned, or nullptr. */
    uint64_t trial;                   /* See status_query. */
    uint64_t stuck_ms;                /* See primary_stuck_ms(). */
    uint64_t supported_ms;            /* When a recorded standby last streamed; 0: none has. */
    uint64_t acknowledged, served_ms; /* Sum of the standbys' positions; when they last kept up. */
    uint64_t had_standby_ms;          /* When the replication record last listed a standby. */
} primary;

static void reset_grace_periods(void)
{
    for (unsigned i = 0; i < COPIES_MAX; i++)
        primary.streamed_ms[i] = primary.answered_ms[i] = clock_boot_ms();
    primary.flowed_ms = primary.committed_ms = driver_clock_ms();
    primary.served_ms = clock_boot_ms();
    primary.settled_ms = primary.barrier = primary.stuck_ms = 0;
    free(primary.snapshot);
    primary.snapshot = nullptr;
}

void primary_start_managing(struct instance *in)
{
    reset_grace_periods();
    primary.changed_ms = primary.had_standby_ms = primary.reached_ms = clock_boot_ms();
    primary.has_checkpoint = false;
    primary.supported_ms = 0;
    primary.managed_ms = clock_boot_ms();
    in->report = (struct copy_report){.role = ROLE_PRIMARY,
                                      .restart = in->report.restart,
                                      .failover_slots = in->report.failover_slots,
                                      .offers_slots = in->report.offers_slots};
    directory_refresh_state(in);
}

uint64_t primary_stuck_ms(void)
{
    return primary.stuck_ms;
}

uint64_t primary_wal_position(void)
{
    return primary.flushed;
}

bool primary_sees_standbys(void)
{
    return elapsed_ms(primary.queried_ms) < GRACE_MS;
}

static int find_standby(struct instance *in, const char *name)
{
    for (unsigned i = 0; i < in->view.count; i++)
        if (strcmp(name, standby_name(&in->view, i, &in->arena)) == 0)
            return (int)i;
    /* A standby of 0.5.0 goes by its node's name while its source has published no status. */
    return copy_find(&in->view, name);
}

/* Commits would wait for a standby that is not the copy whose name it uses, and be lost with it. */
static void expel_stranger(struct instance *in, const struct session *s, int row)
{
    primary.stranger_ms = clock_boot_ms();
    server_signal_child((pid_t)sql_number(s, row, "sender"), SIGTERM);
    notice_warn(
        TOPIC_STRANGER,
        instance_text(in,
                      "a standby or subscriber outside the set uses the name %s, so "
                      "commits could be lost with it. It is disconnected each time: give it "
                      "another application_name",
                      sql_text(s, row, "application_name")));
}

static bool query_primary_status(struct instance *in, struct facts *ret)
{
    const char *former = primary.snapshot != nullptr ? primary.snapshot : "";
    const struct session *s =
        server_query(in, instance_text(in, status_query, former, primary.trial));

    if (s == NULL)
        return false;
    free(primary.snapshot);
    primary.snapshot = xstrdup(sql_text(s, 0, "snapshot"));
    primary.queried_ms = clock_boot_ms();
    *ret =
        (struct facts){.flushed = wal_position_parse(sql_text(s, 0, "flushed")),
                       .has_commit = sql_is_true(s, 0, "has_commit"),
                       .setting = standbys_parse(&in->view, sql_text(s, 0, "setting"), &in->arena),
                       .commits_wait = sql_is_true(s, 0, "commits_wait"),
                       .writes = sql_is_true(s, 0, "writes"),
                       .is_settled = sql_is_true(s, 0, "checkpointer_rests")};
    for (int row = 0; row < PQntuples(s->result); row++) {
        bool is_own = sql_is_true(s, row, "is_own");
        int copy = is_own ? find_standby(in, sql_text(s, row, "application_name")) : -1;

        if (!is_own && sql_is_true(s, row, "counts"))
            expel_stranger(in, s, row);
        if (copy >= 0)
            ret->received[copy] = wal_position_parse(sql_text(s, row, "flush_lsn"));
        if (copy < 0 || !sql_is_true(s, row, "streams"))
            continue;
        ret->streaming |= COPY_BIT(copy);
        ret->positions[copy] =
            MAX(ret->positions[copy], wal_position_parse(sql_text(s, row, "flush_lsn")));
        ret->is_settled &=
            sql_is_true(s, row, "counts") == ((ret->setting.members & COPY_BIT(copy)) != 0);
        primary.streamed_ms[copy] = clock_boot_ms();
    }
    return true;
}

/* ----------------------------------------------------- synchronous standbys */

static uint64_t standbys_past_lsn(const struct view *v, const struct facts *f, uint64_t position)
{
    uint64_t copies = 0;

    for (unsigned i = 0; i < v->count; i++)
        if (f->positions[i] != 0 && f->positions[i] >= position)
            copies |= COPY_BIT(i);
    return copies;
}

/* Get the standbys that refuse logins. One that was restarted during a transaction with many
 * savepoints does that until the transaction ends, and would be slow to report its position. */
static uint64_t find_mute_standbys(const struct view *v, const struct facts *f)
{
    uint64_t mute = 0;

    for (unsigned i = 0; i < v->count; i++) {
        if (v->copies[i].report.role != ROLE_STARTING)
            primary.answered_ms[i] = clock_boot_ms();
        else if ((f->setting.members & COPY_BIT(i)) == 0 ||
                 elapsed_ms(primary.answered_ms[i]) > GRACE_MS)
            mute |= COPY_BIT(i);
    }
    return mute;
}

static struct standbys compute_desired_standbys(struct instance *in, const struct facts *f)
{
    enum replication mode = (enum replication)instance_get_numeric_property(in, "Replication");
    uint64_t fit = f->streaming, lag_max = instance_get_numeric_property(in, "MaxLag");

    if (mode == REPLICATION_ASYNCHRONOUS)
        fit = standbys_past_lsn(&in->view, f, f->flushed - MIN(f->flushed, lag_max));
    for (unsigned i = 0; i < in->view.count && f->setting.quorum > 0; i++)
        if (elapsed_ms(primary.streamed_ms[i]) < GRACE_MS)
            fit |= f->setting.members & COPY_BIT(i);
    const struct standbys answering = rules_desired_standbys(
        &in->view, mode, (struct standbys){0}, fit & ~find_mute_standbys(&in->view, f));

    return answering.members != 0 ? answering
                                  : rules_desired_standbys(&in->view, mode, f->setting, fit);
}

/* `awaited` are the standbys of the handover; without a quorum, it ends. */
static bool record_sync_standbys(struct instance *in, struct standbys standbys,
                                 struct standbys awaited)
{
    struct record r = in->view.record;

    r.standbys = standbys;
    r.handover.standbys = awaited;
    if (awaited.quorum == 0)
        r.handover = (struct handover){0};
    return cluster_write_replication_record(in, r);
}

static const char *change_standby_setting(struct instance *in, const struct facts *f,
                                          struct standbys desired)
{
    const struct standbys setting = rules_sync_standbys(desired);
    const char *role = settings_primary_conf(in, setting);
    const char *names = standbys_format(&in->view, setting, &in->arena);

    primary.settled_ms = primary.barrier = 0;
    /* role.conf may be newer than what the SQL session shows, so wait before a second change. If
     * the mismatch lasts, ALTER SYSTEM overrides the file, or the server ignores reloads. */
    bool is_known = role_conf_equals(in, settings_primary_conf(in, f->setting));

    if (!is_known && elapsed_ms(primary.changed_ms) < BUSY_MS / 4)
        return NULL;
    if (role_conf_equals(in, role) && in->view.record.standbys.members == 0 &&
        primary.is_overridden)
        return NULL;
    primary.is_overridden = !is_known;
    const struct record *r = &in->view.record;
    const struct standbys former = is_known ? f->setting : (struct standbys){0};

    if (!record_sync_standbys(in, rules_standbys_during_change(r->standbys, former, desired),
                              rules_standbys_during_change(r->handover.standbys, former, desired)))
        return NULL;
    primary.changed_ms = clock_boot_ms();
    driver_log("commits now wait for %s", names[0] != '\0' ? names : "no standby");
    if (!is_known)
        upkeep_sync_configuration(in, true);
    return server_write_role_conf(in, role);
}

static void store_standbys_if_caught_up(struct instance *in, const struct facts *f,
                                        struct standbys desired)
{
    if (!standbys_equal(primary.confirming, desired))
        primary.settled_ms = primary.barrier = 0;
    primary.confirming = desired;
    if (f->is_settled && primary.settled_ms == 0)
        primary.settled_ms = clock_boot_ms();
    else if (f->is_settled && primary.barrier == 0 && elapsed_ms(primary.settled_ms) >= RELOAD_MS)
        primary.barrier = f->flushed;
    if (desired.quorum == 0 ||
        (primary.barrier != 0 &&
         rules_standbys_have_caught_up(desired, f->streaming,
                                       standbys_past_lsn(&in->view, f, primary.barrier))))
        record_sync_standbys(in, desired, (struct standbys){0});
}

/* Return whether the primary must not go on alone yet. If its own node is at fault, the standbys
 * will depose it (cutoff.h), but only for as long as the record lists them. */
static bool awaits_verdict_of_standbys(struct instance *in)
{
    const struct view *v = &in->view;
    uint64_t alone_ms = elapsed_ms(primary.supported_ms);

    if (v->record.standbys.quorum == 0 || __builtin_popcountll(rules_near_standbys(v)) < 2 ||
        driver_in_maintenance() || primary.supported_ms == 0 ||
        alone_ms > VERDICT_MS + 2 * (uint64_t)instance_get_numeric_property(in, "HangTimeout"))
        return false;
    if (alone_ms < VERDICT_MS || rules_has_cut_off_standby(v))
        return true;
    /* A node with a bad link may have an old view. After a write, it has the standbys' reports. */
    return !cluster_write_replication_record(in, v->record) || rules_has_cut_off_standby(v);
}

static const char *reconcile_standbys(struct instance *in, const struct facts *f)
{
    const struct standbys desired = compute_desired_standbys(in, f);
    /* Check role.conf too: a file that the server has not read yet may apply at any moment. */
    bool is_set = standbys_equal(f->setting, rules_sync_standbys(desired)) &&
                  role_conf_equals(in, settings_primary_conf(in, f->setting));

    if (in->view.record.handover.timeline != 0 && elapsed_ms(primary.managed_ms) > HANDOVER_MS) {
        record_sync_standbys(in, in->view.record.standbys, (struct standbys){0});
        return NULL;
    }
    if ((f->streaming & in->view.record.standbys.members) != 0)
        primary.supported_ms = clock_boot_ms();
    if (is_set && standbys_equal(in->view.record.standbys, desired))
        return NULL;
    if (standbys_equal(desired, (struct standbys){0}) && awaits_verdict_of_standbys(in))
        return NULL;
    in->is_busy |= elapsed_ms(primary.changed_ms) < BUSY_MS;
    if (!is_set)
        return change_standby_setting(in, f, desired);
    store_standbys_if_caught_up(in, f, desired);
    return NULL;
}

/* ------------------------------------------------------ the replication user */

static const char *generate_password(struct instance *in)
{
    uint8_t bytes[PASSWORD_BYTES];
    const char *text = "";

    if (getrandom(bytes, sizeof bytes, 0) != sizeof bytes)
        return "";
    for (size_t i = 0; i < sizeof bytes; i++)
        text = instance_text(in, "%s%02x", text, bytes[i]);
    return text;
}

static void ensure_replication_user(struct instance *in)
{
    bool is_needed = in->password[0] == '\0';

    for (unsigned i = 0; i < in->view.count; i++)
        is_needed |= in->view.copies[i].report.refused != 0;
    if (!is_needed || elapsed_ms(primary.admitted_ms) < ADMIT_EVERY_MS)
        return;
    const char *password = in->password[0] != '\0' ? in->password : generate_password(in);
    const struct session *s = server_query(in, "");
    /* The server may log the statement, so send only the SCRAM verifier, not the password. */
    char *verifier =
        s != NULL && password[0] != '\0'
            ? PQencryptPasswordConn(s->conn, password, REPLICATION_USER, "scram-sha-256")
            : NULL;

    if (verifier == NULL)
        return;
    primary.admitted_ms = clock_boot_ms();
    driver_log("setting the password and the privileges of the role " REPLICATION_USER);
    server_query(in, instance_text(in, "%s'%s'", create_user_query, verifier));
    PQfreemem(verifier);
    cluster_write_password(in, password);
}

/* ---------------------------------------------------------------- reporting */

static void report_replication_state(struct instance *in, const struct facts *f)
{
    const struct view *v = &in->view;
    uint64_t acknowledged = 0, members = f->setting.members & f->streaming;

    for (unsigned i = 0; i < v->count; i++)
        acknowledged += (members & COPY_BIT(i)) != 0 ? f->positions[i] : 0;
    if ((uint64_t)__builtin_popcountll(members) >= f->setting.quorum &&
        (!f->commits_wait || acknowledged != primary.acknowledged))
        primary.served_ms = clock_boot_ms();
    if (v->record.standbys.members != 0 || v->count == 1)
        primary.had_standby_ms = clock_boot_ms();
    primary.acknowledged = acknowledged;
    in->report.waiting = elapsed_ms(primary.served_ms) > WAITING_MS;
    notice_warn(TOPIC_REPLICATION,
                f->setting.quorum == 0 && elapsed_ms(primary.had_standby_ms) > GRACE_MS
                    ? "no standby is in sync, so new commits are only on this node's disk: bring "
                      "a standby back"
                    : NULL);
    if (elapsed_ms(primary.stranger_ms) > STRANGER_SHOWN_MS)
        notice_warn(TOPIC_STRANGER, NULL);
}

/* -------------------------------------------------------------- reconciling */

/* Writers that get nowhere may only wait for a lock, or compute. A trial commit tells that from a
 * server that cannot commit. It needs only the WAL, so the disks of the tables are judged by the
 * processes that wait for them, unless clients commit meanwhile. Returns false if the trial has not
 * ended. */
static bool watch_commits(struct instance *in, const struct facts *f)
{
    if (!f->writes || f->flushed != primary.flushed)
        primary.flowed_ms = driver_clock_ms();
    if (!f->writes || f->has_commit)
        primary.committed_ms = driver_clock_ms();
    uint64_t idle_ms = counted_ms(primary.committed_ms);
    uint64_t stuck_ms = idle_ms >= TRIAL_MS ? server_survey(in).stuck_ms : 0;

    primary.stuck_ms = MIN(stuck_ms, idle_ms);
    primary.flushed = f->flushed;
    if (counted_ms(primary.flowed_ms) < TRIAL_MS)
        return true;
    primary.trial = server_try_commit(in);
    primary.flowed_ms = driver_clock_ms();
    return primary.trial != 0;
}

void primary_watch(struct instance *in)
{
    struct facts f;

    if (query_primary_status(in, &f))
        watch_commits(in, &f);
    else
        reset_grace_periods();
}

/* Rewrite the cluster's record of the primary: to finish a promotion, to let standbys that stopped
 * receiving WAL for a promotion stream again, because an operator has deleted it, or because it
 * lacks the epoch. */
static void update_replication_record(struct instance *in)
{
    struct record r = in->view.record;

    if (r.timeline == in->database.timeline && !rules_has_fenced_standby(&in->view) &&
        r.epoch == in->view.epoch)
        return;
    if (r.version == 0) {
        r = rules_record_for_new_primary(&in->view, ELIGIBLE_BOOTSTRAP, REPLICATION_SYNCHRONOUS, 0);
        r.major = in->database.major;
    }
    r.timeline = in->database.timeline;
    r.is_restoring = 0;
    cluster_write_replication_record(in, r);
}

/* pg_rewind and pgBackRest take the timeline from the control file, which gets it with the first
 * checkpoint after a promotion. The server's own is spread over minutes. Hurry it as soon as the
 * standbys are recorded: until then, a busy checkpointer would delay them (see status_query). */
static void ensure_checkpoint(struct instance *in)
{
    if (primary.has_checkpoint || elapsed_ms(primary.checkpoint_ms) < CHECKPOINT_EVERY_MS ||
        (in->view.record.standbys.members == 0 && elapsed_ms(primary.managed_ms) < BUSY_MS))
        return;
    const struct session *s = server_query(
        in,
        instance_text(in,
                      "SELECT timeline_id >= %" PRIu64 " AS has_checkpoint, EXISTS (SELECT FROM "
                      "pg_stat_activity WHERE query = 'CHECKPOINT' AND state = 'active') AS "
                      "awaits_checkpoint FROM pg_control_checkpoint()",
                      in->database.timeline));

    primary.checkpoint_ms = clock_boot_ms();
    if (s == NULL)
        return;
    bool is_requested = sql_is_true(s, 0, "awaits_checkpoint");

    primary.has_checkpoint = sql_is_true(s, 0, "has_checkpoint");
    notice_inform(TOPIC_CHECKPOINT,
                  !primary.has_checkpoint && is_requested
                      ? "the first checkpoint after the promotion is still running. Until it ends, "
                        "pgBackRest refuses a backup with error 058: repeat the backup then"
                      : NULL);
    if (!primary.has_checkpoint && !is_requested)
        server_request_checkpoint(in);
}

enum driver_outcome primary_reconcile(struct instance *in)
{
    const struct view *v = &in->view;
    struct facts f;

    if (v->record.version != 0 && v->record.primary != v->self)
        return driver_set_answer(DRIVER_BROKEN, ERROR_INVALID_STATE,
                                 "%s was promoted in place of this instance",
                                 v->copies[v->record.primary].node);
    if (rules_record_is_outdated(v))
        return driver_set_answer(
            DRIVER_BROKEN, ERROR_INVALID_STATE,
            "the cluster was recovered by force, so another copy may have been "
            "promoted meanwhile");
    /* Publish this copy's status first: the standbys act as soon as the record changes. */
    if (cluster_publish_own_status(in))
        update_replication_record(in);
    if (v->record.timeline != in->database.timeline || !query_primary_status(in, &f)) {
        reset_grace_periods(); /* Standbys need time to reconnect if the server has crashed. */
        in->report.waiting &= !server_is_recovering(); /* Its refusals must not count: cutoff.h. */
        return DRIVER_DONE;
    }
    capture_wait_for_standbys(in, f.streaming | v->record.standbys.members |
                                      v->record.handover.standbys.members);
    const char *fault = reconcile_standbys(in, &f);

    if (fault != NULL)
        return driver_set_answer(DRIVER_BROKEN, ERROR_RESOURCE_FAILED, "%s", fault);
    if (v->count == 0) /* Reloading the cluster state after a write has failed. */
        return DRIVER_DONE;
    report_replication_state(in, &f);
    if (!watch_commits(in, &f)) /* The driver's own writes could hang on the same disk. */
        return DRIVER_DONE;
    ensure_replication_user(in);
    upkeep_sync_configuration(in, false);
    if (v->count == 0)
        return DRIVER_DONE;
    archive_reconcile(in, f.flushed);
    retention_reconcile(in, f.received);
    ensure_checkpoint(in);
    /* Save the WAL position: without a standby, nothing else reveals a rollback of this disk. */
    if (elapsed_ms(primary.reached_ms) >= REACHED_EVERY_MS) {
        primary.reached_ms = clock_boot_ms();
        cluster_write_primary_position(in, f.flushed);
    }
    return DRIVER_DONE;
}
