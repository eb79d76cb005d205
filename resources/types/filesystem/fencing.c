#include "resources/types/filesystem/fencing.h"

#include "base/error.h"
#include "resources/disk/block.h"
#include "resources/guard/device_use.h"
#include "resources/guard/duplicate_labels.h"
#include "resources/guard/guard.h"
#include "resources/schema/filesystem_kinds.h"
#include "resources/types/filesystem/content.h"

bool fencing_forbids_writes(struct driver *d)
{
    const char *options = driver_text(d, "Options");

    return d->disk.fencing != DISK_FENCING_NONE && mount_options_are_read_only(options) &&
           !mount_options_are_bind(options) && mount_needs_disk_fencing(driver_text(d, "Type"), "");
}

/* A reservation locks all other machines out and outlasts a failed start, so it must not hit a disk
 * that was named by mistake. */
static enum driver_outcome check_before_reserving(struct driver *d, struct source *s,
                                                  const struct guard *g, bool fits)
{
    const char *use = NULL;

    if (!fits)
        return driver_fail(ERROR_FILE_CORRUPT,
                           "no %s%sfile system is recognized on %s, so the disk is not reserved: "
                           "check Type, and that it is the right device and can be read; a new one "
                           "needs mkfs",
                           s->type, s->type[0] != '\0' ? " " : "", driver_text(d, "Device"));
    /* Check that the disk is unused. For fast failovers, skip this once the group reserved it. */
    if (!g->is_groups)
        use = describe_device_use(
            *block_underlying_disks(block_directory(s->device, &d->call), &d->call), &d->call);
    if (use != NULL)
        return driver_set_answer(DRIVER_NOWHERE, ERROR_BUSY,
                                 "%s is in use on this node: %s. Stop that use, or correct Device",
                                 driver_text(d, "Device"), use);
    s->is_unique = true;
    return duplicate_labels_check(d, s->name, s->device);
}

enum driver_outcome fencing_protect_device(struct driver *d, struct source *s,
                                           const struct mount_entry *found)
{
    struct guard g = {.name = s->is_image ? driver_text(d, "Device") : s->name,
                      .device = s->is_image ? 0 : s->device,
                      .is_mounted = found != NULL};
    bool mounts = found == NULL && d->question == NULL;
    struct content content = {0};
    enum driver_outcome outcome;

    if (found != NULL && !found->read_only && fencing_forbids_writes(d))
        return driver_set_answer(DRIVER_NOWHERE, ERROR_BUSY,
                                 "%s is mounted at %s already, but writable: unmount it",
                                 driver_text(d, "Device"), found->point);
    if (!mount_needs_disk_fencing(driver_text(d, "Type"), driver_text(d, "Options"))) {
        driver_report_disk_protection(d, DISK_GUARD_UNNEEDED, 0, "");
        return DRIVER_DONE;
    }
    if (g.device != 0 && guard_wants_reservation(d)) {
        /* Flush dirty data of an earlier run now, while the disk still rejects this node. The
         * caller drops the cache again: the former owner can write until the disk is reserved. */
        if (mounts && (outcome = source_drop_cache(s)) != DRIVER_DONE)
            return outcome;
        content = detect_filesystem_on_device(d, s);
        g.obstacle = content.obstacle;
    }
    outcome = guard_choose_protection(d, &g);
    if (outcome == DRIVER_DONE && g.takes_disk && mounts)
        outcome = check_before_reserving(d, s, &g, content.fits);
    if (outcome == DRIVER_DONE)
        outcome = guard_apply_protection(d, &g);
    s->doubt = g.doubt;
    guard_close_disk(&g);
    return outcome;
}
