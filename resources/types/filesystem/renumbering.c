#include "resources/types/filesystem/renumbering.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "resources/guardian/cleanup/mount.h"
#include "resources/schema/filesystem_kinds.h"
#include "resources/types/filesystem/source.h"

static bool is_same_block_device(const struct hold *a, const struct hold *b)
{
    return a->mount.device == b->mount.device && a->mount.disk_sequence == b->mount.disk_sequence;
}

static void replace_cleanup_record(struct driver *d, struct hold *hold, const struct hold *fresh)
{
    if (is_same_block_device(hold, fresh) || !holds_add(d->holds, fresh))
        return;
    holds_drop_one_record(d->holds, hold);
    *hold = *fresh;
}

static bool recorded_device_is_mounted(const struct mount_table *mounts, const struct hold *hold)
{
    struct hold now;

    return mount_table_find(mounts, hold) != NULL &&
           (!hold_mount_init(&now, hold->path, hold_mount_device_path(hold), hold->mount.flags) ||
            is_same_block_device(hold, &now));
}

void clear_missing_device_in_record(struct driver *d, struct hold *hold)
{
    struct mount_table mounts;
    struct hold vacant;

    if (hold->mount.device != 0 &&
        mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &d->call, &mounts) &&
        mount_table_at(&mounts, hold->path) == NULL && source_block_device(d, &mounts) == NULL &&
        !hold_mount_device_is_busy(hold) &&
        hold_mount_init(&vacant, hold->path, NULL, HOLD_MOUNT_VACANT))
        replace_cleanup_record(d, hold, &vacant);
}

void update_renumbered_device_record(struct driver *d, struct hold *hold)
{
    bool is_vacant = (hold->mount.flags & HOLD_MOUNT_VACANT) != 0;
    struct mount_table mounts;
    struct hold fresh;
    struct stat s;

    if (!mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &d->call, &mounts) ||
        (!is_vacant && (hold->mount.device == 0 || recorded_device_is_mounted(&mounts, hold))))
        return;
    const char *node = source_block_device(d, &mounts);
    bool is_image = stat(driver_text(d, "Device"), &s) == 0 && S_ISREG(s.st_mode);
    if (node == NULL || !hold_mount_init(&fresh, hold->path, node, is_image ? HOLD_MOUNT_LOOP : 0))
        return;
    const struct mount_entry *made = mount_table_find(&mounts, &fresh);
    if (filesystem_can_shut_down(made != NULL ? made->type : driver_text(d, "Type")))
        fresh.mount.flags |= HOLD_MOUNT_SHUTS_DOWN;
    if (made != NULL || is_vacant)
        replace_cleanup_record(d, hold, &fresh);
}
