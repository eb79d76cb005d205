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

static uint64_t read_meminfo(const char *root, const char *field)
{
    uint64_t kib = UINT64_MAX;
    char path[PATH_MAX], line[128];

    snprintf(path, sizeof path, "%s/proc/meminfo", root);
    if (file_find_line(path, field, line, sizeof line))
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
    uint64_t left = read_meminfo(root, "MemAvailable:");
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

/* Lower `bytes` to the limit of `cgroup`, which is a path below the root of either version. */
static uint64_t cap_to_limit(const char *root, const char *cgroup, uint64_t bytes)
{
    static const char *const files[][2] = {{"/sys/fs/cgroup", "memory.max"},
                                           {"/sys/fs/cgroup", "memory.high"},
                                           {"/sys/fs/cgroup/memory", "memory.limit_in_bytes"}};
    char path[64];
    uint64_t limit;

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        snprintf(path, sizeof path, "%s%s", files[i][0], cgroup);
        if (read_number(root, path, files[i][1], &limit) && limit < bytes)
            bytes = limit;
    }
    return bytes;
}

uint64_t memory_for_guests(const char *root)
{
    const uint64_t reserve_max = UINT64_C(4) << 30;
    uint64_t bytes = read_meminfo(root, "MemTotal:");

    if (bytes == UINT64_MAX)
        return bytes;
    bytes = cap_to_limit(root, "", bytes);
    bytes -= bytes / 10 < reserve_max ? bytes / 10 : reserve_max;
    return cap_to_limit(root, "/machine", cap_to_limit(root, "/machine.slice", bytes));
}
