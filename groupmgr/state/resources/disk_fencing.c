#include "groupmgr/state/resources/disk_fencing.h"

#include <string.h>

#include "base/mount_options.h"
#include "groupmgr/state/predicates.h"
#include "groupmgr/state/resources/disk_state.h"
#include "groupmgr/state/resources/mirror.h"

bool resource_has_disk(const struct resource *r)
{
    return strcmp(r->type, "File System") == 0 || strcmp(r->type, "Physical Disk") == 0;
}

/* --------------------------------------------------------- the next start */

static bool disk_needs_protection(const struct resource *r)
{
    return resource_has_disk(r) && mount_needs_disk_fencing(resource_text_property(r, "Type"),
                                                            resource_text_property(r, "Options"));
}

/* Return whether the disk of `r` may have a SCSI reservation. Assume so while a lost node may still
 * write, even if Device was changed: the new value may name the same disk. */
static bool disk_may_be_reserved(const struct resource *r)
{
    return r->disk.lost_count > 0 || disk_matches_device(r, r->disk.reserved);
}

enum disk_fencing resource_disk_fencing_mode(const struct resource *r)
{
    enum disk_fencing fencing = DISK_FENCING_AUTO;

    if (!resource_has_disk(r))
        return DISK_FENCING_NONE;
    disk_fencing_parse(resource_text_property(r, "DiskFencing"), &fencing);
    if (fencing == DISK_FENCING_AUTO && !disk_may_be_reserved(r) && resource_is_on_mirror(r))
        return DISK_FENCING_NONE;
    /* A disk that may have a SCSI reservation keeps using it, even if DiskFencing was changed. */
    return fencing != DISK_FENCING_AUTO && disk_may_be_reserved(r) ? DISK_FENCING_RESERVATION
                                                                   : fencing;
}

bool resource_must_reserve_disk(const struct resource *r)
{
    return disk_needs_protection(r) &&
           (disk_may_be_reserved(r) || resource_disk_fencing_mode(r) == DISK_FENCING_RESERVATION);
}

uint16_t resource_reservation_tag(const struct resource *r)
{
    if (!resource_has_disk(r))
        return 0;
    /* A start whose guard was never reported may have reserved the disk, too. */
    bool may_be_reserved =
        r->disk.reserved != NULL || (r->disk.tag != 0 && r->disk.guard == DISK_GUARD_UNKNOWN);

    return may_be_reserved ? r->disk.tag : r->group->disk_tag;
}

enum disk_guard disk_protection_at_next_start(const struct resource *r)
{
    static const enum disk_guard guards[DISK_FENCING_COUNT] = {
        [DISK_FENCING_NONE] = DISK_GUARD_NONE,
        [DISK_FENCING_WATCHDOG] = DISK_GUARD_WATCHDOG,
        [DISK_FENCING_WAIT] = DISK_GUARD_WAIT,
    };

    if (!disk_needs_protection(r) ||
        (resource_disk_fencing_mode(r) == DISK_FENCING_NONE && resource_is_on_mirror(r)))
        return DISK_GUARD_UNNEEDED;
    return resource_must_reserve_disk(r) ? DISK_GUARD_RESERVATION
                                         : guards[resource_disk_fencing_mode(r)];
}

bool resource_disk_is_locked(const struct resource *r)
{
    /* If the cluster's time goes back before `locked_ms`, the subtraction wraps: the lock
     * expires. */
    return r->disk.locked_ms != 0 &&
           (resource_cluster(r)->now_ms - r->disk.locked_ms < DISK_LOCK_MS ||
            r->disk.lost_count > 0);
}

/* --------------------------------------------------- the present instance */

/* A disk that has failed is in use until its dependents have stopped. In maintenance the
 * administrator may be using it. */
bool resource_uses_disk(const struct resource *r)
{
    const struct resource_record *record = resource_record(r);
    bool used = resource_runs(record) || r->maintenance;

    for (unsigned i = 0; r->state == RESOURCE_FAILED && i < record->dependent_count; i++)
        used |= resource_runs(record->dependents[i]);
    return used && resource_has_disk(r);
}

enum disk_guard current_disk_protection(const struct resource *r)
{
    enum disk_guard guard = r->disk.guard != DISK_GUARD_UNKNOWN ? r->disk.guard : r->disk.presumed;

    if (!resource_uses_disk(r))
        return DISK_GUARD_UNKNOWN;
    /* STORED(0.1.0): a snapshot has no guard for a run that began before disk fencing existed. */
    if (guard == DISK_GUARD_UNKNOWN)
        return disk_needs_protection(r) ? DISK_GUARD_NONE : DISK_GUARD_UNNEEDED;
    /* The monitor process keeps the watchdog armed only while the resource runs. */
    if (guard == DISK_GUARD_WATCHDOG && !resource_runs(resource_record(r)))
        return DISK_GUARD_WAIT;
    if (guard == DISK_GUARD_RESERVATION && (r->disk.flags & DISK_TEST_FAILED) != 0)
        return DISK_GUARD_WAIT;
    return guard;
}
