/* One probe or stop of an unmanaged instance: a process of the resource's driver, as
 * resources/driver/unmanaged_task.h describes it. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_UNMANAGED_TASK_H
#define HOLDFAST_NODE_CHECKS_UNMANAGED_TASK_H

#include "node/checks/standby.h"

struct probe_task;

enum probe_task_kind {
    TASK_PROBE,
    TASK_STOP,
    TASK_STOP_IF_FROM_BOOT, /* Spare an instance that is known to have started after the boot. */
};

/* The words of the driver's answer, and two results without one. */
enum probe_result {
    PROBE_ABSENT,
    PROBE_UNKNOWN,
    PROBE_FOUND,
    PROBE_SPARED,
    PROBE_STOPPED,
    PROBE_SURVIVES,
    PROBE_DRIVER_FAILED,
    PROBE_KILLED,
};

/* `clause` is borrowed, and may be empty. */
typedef void (*probe_task_done)(enum probe_result result, const char *clause, void *data);

/* Start a task for `r`, whose type must have a driver. `done` is called once, later. */
struct probe_task *probe_task_start(const struct standby_config *config, const struct resource *r,
                                    enum probe_task_kind kind, probe_task_done done, void *data);
/* Send SIGKILL to the task's processes now. Its result is PROBE_KILLED. */
void probe_task_kill(struct probe_task *t);

#endif
