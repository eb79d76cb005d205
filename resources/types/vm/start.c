/* Brings the guest online: takes it over, receives it from a migration, restores it or boots it. A
 * cold boot of a guest that should have been resumed is reported with an error code.
 *
 * libvirtd finishes a start even if the driver is killed meanwhile. So a HOLD_UNDO exists from
 * before the request until the paused guest is recorded and its saved state is consumed. Otherwise
 * a forgotten paused guest would keep its memory and the locks on its disks. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/schema/given_vm.h"
#include "resources/schema/quote.h"
#include "resources/types/vm/disk_stamps.h"
#include "resources/types/vm/gate/gate.h"
#include "resources/types/vm/held/handover.h"
#include "resources/types/vm/launch.h"
#include "resources/types/vm/managed_save.h"
#include "resources/types/vm/migration/route.h"
#include "resources/types/vm/record/metadata.h"
#include "resources/types/vm/record/recorder.h"
#include "resources/types/vm/transfer.h"
#include "resources/types/vm/watch.h"

enum { NOTICE_MS = 5000, NOTICE_STEP_MS = 20, UNDO_QUIET_MS = 500 };

struct start {
    struct guest *guest;
    struct resumption from;
    struct launch launch;
    bool is_repeated; /* A former driver has recorded the QEMU process, and may have resumed it. */
    bool is_taken_over;  /* The guest was running already. */
    bool is_migrated;    /* This call has found the paused guest of a live migration. */
    bool may_run_unheld; /* A guest may be running here without a cleanup record. */
    bool discards_state; /* The guest boots although it has a saved state, as instructed. */
    const char *how;     /* How the guest was started, for the status message. */
};

/* If QEMU has exited, libvirt's error quotes its output. */
static enum driver_outcome fail_with_libvirt_error(struct guest *g, const char *doing)
{
    return driver_fail(ERROR_RESOURCE_FAILED, "libvirt cannot %s the guest: %s", doing,
                       quote_private(virGetLastErrorMessage(), &g->driver->call));
}

static enum driver_outcome fail_process_not_visible(const struct guest *g)
{
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_NOT_SUPPORTED,
        "cannot find the process of guest %s, so Holdfast could not kill it in time; "
        "run Holdfast as root where it sees libvirt's processes and /run/libvirt",
        g->name);
}

static enum driver_outcome report_guest_claim_failure(const struct guest *g)
{
    if (errno != EWOULDBLOCK)
        return driver_fail(error_from_errno(errno),
                           "cannot reserve the guest for this resource: %s", strerror(errno));
    return driver_set_answer(
        DRIVER_NOWHERE, ERROR_ALREADY_EXISTS,
        "another resource runs guest %s on this node: give each its own Domain", g->name);
}

/* ---------------------------------------------------------- an existing guest */

/* Find the guest's QEMU process. If there is none, wait until libvirt has noticed that. */
static enum qemu_found find_qemu_process(const struct guest *g, struct qemu *ret)
{
    for (int waited_ms = 0; waited_ms < NOTICE_MS; waited_ms += NOTICE_STEP_MS) {
        enum qemu_found found = qemu_find(g->uri, g->name, ret);

        /* The stop of a live migration does not wait until the process has exited. */
        if (found == QEMU_FOUND && qemu_is_exiting(ret)) {
            driver_progress(STATE_SYNC_MS, "qemu to exit");
            qemu_has_exited(ret, STATE_SYNC_MS);
            qemu_close(ret);
            found = QEMU_NONE;
        }
        if (found != QEMU_NONE || guest_state(g, NULL) == VIR_DOMAIN_SHUTOFF)
            return found;
        poll(NULL, 0, NOTICE_STEP_MS);
    }
    return QEMU_HIDDEN;
}

/* Return whether the guest is gone. */
static bool destroy_guest(const struct guest *g)
{
    return guest_state(g, NULL) == VIR_DOMAIN_SHUTOFF || virDomainDestroy(g->domain) == 0 ||
           guest_state(g, NULL) == VIR_DOMAIN_SHUTOFF;
}

static enum driver_outcome take_over_guest(struct start *s, bool is_running)
{
    struct qemu q;
    enum qemu_found found = find_qemu_process(s->guest, &q);
    enum driver_outcome outcome;

    if (found != QEMU_FOUND)
        return found == QEMU_NONE ? DRIVER_DONE : fail_process_not_visible(s->guest);
    s->how = is_running ? "taken over: the guest was running already" : "migrated live";
    /* Invalidate the saved states of a running guest before writing its cleanup record. If that
     * fails the start, the guest then keeps running, instead of being killed. */
    s->is_taken_over = is_running;
    s->is_migrated = !is_running;
    outcome = is_running ? take_over_boot_state_dir(&s->launch) : DRIVER_DONE;
    if (outcome == DRIVER_DONE && is_running)
        outcome = invalidate_saved_state(&s->from, NULL);
    if (outcome == DRIVER_DONE)
        return guest_record_process(s->guest, &q);
    qemu_close(&q);
    return outcome;
}

static bool is_migrated_guest(const struct start *s)
{
    const struct state_file *moved = &s->from.files.newest[STATE_MOVED];

    return moved->path != NULL && guest_has_migration_id(s->guest, moved->ticket);
}

static enum driver_outcome handle_existing_guest(struct start *s)
{
    struct guest *g = s->guest;
    int state = guest_state(g, NULL);

    if (state == VIR_DOMAIN_SHUTOFF)
        return DRIVER_DONE;
    if (state == VIR_DOMAIN_NOSTATE)
        return fail_with_libvirt_error(g, "report the state of");
    if (state != VIR_DOMAIN_PAUSED && state != VIR_DOMAIN_CRASHED)
        return take_over_guest(s, true);
    if (is_migrated_guest(s))
        return take_over_guest(s, false);
    /* Report lost memory only if the paused guest is not a leftover of this resource. */
    if (state == VIR_DOMAIN_PAUSED && s->from.loss == NULL && !s->from.is_known &&
        !holds_find(g->driver->holds, HOLD_UNDO, NULL))
        s->from.loss = "the guest was found paused, with possibly stale memory";
    driver_log("destroying a paused instance of the guest: its memory may be stale");
    return destroy_guest(g) ? DRIVER_DONE
                            : fail_with_libvirt_error(g, "destroy a paused instance of");
}

/* ---------------------------------------------------------------- a new guest */

/* Return whether the migration's target still has the guest with this migration id (`ticket`).
 * Waits until libvirt there has finished what a former driver asked of it. */
static bool target_has_migrated_guest(struct guest *copy, uint64_t ticket,
                                      char error[CONNECTION_ERROR_BYTES])
{
    struct transfer await = {.kind = TRANSFER_AWAIT,
                             .limit_ms = driver_number(copy->driver, "TransferTimeout")};

    driver_progress(CONNECTION_WAIT_MS + CONNECTION_CALL_MS, "libvirtd at %s", copy->uri);
    copy->connection = route_connect_again(copy->driver, copy->uri, error);
    if (copy->connection == NULL)
        return false;
    await.domain = copy->domain = virDomainLookupByName(copy->connection, copy->name);
    if (copy->domain != NULL)
        transfer_run(&await, error);
    snprintf(error, CONNECTION_ERROR_BYTES, "the guest is no longer on that node");
    return copy->domain != NULL && guest_has_migration_id(copy, ticket);
}

/* Save the paused guest on the migration's target. Fails only if it is still there afterwards. */
static enum driver_outcome save_migrated_guest(struct guest *copy, const char *saving,
                                               char error[CONNECTION_ERROR_BYTES])
{
    const struct transfer save = {.kind = TRANSFER_SAVE,
                                  .domain = copy->domain,
                                  .text = saving,
                                  .limit_ms = driver_number(copy->driver, "TransferTimeout")};

    if (guest_state(copy, NULL) == VIR_DOMAIN_RUNNING)
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_INVALID_STATE,
                                 "the guest runs at %s, where somebody has resumed it after its "
                                 "live migration; bring the group online on that node",
                                 copy->uri);
    guest_activate_disks(copy);
    if (transfer_run(&save, error) == TRANSFER_DONE || guest_state(copy, NULL) != VIR_DOMAIN_PAUSED)
        return DRIVER_DONE;
    return driver_set_answer(
        DRIVER_NOT_HERE, ERROR_RESOURCE_FAILED,
        "cannot save the migrated guest at %s: %s; its memory is kept there: bring the group "
        "online on that node, or run virsh destroy there to cold boot the guest",
        copy->uri, error);
}

/* Bring the guest back from a live migration that has not finished on this node: the move was
 * cancelled or undone, or the group was sent elsewhere. The paused copy on the migration's target
 * has the guest's memory. That node's libvirtd saves it to StatePath, so the copy never executes.
 *
 * Turns the `moved` file of `r`, if it has no `saved` one, into a `saved` file. If the copy is gone
 * or its node does not answer, sets the `loss` of `r` instead. Fails if the copy is there and
 * cannot be saved: the group may still come online on its node.
 *
 * A complete `saving` file beside a `moved` one is the guest's last state, whichever driver has
 * asked for it: the copy has not run since the migration. */
static enum driver_outcome recover_guest_from_migration(struct resumption *r)
{
    const struct state *s = r->source;
    struct state_file *files = r->files.newest;
    struct guest copy = {.driver = r->guest->driver, .name = r->guest->name, .qemu.fd = -1};
    const char *saving = files[STATE_SAVING].path;
    enum driver_outcome outcome = DRIVER_DONE;
    char error[CONNECTION_ERROR_BYTES];

    if (files[STATE_SAVED].path != NULL || files[STATE_MOVED].path == NULL)
        return DRIVER_DONE;
    copy.uri = state_read_marker_text(s, files[STATE_MOVED].path);
    /* STORED(0.1.0): the file `moved` was empty, and did not name the migration's target. */
    if (copy.uri[0] == '\0')
        return DRIVER_DONE;
    if (target_has_migrated_guest(&copy, files[STATE_MOVED].ticket, error)) {
        saving = state_path(s, STATE_SAVING, 0);
        outcome = save_migrated_guest(&copy, saving, error);
    }
    guest_release_handles(&copy);
    if (outcome != DRIVER_DONE)
        return outcome;
    if (saving == NULL || !state_save_is_complete(saving)) {
        r->loss = arena_printf(s->arena, "cannot get the migrated guest back from %s: %s", copy.uri,
                               error);
        return DRIVER_DONE;
    }
    files[STATE_SAVED] = (struct state_file){state_path(s, STATE_SAVED, 0), s->token, 0};
    files[STATE_DISKS] = (struct state_file){state_path(s, STATE_DISKS, 0), s->token, 0};
    disk_stamps_write(r->guest, s, saving, resumption_run_of_state(r));
    driver_progress(STATE_SYNC_MS, "the disk of %s", s->dir);
    if (!state_sync_and_rename(s, saving, files[STATE_SAVED].path))
        return driver_fail(error_from_errno(errno),
                           "cannot finalize the state file %s: %s; the state is kept", saving,
                           strerror(errno));
    driver_log("saved the paused guest at %s, the destination host of its live migration, in order "
               "to restore it on this node",
               copy.uri);
    return DRIVER_DONE;
}

/* If QEMU dies early in a revert, libvirt 9 can keep a guest that is neither running nor defined,
 * and refuses to create it: it "is already being started". Only an undefine removes such a guest.
 */
static void remove_leftover_of_failed_revert(const struct guest *g)
{
    if (g->domain == NULL || virDomainIsPersistent(g->domain) != 0 ||
        guest_state(g, NULL) != VIR_DOMAIN_SHUTOFF)
        return;
    char *xml = virDomainGetXMLDesc(g->domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);
    virDomainPtr defined = xml != NULL ? virDomainDefineXML(g->connection, xml) : NULL;

    free(xml);
    if (defined == NULL)
        return;
    if (virDomainUndefineFlags(defined, VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA |
                                            VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA |
                                            VIR_DOMAIN_UNDEFINE_KEEP_NVRAM |
                                            VIR_DOMAIN_UNDEFINE_KEEP_TPM) != 0)
        driver_log("cannot undefine what a failed revert has left of the guest: %s",
                   virGetLastErrorMessage());
    virDomainFree(defined);
}

static bool is_told_to_discard_state(const struct driver *d)
{
    return d->instruction != NULL && d->instruction->type == VALUE_UINT &&
           d->instruction->uint == ACTION_DISCARD_STATE;
}

static enum driver_outcome create_paused_guest(struct start *s)
{
    struct guest *g = s->guest;
    const char *saved = s->from.files.newest[STATE_SAVED].path;
    enum driver_outcome outcome = disk_stamps_check_and_suspend(&s->from);
    struct qemu q;

    if (outcome != DRIVER_DONE)
        return outcome;
    bool has_image = managed_save_exists(g);

    if (has_image && !launch_follows_run_elsewhere(&s->launch) &&
        !is_told_to_discard_state(g->driver))
        return managed_save_refuse_start(g);
    if (has_image)
        s->from.loss = "libvirt had saved it on this node, but it has run on another one since";
    remove_leftover_of_failed_revert(g);
    if (!guest_add_undo_record(g, saved != NULL ? UNDO_OWN_RESTORE : UNDO_OWN_START))
        return driver_fail_to_hold(errno);
    driver_progress(CONNECTION_CALL_MS, "the disks of the guest");
    if (saved == NULL)
        metadata_check_images(s->launch.kept.path, g->uri, g->name);
    gate_permit_starts(g);
    outcome = launch_guest_paused(&s->launch, saved);
    if (outcome != DRIVER_DONE)
        return outcome;
    s->how = saved != NULL ? "resumed from its saved state" : "booted";
    if (s->discards_state)
        s->how = "booted; its saved state was discarded";
    if (qemu_find(g->uri, g->name, &q) != QEMU_FOUND)
        return fail_process_not_visible(g);
    return guest_record_process(g, &q);
}

/* Newer versions of libvirt have a second autostart flag, for the node's next boot only. */
static void clear_autostart_once(const struct guest *g)
{
    void *found = dlsym(RTLD_DEFAULT, "virDomainSetAutostartOnce");
    int (*set)(virDomainPtr, int);

    memcpy(&set, &found, sizeof set);
    if (found != NULL && virDomainIsPersistent(g->domain) == 1)
        set(g->domain, 0);
}

/* Keep libvirt from autostarting the guest, or restoring it from a managed save image. */
static void disable_libvirt_autostart(const struct guest *g)
{
    int autostart = 0;

    clear_autostart_once(g);
    if (virDomainGetAutostart(g->domain, &autostart) == 0 && autostart != 0)
        driver_log(virDomainSetAutostart(g->domain, 0) == 0
                       ? "libvirt's autostart of the guest is off now; turn it off on all nodes"
                       : "libvirt starts the guest at each boot: run virsh autostart --disable");
    managed_save_remove_if_outdated(g);
}

/* Describe why the started guest has lost the memory that it was to resume; NULL: no loss. */
static const char *describe_memory_loss(const struct start *s)
{
    const struct resumption *from = &s->from;

    if (s->is_taken_over || from->files.newest[STATE_SAVED].path != NULL || s->is_migrated ||
        is_migrated_guest(s) || is_told_to_discard_state(s->guest->driver))
        return NULL;
    if (s->is_repeated && from->is_under_way)
        return from->noted_loss;
    if (from->loss != NULL)
        return arena_printf(&s->guest->driver->call,
                            "the guest was cold booted, and its memory is lost: %s", from->loss);
    return s->is_repeated ? from->noted_loss : NULL;
}

/* Return whether the paused guest was cold booted by this start, and has not run yet. */
static bool is_fresh_boot(const struct start *s)
{
    return holds_find(s->guest->driver->holds, HOLD_UNDO, NULL) &&
           s->from.files.newest[STATE_SAVED].path == NULL &&
           !(s->is_repeated && s->from.is_under_way);
}

static enum driver_outcome resume_paused_guest(struct start *s)
{
    struct guest *g = s->guest;
    const char *loss = describe_memory_loss(s);
    enum driver_outcome outcome = loss == nullptr ? set_resuming_marker(&s->from) : DRIVER_DONE;
    char error[CONNECTION_ERROR_BYTES];
    bool boots = is_fresh_boot(s);
    int state;

    if (outcome == DRIVER_DONE && !s->is_taken_over)
        outcome = take_over_boot_state_dir(&s->launch);
    if (outcome == DRIVER_DONE && boots)
        launch_record_devices(&s->launch, GUEST_BOOTED);
    if (outcome == DRIVER_DONE)
        outcome = invalidate_saved_state(&s->from, loss);
    if (outcome != DRIVER_DONE)
        return outcome;
    holds_drop(g->driver->holds, HOLD_UNDO);
    if (!s->is_migrated && !guest_look_up(g, error))
        return driver_fail(ERROR_SERVICE_NOT_ACTIVE, "%s; start or restart libvirtd", error);
    state = guest_state(g, NULL);
    if (state == VIR_DOMAIN_SHUTOFF)
        return driver_fail(ERROR_RESOURCE_FAILED,
                           "qemu exited immediately; see libvirt's log of %s", g->name);
    if (state == VIR_DOMAIN_NOSTATE ||
        (state == VIR_DOMAIN_PAUSED && virDomainResume(g->domain) != 0))
        return fail_with_libvirt_error(g, "resume");
    watch_on_guest_resumed(!boots && !s->is_taken_over);
    clear_resuming_markers(&s->from);
    if (!boots) /* A guest with its memory has the devices of its last run, and should not wait. */
        launch_record_devices(&s->launch, GUEST_RAN_ON);
    disable_libvirt_autostart(g);
    recorder_start(g);
    if (s->is_migrated)
        handover_define_migrated_guest(g);
    recorder_wait_until_restored(g);
    recorder_report_notices(g);
    if (loss != NULL)
        return driver_deviate(ERROR_RESOURCE_FAILED, "%s", loss);
    return driver_set_answer(DRIVER_DONE, 0, "%s", s->how);
}

/* The file stays until the booted guest is about to run, so a boot that fails loses nothing. */
static void skip_saved_state(struct start *s)
{
    s->discards_state = s->from.files.newest[STATE_SAVED].path != NULL;
    if (!s->discards_state)
        return;
    s->from.source = NULL;
    s->from.files = (struct state_files){0};
}

static enum driver_outcome read_definition_and_records(struct start *s)
{
    s->launch = launch_read_definition(&s->from);
    return launch_lacks_directory(&s->launch, &s->from)
               ? launch_refuse_unseen_directory(&s->launch, &s->from)
               : DRIVER_DONE;
}

/* An operator has replaced the directory, or has removed files from it. */
static bool lacks_recorded_files(const struct start *s)
{
    const struct guest *g = s->guest;

    return g->files != GUEST_FILES_UNKNOWN && g->driver->last_run != 0 && !s->from.is_known &&
           s->from.source == nullptr && (s->launch.kept.path == nullptr || s->launch.kept.has_gap);
}

static enum driver_outcome find_files(struct start *s)
{
    struct guest *g = s->guest;
    enum driver_outcome outcome = find_saved_state_to_resume(g, nullptr, &s->from);

    if (outcome != DRIVER_DONE)
        return outcome;
    /* STORED(0.5.0): the state of a renamed guest is under its former name. */
    const char *former_name = launch_read_definition(&s->from).kept.former_name;

    if (former_name != nullptr)
        outcome = find_saved_state_to_resume(g, former_name, &s->from);
    if (outcome == DRIVER_DONE)
        outcome = read_definition_and_records(s);
    if (outcome != DRIVER_DONE)
        return outcome;
    if (s->from.files.newest[STATE_SAVED].path != nullptr)
        driver_report_guest_files(GUEST_FILES_SAVED);
    if (s->from.loss == nullptr && lacks_recorded_files(s))
        s->from.loss = "StatePath has no files from the guest's last run; check that it is "
                       "mounted, and that all nodes share it";
    if (s->from.loss == nullptr && g->files == GUEST_FILES_SAVED && !s->is_repeated &&
        s->from.source == nullptr)
        s->from.loss = "the guest was saved, but StatePath does not have that state";
    return DRIVER_DONE;
}

static enum driver_outcome start_or_take_over(struct start *s)
{
    struct guest *g = s->guest;
    char error[CONNECTION_ERROR_BYTES];
    enum driver_outcome outcome;

    if (!guest_look_up(g, error))
        return driver_fail(ERROR_SERVICE_NOT_ACTIVE, "%s; start or restart libvirtd", error);
    guest_read_held(g);
    s->may_run_unheld = guest_state(g, NULL) != VIR_DOMAIN_PAUSED;
    s->is_repeated = g->qemu.fd >= 0;
    outcome = find_files(s);
    if (outcome == DRIVER_DONE && is_told_to_discard_state(g->driver))
        skip_saved_state(s);
    if (outcome == DRIVER_DONE && g->qemu.fd < 0)
        outcome = handle_existing_guest(s);
    /* A guest that was migrated here is paused, and gets its definition once it runs. */
    if (outcome == DRIVER_DONE && g->qemu.fd < 0)
        outcome = handover_fetch_definition(g);
    if (outcome == DRIVER_DONE && g->qemu.fd < 0 && g->held_version != 0)
        outcome = read_definition_and_records(s);
    if (outcome == DRIVER_DONE && g->qemu.fd < 0)
        outcome = recover_guest_from_migration(&s->from);
    if (outcome == DRIVER_DONE && g->qemu.fd < 0)
        outcome = create_paused_guest(s);
    if (outcome != DRIVER_DONE)
        return outcome;
    /* Freeing the space of a large state takes long. An open file defers that until the guest runs.
     */
    const char *saved = s->from.files.newest[STATE_SAVED].path;
    int saved_fd = saved != NULL ? open(saved, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;

    outcome = resume_paused_guest(s);
    if (saved_fd >= 0) {
        driver_progress(STATE_SYNC_MS, "the removal of %s", saved);
        close(saved_fd);
    }
    return outcome;
}

enum driver_outcome guest_start(struct guest *g)
{
    struct driver *d = g->driver;
    struct start s = {.guest = g, .may_run_unheld = true, .how = "running"};
    enum driver_outcome outcome;
    struct qemu q;

    if (g->uri == NULL)
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            "Uri must be qemu:///system or qemu+unix:///system?socket=PATH: a node "
            "could not stop a remote guest in time when its lease expires");
    if (g->qemu.fd < 0)
        holds_drop(d->holds, HOLD_PROCESS); /* A former driver's guest has stopped. */
    outcome = guest_resolve_name(g);
    if (outcome == DRIVER_DONE && !guest_lock_name(g))
        outcome = report_guest_claim_failure(g);
    if (outcome == DRIVER_DONE)
        outcome = start_or_take_over(&s);
    if (outcome == DRIVER_DONE || g->name == NULL || !holds_are_empty(d->holds) ||
        !s.may_run_unheld || qemu_find(g->uri, g->name, &q) == QEMU_NONE)
        return outcome;
    /* The start failed but the guest keeps running here, so no other node may start it. */
    qemu_close(&q);
    return DRIVER_NOWHERE;
}

/* The start of this run has invalidated the older states already. So the process is recorded first,
 * and StatePath cannot keep it from being managed. */
bool guest_adopt_new_process(struct guest *g)
{
    int holds = g->driver->holds;
    struct hold old;
    bool had_one = holds_find(holds, HOLD_PROCESS, &old);
    char error[CONNECTION_ERROR_BYTES];
    struct resumption from;
    struct qemu q;

    if (qemu_find(g->uri, g->name, &q) != QEMU_FOUND || guest_record_process(g, &q) != DRIVER_DONE)
        return false;
    if (had_one && !qemu_is_process(&q, &old))
        holds_drop_one_record(holds, &old);
    watch_on_guest_resumed(true);
    if (guest_look_up(g, error) && find_saved_state_to_resume(g, nullptr, &from) == DRIVER_DONE) {
        guest_read_held(g);
        struct launch launch = launch_read_definition(&from);

        if (from.source != nullptr) /* A former driver has taken over a managed save image. */
            invalidate_saved_state(&from, nullptr);
        if (take_over_boot_state_dir(&launch) == DRIVER_DONE)
            launch_record_devices(&launch, GUEST_REPLACED);
    }
    managed_save_remove_if_outdated(g);
    return true;
}

bool guest_finish_interrupted_start(struct guest *g)
{
    struct resumption from;

    return g->qemu.fd >= 0 && holds_lease_expiry_ms(g->driver->holds) == 0 &&
           find_saved_state_to_resume(g, nullptr, &from) == DRIVER_DONE && from.is_under_way &&
           guest_start(g) == DRIVER_DONE;
}

/* ------------------------------------------------------------------ clean-up */

/* Destroy the guest; return whether libvirt now has neither it nor a known start in progress. */
static bool cancel_start_in_libvirt(struct guest *g)
{
    char error[CONNECTION_ERROR_BYTES];

    if (!guest_look_up(g, error))
        return g->connection == NULL && connection_get_error(error);
    /* A guest's start may first probe QEMU for seconds, invisibly. This call waits for that. */
    free(virConnectGetCapabilities(g->connection));
    if (!guest_look_up(g, error) || !destroy_guest(g))
        return false;
    poll(NULL, 0, UNDO_QUIET_MS);
    return guest_look_up(g, error) && guest_state(g, NULL) == VIR_DOMAIN_SHUTOFF;
}

void guest_undo_start(struct guest *g)
{
    int holds = g->driver->holds;
    struct resumption from;
    struct hold undo = {0};

    holds_find(holds, HOLD_UNDO, &undo);
    guest_kill_process(g); /* Free the disks now, even if libvirtd hangs. */
    if (!cancel_start_in_libvirt(g) || !guest_kill_process(g)) {
        driver_log("libvirtd may still be starting guest %s in a paused state; restart libvirtd if "
                   "it hangs",
                   g->name);
        return;
    }
    holds_drop(holds, HOLD_UNDO);
    /* Without a lease, the saved state may be another node's by now. */
    if (undo.undo.note == UNDO_OWN_RESTORE && holds_lease_expiry_ms(holds) == 0 &&
        find_saved_state_to_resume(g, nullptr, &from) == DRIVER_DONE)
        disk_stamps_renew(&from);
}
