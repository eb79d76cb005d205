#include "node/host/in_container.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/host/small_file.h"

/* Return whether the program is an init that is started for one child, and ends with it.
 * docker-init is tini, too. */
static bool is_init_for_one(const char *name)
{
    static const char *const names[] = {"tini", "tini-static", "docker-init", "dumb-init",
                                        "catatonit"};
    size_t len = strcspn(name, "\n");

    for (unsigned i = 0; i < sizeof names / sizeof *names; i++)
        if (strlen(names[i]) == len && strncmp(name, names[i], len) == 0)
            return true;
    return false;
}

static char *read_of(const char *proc, pid_t process, const char *file)
{
    char name[48];

    snprintf(name, sizeof name, "%ld/%s", (long)process, file);
    return small_file_read(proc, name);
}

/* Get the parent of `process`; 0: not known. */
static pid_t parent_of(const char *proc, pid_t process)
{
    char *stat = read_of(proc, process, "stat"); /* NUMBER (NAME) STATE PARENT ... */
    const char *rest = stat != NULL ? strrchr(stat, ')') : NULL;
    int parent = 0;

    if (rest != NULL && sscanf(rest, ") %*c %d", &parent) != 1)
        parent = 0;
    free(stat);
    return parent;
}

bool container_ends_with(const char *proc, pid_t process)
{
    while (process > 1) {
        process = parent_of(proc, process);
        char *name = read_of(proc, process, "comm");
        bool ends = name != NULL && is_init_for_one(name);
        free(name);
        if (!ends)
            return false;
    }
    return process == 1;
}
