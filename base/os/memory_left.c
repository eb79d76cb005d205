#include "base/os/memory_left.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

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
