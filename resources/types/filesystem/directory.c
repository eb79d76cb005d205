#include "resources/types/filesystem/directory.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "resources/driver/system_paths.h"

/* Create the directory and its parents. Errors are ignored: the caller checks the result. */
static void make_dirs(char *path)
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

    if (type_path_fault(given, &d->call) != NULL)
        return driver_set_answer(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                                 "Directory %s is not an absolute path: give one such as /srv/data",
                                 given);
    if (realpath(given, path) == NULL) {
        make_dirs(given);
        if (realpath(given, path) == NULL)
            return driver_fail(error_from_errno(errno), "Directory %s cannot be created: %s", given,
                               strerror(errno));
    }
    if (machine_needs_path(d, path))
        return driver_set_answer(
            DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            "a mount at %s would hide files that the system or Holdfast needs: use a "
            "dedicated Directory, such as /srv/data",
            path);
    *ret = path;
    return DRIVER_DONE;
}

enum driver_outcome directory_check_creatable(struct driver *d, bool is_bind)
{
    const char *given = driver_text(d, "Directory"), *fault = NULL;
    char *nearest = arena_printf(&d->call, "%s", given);
    bool exists = true;
    struct stat file;

    if (given[0] != '/' || driver_provider_may_create(d, given))
        return DRIVER_DONE;
    for (; lstat(nearest, &file) != 0; nearest = dirname(nearest), exists = false)
        if ((errno != ENOENT && errno != ENOTDIR) || nearest[1] == '\0')
            return DRIVER_DONE;
    if (stat(nearest, &file) != 0)
        fault = "is a broken symbolic link";
    else if (!S_ISDIR(file.st_mode) && !(exists && is_bind))
        fault = "is not a directory";
    else if (!exists && access(nearest, W_OK) != 0)
        fault = "is read-only";
    if (fault == NULL)
        return DRIVER_DONE;
    return driver_set_answer(DRIVER_NOT_HERE, ERROR_NOT_FOUND,
                             "the mount point %s is missing and cannot be created, because %s %s",
                             given, nearest, fault);
}
