#include "resources/os/reservations/multipath.h"

#include <fcntl.h>
#include <inttypes.h>
#include <linux/dm-ioctl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "resources/os/reservations/block.h"
#include "resources/os/reservations/private.h"
#include "resources/os/reservations/tool.h"

enum { STATUS_BYTES = 16384, EXIT_ILLEGAL_REQUEST = 5 };

bool multipath_is_map(const char *directory, struct arena *a)
{
    return block_has_dm_uuid_prefix(directory, "mpath-", a);
}

/* Get the line of `dmsetup status`, in which a failed path appears as "8:16 F"; or "". */
static const char *read_dm_status_line(const char *directory, struct arena *a)
{
    struct dm_ioctl *io = arena_alloc(a, STATUS_BYTES + 1);
    int fd = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);

    if (fd < 0)
        return "";
    *io = (struct dm_ioctl){.version = {DM_VERSION_MAJOR},
                            .data_size = STATUS_BYTES,
                            .data_start = sizeof *io,
                            .dev = block_device_number(directory, a)};
    bool known = ioctl(fd, DM_TABLE_STATUS, io) == 0 && io->target_count == 1;
    close(fd);
    return known ? (char *)io + io->data_start + sizeof(struct dm_target_spec) : "";
}

const char **multipath_working_paths(const char *directory, struct arena *a)
{
    const char *status = read_dm_status_line(directory, a);
    const char **paths = block_list_dir(directory, "slaves", a), **next = paths;

    for (const char **path = paths; *path != NULL; path++) {
        const char *state = block_attribute(*path, "device/state", a);
        const char *failed = arena_printf(a, " %s F ", block_attribute(*path, "dev", a));

        if (strstr(status, failed) == NULL && strstr(state, "offline") == NULL &&
            strstr(state, "blocked") == NULL)
            *next++ = *path;
    }
    *next = NULL;
    return paths;
}

static enum disk_result fail_missing_tools(struct disk *d)
{
    return disk_fail(d, DISK_UNSUPPORTED,
                     "reservations on the multipath map %s need multipathd and mpathpersist. "
                     "Install multipath-tools",
                     d->path);
}

/* Get the reservation_key in the multipath.conf section at `at`; NULL if none precedes `end`. */
static const char *find_reservation_key(const char *at, const char *end)
{
    static const char name[] = "\treservation_key ";
    const char *value = at != NULL ? strstr(at, name) : NULL;

    if (value == NULL || (strstr(at, end) != NULL && value > strstr(at, end)))
        return NULL;
    value += strlen(name);
    return value + (*value == '"');
}

/* Require reservation_key in the section "defaults": mpathpersist 0.9 ignores a per-map key. Refuse
 * a per-map key, as left by fence_mpath: multipathd would register it on each recovered path. */
enum disk_result multipath_check_setup(struct disk *d, const char *directory, struct arena *a)
{
    struct tool_output r = TOOL_RUN(a, "multipathd", "show", "config", "local");
    const char *wwid = strchr(block_attribute(directory, "dm/uuid", a), '-');

    if (r.status == TOOL_NOT_FOUND)
        return fail_missing_tools(d);
    if (r.status != 0 || wwid == NULL || strstr(r.output, "defaults {") == NULL)
        return disk_fail(
            d, DISK_UNAVAILABLE,
            "reservations on %s need multipathd, which does not answer (%s). Start multipathd",
            d->path, tool_output_line(r, a));
    const char *source = find_reservation_key(r.output, "\n}"),
               *maps = strstr(r.output, "\nmultipaths {");
    if (source == NULL || strncmp(source, "file", 4) != 0)
        return disk_fail(
            d, DISK_UNSUPPORTED,
            "multipathd is not set up for reservations on %s. Add the line \"reservation_key "
            "file\" "
            "to the defaults section of /etc/multipath.conf, and run `multipathd reconfigure`",
            d->path);
    const char *heading = arena_printf(a, "\twwid \"%s\"", wwid + 1);
    source = find_reservation_key(maps != NULL ? strstr(maps, heading) : NULL, "\n\t}");
    if (source != NULL && strncmp(source, "file", 4) != 0)
        return disk_fail(d, DISK_UNSUPPORTED,
                         "%s has a reservation_key of its own, as for fence_mpath. Remove it from "
                         "the multipaths section of /etc/multipath.conf, and run `multipathd "
                         "reconfigure`",
                         d->path);
    return DISK_OK;
}

enum disk_result multipath_register(struct disk *d, uint64_t key)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    const char *argv[] = {"mpathpersist",
                          "--out",
                          "--register-ignore",
                          arena_printf(&a, "--param-sark=0x%" PRIx64, key),
                          "--device",
                          d->path,
                          d->persists ? "--param-aptpl" : NULL,
                          NULL};
    struct tool_output r = tool_capture(argv, TOOL_MS, &a);
    enum disk_result result = DISK_OK;

    /* Retry once: mpathpersist fails if a path breaks during its run, but skips it next time. */
    if (r.status > 0 && r.status != EXIT_ILLEGAL_REQUEST && r.status != TOOL_NOT_FOUND)
        r = tool_capture(argv, TOOL_MS, &a);
    if (r.status == TOOL_NOT_FOUND)
        result = fail_missing_tools(d);
    else if (r.status != 0)
        result = disk_fail(
            d, r.status == EXIT_ILLEGAL_REQUEST ? DISK_UNSUPPORTED : DISK_UNAVAILABLE,
            "mpathpersist could not register a key on %s (%s). Check `multipath -ll`, and "
            "that multipathd runs with \"reservation_key file\" for this map",
            d->path, tool_output_line(r, &a));
    return result;
}
