#include "resources/types/filesystem/directory.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/error.h"
#include "resources/run/hold_mount_table.h"

/* Return whether `path` is, or contains, something that the machine or Holdfast needs. */
static bool is_needed(const struct driver *d, const char *path)
{
    static const char *const kernels[] = {"/dev", "/proc", "/sys"};
    const char *const needed[] = {
        "/bin",          "/boot",          "/etc",         "/lib",          "/lib64",
        "/sbin",         "/tmp",           "/usr/bin",     "/usr/lib",      "/usr/sbin",
        "/var/lib",      "/var/log",       "/run/systemd", "/run/holdfast", "/run/holdfast-holds",
        "/etc/holdfast", "/proc/self/exe", d->dir,
    };
    char real[PATH_MAX];

    for (size_t i = 0; i < sizeof kernels / sizeof kernels[0]; i++)
        if (path_is_within(path, kernels[i]))
            return true;
    for (size_t i = 0; i < sizeof needed / sizeof needed[0]; i++)
        if (realpath(needed[i], real) != NULL && path_is_within(real, path))
            return true;
    return realpath(d->dir, real) != NULL && path_is_within(path, real);
}

/* Make the folder and its parents. The caller notices if that has failed. */
static void make_folders(char *path)
{
    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        mkdir(path, 0755);
        *slash = '/';
    }
    mkdir(path, 0755);
}

enum driver_outcome directory_prepare(struct driver *d, const char **ret)
{
    char *given = arena_printf(&d->call, "%s", driver_text(d, "Directory"));
    char *path = arena_alloc(&d->call, PATH_MAX);

    if (given[0] != '/')
        return driver_say(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                          "Directory %s is no absolute path: give one such as /srv/data", given);
    if (realpath(given, path) == NULL) {
        make_folders(given);
        if (realpath(given, path) == NULL)
            return driver_fail(error_from_errno(errno), "Directory %s cannot be made: %s", given,
                               strerror(errno));
    }
    if (is_needed(d, path))
        return driver_say(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                          "the machine or Holdfast needs what is in %s: give a Directory of its "
                          "own, such as /srv/data",
                          path);
    *ret = path;
    return DRIVER_DONE;
}
