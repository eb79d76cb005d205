#include "resources/types/filesystem/directory.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/error.h"
#include "resources/driver/machine.h"

/* Make the directory and its parents. The caller notices if that has failed. */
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
        return driver_say(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                          "Directory %s is not an absolute path: give one such as /srv/data",
                          given);
    if (realpath(given, path) == NULL) {
        make_dirs(given);
        if (realpath(given, path) == NULL)
            return driver_fail(error_from_errno(errno), "Directory %s cannot be created: %s", given,
                               strerror(errno));
    }
    if (machine_needs(d, path))
        return driver_say(DRIVER_NOWHERE, ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                          "a mount at %s would hide files that the system or Holdfast needs: use a "
                          "dedicated Directory, such as /srv/data",
                          path);
    *ret = path;
    return DRIVER_DONE;
}
