#include "resources/driver/disk_fencing/refresh.h"

#include "base/error.h"
#include "resources/driver/disk_fencing/disk_claim.h"
#include "resources/driver/disk_fencing/partitions.h"
#include "resources/driver/disk_fencing/volumes.h"
#include "resources/driver/disk_fencing/warnings.h"
#include "resources/os/reservations/block.h"
#include "resources/os/reservations/rescan.h"
#include "resources/os/reservations/tool.h"

enum driver_outcome refresh_disks(struct driver *d, const char *directory)
{
    struct arena *a = &d->call;

    for (const char **disk = block_underlying_disks(directory, a); *disk != NULL; disk++) {
        if (!rescan_is_supported(*disk, a))
            continue;
        driver_progress(INT32_MAX, "the rescan of %s", block_device_path(*disk, a));
        struct rescan r = rescan_disk(*disk, a);
        if (r.fault != NULL)
            return driver_fail(ERROR_IO_DEVICE, "%s", r.fault);
        if (r.warning != NULL)
            warnings_log_and_report(
                TOPIC_OUTDATED,
                r.dropped != NULL ? arena_printf(a, "%s/holders/*", r.dropped) : NULL, r.warning);
    }
    return DRIVER_DONE;
}

/* Reload a device-mapper table, so that the device notices its disk's write cache; LVM would skip
 * an unchanged table. This fails for LUKS2, whose table names a key that only cryptsetup had. */
static void reload_mapping(struct driver *d, const char *directory)
{
    static const char script[] = "dmsetup table --showkeys \"$0\" | dmsetup load \"$0\" && "
                                 "dmsetup resume --noflush --nolockfs \"$0\"";
    struct arena *a = &d->call;
    const char *node = block_device_path(directory, a);

    driver_progress(TOOL_MS, "the reload of %s", node);
    struct tool_output r =
        TOOL_RUN(a, "sh", "-c", script, block_attribute(directory, "dm/name", a));
    if (block_has_write_cache(directory, a))
        return;
    driver_log("%s was not reloaded: %s", node, tool_output_line(r, a));
    warnings_log_and_report(
        TOPIC_FLUSHES, NULL,
        arena_printf(a,
                     "%s never flushes its disk's cache, so a power loss of the storage would lose "
                     "acknowledged writes: take the group offline, and open the mapping again on "
                     "this node%s",
                     node,
                     block_has_dm_uuid_prefix(directory, "CRYPT-", a)
                         ? "; with `cryptsetup open --disable-keyring` this does not recur"
                         : ""));
}

static void reenable_cache_flushes(struct driver *d, const char *directory)
{
    struct arena *a = &d->call;
    bool has_cache = false;

    if (block_attribute(directory, "dm/name", a)[0] == '\0' ||
        block_has_write_cache(directory, a) ||
        strcmp(block_attribute(directory, "ro", a), "1") == 0)
        return;
    for (const char **below = block_list_dir(directory, "slaves", a); *below != NULL; below++) {
        reenable_cache_flushes(d, *below);
        has_cache |= block_has_write_cache(*below, a);
    }
    if (has_cache)
        reload_mapping(d, directory);
}

/* Return whether a "Physical Disk" dependency has already rescanned `disk`, which may be in use. */
static bool is_refreshed_by_disk_resource(struct driver *d, const char *disk,
                                          enum refresh_scope scope)
{
    return scope == REFRESH_BELOW &&
           path_is_on_locked_disk(block_device_path(disk, &d->call), &d->call);
}

/* The disk resources of a volume group may start concurrently. Each rescans its disk before it
 * lists the volumes there. So a volume that another disk's refresh maps onto this disk is either
 * listed, or loaded after the rescan. */
enum driver_outcome refresh_storage(struct driver *d, dev_t device, enum refresh_scope scope)
{
    const char *directory = block_directory(device, &d->call);
    enum driver_outcome outcome;

    for (const char **disk = block_underlying_disks(directory, &d->call); *disk != NULL; disk++)
        if (!is_refreshed_by_disk_resource(d, *disk, scope) &&
            ((outcome = refresh_disks(d, *disk)) != DRIVER_DONE ||
             (outcome = partitions_refresh(d, *disk)) != DRIVER_DONE))
            return outcome;
    if ((outcome = volumes_refresh(d, device, scope)) != DRIVER_DONE)
        return outcome;
    reenable_cache_flushes(d, directory);
    for (const char **one = block_list_above(directory, &d->call) + 1;
         scope == REFRESH_ABOVE && *one != NULL; one++)
        reenable_cache_flushes(d, *one);
    return DRIVER_DONE;
}

enum driver_outcome check_storage_refreshable(struct driver *d, dev_t device,
                                              enum refresh_scope scope)
{
    for (const char **disk = block_underlying_disks(block_directory(device, &d->call), &d->call);
         *disk != NULL; disk++)
        if (partitions_refresh(d, *disk) != DRIVER_DONE)
            return DRIVER_NOT_HERE;
    return volumes_check_refreshable(d, device, scope);
}

bool can_refresh_device_size(dev_t device, struct arena *a)
{
    const char *directory = block_directory(device, a);

    return block_has_dm_uuid_prefix(directory, "LVM-", a) || block_is_partition(directory, a) ||
           rescan_is_supported(directory, a);
}
