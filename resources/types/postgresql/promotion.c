#include "resources/types/postgresql/promotion.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/types/postgresql/backups/archive.h"
#include "resources/types/postgresql/backups/timelines.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/config/default_tls.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/primary.h"
#include "resources/types/postgresql/recovery.h"
#include "resources/types/postgresql/round.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/shutdown.h"
#include "resources/types/postgresql/slots/capture.h"
#include "resources/types/postgresql/standby.h"
#include "resources/types/postgresql/tablespaces.h"
#include "resources/types/postgresql/tool.h"
#include "resources/types/postgresql/upkeep.h"

enum {
    POLL_MS = 5,
    SLOW_POLL_MS = 100, /* For a recovery that has taken more than a moment. */
    TARGET_MS = 15000,  /* A switchover waits this long for its target to be ready. */
    COMPARE_MS = 3000,  /* Give up comparing WAL positions after this long without progress. */
    STRAGGLE_MS = 1000, /* Maximum wait for standbys that the promotion could do without. */
    INITDB_MS = 300000,
    PROGRESS_EVERY_MS = 1000,
};

static void report_waiting_for(const char *what)
{
    static uint64_t last_ms;

    if (elapsed_ms(last_ms) < PROGRESS_EVERY_MS)
        return;
    last_ms = clock_boot_ms();
    driver_progress(0, "%s", what);
}

static enum replication replication_mode(const struct instance *in)
{
    return (enum replication)instance_get_numeric_property(in, "Replication");
}

static enum driver_outcome refuse_promotion(struct instance *in, const char *why)
{
    holds_drop(in->d->holds, HOLD_ROLE);
    return driver_fail(ERROR_RESOURCE_FAILED, "%s", why);
}

/* ------------------------------------------------------------ the comparison */

static const char *create_database(struct instance *in)
{
    const char *const *discard = directory_discard_command(in);
    const char *superuser = driver_text(in->d, "Superuser");
    const char *const *argv =
        argv_join(in,
                  ARGV("initdb", "--username", superuser[0] != '\0' ? superuser : in->user,
                       "--encoding=UTF8", "--locale=C.UTF-8", "--data-checksums",
                       "--auth-local=peer", "--auth-host=scram-sha-256", "--no-instructions"),
                  argv_join(in, driver_list_property(in->d, "InitdbOptions"),
                            directory_new_data_arguments(in)));

    if (discard != NULL)
        tool_run(in, discard, INITDB_MS);
    driver_log("no node has a database: creating one in %s", in->data);
    const struct tool_result result = tool_run(in, argv, INITDB_MS);

    if (!result.has_succeeded)
        return instance_text(in, "initdb has failed: %s", tool_error_line(in, result.output));
    const char *fault = default_tls_set_up(in, work_path(in, "new"));

    if (fault != nullptr)
        return fault;
    /* Announce the database before it exists. If this driver died in between, its node would still
     * seem empty, and another node would create a second database. */
    in->report.role = ROLE_STOPPED;
    fault = cluster_publish_own_status(in)
                ? directory_install_new_data(in, false)
                : "the cluster did not answer, so the new database was not installed";

    in->report.role = fault == NULL ? ROLE_STOPPED : ROLE_EMPTY;
    return fault;
}

struct candidacy {
    uint64_t begin_ms;
    uint64_t advanced_ms, position;
    int source;      /* The standby to fetch WAL from; -1: none. */
    const char *why; /* What the promotion waits for; a static string. */
};

/* Return whether this instance may record itself as primary now. `basis`: why it is eligible. */
static bool may_claim_primary_role(struct instance *in, enum eligibility basis, struct candidacy *c)
{
    const struct view *v = &in->view;
    const struct comparison compared = rules_compare_wal(v);
    bool is_needed = basis == ELIGIBLE_STANDBY;
    bool may_wait = elapsed_ms(c->begin_ms) < STRAGGLE_MS;

    c->source = -1;
    c->why = basis == ELIGIBLE_NOT ? "the copies that may have later commits"
                                   : "the standbys to report their positions";
    if (basis == ELIGIBLE_NOT || (is_needed && (!compared.is_enough || in->report.fenced == 0)))
        return false;
    if (basis == ELIGIBLE_HEIR || in->database.is_restored)
        return true;
    if (!compared.is_complete && may_wait && (!is_needed || v->record.standbys.is_lossy != 0))
        return false;
    const struct copy_report *best = compared.best >= 0 ? &v->copies[compared.best].report : NULL;

    if (!in->database.is_standby) {
        uint64_t shipped = best != NULL && best->is_exact != 0 ? best->position : 0;

        in->is_behind = basis == ELIGIBLE_LAST_PRIMARY &&
                        directory_wal_ends_before(in, MAX(shipped, cluster_primary_position(in)));
        return !in->is_behind;
    }
    if (best == NULL)
        return true;
    if (is_needed && rules_switchover_would_lose_commits(v, best->position)) {
        c->why = "the last WAL of the former primary, which no standby has received";
        return false;
    }
    if (standby_wal_position() >= best->position || best->timeline != in->database.timeline ||
        best->lineage != in->database.lineage)
        return true;
    c->source = compared.best;
    c->why = "WAL from the standby that has the most";
    return !is_needed && elapsed_ms(c->advanced_ms) > STRAGGLE_MS;
}

static bool record_self_as_primary(struct instance *in, enum eligibility basis)
{
    int best = rules_compare_wal(&in->view).best;
    uint64_t position =
        in->view.copies[basis == ELIGIBLE_STANDBY && best >= 0 ? (unsigned)best : in->view.self]
            .report.position;
    struct record r = rules_record_for_new_primary(&in->view, basis, replication_mode(in),
                                                   archive_can_hold(in) ? position : 0);
    const char *awaited = format_nodes(&in->view, rules_awaited_copies(&in->view), &in->arena);

    r.major = in->database.major;
    /* Reset the saved WAL position: a first primary may be an old backup of a deleted cluster. */
    if ((basis == ELIGIBLE_BOOTSTRAP && !cluster_write_primary_position(in, 0)) ||
        !cluster_write_replication_record(in, r))
        return false;
    if (basis == ELIGIBLE_FORCED) {
        driver_log("this promotion is forced: commits that only %s had are lost; their data "
                   "directories will be moved aside",
                   awaited[0] != '\0' ? awaited : "other nodes");
        cluster_delete_data_loss_consent(in);
    }
    return in->view.count > 0;
}

/* Return DRIVER_DONE once the cluster's replication record names this instance as the primary. */
static enum driver_outcome claim_primary_role(struct instance *in)
{
    struct candidacy c = {clock_boot_ms(), clock_boot_ms(), 0, -1, "the cluster to answer"};

    if (in->view.count > 0 && rules_promotion_eligibility(&in->view) == ELIGIBLE_FORCED)
        in->is_behind = false;
    while (elapsed_ms(c.advanced_ms) < COMPARE_MS && !in->is_behind) {
        cluster_read_state(in);
        /* Fetch WAL from standby `c.source` only if it is still fenced, and has the most WAL. */
        bool fetches = c.source >= 0 && c.source == rules_compare_wal(&in->view).best;
        enum driver_outcome outcome =
            reconcile_pg_instance(in, fetches ? &in->view.copies[c.source] : NULL);
        enum eligibility basis =
            in->view.count > 0 ? rules_promotion_eligibility(&in->view) : ELIGIBLE_NOT;

        if (outcome != DRIVER_DONE)
            return outcome;
        /* A primary that came back during this attempt would be too late to be chosen. */
        if (basis == ELIGIBLE_NOT && rules_asynchronous_primary_hangs(&in->view))
            return refuse_promotion(in, "the last primary only hangs, and may have later commits");
        if (basis == ELIGIBLE_BOOTSTRAP && in->database.system == 0) {
            const char *fault = create_database(in);

            if (fault != NULL)
                return refuse_promotion(in, fault);
            c.advanced_ms = clock_boot_ms();
        } else if (in->view.count > 0 && may_claim_primary_role(in, basis, &c) &&
                   record_self_as_primary(in, basis)) {
            return DRIVER_DONE;
        }
        if (standby_wal_position() > c.position) {
            c.position = standby_wal_position();
            c.advanced_ms = clock_boot_ms();
        }
        report_waiting_for(c.why);
        poll(NULL, 0, POLL_MS);
    }
    if (cluster_read_state(in)) /* Update the promotion score, so another node is chosen. */
        reconcile_pg_instance(in, NULL);
    return refuse_promotion(
        in, in->is_behind ? "the copy lacks WAL that it had as the primary, so its disk was "
                            "restored or has lost writes: another copy must take over"
                          : instance_text(in,
                                          "the copy may lack acknowledged commits: it has "
                                          "timed out waiting for %s",
                                          c.why));
}

/* ------------------------------------------------------------ the promotion */

/* Unlike pg_promote(), the promote file works before the server accepts connections. */
static const char *signal_promotion(struct instance *in)
{
    const char *path = instance_text(in, "%s/promote", in->data);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    if (fd < 0)
        return instance_text(in, "%s cannot be created: %s", path, strerror(errno));
    close(fd);
    server_signal(SIGUSR1);
    return NULL;
}

/* End client transactions on a standby: they may delay replay by max_standby_streaming_delay. */
static const char readers_query[] =
    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pg_is_in_recovery() AND "
    "backend_type = 'client backend' AND xact_start IS NOT NULL AND pid <> pg_backend_pid()";

static bool server_is_primary(struct instance *in)
{
    const struct session *s = server_query(in, "SELECT pg_is_in_recovery() AS in_recovery");

    return s != NULL && !sql_is_true(s, 0, "in_recovery");
}

static const char *wait_until_primary(struct instance *in)
{
    uint64_t signalled_ms = 0, begin_ms = clock_boot_ms();

    while (!server_is_primary(in)) {
        if (server_has_exited(elapsed_ms(begin_ms) < PROGRESS_EVERY_MS ? POLL_MS : SLOW_POLL_MS))
            return instance_text(in, "the server has exited: %s", server_diagnose_exit(in));
        if (server_stalled_ms(in) > instance_get_numeric_property(in, "HangTimeout"))
            return "the server's recovery has made no progress for HangTimeout: check its disk";
        /* Repeat the signal: a server that has only just started removes the promote file. */
        if (in->database.is_standby && elapsed_ms(signalled_ms) > PROGRESS_EVERY_MS) {
            if (signalled_ms != 0)
                server_query(in, readers_query);
            signalled_ms = clock_boot_ms();
            const char *fault = signal_promotion(in);

            if (fault != NULL)
                return fault;
        }
        report_waiting_for("the server to finish its recovery");
        cluster_read_state(in); /* Also empties `in->arena`, so this loop uses bounded memory. */
    }
    unlink(instance_text(in, "%s/promote", in->data));
    return NULL;
}

/* Have the new timeline skip the numbers that are taken. Returns the options for a start. */
static const char *const *skip_taken_timelines(struct instance *in)
{
    uint64_t last = timelines_last_taken(in);
    const char *own = instance_text(in, "recovery_target_timeline=%" PRIu64, in->database.timeline);

    timelines_skip(in, last, "");
    return last > in->database.timeline ? argv_join(in, ARGV("-c"), ARGV(own)) : NULL;
}

static const char *become_primary(struct instance *in)
{
    const struct record r = in->view.record;
    const struct standbys setting = rules_initial_sync_standbys(&in->view, replication_mode(in));
    const char *role = settings_primary_conf(in, setting);
    bool begins_lineage =
        in->database.is_restored ||
        (in->database.lineage != r.lineage &&
         !rules_may_adopt_lineage(&in->view, in->database.lineage, in->database.timeline));
    bool begins_timeline = (in->database.is_standby || begins_lineage) && !in->database.is_prepared;
    const char *const *options = begins_timeline ? skip_taken_timelines(in) : NULL;
    const char *fault = archive_hold(in, r.handover.timeline != 0);

    /* Ignore a failure to write the marker: a full disk must not prevent recovery in place. */
    if (r.timeline != 0 || (r.handover.timeline != 0 && !server_is_tracked()))
        directory_set_marker(in, MARKER_STARTING, true);
    if (fault == NULL && in->database.is_restored) {
        node_files_note_copy(in);
        fault = tablespaces_set_leftovers_aside(in);
    }
    if (fault == NULL)
        fault =
            begins_lineage ? recovery_start_server(in, role) : directory_set_lineage(in, r.lineage);
    if (fault == NULL && !begins_lineage)
        fault = server_is_tracked() ? server_write_role_conf(in, role)
                                    : server_start(in, role, options);
    if (fault != NULL)
        return fault;
    role = arena_strdup(&in->d->call, role); /* The wait empties the instance's arena. */
    server_reset_idle_time();
    fault = wait_until_primary(in);
    /* A lineage begins only now, so that an interrupted promotion is repeated in the same way. */
    fault = fault != NULL ? fault : directory_set_lineage(in, r.lineage);
    return fault != NULL ? fault : server_write_role_conf(in, role);
}

enum driver_outcome promotion_promote(struct instance *in)
{
    if (in->report.role == ROLE_PRIMARY)
        return DRIVER_DONE;
    enum driver_outcome outcome = claim_primary_role(in);

    if (outcome != DRIVER_DONE)
        return outcome;
    bool was_stopped = !server_is_tracked() || in->database.lineage != in->view.record.lineage;
    const char *fault = become_primary(in);

    if (fault != NULL)
        return driver_set_answer(DRIVER_BROKEN, ERROR_RESOURCE_FAILED, "%s", fault);
    primary_start_managing(in);
    cluster_read_state(in);
    if (was_stopped) /* Clients need the Access rules in pg_hba.conf from the start. */
        upkeep_sync_configuration(in, true);
    outcome = reconcile_pg_instance(in, NULL);
    directory_set_marker(in, MARKER_STARTING, false);
    return outcome;
}

static const char *find_fault_of_target(struct instance *in)
{
    for (const struct copy *c = in->view.copies; c < in->view.copies + in->view.count; c++) {
        const char *part = c->is_target ? served_find_obstacle(&in->report, &c->report) : NULL;

        if (c->is_target && c->report.is_closed != 0 && in->report.is_closed == 0)
            return instance_text(in,
                                 "the copy on %s refuses new connections, so clients would be "
                                 "locked out: see its warning",
                                 c->node);
        if (part != NULL)
            return instance_text(
                in,
                "the copy on %s differs from the primary in %s, so clients could fail "
                "there: see its warning",
                c->node, part);
    }
    return capture_check_target(in);
}

/* Refuse a switchover that would harm clients, as a lock does. The target is usually only late. */
static enum driver_outcome refuse_if_target_is_not_ready(struct instance *in)
{
    uint64_t begin_ms = clock_boot_ms();
    const char *why = NULL;

    while ((why = find_fault_of_target(in)) != NULL && elapsed_ms(begin_ms) < TARGET_MS) {
        report_waiting_for("the target to be ready for clients and failover slots");
        poll(NULL, 0, SLOW_POLL_MS);
        if (cluster_read_state(in) && reconcile_pg_instance(in, NULL) != DRIVER_DONE)
            return DRIVER_DONE;
    }
    return why != NULL ? driver_set_answer(DRIVER_STAYS_ONLINE,
                                           ERROR_CLUSTER_RESOURCE_LOCKED_STATUS, "%s", why)
                       : DRIVER_DONE;
}

/* The target of a switchover must know how much WAL it needs before it is promoted. */
static void publish_last_record(struct instance *in)
{
    const char *control = directory_run_pg_controldata(in);

    in->report.last_record =
        wal_position_parse(controldata_field(control, "Latest checkpoint location"));
    cluster_publish_own_status(in);
}

enum driver_outcome promotion_demote(struct instance *in, enum shutdown_mode mode)
{
    if (in->report.role == ROLE_PRIMARY) {
        if (in->d->copy.heeds_locks && (refuse_if_target_is_not_ready(in) != DRIVER_DONE ||
                                        shutdown_refuse_if_locked(in) != DRIVER_DONE))
            return DRIVER_STAYS_ONLINE;
        bool is_lossy_switchover = in->view.count > 0 && in->view.record.standbys.is_lossy != 0 &&
                                   rules_promotion_is_moving(&in->view);

        /* Only the guardian can kill what a crashed postmaster has left, so the copy must fail. */
        if (shutdown_server(in, mode, true) != DRIVER_DONE || !server_has_exited_cleanly(in))
            return driver_set_answer(DRIVER_BROKEN,
                                     server_is_tracked() ? ERROR_RESOURCE_CALL_TIMED_OUT
                                                         : ERROR_RESOURCE_FAILED,
                                     "the server did not shut down, and had to be killed");
        in->report.role = ROLE_STOPPED;
        if (is_lossy_switchover && holds_lease_expiry_ms(in->d->holds) == 0 &&
            cluster_read_state(in))
            publish_last_record(in);
        if (archive_has_successor(in) && holds_lease_expiry_ms(in->d->holds) == 0 &&
            cluster_read_state(in))
            archive_hand_over(in);
    }
    holds_drop(in->d->holds, HOLD_ROLE);
    return DRIVER_DONE;
}
