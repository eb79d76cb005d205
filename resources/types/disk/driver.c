/* The driver of "Physical Disk". It protects a device that other resources use, but never stops
 * those resources.
 *
 * Invariant: without a reservation, the stop does not finish while anything on this node may write
 * to the device, since the next owner relies on that alone. A HOLD_UNDO exists from before the
 * resource is online until clean_up() finds the device unused. The monitor keeps the watchdog for
 * as long. With a reservation the next owner locks this node out, so nothing is waited for. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/file.h"
#include "resources/driver/daemon_call.h"
#include "resources/driver/disk_fencing/device_use.h"
#include "resources/driver/disk_fencing/disk_claim.h"
#include "resources/driver/disk_fencing/duplicate_labels.h"
#include "resources/driver/disk_fencing/guard.h"
#include "resources/driver/disk_fencing/holder_check.h"
#include "resources/driver/disk_fencing/refresh.h"
#include "resources/driver/disk_fencing/step.h"
#include "resources/driver/disk_fencing/unreserve.h"
#include "resources/driver/disk_fencing/warnings.h"
#include "resources/driver/system_paths.h"
#include "resources/os/reservations/block.h"
#include "resources/os/reservations/reservation.h"
#include "resources/types/disk/lvm_setup.h"

enum {
    BRIEF_USE_MS = 1000, /* udev and similar programs open a device exclusively for a moment. */
    POLL_MS = 100,
    /* Timeout of one clean_up(). Long, as pauses between retries would use up watchdog time. */
    CLEAN_UP_MS = 600000,
};

/* Each driver process serves one resource, so static variables hold that resource's state. */
static dev_t named;  /* The block device that the property Device resolves to. */
static dev_t device; /* The protected device: `named`, or the disk whose only partition that is. */
static bool is_adopted; /* `cluster adopt` takes over the device although it is in use. */

static const char *sysfs_dir(struct driver *d)
{
    return block_directory(device, &d->call);
}

/* Resolve the property Device: set `named` and `device`, and get the path of `named`. */
static enum driver_outcome find_device(struct driver *d, const char **ret)
{
    const char *given = driver_text(d, "Device");
    struct stat s;

    if ((*ret = machine_resolve_device(given, &d->call)) == NULL || stat(*ret, &s) != 0)
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_FILE_NOT_FOUND,
                                 "this node has no %s: connect the disk to it, or correct Device",
                                 given);
    if (!S_ISBLK(s.st_mode))
        return driver_set_answer(DRIVER_NOT_HERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                                 "%s is not a block device: correct Device", given);
    named = s.st_rdev;
    device = disk_device_to_lock(named, &d->call);
    return DRIVER_DONE;
}

/* Wait up to `ms` for the device at `where` to be unused. Returns NULL, or describes its use. */
static const char *wait_until_device_unused(struct driver *d, const char *where, uint32_t ms)
{
    for (uint64_t end_ms = clock_boot_ms() + ms; clock_boot_ms() < end_ms; poll(NULL, 0, POLL_MS)) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};
        bool is_used = describe_device_use(where, &a) != NULL;

        if (!is_used)
            return NULL;
    }
    return describe_device_use(where, &d->call);
}

static enum driver_outcome claim_disk(struct driver *d, uint64_t key)
{
    if (d->disk.fencing == DISK_FENCING_NONE || disk_claim_take(device, key, &d->call))
        return DRIVER_DONE;
    if (errno != EWOULDBLOCK)
        return driver_fail(error_from_errno(errno), "cannot claim the resource's Device: %s",
                           strerror(errno));
    return driver_set_answer(
        DRIVER_NOWHERE, ERROR_BUSY,
        "another resource has %s on this node: a disk needs only one resource of "
        "type `disk`",
        driver_text(d, "Device"));
}

/* Write or replace the disk's cleanup record, which other drivers and clean_up() read. */
static enum driver_outcome write_disk_cleanup_record(struct driver *d)
{
    struct hold hold, former;
    bool has_former = holds_find(d->holds, HOLD_UNDO, &former);

    memset(&hold, 0, sizeof hold);
    hold.kind = HOLD_UNDO;
    hold.undo.limit_ms = 2 * CLEAN_UP_MS;
    hold.undo.note = d->guard == DISK_GUARD_WAIT || d->guard == DISK_GUARD_WATCHDOG;
    snprintf(hold.path, sizeof hold.path, "%s", sysfs_dir(d));
    if (!holds_add(d->holds, &hold))
        return driver_fail_to_hold(errno);
    if (has_former && strcmp(former.path, hold.path) != 0)
        holds_drop_one_record(d->holds, &former);
    return d->guard == DISK_GUARD_RESERVATION ? claim_disk(d, disk_key(d->disk.key_tag, d->token))
                                              : DRIVER_DONE;
}

/* ------------------------------------------------------------------ starting */

static enum driver_outcome check_fstab_and_labels(struct driver *d, const char *node)
{
    for (const char **one = block_list_above(sysfs_dir(d), &d->call); *one != NULL; one++)
        if (machine_fstab_mounts(block_device_number(*one, &d->call), "", &d->call))
            return driver_set_answer(
                DRIVER_NOT_HERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                "%s is in /etc/fstab, so this node uses it outside the cluster's "
                "control: correct Device, or remove the entry on every node",
                block_device_path(*one, &d->call));
    return duplicate_labels_check(d, node, named);
}

/* Return whether `cluster adopt` is unfinished. It has checked that no other node uses the disk. */
static bool cluster_is_adopting(struct driver *d)
{
    const struct value *cluster =
        daemon_query("cluster.get", NULL, NULL, DRIVER_SILENCE_MS, &d->call);

    VALUE_EACH (mode, value_get(cluster, "modes"))
        if (value_is_str(value_get(mode, "name"), "adoption-unfinished"))
            return true;
    return false;
}

/* Refuse a disk that is in use here. Forbid a failover too, unless it would fence this node. */
static enum driver_outcome refuse_if_busy(struct driver *d, const char *use)
{
    if (use == NULL || d->disk.fencing == DISK_FENCING_NONE)
        return DRIVER_DONE;
    is_adopted = d->question == NULL && cluster_is_adopting(d);
    if (is_adopted)
        return DRIVER_DONE;
    return driver_set_answer(d->disk.must_reserve ? DRIVER_NOT_HERE : DRIVER_NOWHERE, ERROR_BUSY,
                             "%s is in use on this node: %s. Stop that use, and use the disk only "
                             "through a resource that depends on %s; or correct Device",
                             driver_text(d, "Device"), use, d->resource);
}

/* Kernel names can change, and no data on a raw disk would reveal that it is the wrong disk. */
static void warn_of_unstable_name(struct driver *d, const char *node)
{
    if (strcmp(driver_text(d, "Device"), node) != 0 || strncmp(node, "/dev/drbd", 9) == 0)
        return;
    for (const char **link = block_list_dir("/dev/disk", "by-id", &d->call); *link != NULL;
         link++) {
        if (!file_is_same(*link, node))
            continue;
        driver_report_notice(TOPIC_NAME, NOTICE_WARNING,
                             "%s may be another disk on another node or after a reboot: set "
                             "Device=%s",
                             node, *link);
        return;
    }
}

static enum driver_outcome apply_disk_fencing(struct driver *d, const char *node)
{
    struct guard g = {.name = node, .device = device, .is_mounted = is_adopted};
    enum driver_outcome outcome = guard_choose_protection(d, &g);

    /* Flush dirty data of an earlier run now, while the disk still rejects this node's writes. */
    if (outcome == DRIVER_DONE && g.takes_disk && d->question == NULL)
        device_drop_caches(sysfs_dir(d), &d->call);
    if (outcome == DRIVER_DONE)
        outcome = guard_apply_protection(d, &g);
    guard_close_disk(&g);
    return outcome;
}

static enum driver_outcome check_may_fence_disk(void)
{
    return driver_refuse_unprivileged(
        geteuid() != 0 ? "only root can fence a disk: holdfastd must run as root" : NULL);
}

static enum driver_outcome disk_online(struct driver *d)
{
    enum driver_outcome outcome = check_may_fence_disk();
    const char *node;
    int error;

    if (outcome != DRIVER_DONE)
        return outcome;
    driver_progress(INT32_MAX, "%s to answer", driver_text(d, "Device"));
    if ((outcome = find_device(d, &node)) != DRIVER_DONE ||
        (outcome = claim_disk(d, 0)) != DRIVER_DONE ||
        (outcome = refuse_if_busy(d, wait_until_device_unused(d, sysfs_dir(d), BRIEF_USE_MS))) !=
            DRIVER_DONE ||
        (outcome = check_fstab_and_labels(d, node)) != DRIVER_DONE ||
        (outcome = apply_disk_fencing(d, node)) != DRIVER_DONE ||
        (outcome = refresh_storage(d, device, REFRESH_ABOVE)) != DRIVER_DONE)
        return outcome;
    driver_progress(INT32_MAX, "%s to answer", driver_text(d, "Device"));
    if ((error = device_drop_caches(sysfs_dir(d), &d->call)) != 0)
        return driver_fail(error_from_errno(error), "cannot drop this node's cache of %s: %s", node,
                           strerror(error));
    warn_of_unstable_name(d, node);
    report_suspendable_if_reserved(d);
    outcome = write_disk_cleanup_record(d);
    return outcome == DRIVER_DONE ? driver_set_answer(DRIVER_DONE, 0, "%s", node) : outcome;
}

static enum driver_outcome disk_could_start(struct driver *d)
{
    const char *node;
    enum driver_outcome outcome = check_may_fence_disk();

    if (outcome != DRIVER_DONE)
        return outcome;
    if ((outcome = find_device(d, &node)) != DRIVER_DONE)
        return driver_provider_may_create(d, driver_text(d, "Device")) ? DRIVER_DONE : outcome;
    if ((outcome = check_fstab_and_labels(d, node)) != DRIVER_DONE ||
        (outcome = apply_disk_fencing(d, node)) != DRIVER_DONE ||
        path_is_on_locked_disk(node, &d->call))
        return outcome;
    if ((outcome = refuse_if_busy(d, describe_active_raid_or_pool(sysfs_dir(d), &d->call))) !=
            DRIVER_DONE ||
        (outcome = check_storage_refreshable(d, device, REFRESH_ABOVE)) != DRIVER_DONE)
        return outcome;
    return lvm_setup_check(d, sysfs_dir(d));
}

static enum driver_outcome disk_probe(struct driver *d, enum presence *ret)
{
    const char *node;

    is_adopted = find_device(d, &node) == DRIVER_DONE &&
                 wait_until_device_unused(d, sysfs_dir(d), BRIEF_USE_MS) != NULL;
    *ret = is_adopted ? PRESENCE_RUNNING : PRESENCE_STOPPED;
    if (!is_adopted)
        return DRIVER_DONE;
    return check_fstab_and_labels(d, node) == DRIVER_DONE ? apply_disk_fencing(d, node)
                                                          : DRIVER_FAILED;
}

/* ------------------------------------------------------------------ watching */

static enum driver_outcome disk_check_health(struct driver *d, bool thorough)
{
    if (block_device_number(sysfs_dir(d), &d->call) == 0)
        return driver_fail(ERROR_IO_DEVICE,
                           "%s has disappeared from this node: see the kernel's log",
                           driver_text(d, "Device"));
    return check_reservation_is_held(d, device, thorough);
}

/* Keep the recorded device while it is in use: its users may have changed its label. An unused disk
 * may have come back under another device number after maintenance. */
static enum driver_outcome disk_find(struct driver *d)
{
    enum driver_outcome outcome;
    const char *node;
    struct hold hold;

    if (!holds_find(d->holds, HOLD_UNDO, &hold))
        return driver_fail(ERROR_RESOURCE_FAILED, "the cleanup record of the disk is missing");
    device = block_device_number(hold.path, &d->call);
    if ((device == 0 || describe_device_use(hold.path, &d->call) == NULL) &&
        find_device(d, &node) != DRIVER_DONE)
        return DRIVER_FAILED;
    if ((outcome = claim_disk(d, 0)) != DRIVER_DONE ||
        (outcome = write_disk_cleanup_record(d)) != DRIVER_DONE)
        return outcome;
    return disk_check_health(d, true);
}

static enum driver_outcome disk_resume(struct driver *d)
{
    enum driver_outcome outcome = disk_find(d);

    return outcome == DRIVER_DONE ? await_reservation_confirmed(d, device) : outcome;
}

/* ------------------------------------------------------------------ stopping */

static enum driver_outcome disk_offline(struct driver *d)
{
    struct hold hold;

    if (!holds_find(d->holds, HOLD_UNDO, &hold))
        return DRIVER_DONE;
    driver_progress(INT32_MAX, "the last writes to %s", driver_text(d, "Device"));
    device_drop_caches(hold.path, &d->call);
    if (hold.undo.note == 0)
        holds_drop(d->holds, HOLD_UNDO);
    return DRIVER_DONE;
}

static enum driver_outcome disk_release_reservation(struct driver *d)
{
    struct hold hold;

    if (!holds_find(d->holds, HOLD_UNDO, &hold))
        return DRIVER_DONE;
    return unreserve(d, block_device_number(hold.path, &d->call));
}

static void disk_clean_up(struct driver *d)
{
    struct hold hold;

    for (unsigned cursor = 0; holds_next(d->holds, HOLD_UNDO, &cursor, &hold);) {
        const char *use =
            hold.undo.note != 0 ? wait_until_device_unused(d, hold.path, BRIEF_USE_MS) : NULL;

        if (use != NULL) {
            driver_log("the stop waits until %s is unused: %s", driver_text(d, "Device"), use);
            if (wait_until_device_unused(d, hold.path, CLEAN_UP_MS) != NULL)
                return;
        }
        /* Flush the page cache: a reader keeps it alive, and it could be written after failover. */
        if (hold.undo.note != 0)
            device_drop_caches(hold.path, &d->call);
        holds_drop_one_record(d->holds, &hold);
    }
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = disk_online,
        .find = disk_find,
        .resume = disk_resume,
        .offline = disk_offline,
        .check = disk_check_health,
        .clean_up = disk_clean_up,
        .could_start = disk_could_start,
        .probe = disk_probe,
        .release = disk_release_reservation,
        .command = disk_step_main,
    };

    return driver_main(argc, argv, &ops);
}
