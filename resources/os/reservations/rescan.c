#include "resources/os/reservations/rescan.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/os/spawn.h"
#include "resources/os/reservations/block.h"
#include "resources/os/reservations/multipath.h"
#include "resources/os/reservations/private.h"
#include "resources/os/reservations/tool.h"

enum { PATHS_MAX = 64, POLL_MS = 2, SLOW_PATH_MS = 5000 };
enum path_result { PATH_RESCANNED, PATH_DENIED, PATH_SILENT }; /* Ordered from best to worst. */

bool rescan_is_supported(const char *directory, struct arena *a)
{
    return multipath_is_map(directory, a) ||
           access(arena_printf(a, "%s/device/rescan", directory), F_OK) == 0;
}

/* Rescan a disk path only if it answers: the kernel would set a dead path's size to 0. */
static enum path_result rescan_path(const char *path, struct arena *a)
{
    const struct disk_command question = {.action = DISK_READ_SIZE};
    struct disk unread = {0};

    int fd = open(block_device_path(path, a), O_RDONLY | O_NONBLOCK);
    if (fd >= 0 ? scsi_send(&unread, fd, &question) == DISK_UNAVAILABLE : errno == ENXIO)
        return PATH_SILENT;
    return file_write_setting(arena_printf(a, "%s/device/rescan", path), "1") ? PATH_RESCANNED
                                                                              : PATH_DENIED;
}

/* Rescan each path in a child process, since a path that has just died blocks for minutes.
 * `*ret_path` is a path with the best result, unless that is PATH_SILENT. */
static enum path_result rescan_paths(const char **paths, const char **ret_path, struct arena *a)
{
    /* A hung child must not keep the caller's file locks. */
    const struct spawn_plan plan = {.input = SPAWN_NULL,
                                    .output = SPAWN_NULL,
                                    .errors = SPAWN_NULL,
                                    .closes_others = true,
                                    .parent_death_signal = SIGKILL,
                                    .limit_ms = RESCAN_MS,
                                    .excuses_cpu_wait = true,
                                    .give_up_ms = 1};
    uint64_t end_ms = UINT64_MAX;
    enum path_result best = PATH_SILENT;
    struct spawn children[PATHS_MAX];
    unsigned count = 0, running = 0;

    for (; count < PATHS_MAX && paths[count] != NULL; count++) {
        if (spawn_fork(&children[count], &plan))
            _exit((int)rescan_path(paths[count], a));
        running += children[count].pid != 0;
    }
    while (running > 0 && clock_boot_ms() < end_ms) {
        poll(NULL, 0, POLL_MS);
        for (unsigned i = 0; i < count; i++) {
            if (children[i].pid == 0 || !spawn_poll(&children[i], 0))
                continue;
            running--;
            if (children[i].status < 0 || children[i].status >= (int)best)
                continue;
            best = (enum path_result)children[i].status;
            *ret_path = paths[i];
            end_ms = clock_boot_ms() + SLOW_PATH_MS;
        }
    }
    for (unsigned i = 0; i < count; i++)
        spawn_stop(&children[i]);
    return best;
}

void copy_write_cache_to_all_paths(const char *directory, struct arena *a)
{
    const char **paths = block_list_dir(directory, "slaves", a);
    bool has_cache = false;

    for (const char **path = paths; *path != NULL; path++)
        has_cache |= block_has_write_cache(*path, a);
    for (const char **path = paths; has_cache && *path != NULL; path++) {
        const char *disk = *block_list_dir(*path, "device/scsi_disk", a);

        if (disk != NULL && !block_has_write_cache(*path, a))
            (void)file_write_setting(arena_printf(a, "%s/cache_type", disk),
                                     "temporary write back");
    }
}

/* Resize a multipath map. First remove dead paths: they keep their old size, and the kernel refuses
 * a map that is larger than one of its paths. */
static void resize_map(const char *map, uint64_t sectors, struct rescan *r, struct arena *a)
{
    const char *name = block_attribute(map, "dm/name", a), *dropped = "";

    for (const char **path = block_list_dir(map, "slaves", a); *path != NULL; path++) {
        const char *device = strrchr(*path, '/') + 1;

        if (block_sectors(*path, a) == sectors ||
            TOOL_RUN(a, "multipathd", "del", "path", device).status != 0)
            continue;
        r->dropped = arena_printf(a, "/sys/block/%s", device);
        dropped = arena_printf(a, "%s %s", dropped, device);
    }
    struct tool_output resized = TOOL_RUN(a, "multipathd", "resize", "map", name);
    if (r->dropped != NULL)
        r->warning = arena_printf(a,
                                  "the map %s has grown without its dead paths%s: once such a PATH "
                                  "is back, run `echo 1 >/sys/block/PATH/device/rescan` and "
                                  "`multipathd add path PATH`",
                                  name, dropped);
    if (block_sectors(map, a) != sectors)
        r->warning = arena_printf(a,
                                  "the map %s does not have its disk's size, and multipathd has "
                                  "not resized it (%s): check `multipath -ll`",
                                  name, tool_output_line(resized, a));
}

struct rescan rescan_disk(const char *directory, struct arena *a)
{
    bool is_map = multipath_is_map(directory, a);
    const char *single[] = {directory, NULL}, *fresh = directory,
               *node = block_device_path(directory, a);
    const char **paths = is_map ? multipath_working_paths(directory, a) : single;
    struct rescan r = {0};

    if (*paths != NULL && !rescan_is_supported(*paths, a))
        return r;
    enum path_result result = rescan_paths(paths, &fresh, a);
    if (result == PATH_SILENT)
        r.fault = arena_printf(
            a, "%s does not report its size: check the connection to the storage", node);
    if (result == PATH_DENIED && !block_has_write_cache(directory, a))
        r.warning = arena_printf(a,
                                 "%s cannot be rescanned, so this node may not know of its write "
                                 "cache, and never flush it: let Holdfast write to /sys",
                                 node);
    if (result != PATH_RESCANNED || !is_map)
        return r;
    copy_write_cache_to_all_paths(directory, a);
    if (block_sectors(fresh, a) != block_sectors(directory, a) && block_sectors(fresh, a) != 0)
        resize_map(directory, block_sectors(fresh, a), &r, a);
    if (block_has_write_cache(fresh, a) && !block_has_write_cache(directory, a))
        TOOL_RUN(a, "multipathd", "reload", "map", block_attribute(directory, "dm/name", a));
    return r;
}
