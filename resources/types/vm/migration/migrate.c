/* The offline action `live-migrate`. As for a save (stop.c), the result is read from what the
 * migration has left: the guest's process, and the files in StatePath. */
#include <errno.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/driver/disk_fencing/disk_claim.h"
#include "resources/schema/quote.h"
#include "resources/types/vm/definition.h"
#include "resources/types/vm/jobs.h"
#include "resources/types/vm/migration/route.h"
#include "resources/types/vm/record/devices.h"
#include "resources/types/vm/record/media.h"
#include "resources/types/vm/record/recorder.h"
#include "resources/types/vm/stop.h"
#include "resources/types/vm/watch.h"

/* QEMU's downtime limit is 300 ms unless it is set, and most guests would be paused that long. */
enum { DOWNTIME_MS = 30, DOWNTIME_MS_MAX = DOWNTIME_MS << 10, PATIENT_PASSES = 3 };

/* Abort a migration early enough to leave time for saving the guest instead. */
static const char *why_abort_migration(const void *guest)
{
    const struct driver *d = ((const struct guest *)guest)->driver;

    if (driver_stop_is_cancelled())
        return "the move was cancelled or undone";
    return driver_time_left_ms(d) > d->budget_ms / 2
               ? NULL
               : "half of the resource's TerminateBudget is used up";
}

/* The guest is paused until this stop is over. So do not wait while the kernel frees QEMU's memory,
 * nor for libvirt's call, which returns up to 200 ms after that. */
static bool has_migration_succeeded(const void *guest)
{
    const struct guest *g = guest;

    return qemu_is_exiting(&g->qemu) && jobs_migration_is_confirmed(g);
}

/* QEMU copies the memory in passes, and pauses the guest once it can send the rest within the
 * downtime limit. A guest that writes faster never gets there, so the limit doubles with each
 * further pass. That needs no state, and so goes on under a replacement driver. */
static void raise_downtime_limit(virDomainPtr domain)
{
    int type, count = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;
    unsigned long long pass = 0, limit_ms = DOWNTIME_MS;
    virTypedParameterPtr facts = NULL;

    if (virDomainGetJobStats(domain, &type, &facts, &count, 0) != 0)
        return;
    virTypedParamsGetInt(facts, count, VIR_DOMAIN_JOB_OPERATION, &operation);
    virTypedParamsGetULLong(facts, count, VIR_DOMAIN_JOB_MEMORY_ITERATION, &pass);
    virTypedParamsFree(facts, count);
    for (; pass > PATIENT_PASSES && limit_ms < DOWNTIME_MS_MAX; pass--)
        limit_ms *= 2;
    if (operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT && limit_ms > DOWNTIME_MS)
        virDomainMigrateSetMaxDowntime(domain, limit_ms, 0);
}

/* A `disk` resource forbids live migration: the target could write to the disk before owning it. */
static bool guest_uses_protected_disk(struct guest *g, char error[CONNECTION_ERROR_BYTES])
{
    struct arena *a = &g->driver->call;
    const struct xml *live = definition_read_live(g->domain, a);

    for (const struct xml *e = xml_find(live, "devices/disk"); e != NULL; e = xml_next(e)) {
        if (!path_is_on_locked_disk(devices_disk_path(e), a))
            continue;
        snprintf(error, CONNECTION_ERROR_BYTES,
                 "a resource of type `disk` lets only one node at a time use %s",
                 devices_disk_path(e));
        return true;
    }
    return false;
}

/* Get the CD drive whose image libvirt's `error` names; NULL: none. */
static struct xml *find_drive_named_in(const struct xml *domain, const char *error)
{
    for (struct xml *e = xml_find(domain, "devices/disk"); e != NULL; e = xml_next(e))
        if (media_path(e)[0] != '\0' &&
            strstr(error, arena_printf(e->arena, "'%s'", media_path(e))) != NULL)
            return e;
    return NULL;
}

/* Only the target knows which CD images it lacks. Its libvirt refuses the guest for one of them at
 * a time, before any memory is sent. Each further attempt has one more empty drive. */
static enum transfer_result migrate_without_missing_media(struct guest *g, struct transfer *t,
                                                          struct route *route,
                                                          char error[CONNECTION_ERROR_BYTES])
{
    enum transfer_result result = transfer_run(t, error);
    struct xml *domain = NULL, *drive;

    if (result == TRANSFER_NO_FILE)
        domain = definition_parse(
            virDomainGetXMLDesc(g->domain, VIR_DOMAIN_XML_MIGRATABLE | VIR_DOMAIN_XML_SECURE),
            &g->driver->call);
    while (result == TRANSFER_NO_FILE && why_abort_migration(g) == NULL &&
           (drive = find_drive_named_in(domain, error)) != NULL) {
        driver_log("migrating with an empty CD drive, because %s lacks %s", g->driver->destination,
                   media_path(drive));
        media_eject(drive);
        t->xml = xml_print(domain);
        route_close(route); /* A tunnel serves one connection. */
        result = route_open(g, t, route, error) ? transfer_run(t, error) : TRANSFER_FAILED;
    }
    return result == TRANSFER_NO_FILE ? TRANSFER_FAILED : result;
}

static enum transfer_result send_guest(struct stop *s, struct transfer *t, struct route *route,
                                       char error[CONNECTION_ERROR_BYTES])
{
    struct guest *g = s->guest;
    /* The migration id tells this guest from one left on the target by an earlier attempt. */
    uint64_t ticket = clock_boot_ns();
    enum transfer_result result = TRANSFER_FAILED;

    recorder_withdraw_snapshots(g, true);
    t->has_succeeded = has_migration_succeeded;
    if (!state_write_marker_text(state_path(&s->state, STATE_MOVING, ticket), route->target))
        snprintf(error, CONNECTION_ERROR_BYTES, "%s: %s", s->state.dir, strerror(errno));
    else if (!guest_set_migration_id(g, ticket) ||
             virDomainMigrateSetMaxDowntime(g->domain, DOWNTIME_MS, 0) != 0)
        snprintf(error, CONNECTION_ERROR_BYTES, "%s",
                 quote_private(virGetLastErrorMessage(), &g->driver->call));
    else
        result = migrate_without_missing_media(g, t, route, error);
    s->cannot_migrate = result == TRANSFER_UNSAFE;
    s->is_migration_refused = result == TRANSFER_REFUSED;
    if (s->cannot_migrate || s->is_migration_refused)
        result = TRANSFER_FAILED;
    if (result == TRANSFER_UNKNOWN)
        qemu_has_exited(&g->qemu, EXIT_MS);
    if (result != TRANSFER_DONE && !qemu_has_exited(&g->qemu, 0))
        recorder_withdraw_snapshots(g, false);
    return result;
}

static enum transfer_result run_live_migration(struct stop *s, char error[CONNECTION_ERROR_BYTES])
{
    struct guest *g = s->guest;
    struct transfer t = {.kind = TRANSFER_MIGRATE,
                         .limit_ms = latest_numeric_property(g, "TransferTimeout"),
                         .interruption = why_abort_migration,
                         .steer = raise_downtime_limit,
                         .data = g};
    enum transfer_result result = TRANSFER_FAILED;
    struct route route;

    if (!prepare_transfer(s, &t, error))
        return TRANSFER_FAILED;
    s->cannot_migrate = guest_uses_protected_disk(g, error);
    if (s->cannot_migrate)
        return TRANSFER_FAILED;
    if (route_open(g, &t, &route, error))
        result = send_guest(s, &t, &route, error);
    route_close(&route);
    return result;
}

/* Ask libvirt whether QEMU has exited because of a migration. After a failed migration the guest
 * keeps running here, and an instance on the other node is stale. */
static bool has_migrated_away(struct guest *g)
{
    char error[CONNECTION_ERROR_BYTES];
    int reason;

    return watch_await_stop_reason() == STOPPED_MIGRATED ||
           (guest_look_up(g, error) && guest_state(g, &reason) == VIR_DOMAIN_SHUTOFF &&
            reason == VIR_DOMAIN_SHUTOFF_MIGRATED);
}

static enum driver_outcome fail_migration(struct stop *s, enum transfer_result result,
                                          const char *error)
{
    struct driver *d = s->guest->driver;

    /* If libvirt may yet finish the migration, keep its marker file for the next start to see. */
    if (result == TRANSFER_FAILED)
        remove_partial_saved_state(&s->state);
    if (driver_stop_is_cancelled())
        return fail_stop(s, ERROR_CANCELLED,
                         textf(s, "the live migration to %s was aborted", d->destination),
                         "the guest keeps running");
    return fail_stop(s, ERROR_RESOURCE_FAILED,
                     textf(s, "cannot migrate the guest to %s: %s", d->destination, error),
                     textf(s,
                           "the guest keeps running: check %slibvirt there, or move with "
                           "--set vm=save",
                           route_is_explicit(d) ? "MigrationUri and " : ""));
}

/* The guardian would wait for the kernel to finish with a process that has a cleanup record. The
 * process can do no harm any more, and has given up the locks of its disks for the migration. */
static void forget_exiting_process(struct guest *g)
{
    if (qemu_has_exited(&g->qemu, 0) || !qemu_is_exiting(&g->qemu))
        return;
    holds_drop(g->driver->holds, HOLD_PROCESS);
    driver_unwatch_fd(g->qemu.fd);
    qemu_close(&g->qemu);
}

bool stop_prefers_migration(struct guest *g)
{
    struct driver *d = g->driver;

    if (d->destination == NULL)
        return false;
    if (type_has(d->type, d->newest, "LiveMigration"))
        return latest_numeric_property(g, "LiveMigration") != 0;
    return type_has(d->type, d->newest, "StatePath") && guest_is_held(g);
}

enum driver_outcome migrate_guest(struct stop *s)
{
    struct guest *g = s->guest;
    char error[CONNECTION_ERROR_BYTES];
    enum transfer_result result = run_live_migration(s, error);
    bool sent = result == TRANSFER_DONE;
    struct state_files files = {0};
    const struct state_file *moving = &files.newest[STATE_MOVING];

    if (sent && !qemu_is_exiting(&g->qemu) && !qemu_has_exited(&g->qemu, EXIT_MS))
        qemu_terminate(&g->qemu);
    if (!sent && !qemu_has_exited(&g->qemu, 0))
        return fail_migration(s, result, error);
    state_read_files(&s->state, &files);
    if (files.newest[STATE_MOVED].path == NULL) { /* No former driver has finished the migration. */
        if (moving->path == NULL && !sent)        /* A former driver may have saved the guest. */
            return fail_stop(s, ERROR_RESOURCE_FAILED, "its live migration was abandoned",
                             "the guest has stopped");
        if (moving->path == NULL || !(sent || has_migrated_away(g)))
            return driver_fail(ERROR_RESOURCE_FAILED,
                               "the guest stopped before it had migrated, and will cold boot: %s",
                               sent ? "StatePath cannot be read" : error);
        if (finalize_state_file(&s->state, moving->path,
                                state_path(&s->state, STATE_MOVED, moving->ticket)) != DRIVER_DONE)
            return DRIVER_FAILED;
    }
    state_clear_marker(&s->state, STATE_STOPPING);
    forget_exiting_process(g);
    return record_stop_method(s, textf(s, "migrated live to %s", g->driver->destination));
}
