#include "resources/driver/handler/driver_program.h"

#include <limits.h>
#include <unistd.h>

#include "base/os/process.h"

const char *driver_program(const char *name, struct arena *a)
{
    static const char *const places[] = {"drivers", "../lib/holdfast/drivers"};
    char own[PATH_MAX];

    if (!process_get_exe_directory(own))
        return NULL;
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        const char *path = arena_printf(a, "%s/%s/%s", own, places[i], name);

        if (access(path, X_OK) == 0)
            return path;
    }
    return NULL;
}
