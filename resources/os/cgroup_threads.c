#include "resources/os/cgroup_threads.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"

enum { FLAG_KERNEL_THREAD = 0x00200000, FIELDS_TO_FLAGS = 7, OPEN_DIRECTORIES_MAX = 4 };

static bool read_thread_file(long thread, const char *name, char *text, size_t size)
{
    char path[80];

    snprintf(path, sizeof path, "/proc/%ld/task/%ld/%s", thread, thread, name);
    return file_read_start(path, text, size) >= 0;
}

static bool is_frozen_or_kernel_thread(long thread)
{
    char text[256];

    /* Some kernels have the trap inlined into get_signal(). A thread that sleeps there for another
     * reason reaches the trap before it returns to user space. */
    if (read_thread_file(thread, "wchan", text, sizeof text) &&
        (strstr(text, "do_freezer_trap") != NULL || strcmp(text, "get_signal") == 0))
        return true;
    const char *at =
        read_thread_file(thread, "stat", text, sizeof text) ? strrchr(text, ')') : NULL;
    for (unsigned i = 0; at != NULL && i < FIELDS_TO_FLAGS; i++)
        at = strchr(at + 1, ' ');
    return at != NULL && (strtoul(at, NULL, 10) & FLAG_KERNEL_THREAD) != 0;
}

/* Returns 1, which stops the walk, if a thread may run. */
static int check_threads_file(const char *path, const struct stat *status, int kind,
                              struct FTW *place)
{
    bool frozen = true;
    char line[32];

    (void)status;
    if (strcmp(path + place->base, "cgroup.threads") != 0)
        return kind == FTW_DNR;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return 1;
    while (frozen && fgets(line, sizeof line, file) != NULL)
        frozen = is_frozen_or_kernel_thread(strtol(line, NULL, 10));
    frozen = frozen && !ferror(file);
    fclose(file);
    return !frozen;
}

bool cgroup_threads_are_frozen(const char *path)
{
    return nftw(path, check_threads_file, OPEN_DIRECTORIES_MAX, FTW_PHYS) == 0;
}
