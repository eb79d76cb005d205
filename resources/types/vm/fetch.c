#include "resources/types/vm/fetch.h"

#include <errno.h>
#include <stdio.h>

#include "base/error.h"
#include "resources/types/vm/transfer.h"

/* Return whether `copy` has found the guest that carries `ticket`, and libvirt is done with what a
 * former driver has asked of it. */
static bool find_migrated(struct guest *copy, uint64_t ticket, char error[CONNECTION_ERROR_BYTES])
{
    struct transfer await = {.kind = TRANSFER_AWAIT,
                             .limit_ms = driver_number(copy->driver, "TransferTimeout")};

    driver_progress(CONNECTION_WAIT_MS + CONNECTION_CALL_MS, "libvirtd at %s", copy->uri);
    copy->connection = connection_open_remote(copy->uri, CONNECTION_WAIT_MS, error);
    if (copy->connection == NULL)
        return false;
    await.domain = copy->domain = virDomainLookupByName(copy->connection, copy->name);
    if (copy->domain != NULL)
        transfer_run(&await, error);
    snprintf(error, CONNECTION_ERROR_BYTES, "the guest is no longer on that node");
    return copy->domain != NULL && guest_has_ticket(copy, ticket);
}

/* Fails only if the copy is still there afterwards. */
static enum driver_outcome save_migrated_guest(struct guest *copy, const char *saving,
                                               char error[CONNECTION_ERROR_BYTES])
{
    const struct transfer save = {.kind = TRANSFER_SAVE,
                                  .domain = copy->domain,
                                  .text = saving,
                                  .limit_ms = driver_number(copy->driver, "TransferTimeout")};

    if (guest_state(copy, NULL) == VIR_DOMAIN_RUNNING)
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_INVALID_STATE,
            "the guest runs on the host %s, where somebody has resumed it after its "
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

/* A complete `saving` file beside a `moved` one is the guest's last state, whichever driver has
 * asked for it: the copy has not run since the migration. */
enum driver_outcome fetch_migrated_guest(struct resumption *r)
{
    const struct state *s = r->source;
    struct state_file *files = r->files.newest;
    struct guest copy = {.driver = r->guest->driver, .name = r->guest->name, .qemu.fd = -1};
    const char *saving = files[STATE_SAVING].path;
    enum driver_outcome outcome = DRIVER_DONE;
    char error[CONNECTION_ERROR_BYTES];

    if (files[STATE_SAVED].path != NULL || files[STATE_MOVED].path == NULL)
        return DRIVER_DONE;
    copy.uri = state_read_note(s, files[STATE_MOVED].path);
    /* COMPAT(level 3): a driver of that release has not recorded the target. */
    if (copy.uri[0] == '\0')
        return DRIVER_DONE;
    if (find_migrated(&copy, files[STATE_MOVED].ticket, error)) {
        saving = state_path(s, STATE_SAVING, 0);
        outcome = save_migrated_guest(&copy, saving, error);
    }
    guest_release_handles(&copy);
    if (outcome != DRIVER_DONE)
        return outcome;
    if (saving == NULL || !state_is_complete(saving)) {
        r->loss = arena_printf(s->arena, "cannot get the migrated guest back from %s: %s", copy.uri,
                               error);
        return DRIVER_DONE;
    }
    files[STATE_SAVED].path = state_path(s, STATE_SAVED, 0);
    driver_progress(STATE_SYNC_MS, "the disk of %s", s->dir);
    if (!state_commit(s, saving, files[STATE_SAVED].path))
        return driver_fail(error_from_errno(errno),
                           "cannot finalize the state file %s: %s; the state is kept", saving,
                           strerror(errno));
    driver_log("saved the paused guest at %s, the destination host of its live migration, in order "
               "to restore it on this node",
               copy.uri);
    return DRIVER_DONE;
}
