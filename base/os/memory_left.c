#include "base/os/memory_left.h"

#include <inttypes.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"

/* Read the number that a file begins with. False if there is none, as in "max". */
static bool read_number(const char *root, const char *cgroup, const char *name, uint64_t *ret)
{
    char path[PATH_MAX];
    int len = snprintf(path, sizeof path, "%s%s/%s", root, cgroup, name);

    return len < (int)sizeof path && file_read_number(path, ret);
}

static uint64_t read_mem_available(const char *root)
{
    uint64_t kib = UINT64_MAX;
    char path[PATH_MAX], line[128];

    snprintf(path, sizeof path, "%s/proc/meminfo", root);
    if (file_find_line(path, "MemAvailable:", line, sizeof line))
        sscanf(line, "%" SCNu64, &kib);
    return kib < UINT64_MAX / 1024 ? kib * 1024 : UINT64_MAX;
}

static void cap_to_limit_headroom(uint64_t *left, uint64_t limit, uint64_t used)
{
    uint64_t here = limit > used ? limit - used : 0;

    if (here < *left)
        *left = here;
}

/* Lower *left to the memory that the directory `cgroup` and its ancestors may still take. Stop at
 * the mount point of the cgroups, which is the first `mount_len` bytes of `cgroup`. */
static void cap_to_cgroup_limits(const char *root, char *cgroup, size_t mount_len,
                                 const char *const limits[2], const char *usage, uint64_t *left)
{
    for (;;) {
        uint64_t limit, used;
        for (unsigned i = 0; i < 2 && limits[i] != NULL; i++)
            if (read_number(root, cgroup, limits[i], &limit) &&
                read_number(root, cgroup, usage, &used))
                cap_to_limit_headroom(left, limit, used);
        char *slash = strrchr(cgroup, '/');
        if (slash < cgroup + mount_len)
            return;
        *slash = '\0';
    }
}

uint64_t memory_left(const char *root)
{
    static const char mount[] = "/sys/fs/cgroup", mount_1[] = "/sys/fs/cgroup/memory";
    static const char *const limits[2] = {"memory.max", "memory.high"};
    static const char *const limits_1[2] = {"memory.limit_in_bytes", NULL};
    uint64_t left = read_mem_available(root);
    char name[PATH_MAX], line[PATH_MAX], cgroup[PATH_MAX + sizeof mount_1];

    snprintf(name, sizeof name, "%s/proc/self/cgroup", root);
    FILE *file = fopen(name, "re");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        char *controllers = strchr(line, ':');
        char *path = controllers != NULL ? strchr(controllers + 1, ':') : NULL;
        if (path == NULL)
            continue;
        *path++ = '\0';
        path[strcspn(path, "\n")] = '\0';
        if (controllers[1] == '\0') {
            snprintf(cgroup, sizeof cgroup, "%s%s", mount, path);
            cap_to_cgroup_limits(root, cgroup, sizeof mount - 1, limits, "memory.current", &left);
        } else if (strcmp(controllers + 1, "memory") == 0) {
            snprintf(cgroup, sizeof cgroup, "%s%s", mount_1, path);
            cap_to_cgroup_limits(root, cgroup, sizeof mount_1 - 1, limits_1,
                                 "memory.usage_in_bytes", &left);
        }
    }
    if (file != NULL)
        fclose(file);
    return left;
}
