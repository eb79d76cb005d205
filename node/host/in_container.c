#include "node/host/in_container.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/os/process.h"

/* Return whether the program is an init that is started for one child, and exits with it.
 * docker-init is tini, too. */
static bool is_single_child_init(const char *name)
{
    static const char *const names[] = {"tini", "tini-static", "docker-init", "dumb-init",
                                        "catatonit"};

    for (unsigned i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

bool container_exits_with_process(const char *proc, pid_t process)
{
    while (process > 1) {
        char path[PATH_MAX], name[32];
        struct process_stat stat;

        snprintf(path, sizeof path, "%s/%d/stat", proc, (int)process);
        process = process_read_stat_file(path, &stat) ? stat.parent : 0;
        snprintf(path, sizeof path, "%s/%d/comm", proc, (int)process);
        if (!file_read_line(path, name, sizeof name) || !is_single_child_init(name))
            return false;
    }
    return process == 1;
}
