/* Runs LVM's commands, and blocks. In a start each may take TOOL_MS; in could_start() all share one
 * short deadline, so that the check answers in time. Results last for the driver call. */
#ifndef HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_LVM_H
#define HOLDFAST_RESOURCES_DRIVER_DISK_FENCING_LVM_H

#include "resources/driver/driver.h"
#include "resources/os/reservations/tool.h"

enum { LVM_FIELDS = 4 };

struct lvm_report {
    int status; /* LVM's exit status, or TOOL_NO_ANSWER. The rows are complete only if it is 0. */
    unsigned count;
    struct lvm_row {
        const char *fields[LVM_FIELDS];
    } *rows;
};

/* `argv` begins with "lvm". */
struct tool_output lvm_run(struct driver *d, const char *const *argv);
#define LVM_RUN(d, ...) lvm_run(d, (const char *const[]){"lvm", __VA_ARGS__, NULL})
/* Run `command`, lvs or pvs, for LVM_FIELDS `fields`. Sizes are in sectors. With `foreign`, the
 * report includes volume groups that have another system ID. `only`, unless NULL, is the one device
 * to read, whatever the devices file says. */
struct lvm_report lvm_report(struct driver *d, const char *command, const char *fields,
                             bool foreign, const char *only);
/* Return whether a device (named as in resources/os/reservations/block.h) is an LVM physical
 * volume. One within a logical volume belongs to a guest, and does not count. */
bool lvm_is_physical_volume(const char *directory, struct arena *a);

#endif
