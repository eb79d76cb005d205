/* Takes the guest offline by one of the five actions of given_vm.h. If that action fails, the guest
 * keeps running; where the stop is unavoidable, the gentlest remaining action follows.
 *
 * A save or migration goes on in libvirtd when the driver is replaced or the connection is lost. So
 * each is evaluated by what it has left: the guest's process, and the files in StatePath. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/schema/given_vm.h"
#include "resources/schema/quote.h"
#include "resources/types/vm/absence.h"
#include "resources/types/vm/disk_stamps.h"
#include "resources/types/vm/jobs.h"
#include "resources/types/vm/record/recorder.h"
#include "resources/types/vm/resumption.h"
#include "resources/types/vm/stop.h"
#include "resources/types/vm/transfer.h"
#include "resources/types/vm/watch.h"

enum {
    ASK_AGAIN_MS = 10000, /* A guest that is still booting misses the power button. */
    /* A save leaves a quarter of the TerminateBudget for a shutdown, up to the maximum below. */
    SHUTDOWN_PARTS = 4,
    SHUTDOWN_PART_MS_MAX = 30000,
    CLEAR_FOR_SHUTDOWN_MS = 2000,
};

static enum driver_outcome power_off_guest(struct stop *s)
{
    driver_progress(EXIT_MS, "qemu to exit");
    qemu_terminate(&s->guest->qemu); /* If QEMU survives, the guardian process waits for it. */
    return record_stop_method(s, "turned off");
}

/* ---------------------------------------------------------------------- locks */

static bool stop_is_refused_by_lock(struct stop *s)
{
    const char *reason = jobs_lock_resource_if_busy(s->guest);

    if (reason == NULL || !driver_stop_obeys_locks(s->guest->driver))
        return false;
    fail_stop(s, ERROR_CLUSTER_RESOURCE_LOCKED_STATUS, reason, NULL);
    return true;
}

/* Limit the wait for a job's abort: some libvirt jobs silently ignore it, and take hours. */
static const char *why_give_up_on_job_abort(const void *stop)
{
    const struct stop *s = stop;

    if (unavoidable_stop_has_waited_enough(s->guest->driver, driver_clock_ms() - s->job_since_ms))
        return "the resource must stop without further delay";
    return s->next->interruption(s->next->data);
}

/* Abort the jobs that lock the guest, if the stop ignores locks: libvirt would wait for them, or
 * refuse `next`. Waits up to `limit_ms`. Returns whether `next` can begin. */
static bool abort_locking_jobs(struct stop *s, const struct transfer *next, uint32_t limit_ms,
                               char error[CONNECTION_ERROR_BYTES])
{
    struct guest *g = s->guest;
    const char *job = driver_ignores_locks(g->driver) ? jobs_lock_resource_if_busy(g) : NULL;
    const struct transfer t = {.kind = TRANSFER_CLEAR,
                               .domain = g->domain,
                               .text = job_status_path(g),
                               .limit_ms = limit_ms,
                               .interruption = why_give_up_on_job_abort,
                               .data = s};

    if (job != NULL && (s->job == NULL || strcmp(job, s->job) != 0)) {
        driver_log("%s; aborting that job, because this stop ignores locks", job);
        s->job_since_ms = driver_clock_ms();
    }
    s->next = next;
    s->job = job != NULL && transfer_run(&t, error) != TRANSFER_DONE ? job : NULL;
    s->next = NULL;
    if (s->job != NULL)
        snprintf(error, CONNECTION_ERROR_BYTES, "%s, and has not aborted that job", job);
    return s->job == NULL;
}

/* ----------------------------------------------------------------- shut down */

static const char *why_give_up_on_shutdown(const void *guest)
{
    const struct guest *g = guest;

    if (qemu_has_exited(&g->qemu, 0))
        return "the guest's QEMU process has exited";
    return driver_time_left_ms(g->driver) > STEP_MS ? NULL
                                                    : "the resource's TerminateBudget is used up";
}

static uint32_t ms_until(uint64_t until_ms, uint32_t most_ms)
{
    uint64_t now_ms = driver_clock_ms();

    if (now_ms >= until_ms)
        return 0;
    return until_ms - now_ms < most_ms ? (uint32_t)(until_ms - now_ms) : most_ms;
}

/* Request a shutdown. libvirt asks the guest agent, even during a job such as a backup, or else
 * presses the power button once the job is over. Returns false if it is useless to retry. */
static bool ask_to_shut_down(struct stop *s, uint64_t until_ms, char error[CONNECTION_ERROR_BYTES])
{
    struct guest *g = s->guest;
    struct transfer t = {
        .kind = TRANSFER_SHUT_DOWN, .interruption = why_give_up_on_shutdown, .data = g};

    if (!guest_look_up(g, error))
        return false;
    if (g->domain == NULL)
        return true;
    /* Waking or resuming the guest would wait for any libvirt job that still runs. */
    if (abort_locking_jobs(s, &t, ms_until(until_ms, 2 * CLEAR_FOR_SHUTDOWN_MS) / 2, error)) {
        guest_wake_from_sleep(g);
        if (guest_state(g, NULL) == VIR_DOMAIN_PAUSED)
            virDomainResume(g->domain);
    }
    t.domain = g->domain;
    t.limit_ms = ms_until(until_ms, UINT32_MAX);
    return transfer_run(&t, error) != TRANSFER_FAILED || s->job != NULL;
}

/* Wait up to `wait_ms` for the guest to stop. False if the TerminateBudget runs out first. */
static bool wait_for_shutdown(const struct guest *g, uint32_t wait_ms)
{
    uint64_t until_ms = driver_clock_ms() + wait_ms;

    driver_progress(wait_ms, "the guest to shut down");
    while (!qemu_has_exited(&g->qemu, STEP_MS) && driver_clock_ms() < until_ms)
        if (driver_time_left_ms(g->driver) <= STEP_MS)
            return false;
    return true;
}

static enum driver_outcome check_shutdown_was_clean(struct stop *s)
{
    enum stop_reason stop_reason = watch_await_stop_reason();

    if (stop_reason == STOPPED_SHUT_DOWN || stop_reason == STOPPED_UNKNOWN)
        return record_stop_method(s, "shut down");
    return driver_fail(
        ERROR_PROCESS_ABORTED,
        "the guest stopped before it had shut down cleanly; see libvirt's log of the guest");
}

static enum driver_outcome shut_guest_down(struct stop *s)
{
    struct guest *g = s->guest;
    uint32_t limit_ms = latest_numeric_property(g, "StopTimeout");
    uint64_t now_ms = driver_clock_ms(), until_ms = now_ms + limit_ms;
    char error[CONNECTION_ERROR_BYTES];
    bool asked = false, has_time = true;

    for (; has_time && now_ms < until_ms && !qemu_has_exited(&g->qemu, 0);
         now_ms = driver_clock_ms()) {
        asked |= ask_to_shut_down(s, until_ms, error);
        now_ms = driver_clock_ms();
        if (!asked || now_ms >= until_ms)
            break;
        has_time = wait_for_shutdown(g, ms_until(until_ms, ASK_AGAIN_MS));
    }
    if (qemu_has_exited(&g->qemu, 0))
        return check_shutdown_was_clean(s);
    if (!asked)
        return fail_stop(s, ERROR_RESOURCE_FAILED,
                         textf(s, "cannot ask the guest to shut down: %s", error),
                         "the guest keeps running: check libvirtd, or use shut-down-force");
    absence_expect_late_stop(g); /* A request to shut down cannot be taken back. */
    if (s->job != NULL && jobs_lock_resource_if_busy(g) != NULL)
        return fail_stop(
            s, ERROR_TIMEOUT,
            textf(s, "the guest has not shut down in time: %s, and has not aborted that job",
                  s->job),
            "the guest keeps running: wait for the job, or use shut-down-force");
    return fail_stop(
        s, ERROR_TIMEOUT,
        has_time ? textf(s, "the guest has not shut down within %" PRIu32 " ms, its StopTimeout",
                         limit_ms)
                 : "the guest has not shut down within its TerminateBudget",
        "the guest keeps running, and is restarted if it shuts down later: raise StopTimeout, or "
        "use shut-down-force");
}

static enum driver_outcome shut_down_by_force(struct stop *s)
{
    enum driver_outcome outcome = shut_guest_down(s);

    if (outcome != DRIVER_STAYS_ONLINE)
        return outcome;
    power_off_guest(s);
    return record_stop_method(s, textf(s, "turned off: %s", s->why));
}

/* --------------------------------------------------------- save and migration */

static const char *why_abort_save(const void *driver)
{
    const struct driver *d = driver;
    uint32_t part_ms = d->budget_ms / SHUTDOWN_PARTS;

    if (driver_time_left_ms(d) > (part_ms < SHUTDOWN_PART_MS_MAX ? part_ms : SHUTDOWN_PART_MS_MAX))
        return NULL;
    return "the resource's TerminateBudget is nearly used up";
}

/* Wait until libvirt has finished the jobs that a former driver or another program has begun. */
static bool await_vm_jobs(struct stop *s, const struct transfer *t,
                          char error[CONNECTION_ERROR_BYTES])
{
    struct guest *g = s->guest;
    struct transfer await = *t;

    await.kind = TRANSFER_AWAIT;
    await.driver = g->driver;
    /* During the first wait, a job may begin, or the stop may become unavoidable. */
    for (int tries = 0; tries < 2 && abort_locking_jobs(s, t, t->limit_ms, error); tries++) {
        if (transfer_run(&await, error) == TRANSFER_DONE)
            return true;
        if (!driver_ignores_locks(g->driver) || jobs_lock_resource_if_busy(g) == NULL)
            break;
    }
    return false;
}

bool prepare_transfer(struct stop *s, struct transfer *t, char error[CONNECTION_ERROR_BYTES])
{
    struct guest *g = s->guest;
    struct state_files files;

    snprintf(error, CONNECTION_ERROR_BYTES, "the guest's QEMU process has exited");
    if (qemu_has_exited(&g->qemu, 0) || !guest_look_up(g, error) || g->domain == NULL)
        return false;
    t->domain = g->domain;
    if (!await_vm_jobs(s, t, error)) {
        qemu_has_exited(&g->qemu, s->job == NULL && t->interruption(t->data) == NULL ? EXIT_MS : 0);
        return false;
    }
    if (qemu_has_exited(&g->qemu, 0))
        return false;
    if (t->interruption(t->data) != NULL) {
        snprintf(error, CONNECTION_ERROR_BYTES, "%s", t->interruption(t->data));
        return false;
    }
    guest_wake_from_sleep(g);
    g->may_transfer = true;
    /* A migrated guest that was never resumed has inactive disks, with which a save fails. */
    if (state_read_files(&s->state, &files) && files.newest[STATE_MOVED].path != NULL)
        guest_activate_disks(g);
    /* StatePath may have been changed to a directory with old state files. */
    if (state_mark_guest_running(&s->state, format_last_run_marker(g, NULL)))
        return true;
    snprintf(error, CONNECTION_ERROR_BYTES, "%s: %s", s->state.dir, strerror(errno));
    return false;
}

enum driver_outcome finalize_state_file(const struct state *s, const char *from, const char *to)
{
    driver_progress(STATE_SYNC_MS, "the disk of %s", s->dir);
    if (state_sync_and_rename(s, from, to))
        return DRIVER_DONE;
    return driver_fail(error_from_errno(errno),
                       "cannot finalize the state file %s: %s; the guest will cold boot", from,
                       strerror(errno));
}

static bool lacks_space_for_memory(const struct guest *g, const char *dir, uint64_t *ret_free_kib)
{
    struct statvfs space;

    if (g->domain == NULL || statvfs(dir, &space) != 0)
        return false;
    *ret_free_kib = (uint64_t)space.f_bavail * space.f_frsize / 1024;
    return *ret_free_kib < virDomainGetMaxMemory(g->domain);
}

static enum driver_outcome fail_save(struct stop *s, const char *error)
{
    uint64_t free_kib;

    /* Remove the file first: a later driver could mistake it for the guest's last state. */
    remove_partial_saved_state(&s->state);
    watch_request_resume(true);
    if (lacks_space_for_memory(s->guest, s->state.dir, &free_kib))
        return fail_stop(
            s, ERROR_DISK_FULL,
            textf(s, "cannot save the guest: %s has only %" PRIu64 " KiB free", s->state.dir,
                  free_kib),
            textf(s, "the guest keeps running: free disk space, or use shut-down (libvirt: %s)",
                  error));
    return fail_stop(s, ERROR_RESOURCE_FAILED, textf(s, "cannot save the guest: %s", error),
                     "the guest keeps running: fix the cause, or use shut-down or turn-off");
}

/* Wait for QEMU to exit after a save that libvirtd has not failed. libvirt's keepalive counts real
 * time, so it also drops the connection to a libvirtd that only waits for a CPU. The save goes on
 * then: keep waiting for as long as most of the time is excused, up to `until_ms`. */
static bool await_exit_after_save(const struct guest *g, uint64_t until_ms)
{
    for (;;) {
        uint64_t began_ms = clock_boot_ms();

        if (qemu_has_exited(&g->qemu, EXIT_MS))
            return true;
        if ((clock_boot_ms() - began_ms) / 2 < EXIT_MS || driver_clock_ms() >= until_ms ||
            why_abort_save(g->driver) != NULL)
            return false;
        driver_progress(EXIT_MS, "libvirt to save the guest");
    }
}

static enum driver_outcome save_guest(struct stop *s)
{
    struct guest *g = s->guest;
    const char *saving = state_path(&s->state, STATE_SAVING, 0);
    const char *saved = state_path(&s->state, STATE_SAVED, 0);
    struct transfer t = {.kind = TRANSFER_SAVE,
                         .text = saving,
                         .limit_ms = latest_numeric_property(g, "TransferTimeout"),
                         .interruption = why_abort_save,
                         .data = g->driver};
    char error[CONNECTION_ERROR_BYTES];
    bool has_begun = prepare_transfer(s, &t, error);
    enum transfer_result result = TRANSFER_FAILED;
    uint64_t until_ms = driver_clock_ms() + t.limit_ms;
    const char *caveat = NULL;

    if (has_begun) {
        /* Pause the guest explicitly. If the save paused it, a restarted libvirtd would resume it
         * even after a complete save, and the state file would be older than the disks. */
        if (virDomainSuspend(g->domain) != 0)
            snprintf(error, sizeof error, "%s",
                     quote_private(virGetLastErrorMessage(), &g->driver->call));
        else
            result = transfer_run(&t, error);
    }
    if (result == TRANSFER_FAILED ? !qemu_has_exited(&g->qemu, 0)
                                  : !await_exit_after_save(g, until_ms)) {
        if (result == TRANSFER_UNKNOWN)
            absence_expect_late_stop(g);
        return fail_save(s, error);
    }
    if (access(saved, F_OK) != 0) { /* If the file exists, a former driver has finished the save. */
        /* Distrust a state file from an earlier stop call: the guest may have run since. */
        if ((g->has_answered && !has_begun) || !state_save_is_complete(saving))
            return driver_fail(ERROR_RESOURCE_FAILED,
                               "the guest stopped before it was saved, and will cold boot: %s",
                               error);
        guest_look_up(g, error);
        caveat = disk_stamps_write(g, &s->state, saving, g->driver->run);
        if (finalize_state_file(&s->state, saving, saved) != DRIVER_DONE)
            return DRIVER_FAILED;
    }
    state_clear_marker(&s->state, STATE_STOPPING);
    return record_stop_method(s, caveat != NULL ? textf(s, "saved to %s; %s", saved, caveat)
                                                : textf(s, "saved to %s", saved));
}

/* ---------------------------------------------------------------- the choice */

static const char *newest_state_path(struct driver *d)
{
    return type_get_text(d->type, d->newest, "StatePath", &d->call);
}

/* The start's directory is not created again: if it is missing, its storage was unmounted. */
static void create_directory_in_new_state_path(const struct guest *g)
{
    struct driver *d = g->driver;

    if (newest_state_path(d)[0] == '/' &&
        strcmp(newest_state_path(d), driver_text(d, "StatePath")) != 0 &&
        guest_create_directory(g, d->newest))
        driver_report_guest_files(GUEST_FILES_DIRECTORY);
}

/* Record in StatePath that the guest is to keep its memory, so that the next start knows it if this
 * stop is interrupted. If that fails, so will the transfer, which reports why. */
static bool create_stopping_marker(struct stop *s)
{
    if (guest_resolve_name(s->guest) != DRIVER_DONE) /* Fails only if the guest has stopped. */
        return false;
    s->state = guest_state_dir(s->guest, s->guest->driver->newest);
    create_directory_in_new_state_path(s->guest);
    driver_progress(CONNECTION_CALL_MS, "the directory %s", s->state.dir);
    state_set_marker(&s->state, STATE_STOPPING);
    return true;
}

static enum driver_outcome run_stop_method(struct stop *s, enum action way)
{
    struct driver *d = s->guest->driver;

    if (way == ACTION_TURN_OFF)
        return power_off_guest(s);
    if (way == ACTION_SHUT_DOWN)
        return shut_guest_down(s);
    if (way == ACTION_SHUT_DOWN_FORCE)
        return shut_down_by_force(s);
    if (way == ACTION_MIGRATE && d->destination == NULL)
        return fail_stop(
            s, ERROR_INVALID_PARAMETER,
            textf(s, "live-migrate applies only to a move, and the group %s is not moving",
                  d->group),
            d->is_inherited ? "the guest keeps running instead of being turned off: set "
                              "its StatePath, or its OfflineAction to shut-down"
                            : "the guest keeps running: use save");
    /* A saved state on a local disk would become stale unnoticed while the guest runs elsewhere. */
    if (newest_state_path(d)[0] != '/')
        return fail_stop(
            s, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            textf(s, "cannot %s the guest without StatePath",
                  way == ACTION_SAVE ? "save" : "migrate"),
            "the guest keeps running: set StatePath to a directory that all nodes share, "
            "or use shut-down");
    if (!create_stopping_marker(s))
        return DRIVER_FAILED;
    return way == ACTION_SAVE ? save_guest(s) : migrate_guest(s);
}

/* The offline actions that one stop call has tried. */
struct attempts {
    unsigned tried; /* A bit for each enum action. */
    enum action last;
    uint32_t code;        /* The error code of the first failure; 0: none has failed. */
    const char *failures; /* The reasons of all failures, each after a "; ". */
};

/* A backup tool whose job was aborted cleans up by aborting the guest's job, which by then may be
 * the save or the migration. */
static bool aborted_tool_may_have_cancelled(const struct stop *s, enum action way)
{
    return (way == ACTION_SAVE || way == ACTION_MIGRATE) && s->job_since_ms != 0 &&
           s->job == NULL && !driver_stop_is_cancelled() && !qemu_has_exited(&s->guest->qemu, 0);
}

/* Nobody has asked for the migration, and the guest can never migrate: that is no failure. */
static bool default_migration_does_not_apply(const struct stop *s)
{
    return s->migrates_by_default && s->cannot_migrate;
}

/* Go on as if no migration had been tried, so that no start reports lost memory for it. */
static void forget_migration(struct stop *s)
{
    state_clear_marker(&s->state, STATE_STOPPING);
    s->state.dir = "";
    s->code = 0;
}

static enum driver_outcome try_stop_method(struct stop *s, struct attempts *a, enum action way)
{
    enum driver_outcome outcome = run_stop_method(s, way);

    if (outcome == DRIVER_STAYS_ONLINE && aborted_tool_may_have_cancelled(s, way)) {
        driver_log("%s; trying once more", s->why);
        watch_request_resume(false);
        outcome = run_stop_method(s, way);
    }
    a->tried |= 1U << way;
    a->last = way;
    if (outcome != DRIVER_STAYS_ONLINE ||
        (way == ACTION_MIGRATE && default_migration_does_not_apply(s)))
        return outcome;
    driver_log("%s", s->why);
    a->code = a->code != 0 ? a->code : s->code;
    a->failures = textf(s, "%s; %s", a->failures, s->why);
    return outcome;
}

/* Saved memory corrupts a disk that is restored in the meantime. So a guest whose disks cannot show
 * that is saved only on request, or if another node is about to resume it: in a move, and after
 * lease expiry. */
static enum driver_outcome save_if_safe(struct stop *s, struct attempts *a)
{
    const struct driver *d = s->guest->driver;
    bool saves_anyway = type_has(d->type, d->newest, "OfflineAction") ||
                        d->destination != nullptr || driver_time_left_ms(d) != UINT32_MAX;
    const char *unsure = saves_anyway ? "" : disk_stamps_find_unsure(s->guest);

    if (unsure[0] == '\0')
        return try_stop_method(s, a, ACTION_SAVE);
    enum driver_outcome outcome = try_stop_method(s, a, ACTION_SHUT_DOWN);
    const char *why = textf(s,
                            "it is saved only with --set vm=save or OfflineAction=save, because a "
                            "restore of its disk %s could not be detected",
                            unsure);

    if (outcome == DRIVER_DONE)
        s->how = textf(s, "%s; %s", s->how, why);
    else if (outcome == DRIVER_STAYS_ONLINE && s->remedy != nullptr)
        s->remedy = textf(s, "%s; %s", s->remedy, why);
    return outcome;
}

static enum driver_outcome try_configured_offline_action(struct stop *s, struct attempts *a)
{
    enum action way = (enum action)latest_numeric_property(s->guest, "OfflineAction");
    enum driver_outcome outcome;

    if (way != ACTION_SAVE)
        return try_stop_method(s, a, way);
    if (newest_state_path(s->guest->driver)[0] == '/')
        return save_if_safe(s, a);
    outcome = try_stop_method(s, a, ACTION_SHUT_DOWN_FORCE);
    a->code = a->code != 0 ? a->code : s->code; /* Report an unrequested forced stop as an error. */
    return outcome == DRIVER_DONE
               ? record_stop_method(s,
                                    textf(s, "%s; set StatePath to have its memory saved", s->how))
               : outcome;
}

/* A guest that stops because one of its dependencies is live-migrated has no destination. The
 * caller wants guests to keep their memory, so save this one if possible; do not turn it off. */
static enum driver_outcome save_instead_of_migrating(struct stop *s, struct attempts *a)
{
    if (newest_state_path(s->guest->driver)[0] == '/')
        return try_stop_method(s, a, ACTION_SAVE);
    if (latest_numeric_property(s->guest, "OfflineAction") != ACTION_TURN_OFF)
        return try_configured_offline_action(s, a);
    return try_stop_method(s, a, ACTION_MIGRATE); /* Fails on purpose: the guest keeps running. */
}

/* Try the offline action chosen by the stop instructions or the properties. LiveMigration is only a
 * preference: if the migration fails, OfflineAction applies, and a save is as good. */
static enum driver_outcome try_requested_stop_method(struct stop *s, struct attempts *a)
{
    const struct driver *d = s->guest->driver;
    enum driver_outcome outcome;

    if (stop_has_instructions(d) && d->instruction->uint == ACTION_MIGRATE && d->is_inherited &&
        d->destination == NULL)
        return save_instead_of_migrating(s, a);
    if (stop_has_instructions(d))
        return try_stop_method(s, a,
                               d->instruction->uint <= ACTION_MIGRATE
                                   ? (enum action)d->instruction->uint
                                   : ACTION_SAVE);
    if (!stop_prefers_migration(s->guest))
        return try_configured_offline_action(s, a);
    s->migrates_by_default = !type_has(d->type, d->newest, "LiveMigration");
    outcome = try_stop_method(s, a, ACTION_MIGRATE);
    /* Check the lock again: libvirt starts a queued job as soon as the migration has failed. */
    if (outcome != DRIVER_STAYS_ONLINE || driver_stop_is_cancelled() || stop_is_refused_by_lock(s))
        return outcome;
    if (!default_migration_does_not_apply(s))
        a->failures = textf(s, "; its live migration to %s has failed: %s", d->destination, s->why);
    if (s->migrates_by_default && (s->cannot_migrate || s->is_migration_refused)) {
        forget_migration(s);
        a->code = 0;
    }
    outcome = try_configured_offline_action(s, a);
    if (outcome == DRIVER_DONE && a->last == ACTION_SAVE)
        a->code = 0;
    return outcome;
}

static enum driver_outcome try_fallback_stop_methods(struct stop *s, struct attempts *a)
{
    enum driver_outcome outcome = DRIVER_STAYS_ONLINE;
    struct driver *d = s->guest->driver;

    if ((a->tried & 1U << ACTION_SAVE) == 0 && newest_state_path(d)[0] == '/' &&
        why_abort_save(d) == NULL)
        outcome = try_stop_method(s, a, ACTION_SAVE);
    if (outcome == DRIVER_STAYS_ONLINE && (a->tried & 1U << ACTION_SHUT_DOWN) == 0)
        outcome = try_stop_method(s, a, ACTION_SHUT_DOWN);
    return outcome == DRIVER_STAYS_ONLINE ? try_stop_method(s, a, ACTION_TURN_OFF) : outcome;
}

static enum driver_outcome report_stopped(const struct stop *s, const struct attempts *a)
{
    const char *text = textf(s, "%s%s%s", s->how,
                             a->code != 0 && a->failures[0] != '\0' ? " instead" : "", a->failures);

    create_directory_in_new_state_path(s->guest);
    if (a->last == ACTION_SAVE)
        driver_report_guest_files(GUEST_FILES_SAVED);
    /* An error here does not matter if the guest was saved or migrated. */
    const char *unkept = recorder_store_final_state(s->guest, a->last == ACTION_MIGRATE);

    if (a->last != ACTION_SAVE && a->last != ACTION_MIGRATE) {
        /* The cluster may never receive this result, so save it for the next start to report. */
        if (s->state.dir[0] != '\0')
            state_write_marker_text(state_path(&s->state, STATE_STOPPING, 0),
                                    textf(s, "at its last stop the guest was %s", text));
        if (unkept != NULL)
            return driver_deviate(ERROR_RESOURCE_FAILED, "the guest was %s; %s", text, unkept);
    }
    return a->code != 0 ? driver_deviate(a->code, "the guest was %s", text)
                        : driver_set_answer(DRIVER_DONE, 0, "%s", text);
}

static enum driver_outcome report_still_online(const struct stop *s)
{
    if (s->state.dir[0] != '\0')
        state_clear_marker(&s->state, STATE_STOPPING);
    if (s->remedy == NULL) /* The message becomes the reason of the resource's lock. */
        return driver_set_answer(DRIVER_STAYS_ONLINE, s->code, "%s", s->why);
    return driver_set_answer(DRIVER_STAYS_ONLINE, s->code, "%s; %s", s->why, s->remedy);
}

enum driver_outcome guest_stop(struct guest *g)
{
    struct driver *d = g->driver;
    struct stop s = {.guest = g, .state.dir = ""};
    struct attempts a = {.failures = ""};
    enum driver_outcome outcome;

    if (!holds_find(d->holds, HOLD_PROCESS, NULL))
        return DRIVER_DONE; /* The cleanup kills a guest that libvirtd may still be starting. */
    if (holds_find(d->holds, HOLD_UNDO, NULL) && !absence_is_recorded(g) &&
        !guest_finish_interrupted_start(g)) {
        power_off_guest(&s);
        return driver_set_answer(DRIVER_DONE, 0,
                                 "the guest was stopped before its start had completed");
    }
    if (stop_absent_guest(g, &outcome))
        return outcome;
    recorder_start(g);
    recorder_wait_until_up_to_date(g);
    g->may_transfer |= !g->has_answered; /* A former driver may have begun this stop. */
    if (stop_is_refused_by_lock(&s))
        return report_still_online(&s);
    watch_request_resume(false);
    /* Leave QEMU's cleanup record to the guardian: a replacement driver finds the guest by it. */
    outcome = try_requested_stop_method(&s, &a);
    if (outcome == DRIVER_STAYS_ONLINE && (driver_must_stop(d) || qemu_has_exited(&g->qemu, 0)))
        outcome = try_fallback_stop_methods(&s, &a);
    if (outcome == DRIVER_DONE)
        return report_stopped(&s, &a);
    return outcome == DRIVER_STAYS_ONLINE ? report_still_online(&s) : outcome;
}
