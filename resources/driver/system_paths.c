#include "resources/driver/system_paths.h"

#include <blkid/blkid.h>
#include <limits.h>
#include <mntent.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/file.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/schema/filesystem_kinds.h"
#include "resources/schema/given_filesystem.h"

static bool mount_would_hide_path(const char *path, const char *needed)
{
    char real[PATH_MAX];

    return realpath(needed, real) != NULL && path_is_within(real, path);
}

bool machine_needs_path(const struct driver *d, const char *path)
{
    char real[PATH_MAX];

    for (const char *const *one = given_kernel_directories; *one != NULL; one++)
        if (path_is_within(path, *one))
            return true;
    for (const char *const *one = given_system_directories; *one != NULL; one++)
        if (mount_would_hide_path(path, *one))
            return true;
    return mount_would_hide_path(path, "/proc/self/exe") || mount_would_hide_path(path, d->dir) ||
           (realpath(d->dir, real) != NULL && path_is_within(path, real));
}

const char *machine_resolve_device(const char *device, struct arena *a)
{
    char *tagged = device_is_tag(device) ? blkid_evaluate_tag(device, NULL, NULL) : NULL;
    char *path = device_is_tag(device) && tagged == NULL
                     ? NULL
                     : realpath(tagged != NULL ? tagged : device, NULL);
    const char *kept = path != NULL ? arena_printf(a, "%s", path) : NULL;

    free(path);
    free(tagged);
    return kept;
}

bool machine_fstab_mounts(dev_t device, const char *image, struct arena *a)
{
    FILE *fstab = device != 0 ? setmntent("/etc/fstab", "re") : NULL;
    const struct mntent *entry;
    bool found = false;
    struct stat other;

    if (fstab == NULL)
        return false;
    while (!found && (entry = getmntent(fstab)) != NULL) {
        const char *name = entry->mnt_fsname, *path;

        /* Skip bind mounts, among others: resolving their source could hang on a file server. */
        if ((name[0] != '/' && !device_is_tag(name)) || mount_options_are_bind(entry->mnt_opts) ||
            (list_has(entry->mnt_opts, "noauto") &&
             !list_has(entry->mnt_opts, "x-systemd.automount")))
            continue;
        path = machine_resolve_device(name, a);
        found = path != NULL && stat(path, &other) == 0 &&
                (S_ISBLK(other.st_mode) ? other.st_rdev == device : file_is_same(path, image));
    }
    endmntent(fstab);
    return found;
}
