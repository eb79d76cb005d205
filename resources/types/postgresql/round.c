#include "resources/types/postgresql/round.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/error.h"
#include "resources/types/postgresql/backups/archive.h"
#include "resources/types/postgresql/clients/status_port.h"
#include "resources/types/postgresql/cluster.h"
#include "resources/types/postgresql/cutoff.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/primary.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/standby.h"
#include "resources/types/postgresql/upkeep.h"

enum { SILENCE_SHOWN_MS = 3000 };

static void update_status_from_database(struct instance *in)
{
    const struct record *r = &in->view.record;
    bool is_recorded = r->timeline == in->database.timeline &&
                       (r->standbys.members & COPY_BIT(in->view.self)) != 0;

    in->report.system = in->database.system;
    in->report.lineage = in->database.lineage;
    in->report.timeline = in->database.timeline;
    in->report.skipped = in->database.skipped;
    /* Invariant 4 of rules.h. A recorded standby has passed it, and a promotion may need it. */
    if (!is_recorded &&
        in->database.wal_timeline + 1 + in->database.skipped < in->database.timeline)
        in->report.timeline = in->database.wal_timeline;
    in->view.copies[in->view.self].report = in->report;
}

static enum fitness assess_promotion_fitness(struct instance *in, uint64_t silence_ms)
{
    if (in->report.role == ROLE_PRIMARY &&
        silence_ms > instance_get_numeric_property(in, "HangTimeout"))
        return FITNESS_HUNG;
    if (in->is_behind)
        return FITNESS_BEHIND;
    if (directory_is_full(in))
        return FITNESS_DISK_FULL;
    return directory_has_marker(in, MARKER_STARTING) ? FITNESS_FAILED : FITNESS_GOOD;
}

/* Get how long the server has hung. A standby not yet consistent may wait for WAL indefinitely. */
static uint64_t server_hang_ms(struct instance *in)
{
    if (in->report.role == ROLE_PRIMARY)
        return MAX(server_unresponsive_ms(in), primary_stuck_ms());
    if (!server_is_tracked() || server_is_recovering() || in->report.role < ROLE_STARTING)
        return 0;
    return server_unresponsive_ms(in);
}

bool is_asynchronous_primary(const struct instance *in)
{
    return in->report.role == ROLE_PRIMARY &&
           instance_get_numeric_property(in, "Replication") == REPLICATION_ASYNCHRONOUS;
}

/* Invariant 9 of rules.h: a kill would not free the disk, and no standby may take over. */
static bool asynchronous_primary_waits_for_disk(struct instance *in)
{
    static uint64_t until_ms; /* The server needs a moment to answer after its disk is back. */

    if (!is_asynchronous_primary(in))
        return false;
    if (server_survey(in).waits_for_disk)
        until_ms = driver_clock_ms() + SILENCE_SHOWN_MS;
    return driver_clock_ms() < until_ms;
}

static enum driver_outcome check_server_health(struct instance *in, enum fitness fitness,
                                               uint64_t silence_ms)
{
    const char *replaced = directory_describe_old_data_dirs(in), *text = NULL;
    uint32_t limit_ms = instance_get_numeric_property(in, "HangTimeout");
    bool has_timed_out = silence_ms > limit_ms;
    bool is_spared = has_timed_out && asynchronous_primary_waits_for_disk(in);

    /* The next round may hang on the same disk as the server. */
    driver_promise_round(in->report.role == ROLE_PRIMARY && !is_asynchronous_primary(in)
                             ? limit_ms - (uint32_t)MIN(silence_ms, limit_ms - 1)
                             : 0);
    if (silence_ms > SILENCE_SHOWN_MS)
        driver_keep_clock_sampling(SUSPICION_MS);
    if (has_timed_out && !is_spared)
        return driver_set_answer(DRIVER_BROKEN, ERROR_RESOURCE_CALL_TIMED_OUT,
                                 "the server has hung for %" PRIu64
                                 " s (HangTimeout): check its disk",
                                 silence_ms / 1000);
    if (cluster_record_is_damaged())
        text = instance_text(in,
                             "the attribute " RECORD_PREFIX "%s cannot be read, so no copy can be "
                             "promoted: delete it",
                             in->d->copy.instance);
    else if (is_spared)
        text = "the server waits for its disk, and the asynchronous standbys may lack commits: "
               "repair the disk, or power the node off to go on without those commits";
    else if (silence_ms > SILENCE_SHOWN_MS)
        text = "the server does not answer, or cannot write; it is killed after HangTimeout";
    else if (fitness == FITNESS_DISK_FULL)
        text = instance_text(in, "the disk of %s or of its WAL is full: free some space", in->data);
    else if (server_lock_advice() != NULL)
        text = instance_text(in, "a system catalog is locked, so logins or queries wait. %s%s",
                             server_lock_advice(),
                             in->report.role == ROLE_PRIMARY && !primary_sees_standbys()
                                 ? ". Until then Holdfast cannot see the standbys, so commits "
                                   "would keep waiting for a lost one"
                                 : "");
    else if (server_is_tracked() && server_last_query_error() != NULL)
        text = instance_text(in, "Holdfast cannot manage the server, which refuses its queries: %s",
                             server_last_query_error());
    else if (in->report.role == ROLE_PRIMARY && server_is_recovering())
        text = "the server has crashed, and is recovering in place";
    notice_warn(TOPIC_HEALTH, text);
    notice_inform(TOPIC_DATA, replaced != NULL
                                  ? instance_text(in,
                                                  "a replaced data directory is kept in %s: delete "
                                                  "it when you no longer need it",
                                                  replaced)
                                  : NULL);
    return DRIVER_DONE;
}

static struct served_status find_served_status(struct instance *in)
{
    const struct copy_report *r = &in->report;
    bool is_standby = (r->role == ROLE_STANDBY || r->role == ROLE_DETACHED) &&
                      (in->view.count == 0 || r->lineage == in->view.record.lineage);

    if (!server_is_tracked() || server_is_recovering() || server_hang_ms(in) > SILENCE_SHOWN_MS)
        return (struct served_status){.role = SERVES_NOTHING};
    struct served_status s = {.role = is_standby ? SERVES_AS_STANDBY : SERVES_NOTHING,
                              .needs_restart = r->restart != 0,
                              .system = r->system,
                              .timeline = r->timeline};
    const struct standbys *awaited = &in->view.record.standbys;

    if (r->role == ROLE_PRIMARY) {
        s.role = SERVES_AS_PRIMARY;
        s.position = primary_wal_position();
        return s;
    }
    s.streams = r->role == ROLE_STANDBY;
    s.is_synchronous = r->synchronous != 0 && s.streams;
    s.is_required = awaited->quorum >= (uint64_t)__builtin_popcountll(awaited->members);
    s.is_paused = standby_replay_is_paused();
    s.position = standby_wal_position();
    s.replayed = standby_replayed_position();
    s.lag_bytes = standby_lag_bytes(in);
    s.lag_bytes_max = instance_get_numeric_property(in, "MaxLag");
    return s;
}

static enum driver_outcome reconcile_role(struct instance *in, const struct copy *source)
{
    static uint64_t major; /* The major version whose binaries were last looked up. */
    const char *fault = directory_check_identity(in);

    if (fault == NULL && in->database.system == 0 && major != in->view.record.major)
        fault = directory_find_programs(in, major = in->view.record.major);
    if (fault != NULL)
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_INVALID_DATA, "%s", fault);
    if (server_is_tracked())
        in->report.last_record = 0;
    update_status_from_database(in);
    return in->report.role == ROLE_PRIMARY ? primary_reconcile(in) : standby_reconcile(in, source);
}

static enum driver_outcome reconcile_copy(struct instance *in, const struct copy *source)
{
    enum driver_outcome outcome = DRIVER_DONE;

    /* Without the cluster state nothing is changed, but the server must still be watched. */
    if ((in->report.role == ROLE_PRIMARY || in->view.count == 0) && server_is_tracked() &&
        server_has_exited(0))
        return driver_set_answer(DRIVER_BROKEN, ERROR_RESOURCE_FAILED, "the server has exited: %s",
                                 server_diagnose_exit(in));
    /* Fail at once if the data is gone: the server would commit to deleted files for a minute. */
    if (server_is_tracked() && directory_database_is_gone(in))
        return driver_set_answer(DRIVER_BROKEN, ERROR_RESOURCE_FAILED,
                                 "the database in %s was removed or unmounted while its server ran",
                                 in->data);
    if (in->view.count > 0)
        outcome = reconcile_role(in, source);
    else if (in->report.role == ROLE_PRIMARY)
        primary_watch(in);
    else if (server_is_tracked())
        server_query(in, "");
    if (outcome != DRIVER_DONE)
        return outcome;
    /* The setting that locks the driver out may have been corrected. */
    if (in->view.count > 0 && server_is_tracked() && server_last_query_error() != NULL)
        upkeep_sync_configuration(in, false);
    uint64_t silence_ms = server_hang_ms(in);
    enum fitness fitness = assess_promotion_fitness(in, silence_ms);
    /* A promotion on a full disk would only interrupt the archiving that makes room. */
    bool makes_room = fitness == FITNESS_DISK_FULL && archive_needs_this_copy();

    if (in->report.role == ROLE_PRIMARY)
        in->report.waiting |= silence_ms > SILENCE_SHOWN_MS;
    else if (in->view.count > 0)
        cutoff_reconcile(in);
    update_status_from_database(in);
    if (cluster_publish_own_status(in))
        cluster_write_score(in, makes_room ? 0 : rules_promotion_score(&in->view, fitness));
    return check_server_health(in, fitness, silence_ms);
}

enum driver_outcome reconcile_pg_instance(struct instance *in, const struct copy *source)
{
    enum driver_outcome outcome = reconcile_copy(in, source);

    status_port_update(in, outcome == DRIVER_DONE ? find_served_status(in)
                                                  : (struct served_status){.role = SERVES_NOTHING});
    return outcome;
}
