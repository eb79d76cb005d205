/* Asks the driver of a virtual machine on this node to do a task, or to check a definition. Either
 * is a standby check with more input (resources/driver/standby_question.h), in a process of its
 * own.
 *
 * Invariant: the tasks of one resource run one at a time. Each reads the state when its turn comes.
 * After a hand-back, a sync waits some seconds for the release, since it would take the guest over
 * again. Checks change nothing, and wait for no task. Loop thread. */
#ifndef HOLDFAST_NODE_CHECKS_GUEST_TASKS_H
#define HOLDFAST_NODE_CHECKS_GUEST_TASKS_H

#include "node/checks/standby.h"

#define GUEST_TASK_EXPORT "export"
#define GUEST_TASK_SYNC "sync"
#define GUEST_TASK_HAND_BACK "hand-back"

enum { GUEST_TASK_MS = 60000 }; /* The driver is killed after this time. */

struct guest_tasks;

struct guest_question {
    uint64_t resource;
    const char *task; /* NULL: check `definition`. */
    /* The XML to check in place of the resource's own. */
    const char *definition;
};

/* Receives all that the driver has printed, with a NUL. If the driver has not answered, `output` is
 * NULL, and `failure` says why. Both are borrowed. */
typedef void (*guest_task_done)(const char *output, const char *failure, void *data);

struct guest_tasks *guest_tasks_open(const struct standby_config *config);
/* Kill the running tasks. They and the waiting ones fail. */
void guest_tasks_close(struct guest_tasks *t);
void guest_tasks_free(struct guest_tasks *t); /* Call after the event loop has exited. */

/* Ask the driver `question`, which is copied. `done` is called once, later. Returns false instead
 * if too many questions wait, or after guest_tasks_close(). */
bool guest_task_start(struct guest_tasks *t, const struct guest_question *question,
                      guest_task_done done, void *data);

#endif
