#include "resources/types/postgresql/repairs/repair.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "resources/types/postgresql/backups/archive.h"
#include "resources/types/postgresql/config/conninfo.h"
#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/repairs/kept_files.h"
#include "resources/types/postgresql/repairs/rewind.h"
#include "resources/types/postgresql/repairs/space.h"
#include "resources/types/postgresql/server.h"
#include "resources/types/postgresql/tablespaces.h"
#include "resources/types/postgresql/tool.h"

enum {
    NETWORK_MS = 20000,
    AGAIN_MS = 1000,
    AGAIN_MS_MAX = 300000,
    CHEAP_AGAIN_MS_MAX = 30000, /* For an attempt that has copied nothing. */
    PROGRESS_STEP = 5,
    ARCHIVE_PATIENCE = 3, /* The archive may fail to help for this many times HangTimeout. */
    REFUSALS_MAX = 3,
    CLONES_MAX = 2
};

enum phase {
    PHASE_NONE,
    PHASE_DISCARD, /* Removes what an earlier clone has left. */
    PHASE_MEASURE,
    PHASE_STOP,
    PHASE_CHECKPOINT, /* Before a checkpoint, a new primary's control file has the old timeline. */
    PHASE_REWIND,
    PHASE_CLONE,
    PHASE_ABANDON, /* Removes a clone that has failed. */
};

/* Static state is safe: each driver process serves one PostgreSQL instance. */
static struct {
    enum repair kind;
    enum phase phase;
    struct tool tool;
    uint64_t since_ms; /* When the repair last failed. */
    uint64_t again_ms;
    uint64_t timeline; /* The primary's timeline when the repair began. */
    uint64_t rewound;  /* The timeline to which the copy was rewound since it streamed; 0: none. */
    unsigned refusals; /* Rewinds with REWIND_REFUSED since the copy last streamed. */
    uint64_t refused_ms; /* When the first of them failed. */
    bool is_examined;    /* This driver knows what has become of the last rewind. */
    unsigned clones;     /* Base backups of `lineage` taken since the standby last streamed. */
    uint64_t lineage;
    char why[DRIVER_TEXT_BYTES / 4], failure[DRIVER_TEXT_BYTES];
} repair;

static void start_repair_phase(struct instance *in, enum phase phase, const char *const *argv)
{
    repair.phase = phase;
    tool_start(in, &repair.tool, argv);
    /* Have the tool's process group killed if the driver dies: pg_basebackup forks a child. */
    holds_record_program(in->d->holds, repair.tool.child.pid);
}

static void fail_repair(const char *what, const char *why)
{
    snprintf(repair.failure, sizeof repair.failure, "%s has failed, and will be tried again: %s",
             what, why);
    driver_log("%s", repair.failure);
    repair.phase = PHASE_NONE;
    repair.since_ms = clock_boot_ms();
    repair.again_ms = MIN(MAX(2 * repair.again_ms, AGAIN_MS), AGAIN_MS_MAX);
}

static void fail_cheaply(const char *what, const char *why)
{
    fail_repair(what, why);
    repair.again_ms = MIN(repair.again_ms, CHEAP_AGAIN_MS_MAX);
}

static const char *primary_conninfo(struct instance *in)
{
    return instance_text(
        in, "%s target_session_attrs=primary connect_timeout=3",
        conninfo_for_hosts(in, in->view.copies[in->view.record.primary].hosts, "", NETWORK_MS));
}

static void stop_server(void)
{
    static const char *const verbs[] = {"restarting", "rewinding", "cloning"};

    driver_log("%s this copy, because %s", verbs[repair.kind], repair.why);
    repair.phase = PHASE_STOP;
    server_reset_idle_time();
    server_signal(SIGINT);
}

static void measure_primary(struct instance *in)
{
    start_repair_phase(in, PHASE_MEASURE,
                       ARGV("psql", "-XwqAt", "-c", "SET statement_timeout = 0", "-c",
                            space_query(),
                            instance_text(in, "%s replication=database", primary_conninfo(in))));
}

static void prepare_clone(struct instance *in)
{
    const char *const *discard = directory_discard_command(in);

    if (discard == NULL) {
        measure_primary(in);
        return;
    }
    driver_log("an earlier clone has not finished: removing its files, and cloning again");
    start_repair_phase(in, PHASE_DISCARD, discard);
}

static void start_base_backup(struct instance *in)
{
    start_repair_phase(
        in, PHASE_CLONE,
        argv_join(in,
                  ARGV("pg_basebackup", "--checkpoint=fast", "--progress", "--no-password",
                       "--no-manifest", "--label", CLONE_LABEL, "--dbname", primary_conninfo(in)),
                  argv_join(in, directory_map_tablespaces(in, primary_conninfo(in)),
                            directory_new_data_arguments(in))));
}

/* pg_rewind reads this copy's WAL back to the last common checkpoint, which may be gone from here.
 */
static const char *const *archive_options_for_rewind(struct instance *in)
{
    const char *command = settings_restore_command(in);

    if (command[0] == '\0' || settings_write(in, "rewind.conf",
                                             instance_text(in, "restore_command = %s\n",
                                                           given_quote(command, &in->arena)),
                                             &(bool){false}) != NULL)
        return argv_join(in, ARGV(NULL), ARGV(NULL));
    return argv_join(in, ARGV("--restore-target-wal"),
                     ARGV("--config-file", work_path(in, "rewind.conf")));
}

static void start_pg_rewind(struct instance *in)
{
    const char *const *options = archive_options_for_rewind(in);
    const char *fault = rewind_prepare(in, primary_conninfo(in));

    if (fault != NULL) {
        fail_cheaply("the rewind", fault);
        return;
    }
    repair.phase = PHASE_REWIND;
    /* Skip pg_rewind's crash recovery, which would write new WAL on the old timeline. */
    rewind_start(
        in, &repair.tool,
        argv_join(in,
                  ARGV("pg_rewind", "--no-ensure-shutdown", "--progress", "--target-pgdata",
                       in->data, "--source-server", primary_conninfo(in)),
                  options));
    holds_record_program(in->d->holds, repair.tool.child.pid);
}

static void finish_repair(struct instance *in, const char *what, const char *fault)
{
    const char *unread = directory_inspect_database(in);

    repair.phase = PHASE_NONE;
    repair.failure[0] = '\0';
    if (fault != NULL || unread != NULL) {
        fail_repair(what, fault != NULL ? fault : unread);
        return;
    }
    node_files_note_copy(in);
    settings_forget_refusal(in);
    driver_log("%s has finished", what);
}

static void complete_rewind(struct instance *in)
{
    const char *fault = directory_make_standby(in);

    if (fault == NULL)
        archive_forget_waiting_files(in, true);
    repair.rewound = repair.timeline;
    repair.refusals = 0;
    finish_repair(in, "the rewind", fault != NULL ? fault : kept_files_put_back(in));
}

/* Go on by what pg_rewind has done to the directory. `fault` is NULL if it has reported success. */
static void finish_rewind(struct instance *in, const char *fault)
{
    enum rewind_outcome outcome = rewind_examine(in, fault == NULL);

    repair.is_examined = true;
    if (outcome == REWIND_DONE) {
        complete_rewind(in);
        return;
    }
    const char *stuck = outcome != REWIND_HALF_DONE ? kept_files_put_back(in) : NULL;

    directory_inspect_database(in);
    if (outcome == REWIND_HALF_DONE) {
        repair.phase = PHASE_NONE;
        repair.failure[0] = '\0';
        driver_log("the data directory is partly overwritten, so it must be cloned: %s",
                   fault != NULL ? fault : "pg_rewind has left no backup_label");
        return;
    }
    if (outcome == REWIND_REFUSED && repair.refusals++ == 0)
        repair.refused_ms = clock_boot_ms();
    if (fault == NULL) /* A further rewind would find nothing, either. */
        repair.rewound = repair.timeline;
    fault = fault != NULL ? fault : "pg_rewind has found nothing to do";
    fail_cheaply("the rewind", stuck != NULL ? stuck : fault);
}

/* A clone that has failed may have filled the disk, so its files go at once. */
static void finish_clone(struct instance *in, const char *fault)
{
    if (fault == NULL)
        repair.rewound = repair.refusals = 0;
    repair.clones += fault == NULL;
    finish_repair(in, "the clone", fault != NULL ? fault : directory_install_new_data(in, true));
    const char *const *discard = fault != NULL ? directory_discard_command(in) : NULL;

    if (discard != NULL)
        start_repair_phase(in, PHASE_ABANDON, discard);
}

/* A failed measurement stops no clone, which will say what is wrong with the connection. */
static void finish_measurement(struct instance *in, const struct tool_result *result)
{
    const char *shortage = result->has_succeeded ? space_find_shortage(in, result->output) : NULL;

    if (shortage == NULL) {
        stop_server();
        return;
    }
    fail_cheaply(instance_text(in, "the clone (%s)", repair.why), shortage);
}

/* The next primary may call for another repair, or for none. After a forced promotion, a rewind
 * would even destroy commits: invariant 6 of rules.h. */
static bool source_is_unchanged(const struct instance *in)
{
    return rules_primary_is_running(&in->view) && in->view.record.timeline == repair.timeline &&
           in->view.record.lineage == repair.lineage;
}

/* Take the next repair step, now that the server has stopped or the repair tool has exited. */
static void advance_repair(struct instance *in, const char *fault)
{
    if (repair.phase == PHASE_REWIND) {
        finish_rewind(in, fault);
    } else if (repair.phase == PHASE_CLONE) {
        finish_clone(in, fault);
    } else if (fault != NULL && repair.phase != PHASE_ABANDON) {
        fail_cheaply(repair.kind == REPAIR_CLONE ? "the clone" : "the rewind", fault);
    } else if (repair.phase == PHASE_ABANDON || repair.kind == REPAIR_RESTART ||
               !source_is_unchanged(in)) {
        repair.phase = PHASE_NONE;
    } else if (repair.phase == PHASE_DISCARD) {
        measure_primary(in);
    } else if (repair.kind == REPAIR_CLONE) {
        start_base_backup(in);
    } else if (repair.phase == PHASE_STOP) {
        start_repair_phase(in, PHASE_CHECKPOINT,
                           ARGV("psql", "-Xwq", "-c", "SET statement_timeout = 0", "-c",
                                "CHECKPOINT", primary_conninfo(in)));
    } else {
        start_pg_rewind(in);
    }
}

/* Return whether no further rewind can be expected to help. pg_rewind may need the archive. */
static bool rewinds_are_exhausted(struct instance *in)
{
    return repair.rewound == in->view.record.timeline ||
           (repair.refusals >= REFUSALS_MAX &&
            (settings_restore_command(in)[0] == '\0' ||
             elapsed_ms(repair.refused_ms) > repair_archive_patience_ms(in)));
}

uint64_t repair_archive_patience_ms(const struct instance *in)
{
    return (uint64_t)ARCHIVE_PATIENCE * instance_get_numeric_property(in, "HangTimeout");
}

void repair_examine_leftover(struct instance *in)
{
    if (repair.is_examined || !directory_has_marker(in, MARKER_REWINDING))
        return;
    repair.timeline = 0;
    finish_rewind(in, "it was interrupted");
}

void repair_begin(struct instance *in, enum repair kind, const char *why)
{
    if ((repair.failure[0] != '\0' && elapsed_ms(repair.since_ms) < repair.again_ms) ||
        (kind != REPAIR_RESTART && archive_needs_this_copy()))
        return;
    if (repair.lineage != in->view.record.lineage) /* Each forced promotion needs a new clone. */
        repair.clones = 0;
    repair.lineage = in->view.record.lineage;
    if (kind != REPAIR_RESTART && repair.clones >= CLONES_MAX) { /* Each clone uses disk space. */
        snprintf(repair.failure, sizeof repair.failure,
                 "this copy cannot follow the primary even after %d clones, because %s: give "
                 "the primary's WAL more space, or set restore_command, and restart the copy",
                 CLONES_MAX, why);
        return;
    }
    const char *obstacle = kind != REPAIR_RESTART ? archive_prepare_repair(in) : NULL;

    if (obstacle != NULL) {
        snprintf(repair.failure, sizeof repair.failure, "%s", obstacle);
        return;
    }
    repair.timeline = in->view.record.timeline;
    repair.kind = kind == REPAIR_REWIND && rewinds_are_exhausted(in) ? REPAIR_CLONE : kind;
    snprintf(repair.why, sizeof repair.why, "%s", why);
    if (repair.kind == REPAIR_CLONE)
        prepare_clone(in);
    else
        stop_server();
    repair_poll_progress(in);
}

/* pg_basebackup and pg_rewind print lines such as "1024/4096 kB (25%), 0/1 tablespace". */
static void parse_basebackup_progress(struct instance *in, const char *output)
{
    const char *last = NULL;

    for (const char *at = output; (at = strstr(at, " kB (")) != NULL; at++)
        last = at;
    if (last != NULL)
        in->report.progress =
            strtoull(strchr(last, '(') + 1, NULL, 10) / PROGRESS_STEP * PROGRESS_STEP;
}

bool repair_poll_progress(struct instance *in)
{
    struct tool_result result;

    if (repair.phase == PHASE_NONE)
        return false;
    if (repair.phase == PHASE_STOP) {
        if (server_has_exited(0))
            advance_repair(in, NULL);
        else if (server_stalled_ms(in) > instance_get_numeric_property(in, "HangTimeout"))
            server_signal(SIGQUIT); /* Not sooner: pg_rewind needs a clean shutdown. */
    } else if (tool_exited(in, &repair.tool, &result)) {
        holds_record_program(in->d->holds, 0);
        if (repair.phase == PHASE_MEASURE)
            finish_measurement(in, &result);
        else
            advance_repair(in, result.has_succeeded ? NULL : tool_error_line(in, result.output));
        in->is_busy = true;
    } else {
        parse_basebackup_progress(in, result.output);
    }
    if (repair.phase == PHASE_NONE) {
        in->report.progress = 0;
        return false;
    }
    /* Only a copy that is about to be replaced no longer needs its WAL (retention.h). */
    if (repair.phase == PHASE_DISCARD || repair.phase == PHASE_MEASURE) {
        in->report.role = in->database.system == 0 ? ROLE_EMPTY : ROLE_STARTING;
        return true;
    }
    in->report.role = repair.kind == REPAIR_RESTART  ? ROLE_STARTING
                      : repair.kind == REPAIR_REWIND ? ROLE_REWINDING
                                                     : ROLE_CLONING;
    return true;
}

const char *repair_last_error(void)
{
    return repair.failure[0] != '\0' ? repair.failure : NULL;
}

void repair_reset_on_streaming(void)
{
    repair.rewound = repair.refusals = repair.clones = 0;
    repair.again_ms = 0;
    repair.failure[0] = '\0';
}

void repair_cancel(struct instance *in)
{
    tool_kill(&repair.tool);
    holds_record_program(in->d->holds, 0);
    repair.phase = PHASE_NONE;
    repair.is_examined = false;
}
