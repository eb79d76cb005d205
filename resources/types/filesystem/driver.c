/* The driver of "File System". resources/guardian/cleanup/mount.h describes its cleanup record
 * ("hold").
 *
 * Invariant: the hold exists from before fsck until the guardian drops it; offline() does not drop
 * it. A mount(2) of a killed driver may still be under way, and may succeed after the next driver
 * has found nothing mounted. The guardian checks only when all processes below it are gone.
 *
 * Invariant: a hold is taken only on a device that is unused, or mounted at Directory and nowhere
 * else. So releasing it never shuts down or unmounts a foreign file system.
 *
 * Invariant: disk protection is in force before the cache is dropped for the last time, and so
 * before fsck and mount. All that they read is newer than the last write of a former owner.
 *
 * mount(8) may put another device at Directory than the held one: a loop device of its own, or that
 * of a helper. So a second hold, on the bare path, exists until the mount has been verified. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/error.h"
#include "base/text.h"
#include "resources/driver/claim.h"
#include "resources/driver/disk_fencing/duplicate_labels.h"
#include "resources/driver/disk_fencing/holder_check.h"
#include "resources/driver/disk_fencing/refresh.h"
#include "resources/driver/disk_fencing/unreserve.h"
#include "resources/driver/secrets.h"
#include "resources/driver/system_paths.h"
#include "resources/guardian/cleanup/mount.h"
#include "resources/os/privileges.h"
#include "resources/os/reservations/block.h"
#include "resources/schema/filesystem_kinds.h"
#include "resources/types/filesystem/checks.h"
#include "resources/types/filesystem/directory.h"
#include "resources/types/filesystem/fencing.h"
#include "resources/types/filesystem/mounting.h"
#include "resources/types/filesystem/protection.h"
#include "resources/types/filesystem/release.h"
#include "resources/types/filesystem/renumbering.h"
#include "resources/types/filesystem/size.h"

enum { CLAIM_WAIT_MS = 1000 }; /* udev may open a device exclusively for a moment. */

/* Each driver process serves one resource, so static variables hold that resource's state. */
static struct hold hold;
static int changes = -1; /* Readable when the table of mounts has changed. */

/* ------------------------------------------------------------------ watching */

static enum driver_outcome take_local_lock(struct driver *d, const char *name, const char *property)
{
    if (claim_try_lock(name))
        return DRIVER_DONE;
    if (errno != EWOULDBLOCK)
        return driver_fail(error_from_errno(errno), "cannot reserve the resource's %s: %s",
                           property, strerror(errno));
    /* Forbid a failover: the other resource may mount the device here, if it has not yet. */
    return driver_set_answer(DRIVER_NOWHERE, ERROR_BUSY,
                             "another resource has %s on this node: give each its own %s",
                             driver_text(d, property), property);
}

static enum driver_outcome lock_mount_and_device(struct driver *d, const char *point,
                                                 uint64_t device)
{
    enum driver_outcome outcome =
        take_local_lock(d, arena_printf(&d->call, CLAIM_MOUNT, point), "Directory");

    if (outcome != DRIVER_DONE || device == 0)
        return outcome;
    return take_local_lock(d, arena_printf(&d->call, "device %" PRIu64, device), "Device");
}

/* mountinfo reports a change as POLLPRI; an epoll descriptor turns that into POLLIN. If epoll
 * cannot be set up, the looks-alive check still notices an unmount. */
static enum driver_outcome watch_mount_table(struct driver *d)
{
    struct epoll_event event = {.events = EPOLLPRI};
    int mounts = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);

    changes = epoll_create1(EPOLL_CLOEXEC);
    if (epoll_ctl(changes, EPOLL_CTL_ADD, mounts, &event) == 0)
        driver_watch_fd(changes);
    return check_mounted(d, &hold);
}

static enum driver_outcome on_mount_table_changed(struct driver *d)
{
    struct epoll_event event;

    epoll_wait(changes, &event, 1, 0);
    return check_mounted(d, &hold);
}

static enum driver_outcome filesystem_check(struct driver *d, bool thorough)
{
    if (check_reservation_is_held(d, hold.mount.device, thorough) != DRIVER_DONE ||
        check_mounted(d, &hold) != DRIVER_DONE)
        return driver_fail_without_recheck(thorough);
    return thorough ? check_read_write(d, &hold) : DRIVER_DONE;
}

static enum driver_outcome filesystem_find(struct driver *d)
{
    if (!holds_find(d->holds, HOLD_MOUNT, &hold))
        return driver_fail(ERROR_RESOURCE_FAILED, "the cleanup record of the mount is missing");
    update_renumbered_device_record(d, &hold);
    if (driver_in_maintenance())
        clear_missing_device_in_record(d, &hold);
    if ((hold.mount.flags & HOLD_MOUNT_VACANT) != 0)
        return driver_fail(ERROR_RESOURCE_FAILED, "%s is not mounted at %s",
                           driver_text(d, "Device"), hold.path);
    enum driver_outcome outcome = lock_mount_and_device(d, hold.path, hold.mount.device);
    if (outcome == DRIVER_DONE)
        outcome = check_reservation_is_held(d, hold.mount.device, true);
    return outcome == DRIVER_DONE ? watch_mount_table(d) : outcome;
}

static enum driver_outcome filesystem_resume(struct driver *d)
{
    enum driver_outcome outcome = filesystem_find(d);

    return outcome == DRIVER_DONE ? await_reservation_confirmed(d, hold.mount.device) : outcome;
}

/* The cluster overrules DiskFencing with `none` only for a file system on a mirror. */
static bool is_guarded_by_mirror(struct driver *d)
{
    return d->disk.fencing == DISK_FENCING_NONE &&
           name_equal(driver_text(d, "DiskFencing"), "auto") &&
           text_starts_with(driver_text(d, "Device"), "/dev/drbd");
}

/* Report whether the mount may be suspended. Even one that needs no disk fencing may write: a bind
 * mount of a network file system, or an adopted mount that is writable despite "ro". */
static void report_mount_suspendable(struct driver *d)
{
    const struct mount_entry *made = NULL;
    struct mount_table mounts;

    if (mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &d->call, &mounts))
        made = mount_table_find(&mounts, &hold);
    if (is_guarded_by_mirror(d))
        driver_report_suspendable(SUSPEND_BY_DEFAULT, nullptr);
    else if (made == NULL || mount_is_shared_storage(made) ||
             (d->guard == DISK_GUARD_UNNEEDED && hold.mount.device != 0 && !made->read_only))
        driver_report_suspendable(
            SUSPEND_NEVER, "the file system is writable, and no reservation protects its disk");
    else
        report_suspendable_if_reserved(d);
}

/* ------------------------------------------------------------------ stopping */

static enum driver_outcome filesystem_offline(struct driver *d)
{
    if (!holds_find(d->holds, HOLD_MOUNT, &hold))
        return DRIVER_DONE; /* No start was attempted. */
    update_renumbered_device_record(d, &hold);
    return release_mount(d, &hold, type_get_dword(d->type, d->newest, "StopTimeout"));
}

/* ------------------------------------------------------------------ starting */

/* Refuse a device that is in fstab or mounted elsewhere, or a mount point that is occupied. */
static enum driver_outcome check_other_mounts(struct driver *d, const struct mount_table *mounts,
                                              const struct source *s, const char *point)
{
    const struct mount_entry *found = mount_table_at(mounts, point);

    if (machine_fstab_mounts(s->device, driver_text(d, "Device"), &d->call))
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            "%s is in /etc/fstab, so it would also be mounted at boot, outside the "
            "cluster's control: correct Device, or remove the entry on every node",
            driver_text(d, "Device"));
    if (found != NULL && !source_matches_mount(s, found))
        return driver_set_answer(
            DRIVER_NOT_HERE, ERROR_BUSY,
            "%s is mounted at %s already: unmount it, or choose another Directory", found->source,
            point);
    for (size_t i = 0; i < mounts->count; i++) {
        const struct mount_entry *m = &mounts->entries[i];
        bool is_within = path_is_within(m->point, point);

        /* No other node may start the resource: it would mount the device a second time. */
        if (!is_within && mount_is_of_device(m, s->device))
            return driver_set_answer(
                DRIVER_NOWHERE, ERROR_BUSY,
                "%s is mounted at %s on this node: unmount it, and take it out of "
                "/etc/fstab",
                driver_text(d, "Device"), m->point);
        if (is_within && m != found && (found == NULL || strcmp(m->point, point) == 0))
            return driver_set_answer(
                DRIVER_NOT_HERE, ERROR_BUSY,
                "the mount at %s would be hidden by this file system: unmount it, or "
                "have its resource depend on this one",
                m->point);
    }
    return DRIVER_DONE;
}

static enum driver_outcome init_mount_cleanup_record(const struct source *s, const char *point)
{
    uint32_t flags = 0;

    if (s->device != 0 && filesystem_can_shut_down(s->type))
        flags |= HOLD_MOUNT_SHUTS_DOWN;
    if (s->is_image)
        flags |= HOLD_MOUNT_LOOP;
    if (!s->is_bind && filesystem_is_network(s->type, s->name))
        flags |= HOLD_MOUNT_NETWORK;
    if (hold_mount_init(&hold, point, s->device != 0 ? s->name : NULL, flags))
        return DRIVER_DONE;
    return driver_fail(error_from_errno(errno), "cannot take control of the mount point %s: %s",
                       point, strerror(errno));
}

static enum driver_outcome write_mount_cleanup_record(struct driver *d, const struct source *s,
                                                      const char *point)
{
    enum driver_outcome outcome = init_mount_cleanup_record(s, point);

    if (outcome != DRIVER_DONE || holds_add(d->holds, &hold))
        return outcome;
    return driver_fail_to_hold(errno);
}

static bool wait_until_device_free(uint32_t ms)
{
    uint64_t end_ms = driver_clock_ms() + ms;

    for (int pause_ms = PAUSE_MS; hold_mount_device_is_busy(&hold); sleep_with_backoff(&pause_ms))
        if (driver_clock_ms() >= end_ms)
            return false;
    return true;
}

static struct hold make_path_only_cleanup_record(void)
{
    struct hold bare;

    hold_mount_init(&bare, hold.path, NULL, 0);
    return bare;
}

static enum driver_outcome mount_write_protected(struct driver *d, const struct source *s,
                                                 const char *point)
{
    enum driver_outcome outcome = protection_set_read_only(d, s->name);

    if (outcome == DRIVER_DONE && (outcome = mounting_run_mount(d, s, point)) != DRIVER_DONE)
        driver_append_answer(
            " (a read-only mount may not replay a journal: if the file system needs "
            "recovery, start it once without the option ro)");
    protection_clear_read_only(d);
    return outcome;
}

static enum driver_outcome mount_device(struct driver *d, const struct source *s, const char *point)
{
    const struct hold bare = make_path_only_cleanup_record();
    enum driver_outcome outcome = mounting_fsck_if_needed(d, s);
    struct mount_table mounts;

    if (outcome != DRIVER_DONE)
        return outcome;
    if (!holds_add(d->holds, &bare))
        return driver_fail_to_hold(errno);
    outcome = fencing_forbids_writes(d) ? mount_write_protected(d, s, point)
                                        : mounting_run_mount(d, s, point);
    if (outcome != DRIVER_DONE)
        return outcome;
    if (mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &d->call, &mounts) &&
        mount_table_at(&mounts, point) != NULL && mount_table_find(&mounts, &hold) == NULL)
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            "the mount command mounted a device other than %s at %s: correct Type, "
            "or leave options such as offset and sizelimit out",
            s->name, point);
    return DRIVER_DONE;
}

/* Make sure that the unmounted device is the right one, and that no stale cache hides its state. */
static enum driver_outcome prepare_device(struct driver *d, struct source *s)
{
    enum driver_outcome outcome = source_detect_fs_type(d, s);

    if (outcome == DRIVER_DONE && !s->is_unique)
        outcome = duplicate_labels_check(d, s->name, s->device);
    return outcome == DRIVER_DONE ? size_check_fits_device(d, s) : outcome;
}

/* Reserve a whole disk before the rescan. For a volume, whose disks other resources have reserved,
 * rescan first: fencing must also cover disks to which another node has extended or moved it. */
static enum driver_outcome protect_and_rescan_disk(struct driver *d, struct source *s)
{
    bool is_whole = s->device == 0 ||
                    block_is_sole_user_of_disk(block_directory(s->device, &d->call), &d->call);
    enum driver_outcome outcome = is_whole ? fencing_protect_device(d, s, NULL) : DRIVER_DONE;

    if (outcome != DRIVER_DONE || s->device == 0)
        return outcome;
    outcome = refresh_storage(d, s->device, REFRESH_BELOW);
    driver_progress(UNLIMITED_MS, "%s to answer", driver_text(d, "Device"));
    return outcome == DRIVER_DONE && !is_whole ? fencing_protect_device(d, s, NULL) : outcome;
}

static enum driver_outcome prepare_and_mount(struct driver *d, struct source *s, const char *point)
{
    enum driver_outcome outcome = init_mount_cleanup_record(s, point);

    if (outcome == DRIVER_DONE && !wait_until_device_free(CLAIM_WAIT_MS))
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_BUSY,
            "%s is in use on this node, for example by a container, a lazy unmount, "
            "fsck, LVM or multipath: release the device, or correct Device",
            driver_text(d, "Device"));
    if (outcome == DRIVER_DONE)
        outcome = protect_and_rescan_disk(d, s);
    if (outcome == DRIVER_DONE && s->device != 0)
        outcome = prepare_device(d, s);
    if (outcome == DRIVER_DONE)
        outcome = write_mount_cleanup_record(d, s, point);
    if (outcome != DRIVER_DONE)
        return outcome;
    return s->device != 0 ? mount_device(d, s, point) : mounting_run_mount(d, s, point);
}

/* Refuse an existing mount that cannot be taken over; otherwise apply its disk protection. */
static enum driver_outcome check_existing_mount(struct driver *d, struct source *s,
                                                const struct mount_entry *found)
{
    if (found->read_only && !list_has(driver_text(d, "Options"), "ro"))
        return driver_set_answer(DRIVER_NOWHERE, ERROR_BUSY,
                                 "%s is mounted at %s already, but read-only: unmount it",
                                 driver_text(d, "Device"), found->point);
    /* The TerminateBudget was derived from the property Type, so the actual type must match. */
    if (s->device != 0 && filesystem_can_shut_down(s->type) &&
        !filesystem_can_shut_down(found->type))
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_BUSY,
            "%s is mounted at %s already, but as %s: unmount it, or correct Type",
            driver_text(d, "Device"), found->point, found->type);
    if (s->device != 0)
        s->type = found->type;
    /* Without a cleanup record the mount stays after a failure, so forbid a failover then. */
    if (fencing_protect_device(d, s, found) != DRIVER_DONE)
        return holds_find(d->holds, HOLD_MOUNT, NULL) ? DRIVER_FAILED : DRIVER_NOWHERE;
    return DRIVER_DONE;
}

static enum driver_outcome take_over_mount(struct driver *d, struct source *s,
                                           const struct mount_entry *found)
{
    enum driver_outcome outcome = check_existing_mount(d, s, found);

    return outcome == DRIVER_DONE ? write_mount_cleanup_record(d, s, found->point) : outcome;
}

/* Wait until an fsck or mount started by a former driver process has died or succeeded. */
static void wait_for_former_driver(struct driver *d)
{
    struct mount_table mounts;
    bool mounted = false;

    driver_progress(UNLIMITED_MS, "an fsck or mount started by a previous driver process");
    while (!mounted && !wait_until_device_free(PAUSE_MS_MAX)) {
        [[gnu::cleanup(arena_release)]] struct arena a = {0};

        mounted = mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &a, &mounts) &&
                  mount_table_find(&mounts, &hold) != NULL;
    }
    /* An image file gets a new loop device now, so find() must not see the old cleanup record. */
    if (!mounted && (hold.mount.flags & HOLD_MOUNT_LOOP) != 0)
        holds_drop_one_record(d->holds, &hold);
}

/* Return whether the device is in use without a cleanup record, so no stop would release it. */
static bool device_is_busy_but_unrecorded(struct driver *d)
{
    struct hold other;
    const char *node;
    struct mount_table mounts;

    return !holds_find(d->holds, HOLD_MOUNT, NULL) &&
           mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &d->call, &mounts) &&
           (node = source_block_device(d, &mounts)) != NULL &&
           hold_mount_init(&other, "", node, 0) && hold_mount_device_is_busy(&other);
}

static enum driver_outcome check_may_mount(struct driver *d)
{
    return driver_refuse_unprivileged(
        geteuid() != 0 ? "only root can mount: holdfastd must run as root"
                       : privileges_describe_missing(CAP_SYS_ADMIN, "mount", &d->call));
}

static enum driver_outcome mount_or_take_over(struct driver *d)
{
    struct source s = {.loop = -1};
    const struct mount_entry *found = NULL;
    struct mount_table mounts;
    const char *point = NULL;
    enum driver_outcome outcome;

    if (holds_find(d->holds, HOLD_MOUNT, &hold))
        wait_for_former_driver(d);
    protection_clear_read_only(d);
    driver_progress(UNLIMITED_MS, "%s to answer", driver_text(d, "Device"));
    if ((outcome = directory_prepare(d, &point)) != DRIVER_DONE)
        return outcome;
    if ((outcome = check_may_mount(d)) != DRIVER_DONE)
        return outcome;
    if (!mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &d->call, &mounts))
        return driver_fail(error_from_errno(errno), "cannot list the mounts: %s", strerror(errno));
    outcome = source_locate_and_attach(d, &mounts, &s);
    if (outcome == DRIVER_DONE)
        outcome = lock_mount_and_device(d, point, s.device);
    if (outcome == DRIVER_DONE)
        outcome = check_other_mounts(d, &mounts, &s, point);
    if (outcome == DRIVER_DONE) {
        found = mount_table_at(&mounts, point);
        outcome = found != NULL ? take_over_mount(d, &s, found) : prepare_and_mount(d, &s, point);
    }
    if (s.loop >= 0)
        close(s.loop);
    if (outcome != DRIVER_DONE && s.doubt != NULL)
        driver_append_answer("; a likely cause: %s", s.doubt);
    if (outcome != DRIVER_DONE || (outcome = watch_mount_table(d)) != DRIVER_DONE)
        return outcome;
    const struct hold bare = make_path_only_cleanup_record();
    if (s.device != 0)
        holds_drop_one_record(d->holds, &bare);
    report_mount_suspendable(d);
    return driver_set_answer(DRIVER_DONE, 0, "%s%s at %s", found != NULL ? "taken over: " : "",
                             s.name, point);
}

/* If the start fails while the device is in use on this node, no other node may try it. */
static enum driver_outcome filesystem_online(struct driver *d)
{
    enum driver_outcome outcome =
        driver_write_credential_files(d, d->type, &(struct credentials_reader){0});

    if (outcome == DRIVER_DONE)
        outcome = mount_or_take_over(d);
    return outcome != DRIVER_DONE && device_is_busy_but_unrecorded(d) ? DRIVER_NOWHERE : outcome;
}

static enum driver_outcome filesystem_could_start(struct driver *d)
{
    const char *directory = driver_text(d, "Directory");
    const char *point = machine_resolve_device(directory, &d->call);
    struct mount_table mounts;
    struct source s;

    if (check_may_mount(d) != DRIVER_DONE ||
        directory_check_creatable(d, mount_options_are_bind(driver_text(d, "Options"))) !=
            DRIVER_DONE)
        return DRIVER_NOT_HERE;
    if (driver_provider_may_create(d, driver_text(d, "Device"))) {
        if (source_locate(d, &s) == DRIVER_DONE)
            fencing_protect_device(d, &s, NULL);
        return DRIVER_DONE;
    }
    enum driver_outcome outcome = source_locate(d, &s);
    if (outcome == DRIVER_DONE)
        outcome = fencing_protect_device(d, &s, NULL);
    if (outcome == DRIVER_DONE)
        outcome = mounting_check_programs(d, &s);
    if (outcome == DRIVER_DONE && !s.is_image &&
        mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &d->call, &mounts))
        outcome = check_other_mounts(d, &mounts, &s, point != NULL ? point : directory);
    if (outcome != DRIVER_DONE || s.device == 0)
        return outcome;
    if (!can_refresh_device_size(s.device, &d->call))
        outcome = size_check_fits_device(d, &s);
    if (outcome == DRIVER_DONE)
        outcome = duplicate_labels_check(d, s.name, s.device);
    return outcome == DRIVER_DONE ? check_storage_refreshable(d, s.device, REFRESH_BELOW) : outcome;
}

static enum driver_outcome filesystem_probe(struct driver *d, enum presence *ret)
{
    const char *point = machine_resolve_device(driver_text(d, "Directory"), &d->call);
    struct mount_table mounts;
    struct source s = {.loop = -1};

    if (!mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &d->call, &mounts))
        return driver_fail(error_from_errno(errno), "cannot list the mounts: %s", strerror(errno));
    const struct mount_entry *found = point != NULL ? mount_table_at(&mounts, point) : NULL;
    *ret = found != NULL || device_is_busy_but_unrecorded(d) ? PRESENCE_RUNNING : PRESENCE_STOPPED;
    if (*ret == PRESENCE_STOPPED)
        return DRIVER_DONE;
    if (found == NULL)
        return driver_fail(ERROR_BUSY, "%s is in use, but not mounted at %s",
                           driver_text(d, "Device"), driver_text(d, "Directory"));
    enum driver_outcome outcome = source_locate(d, &s);
    if (outcome == DRIVER_DONE && !s.is_image)
        outcome = check_other_mounts(d, &mounts, &s, point);
    return outcome == DRIVER_DONE ? check_existing_mount(d, &s, found) : outcome;
}

static enum driver_outcome drop_disk_reservation(struct driver *d)
{
    return holds_find(d->holds, HOLD_MOUNT, &hold) ? unreserve(d, hold.mount.device) : DRIVER_DONE;
}

int main(int argc, char **argv)
{
    static const struct driver_ops ops = {
        .online = filesystem_online,
        .find = filesystem_find,
        .resume = filesystem_resume,
        .offline = filesystem_offline,
        .check = filesystem_check,
        .wake = on_mount_table_changed,
        .clean_up = protection_clear_read_only,
        .could_start = filesystem_could_start,
        .probe = filesystem_probe,
        .release = drop_disk_reservation,
    };

    return driver_main(argc, argv, &ops);
}
