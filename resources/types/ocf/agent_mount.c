#include "resources/types/ocf/agent_mount.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "resources/driver/system_paths.h"
#include "resources/guardian/cleanup/mount.h"
#include "resources/schema/describe.h"
#include "resources/schema/filesystem_kinds.h"

enum {
    PAUSE_MS = 10,
    SLOW_PAUSE_MS = 200,
    SLOW_AFTER_MS = 250,  /* A forced unmount that takes this long reports what it waits for. */
    CLAIM_WAIT_MS = 1000, /* udev and similar programs open a device exclusively for a moment. */
};

/* Get the canonical path that the absolute `path` will have once the agent has created it. */
static const char *canonical_path(const char *path, struct arena *a)
{
    char *real = arena_alloc(a, PATH_MAX);
    const char *name = strrchr(path, '/') + 1, *parent;

    if (realpath(path, real) != NULL)
        return real;
    parent = name - path > 1 ? canonical_path(arena_strndup(a, path, (size_t)(name - path - 1)), a)
                             : "/";
    if (name[0] == '\0')
        return parent;
    return arena_printf(a, "%s/%s", strcmp(parent, "/") == 0 ? "" : parent, name);
}

/* Convert -U and -L, which the agent accepts in `device`, to UUID= and LABEL= tags. */
static const char *device_option_to_tag(const char *device, struct arena *a)
{
    static const char *const options[][2] = {
        {"-U", "UUID"}, {"--uuid", "UUID"}, {"-L", "LABEL"}, {"--label", "LABEL"}};

    for (unsigned i = 0; i < COUNT(options); i++) {
        size_t len = strlen(options[i][0]);

        if (strncmp(device, options[i][0], len) == 0)
            return arena_printf(a, "%s=%s", options[i][1],
                                device + len + strspn(device + len, "= \t"));
    }
    return device;
}

/* Get the path of the resource's block device; "" if none, or if a forced unmount is unsafe. */
static const char *find_device_for_forced_unmount(const struct instance *in)
{
    struct arena *a = &in->d->call;
    const char *device = device_option_to_tag(get_agent_parameter(in, "device"), a), *node;
    struct stat s;

    if (mount_options_are_bind(get_agent_parameter(in, "options")) ||
        filesystem_is_network(get_agent_parameter(in, "fstype"), device) ||
        (device[0] != '/' && !device_is_tag(device)))
        return "";
    node = machine_resolve_device(device, a);
    if (node == NULL || stat(node, &s) != 0 || !S_ISBLK(s.st_mode))
        return "";
    return machine_fstab_mounts(s.st_rdev, node, a) ? "" : node;
}

/* `undo->path` stores the mount point, a NUL, and then the device's path. */
void agent_mount_record_paths(const struct instance *in, struct hold *undo)
{
    const char *directory = get_agent_parameter(in, "directory");
    const char *point = directory[0] == '/' ? canonical_path(directory, &in->d->call) : NULL;

    if (point == NULL || machine_needs_path(in->d, point) ||
        snprintf(undo->path, sizeof undo->path, "%s%c%s", point, '\0',
                 find_device_for_forced_unmount(in)) >= (int)sizeof undo->path)
        memset(undo->path, 0, sizeof undo->path);
}

static const char *get_recorded_device(const struct hold *undo)
{
    return undo->path + strlen(undo->path) + 1;
}

/* Return whether `made` is the original mount of device `node`, from which its other mounts stem.
 * The kernel lists mounts in the order in which they were made. */
static bool is_original_mount(const struct driver *d, const struct mount_table *mounts,
                              const struct mount_entry *made, const char *node)
{
    struct stat s;

    if (stat(node, &s) != 0 || !mount_is_of_device(made, s.st_rdev) || strcmp(made->root, "/") != 0)
        return false;
    for (const struct mount_entry *m = mounts->entries; m < mounts->entries + mounts->count; m++)
        if (mount_is_of_device(m, s.st_rdev) && (m < made || machine_needs_path(d, m->point)))
            return false;
    return true;
}

static bool read_mounts(const struct instance *in, struct mount_table *ret)
{
    return mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &in->d->call, ret);
}

/* Fill in a cleanup record for the mount at the agent's `directory`; false if not mounted. */
static bool build_record_for_mount(const struct instance *in, const struct mount_table *mounts,
                                   const struct hold *undo, struct hold *ret)
{
    const char *point = undo->path, *node = get_recorded_device(undo);
    const struct mount_entry *made;

    if (!hold_mount_init(ret, point, NULL, 0) || (made = mount_table_find(mounts, ret)) == NULL)
        return false;
    if (is_original_mount(in->d, mounts, made, node))
        return hold_mount_init(ret, point, node,
                               filesystem_can_shut_down(made->type) ? HOLD_MOUNT_SHUTS_DOWN : 0);
    return hold_mount_init(
        ret, point, NULL, filesystem_is_network(made->type, made->source) ? HOLD_MOUNT_NETWORK : 0);
}

/* Fill in a cleanup record for the device, wherever it is mounted. Returns a number that identifies
 * the disk (0 on failure), because its device number may be reused after a release. */
static uint32_t init_device_record(const struct hold *undo, struct hold *ret)
{
    if (!hold_mount_init(ret, undo->path, get_recorded_device(undo), HOLD_MOUNT_LOOP))
        return 0;
    return (uint32_t)ret->mount.disk_sequence + 1;
}

void agent_mount_record_ownership(const struct instance *in)
{
    struct hold undo, noted, hold;
    struct mount_table mounts;

    if (!holds_find(in->d->holds, HOLD_UNDO, &undo) || !read_mounts(in, &mounts) ||
        !build_record_for_mount(in, &mounts, &undo, &hold) || hold.mount.device == 0)
        return;
    noted = undo;
    noted.undo.note = init_device_record(&undo, &hold);
    if (noted.undo.note != undo.undo.note && holds_add(in->d->holds, &noted))
        holds_drop_one_record(in->d->holds, &undo);
}

/* Fill in a cleanup record for the device, if agent_mount_record_ownership() has found it to belong
 * to the resource and the kernel has not released it. */
static bool build_record_for_device(const struct instance *in, const struct mount_table *mounts,
                                    const struct hold *undo, struct hold *ret)
{
    if (undo->undo.note == 0 || init_device_record(undo, ret) != undo->undo.note)
        return false;
    for (const struct mount_entry *m = mounts->entries; m < mounts->entries + mounts->count; m++)
        if (mount_is_of_device(m, ret->mount.device) && machine_needs_path(in->d, m->point))
            return false;
    return hold_mount_device_is_busy(ret);
}

bool agent_mount_find(const struct instance *in, const struct hold *undo, struct hold *ret)
{
    struct mount_table mounts;

    return read_mounts(in, &mounts) && (build_record_for_mount(in, &mounts, undo, ret) ||
                                        build_record_for_device(in, &mounts, undo, ret));
}

const char *agent_mount_release(const struct instance *in)
{
    uint64_t end_ms = clock_boot_ms() + CLAIM_WAIT_MS;
    struct arena *a = &in->d->call;
    struct mount_table mounts;
    struct mount_users users;
    struct hold undo, hold;

    if (!holds_find(in->d->holds, HOLD_UNDO, &undo) || !read_mounts(in, &mounts) ||
        !build_record_for_device(in, &mounts, &undo, &hold))
        return NULL;
    driver_progress(in->d->budget_ms, "the unmount of other mounts of %s", hold.path);
    while (holds_lease_expiry_ms(in->d->holds) == 0 && clock_boot_ms() < end_ms) {
        if (hold_mount_unmount(&hold))
            return NULL;
        poll(NULL, 0, SLOW_PAUSE_MS);
    }
    users = hold_mount_signal_users(&hold, 0);
    return arena_printf(a,
                        "the agent reports %s as stopped, but %s is not released: %s; release the "
                        "device, or reboot the node",
                        hold.path, get_recorded_device(&undo),
                        users.one != 0 ? arena_printf(a, "process %d uses it", (int)users.one)
                                       : mount_users_describe_busy(&users, a));
}

static void log_mount_busy(const struct instance *in, const struct hold *hold)
{
    struct mount_users users = hold_mount_signal_users(hold, 0);

    driver_log("%s is not released yet: %s; Holdfast keeps trying: release the file system, or "
               "reboot the node before the group starts elsewhere",
               hold->path, mount_users_describe_busy(&users, &in->d->call));
}

/* Never call the agent while the guardian process may unmount: a stop that finds the directory
 * unmounted between two steps kills the users of the file system below, which may be /. */
void agent_mount_force_unmount(const struct instance *in)
{
    uint64_t slow_ms = clock_boot_ms() + SLOW_AFTER_MS;
    struct mount_table mounts;
    bool is_slow = false;
    struct hold hold;

    if (!holds_find(in->d->holds, HOLD_MOUNT, &hold) ||
        (read_mounts(in, &mounts) && mount_table_find(&mounts, &hold) == NULL &&
         !hold_mount_device_is_busy(&hold)))
        return;
    driver_log("the lease expired, and the agent has not released %s: unmounting it by force",
               hold.path);
    driver_progress(in->d->budget_ms, "the unmount of %s", hold.path);
    while (!holds_run_all_cleanups(in->d->holds, false)) {
        if (!is_slow && clock_boot_ms() >= slow_ms) {
            is_slow = true;
            log_mount_busy(in, &hold);
        }
        poll(NULL, 0, is_slow ? SLOW_PAUSE_MS : PAUSE_MS);
    }
    driver_log("%s was unmounted by force, and is no longer in use", hold.path);
}
