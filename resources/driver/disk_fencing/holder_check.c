#include "resources/driver/disk_fencing/holder_check.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/os/spawn.h"
#include "resources/driver/disk_fencing/disk_claim.h"
#include "resources/driver/disk_fencing/warnings.h"
#include "resources/os/reservations/block.h"
#include "resources/os/reservations/rescan.h"
#include "resources/os/reservations/reservation.h"

enum { ANSWER_MS = 1000 };
enum { AGAIN_MS = 50, CONFIRM_MS = 120000 }; /* 120 s is iSCSI's default timeout for a target. */

struct finding {
    char loss[DISK_ERROR_BYTES];       /* How a reservation was lost, or "". */
    char free_disk[DRIVER_TEXT_BYTES]; /* An unreserved disk below the volume, or "". */
    bool is_complete;                  /* Each disk has answered. */
};

/* Each driver process serves one resource, so its state is in static variables. */
static struct spawn child; /* It writes its struct finding. */
static struct finding found;

static bool wait_for_disk_resource_lock(struct driver *d, const char *directory, uint64_t key)
{
    uint64_t end_ms = clock_boot_ms() + DRIVER_SILENCE_MS;

    for (; !disk_claim_has_key(directory, key, &d->call); poll(NULL, 0, AGAIN_MS))
        if (clock_boot_ms() >= end_ms)
            return false;
    return true;
}

static enum disk_result check_disk_reservation(struct driver *d, const char *directory,
                                               bool thorough, bool below_volume, struct disk *disk)
{
    uint64_t key = disk_key(d->disk.key_tag, d->token);
    struct disk_holder holder;

    if (disk_open(disk, block_device_path(directory, &d->call)) != DISK_OK)
        return DISK_UNAVAILABLE;
    if (d->guard != DISK_GUARD_RESERVATION)
        return below_volume ? DISK_OK : disk_probe_write(disk, thorough);
    if (disk_read_reservation(disk, &holder) != DISK_OK)
        return DISK_UNAVAILABLE;
    if (disk->multipath) /* A newly added path may lack the write cache setting. */
        copy_write_cache_to_all_paths(directory, &d->call);
    disk->node = d->node;
    /* Only warn if a logical volume has grown onto an unreserved disk. No other node starts it
     * without reserving that disk, and a "Physical Disk" watches each of the reserved disks. */
    if (below_volume && holder.type == 0) {
        snprintf(found.free_disk, sizeof found.free_disk, "%s",
                 block_device_path(directory, &d->call));
        return DISK_OK;
    }
    /* Accept an older key if the "Physical Disk" that this resource depends on has it. Wait for
     * that resource's lock on the key, which is absent while its driver is being replaced. */
    if (holder.key < key && disk_key_tag(holder.key) == d->disk.key_tag &&
        wait_for_disk_resource_lock(d, directory, holder.key))
        key = holder.key;
    if (!thorough && (disk->multipath || disk->nvme))
        return disk_check_reservation(disk, key);
    /* Verify the registration: after a new login, the key may belong to the old session. On one
     * SCSI path this repeats RESERVE, which changes nothing; LIO and tgt answer from memory. */
    enum disk_result result = disk_verify_registration(disk, key);
    return result == DISK_OK ? disk_probe_write(disk, thorough) : result;
}

static _Noreturn void check_disks_and_exit(struct driver *d, dev_t device, bool thorough)
{
    const char *top = block_directory(device, &d->call);
    bool is_volume =
        !block_is_partition(top, &d->call) && !block_is_sole_user_of_disk(top, &d->call);
    struct disk disk;

    found.free_disk[0] = '\0';
    found.is_complete = true;
    for (const char **one = block_underlying_disks(top, &d->call); *one != NULL; one++) {
        enum disk_result result = check_disk_reservation(d, *one, thorough, is_volume, &disk);

        disk_close(&disk);
        found.is_complete &= result == DISK_OK;
        if (result == DISK_CONFLICT || result == DISK_SUPERSEDED || result == DISK_FOREIGN) {
            snprintf(found.loss, sizeof found.loss, "%s", disk.error);
            break;
        }
    }
    _exit(write(STDOUT_FILENO, &found, sizeof found) < 0);
}

/* A hung child is not replaced, so at most one exists. It must not keep the driver's file locks. */
static void start_check_process(struct driver *d, dev_t device, bool thorough)
{
    const struct spawn_plan plan = {.output = SPAWN_PIPE,
                                    .closes_others = true,
                                    .output_bytes_max = sizeof found,
                                    .parent_death_signal = SIGKILL,
                                    .limit_ms = SPAWN_FOREVER};

    if (spawn_fork(&child, &plan))
        check_disks_and_exit(d, device, thorough);
}

static void read_check_result(uint32_t wait_ms)
{
    if (!spawn_wait(&child, wait_ms))
        return;
    if (child.output.len == sizeof found)
        memcpy(&found, child.output.data, sizeof found);
    spawn_release(&child);
}

/* Unreserved disks are checked only for a "Physical Disk": a "File System" has a write test. */
static bool needs_reservation_check(const struct driver *d, bool thorough)
{
    return d->guard == DISK_GUARD_RESERVATION ||
           (thorough && d->disk.fencing != DISK_FENCING_NONE && d->type == type_find("disk"));
}

enum driver_outcome check_reservation_is_held(struct driver *d, dev_t device, bool thorough)
{
    read_check_result(0);
    warnings_drop_resolved();
    if (needs_reservation_check(d, thorough) && child.pid == 0 && found.loss[0] == '\0') {
        start_check_process(d, device, thorough);
        read_check_result(ANSWER_MS);
    }
    if (found.free_disk[0] != '\0')
        driver_report_notice(
            TOPIC_FREE_DISK, NOTICE_WARNING,
            "its volume extends to a disk without a reservation, so its next start "
            "or failover fails unless it depends on a resource of type `disk` for %s",
            found.free_disk);
    else if (d->guard == DISK_GUARD_RESERVATION)
        driver_drop_notice(TOPIC_FREE_DISK);
    return found.loss[0] == '\0' ? DRIVER_DONE : driver_fail(ERROR_IO_DEVICE, "%s", found.loss);
}

enum driver_outcome await_reservation_confirmed(struct driver *d, dev_t device)
{
    uint64_t end_ms = clock_boot_ms() + CONFIRM_MS;

    if (d->guard != DISK_GUARD_RESERVATION)
        return DRIVER_DONE;
    driver_progress(CONFIRM_MS, "%s to confirm its reservation", driver_text(d, "Device"));
    /* This driver process is new, so any check result is from after the suspension. */
    while (!found.is_complete) {
        if (clock_boot_ms() >= end_ms)
            return driver_fail(ERROR_IO_DEVICE,
                               "%s has not confirmed its reservation after a suspension: check the "
                               "connection to the storage",
                               driver_text(d, "Device"));
        poll(NULL, 0, AGAIN_MS);
        if (check_reservation_is_held(d, device, true) != DRIVER_DONE)
            return DRIVER_FAILED;
    }
    return DRIVER_DONE;
}

void report_suspendable_if_reserved(const struct driver *d)
{
    if (d->guard == DISK_GUARD_RESERVATION || d->guard == DISK_GUARD_UNNEEDED)
        driver_report_suspendable(SUSPEND_BY_DEFAULT, NULL);
    else
        driver_report_suspendable(SUSPEND_NEVER, "no reservation protects its disks");
}
