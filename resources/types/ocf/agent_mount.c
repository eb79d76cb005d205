#include "resources/types/ocf/agent_mount.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "resources/run/hold_mount.h"
#include "resources/types/describe.h"
#include "resources/types/filesystem/kinds.h"
#include "resources/types/filesystem/machine.h"

enum {
    PAUSE_MS = 10,
    SLOW_PAUSE_MS = 200,
    SLOW_AFTER_MS = 250, /* A forced ending that takes this long says what it waits for. */
};

/* Get the canonical path that the absolute `path` will have once the agent has made the folder. */
static const char *canonical(const char *path, struct arena *a)
{
    char *real = arena_alloc(a, PATH_MAX);
    const char *name = strrchr(path, '/') + 1, *parent;

    if (realpath(path, real) != NULL)
        return real;
    parent =
        name - path > 1 ? canonical(arena_strndup(a, path, (size_t)(name - path - 1)), a) : "/";
    if (name[0] == '\0')
        return parent;
    return arena_printf(a, "%s/%s", strcmp(parent, "/") == 0 ? "" : parent, name);
}

/* Turn the options of mount(8) that the agent takes as `device` into tags. */
static const char *as_tag(const char *device, struct arena *a)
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

/* Get the path of the resource's block device; "" if it has none that may be held. */
static const char *own_device(const struct instance *in)
{
    struct arena *a = &in->d->call;
    const char *device = as_tag(action_parameter(in, "device"), a), *node;
    struct stat s;

    if (options_bind(action_parameter(in, "options")) ||
        kind_is_network(action_parameter(in, "fstype"), device) ||
        (device[0] != '/' && !device_is_tag(device)))
        return "";
    node = machine_resolve(device, a);
    if (node == NULL || stat(node, &s) != 0 || !S_ISBLK(s.st_mode))
        return "";
    return machine_mounts(s.st_rdev, node, a) ? "" : node;
}

/* The path of the device follows that of the mount point. */
void agent_mount_prepare(const struct instance *in, struct hold *undo)
{
    const char *directory = action_parameter(in, "directory");
    const char *point = directory[0] == '/' ? canonical(directory, &in->d->call) : NULL;

    if (point == NULL || machine_needs(in->d, point) ||
        snprintf(undo->path, sizeof undo->path, "%s%c%s", point, '\0', own_device(in)) >=
            (int)sizeof undo->path)
        memset(undo->path, 0, sizeof undo->path);
}

/* Return whether `made` is the mount of `node` that all its other mounts stem from. The kernel
 * lists mounts in the order in which they were made. */
static bool owns_device(const struct driver *d, const struct mount_table *mounts,
                        const struct mount_entry *made, const char *node)
{
    struct stat s;

    if (stat(node, &s) != 0 || !mount_is_of(made, s.st_rdev) || strcmp(made->root, "/") != 0)
        return false;
    for (const struct mount_entry *m = mounts->entries; m < mounts->entries + mounts->count; m++)
        if (mount_is_of(m, s.st_rdev) && (m < made || machine_needs(d, m->point)))
            return false;
    return true;
}

static bool read_mounts(const struct instance *in, struct mount_table *ret)
{
    return mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &in->d->call, ret);
}

bool agent_mount_find(const struct instance *in, const struct hold *undo, struct hold *ret)
{
    const char *point = undo->path, *node = point + strlen(point) + 1;
    const struct mount_entry *made;
    struct mount_table mounts;

    if (!hold_mount_init(ret, point, NULL, 0) || !read_mounts(in, &mounts) ||
        (made = mount_table_find(&mounts, ret)) == NULL)
        return false;
    if (owns_device(in->d, &mounts, made, node))
        return hold_mount_init(ret, point, node,
                               kind_shuts_down(made->type) ? HOLD_MOUNT_SHUTS_DOWN : 0);
    return hold_mount_init(ret, point, NULL,
                           kind_is_network(made->type, made->source) ? HOLD_MOUNT_NETWORK : 0);
}

static void say_busy(const struct instance *in, const struct hold *hold)
{
    struct mount_users users = hold_mount_signal_users(hold, 0);

    driver_log("%s is not released yet: %s; Holdfast keeps trying: end that use, or reboot the "
               "node before the group starts elsewhere",
               hold->path, mount_users_explain(&users, &in->d->call));
}

/* Never return to the agent while the guardian may unmount beside it: a stop that finds the folder
 * unmounted between two of its steps kills the users of the file system below, which may be /. */
void agent_mount_end(const struct instance *in)
{
    uint64_t slow_ms = clock_boot_ms() + SLOW_AFTER_MS;
    struct mount_table mounts;
    bool is_slow = false;
    struct hold hold;

    if (!holds_find(in->d->holds, HOLD_MOUNT, &hold) ||
        (read_mounts(in, &mounts) && mount_table_find(&mounts, &hold) == NULL &&
         !hold_mount_is_claimed(&hold)))
        return;
    driver_log("the lease has ended, and the agent has not released %s: ending it by force",
               hold.path);
    driver_progress(in->d->budget_ms, "the unmount of %s", hold.path);
    while (!holds_end(in->d->holds, false)) {
        if (!is_slow && clock_boot_ms() >= slow_ms) {
            is_slow = true;
            say_busy(in, &hold);
        }
        poll(NULL, 0, is_slow ? SLOW_PAUSE_MS : PAUSE_MS);
    }
    driver_log("%s was ended by force, and is released", hold.path);
}
