/* Takes the guest offline in one of the five ways of actions.h.
 *
 * A save or migration goes on in libvirtd when the driver is replaced or the connection is lost. So
 * each is judged by what it has left: the guest's process, and the files in StatePath. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "resources/types/vm/actions.h"
#include "resources/types/vm/guest.h"
#include "resources/types/vm/transfer.h"
#include "resources/types/vm/watch.h"

enum {
    ASK_AGAIN_MS = 10000, /* A guest that is still booting misses the power button. */
    EXIT_MS = 5000,       /* Time for qemu to end after libvirt has finished with it. */
    SYNC_MS = 120000,
};

#define stays(code, ...) driver_say(DRIVER_STAYS_ONLINE, code, __VA_ARGS__)

static uint32_t newest_number(const struct guest *g, const char *name)
{
    return type_get_dword(g->driver->type, g->driver->newest, name);
}

static enum driver_outcome turn_off(const struct guest *g, const char *text)
{
    driver_progress(EXIT_MS, "qemu to end");
    qemu_turn_off(&g->qemu); /* If it is still there, the guardian waits for it. */
    return driver_say(DRIVER_DONE, 0, "%s", text);
}

/* ----------------------------------------------------------------- shut down */

/* libvirt asks the guest agent, or else presses the power button. */
static bool ask_to_shut_down(struct guest *g, char error[CONNECTION_ERROR_BYTES])
{
    if (!guest_look_up(g, error))
        return false;
    if (guest_state(g, NULL) == VIR_DOMAIN_PAUSED)
        virDomainResume(g->domain);
    if (g->domain == NULL || virDomainShutdown(g->domain) == 0)
        return true;
    snprintf(error, CONNECTION_ERROR_BYTES, "%s", virGetLastErrorMessage());
    return false;
}

static enum driver_outcome shut_down(struct guest *g, bool by_force, const char *remark)
{
    uint32_t limit_ms = newest_number(g, "StopTimeout");
    uint64_t now_ms = clock_boot_ms(), until_ms = now_ms + limit_ms;
    char error[CONNECTION_ERROR_BYTES];
    bool asked = false;
    const char *why;

    for (; now_ms < until_ms && !qemu_has_ended(&g->qemu, 0); now_ms = clock_boot_ms()) {
        uint32_t wait_ms =
            until_ms - now_ms < ASK_AGAIN_MS ? (uint32_t)(until_ms - now_ms) : ASK_AGAIN_MS;

        asked |= ask_to_shut_down(g, error);
        if (!asked)
            break;
        driver_progress(wait_ms, "the guest to shut down");
        qemu_has_ended(&g->qemu, wait_ms);
    }
    if (qemu_has_ended(&g->qemu, 0))
        return driver_say(DRIVER_DONE, 0, "shut down%s", remark);
    why = asked ? arena_printf(&g->driver->call,
                               "the guest has not shut down within %" PRIu32 " ms, its StopTimeout",
                               limit_ms)
                : arena_printf(&g->driver->call, "cannot ask the guest to shut down: %s", error);
    if (by_force)
        return turn_off(g, arena_printf(&g->driver->call, "turned off: %s%s", why, remark));
    return stays(asked ? ERROR_TIMEOUT : ERROR_RESOURCE_FAILED,
                 "%s; it runs on: %s, or use shut-down-force", why,
                 asked ? "raise StopTimeout" : "see to libvirtd");
}

/* --------------------------------------------------------- save and migration */

/* Wait until libvirt is done with whatever a former driver has asked of it. Returns whether a new
 * transfer can begin. */
static bool prepare(struct guest *g, const struct state *s, char error[CONNECTION_ERROR_BYTES])
{
    struct transfer await = {.kind = TRANSFER_AWAIT,
                             .limit_ms = newest_number(g, "TransferTimeout")};

    snprintf(error, CONNECTION_ERROR_BYTES, "its process has ended");
    if (qemu_has_ended(&g->qemu, 0) || !guest_look_up(g, error) || g->domain == NULL)
        return false;
    await.domain = g->domain;
    if (transfer_run(&await, error) != TRANSFER_DONE) {
        qemu_has_ended(&g->qemu, EXIT_MS);
        return false;
    }
    if (qemu_has_ended(&g->qemu, 0))
        return false;
    if (state_use_up(s)) /* StatePath may have been changed to a folder with old files. */
        return true;
    snprintf(error, CONNECTION_ERROR_BYTES, "%s: %s", s->folder, strerror(errno));
    return false;
}

/* Rename the file of a transfer that has ended the guest's process; see rule 1 of state.h. */
static enum driver_outcome commit(const struct state *s, const char *from, const char *to)
{
    driver_progress(SYNC_MS, "the disk of %s", s->folder);
    if (state_commit(s, from, to))
        return DRIVER_DONE;
    return driver_fail(error_from_errno(errno), "cannot complete %s: %s; the guest will boot anew",
                       from, strerror(errno));
}

/* Return whether the folder has less room than the guest has memory. */
static bool lacks_room(const struct guest *g, const char *folder, uint64_t *ret_free_kib)
{
    struct statvfs room;

    if (g->domain == NULL || statvfs(folder, &room) != 0)
        return false;
    *ret_free_kib = (uint64_t)room.f_bavail * room.f_frsize / 1024;
    return *ret_free_kib < virDomainGetMaxMemory(g->domain);
}

static enum driver_outcome stay_unsaved(struct guest *g, const struct state *s, const char *error)
{
    uint64_t free_kib;

    state_abandon(s); /* First: a later driver could take the file for the guest's last state. */
    watch_resume(true);
    if (lacks_room(g, s->folder, &free_kib))
        return stays(ERROR_DISK_FULL,
                     "cannot save the guest: %s has only %" PRIu64 " KiB free; the guest runs on: "
                     "make room, or use shut-down (libvirt: %s)",
                     s->folder, free_kib, error);
    return stays(ERROR_RESOURCE_FAILED,
                 "cannot save the guest: %s; it runs on: mend that, or use shut-down or turn-off",
                 error);
}

static enum driver_outcome save(struct guest *g, const struct state *s)
{
    const char *saving = state_path(s, STATE_SAVING, 0), *saved = state_path(s, STATE_SAVED, 0);
    struct transfer t = {
        .kind = TRANSFER_SAVE, .text = saving, .limit_ms = newest_number(g, "TransferTimeout")};
    char error[CONNECTION_ERROR_BYTES];
    bool has_begun = prepare(g, s, error);

    if (has_begun) {
        t.domain = g->domain;
        /* libvirt would pause the guest, too. But a libvirtd that restarts then resumes it, even
         * if the file is complete by then, and the file would be older than the disks. */
        if (virDomainSuspend(g->domain) != 0)
            snprintf(error, sizeof error, "%s", virGetLastErrorMessage());
        else if (transfer_run(&t, error) != TRANSFER_FAILED)
            qemu_has_ended(&g->qemu, EXIT_MS);
    }
    if (!qemu_has_ended(&g->qemu, 0))
        return stay_unsaved(g, s, error);
    if (access(saved, F_OK) != 0) { /* Otherwise a former driver has done all. */
        /* The guest may have run on after the save of an earlier call. */
        if ((g->has_answered && !has_begun) || !state_is_complete(saving))
            return driver_fail(ERROR_RESOURCE_FAILED,
                               "the guest ended before it was saved, and will boot anew: %s",
                               error);
        if (commit(s, saving, saved) != DRIVER_DONE)
            return DRIVER_FAILED;
    }
    return driver_say(DRIVER_DONE, 0, "saved to %s", saved);
}

static const char *destination_uri(const struct guest *g, const char *property)
{
    struct driver *d = g->driver;

    return guest_expand(type_get_text(d->type, d->newest, property, &d->call), d->destination,
                        d->destination_host != NULL ? d->destination_host : d->destination,
                        &d->call);
}

/* Returns whether libvirt says that the guest has arrived. */
static bool send_guest(struct guest *g, const struct state *s, char error[CONNECTION_ERROR_BYTES])
{
    /* The ticket tells this copy from one that an earlier attempt has left on the other node. */
    uint64_t ticket = clock_boot_ns();
    const struct transfer t = {.kind = TRANSFER_MIGRATE,
                               .domain = g->domain,
                               .text = destination_uri(g, "MigrationUri"),
                               .data_uri = destination_uri(g, "MigrationDataUri"),
                               .limit_ms = newest_number(g, "TransferTimeout")};
    enum transfer_result result = TRANSFER_FAILED;

    if (!state_mark(state_path(s, STATE_MOVING, ticket)))
        snprintf(error, CONNECTION_ERROR_BYTES, "%s: %s", s->folder, strerror(errno));
    else if (!guest_set_ticket(g, ticket))
        snprintf(error, CONNECTION_ERROR_BYTES, "%s", virGetLastErrorMessage());
    else
        result = transfer_run(&t, error);
    if (result != TRANSFER_FAILED)
        qemu_has_ended(&g->qemu, EXIT_MS);
    return result == TRANSFER_DONE;
}

/* Ask libvirt whether the process has ended because of a migration. After a failed one the guest
 * runs on here, and a copy on the other node is old. */
static bool has_left(struct guest *g)
{
    char error[CONNECTION_ERROR_BYTES];
    int reason;

    return watch_ending() == ENDING_MIGRATED ||
           (guest_look_up(g, error) && guest_state(g, &reason) == VIR_DOMAIN_SHUTOFF &&
            reason == VIR_DOMAIN_SHUTOFF_MIGRATED);
}

/* If the migration has failed and has left the guest here, `*ret_why` says why. */
static enum driver_outcome migrate(struct guest *g, const struct state *s, const char **ret_why)
{
    const char *node = g->driver->destination;
    char error[CONNECTION_ERROR_BYTES];
    bool sent = prepare(g, s, error) && send_guest(g, s, error);
    struct state_files files = {0};
    const struct state_file *moving = &files.newest[STATE_MOVING];

    if (sent)
        qemu_turn_off(&g->qemu);
    if (!sent && !qemu_has_ended(&g->qemu, 0)) {
        state_abandon(s);
        *ret_why = arena_printf(&g->driver->call, "%s", error);
        return stays(ERROR_RESOURCE_FAILED,
                     "cannot migrate the guest to %s: %s; it runs on: check MigrationUri and "
                     "libvirt there, or move with save",
                     node, error);
    }
    state_read(s, &files);
    if (files.newest[STATE_MOVED].path == NULL) { /* Otherwise a former driver has done all. */
        if (moving->path == NULL && !sent)        /* A former driver may have saved it instead. */
            *ret_why = "it was given up";
        if (moving->path == NULL || !(sent || has_left(g)))
            return driver_fail(ERROR_RESOURCE_FAILED,
                               "the guest ended before it had migrated, and will boot anew: %s",
                               sent ? "StatePath cannot be read" : error);
        if (commit(s, moving->path, state_path(s, STATE_MOVED, moving->ticket)) != DRIVER_DONE)
            return DRIVER_FAILED;
    }
    return driver_say(DRIVER_DONE, 0, "migrated live to %s", node);
}

/* ---------------------------------------------------------------- the choice */

static enum action action_of(const struct guest *g)
{
    const struct driver *d = g->driver;

    if (d->instruction != NULL && d->instruction->type == VALUE_UINT)
        return d->instruction->uint <= ACTION_MIGRATE ? (enum action)d->instruction->uint
                                                      : ACTION_SAVE;
    if (d->destination != NULL && newest_number(g, "LiveMigration") != 0)
        return ACTION_MIGRATE;
    return (enum action)newest_number(g, "OfflineAction");
}

/* `*ret_why` is set only if a migration has failed and another action may follow. */
static enum driver_outcome stop(struct guest *g, enum action action, const char **ret_why)
{
    struct driver *d = g->driver;
    struct state s;

    if (action == ACTION_TURN_OFF)
        return turn_off(g, "turned off");
    if (action == ACTION_SHUT_DOWN || action == ACTION_SHUT_DOWN_FORCE)
        return shut_down(g, action == ACTION_SHUT_DOWN_FORCE, "");
    if (action == ACTION_MIGRATE && d->destination == NULL)
        return stays(ERROR_INVALID_PARAMETER,
                     "live-migrate is an instruction for a move, and the group does not move; the "
                     "guest runs on");
    if (guest_identify(g) != DRIVER_DONE) /* Only a guest that has ended is not known. */
        return DRIVER_FAILED;
    s = guest_state_folder(g, d->newest);
    if (s.folder[0] == '/')
        return action == ACTION_SAVE ? save(g, &s) : migrate(g, &s, ret_why);
    /* A state on this node's own disk would grow old unseen while the guest runs elsewhere. */
    if (action == ACTION_SAVE && d->instruction == NULL)
        return shut_down(g, true, "; set StatePath to have it saved");
    if (action == ACTION_MIGRATE)
        *ret_why = "StatePath is not set";
    return stays(ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                 "cannot %s the guest without StatePath; it runs on: set StatePath to a folder "
                 "that all nodes share, or use shut-down",
                 action == ACTION_SAVE ? "save" : "migrate");
}

/* LiveMigration is a wish, not an order. The move may be one that cannot be refused, as when the
 * node stops, and a guest that stayed online would then be killed. */
static enum driver_outcome stop_unmigrated(struct guest *g, const char *why)
{
    struct driver *d = g->driver;
    enum driver_outcome outcome;
    const char *unused;

    driver_log("cannot migrate the guest to %s, so OfflineAction applies: %s", d->destination, why);
    outcome = stop(g, (enum action)newest_number(g, "OfflineAction"), &unused);
    driver_say_more("; its live migration to %s has failed: %s", d->destination, why);
    return outcome;
}

enum driver_outcome guest_stop(struct guest *g)
{
    struct driver *d = g->driver;
    enum driver_outcome outcome;
    const char *why = NULL;

    if (!holds_find(d->holds, HOLD_PROCESS, NULL))
        return DRIVER_DONE; /* The clean-up ends what libvirtd may still be starting. */
    if (holds_find(d->holds, HOLD_UNDO, NULL))
        return turn_off(g, "ended before it had run");
    watch_resume(false);
    /* The guardian drops the hold. Until then it tells a later driver that there was a guest. */
    outcome = stop(g, action_of(g), &why);
    if (why != NULL && (d->instruction == NULL || d->instruction->type != VALUE_UINT))
        return stop_unmigrated(g, why);
    return outcome;
}
