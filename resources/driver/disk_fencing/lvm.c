#include "resources/driver/disk_fencing/lvm.h"

#include <blkid/blkid.h>
#include <fcntl.h>

#include "base/clock.h"
#include "resources/os/reservations/block.h"

enum { CHECK_MS = DRIVER_SILENCE_MS * 3 / 5 };

struct tool_output lvm_run(struct driver *d, const char *const *argv)
{
    static uint64_t check_end_ms; /* Deadline for all LVM commands of this check process. */
    uint64_t now_ms = clock_boot_ms();

    if (d->question == NULL) {
        driver_progress(TOOL_MS, "LVM's %s", argv[1]);
        return tool_capture(argv, TOOL_MS, &d->call);
    }
    if (check_end_ms == 0)
        check_end_ms = now_ms + CHECK_MS;
    if (now_ms >= check_end_ms)
        return (struct tool_output){TOOL_NO_ANSWER, "timed out"};
    return tool_capture(argv, (unsigned)(check_end_ms - now_ms), &d->call);
}

/* LVM's warnings come between the rows. Neither they nor LVM's names contain the separator "|". */
struct lvm_report lvm_report(struct driver *d, const char *command, const char *fields,
                             bool foreign, const char *only)
{
    const char *options[2] = {0}, **next = options;

    if (foreign)
        *next++ = "--foreign";
    if (only != NULL)
        *next = arena_printf(&d->call, "--devices=%s", only);
    struct tool_output r = LVM_RUN(d, command, "--noheadings", "--separator=|", "--units=s",
                                   "--nosuffix", "--binary", "-o", fields, options[0], options[1]);
    struct lvm_report report = {.status = r.status};
    size_t lines = 1;

    for (const char *at = r.output; *at != '\0'; at++)
        lines += *at == '\n';
    report.rows = arena_alloc(&d->call, lines * sizeof *report.rows);
    for (char *rest = arena_printf(&d->call, "%s", r.output); rest != NULL;) {
        char *line = strsep(&rest, "\n");
        unsigned count = 0;

        for (line += strspn(line, " "); line != NULL && count < LVM_FIELDS; count++)
            report.rows[report.count].fields[count] = strsep(&line, "|");
        report.count += count == LVM_FIELDS;
    }
    return report;
}

bool lvm_is_physical_volume(const char *directory, struct arena *a)
{
    const char *type = "";

    if (block_has_dm_uuid_prefix(directory, "LVM-", a))
        return false;
    blkid_probe probe = blkid_new_probe_from_filename(block_device_path(directory, a));
    if (probe == NULL)
        return false;
    posix_fadvise(blkid_probe_get_fd(probe), 0, 0, POSIX_FADV_DONTNEED);
    if (blkid_do_safeprobe(probe) == 0)
        blkid_probe_lookup_value(probe, "TYPE", &type, NULL);
    bool is_one = strcmp(type, "LVM2_member") == 0;
    blkid_free_probe(probe);
    return is_one;
}
