#include "resources/types/filesystem/block.h"

#include <glob.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "base/file.h"

enum { STACKED_MAX = 256 };

const char *block_directory(dev_t device, struct arena *a)
{
    return arena_printf(a, "/sys/dev/block/%u:%u", major(device), minor(device));
}

const char *block_attribute(const char *directory, const char *name, struct arena *a)
{
    char line[512];

    file_read_line(arena_printf(a, "%s/%s", directory, name), line, sizeof line);
    return arena_strndup(a, line, strlen(line));
}

const char **block_list(const char *directory, const char *name, struct arena *a)
{
    glob_t found = {0};

    glob(arena_printf(a, "%s/%s/*", directory, name), 0, NULL, &found);
    const char **paths = arena_alloc(a, (found.gl_pathc + 1) * sizeof *paths);
    for (size_t i = 0; i < found.gl_pathc; i++)
        paths[i] = arena_printf(a, "%s", found.gl_pathv[i]);
    globfree(&found);
    return paths;
}

const char **block_logical_volumes(dev_t device, struct arena *a)
{
    const char *stacked[STACKED_MAX] = {block_directory(device, a)};
    const char **names = arena_alloc(a, (STACKED_MAX + 1) * sizeof *names), **next = names;

    for (size_t i = 0, count = 1; i < count; i++) {
        if (strncmp(block_attribute(stacked[i], "dm/uuid", a), "LVM-", 4) == 0) {
            *next++ = block_attribute(stacked[i], "dm/name", a);
            continue;
        }
        /* Below other drivers, such as DRBD, a volume belongs to this node alone. */
        if (block_attribute(stacked[i], "dm/name", a)[0] == '\0')
            continue;
        for (const char **below = block_list(stacked[i], "slaves", a);
             *below != NULL && count < STACKED_MAX; below++)
            stacked[count++] = *below;
    }
    return names;
}

/* LVM reserves these parts of a name for the legs. */
bool block_is_on_lvm_raid(const char *directory, struct arena *a)
{
    const char *name = block_attribute(directory, "dm/name", a);

    for (const char **below = block_list(directory, "slaves", a); *below != NULL; below++)
        if (block_is_on_lvm_raid(*below, a))
            return true;
    return strstr(name, "_rimage_") != NULL || strstr(name, "_mimage_") != NULL;
}
