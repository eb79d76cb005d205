/* A thread that runs one task on request. Use it for a task that may hang, if no caller needs to
 * wait for the task to finish.
 *
 * The task runs at least once after each request, but several requests may share one run. Requests
 * that arrive during a run, or within BACKGROUND_TASK_REST_MS after it, share the next run.
 * Thousands of requests may come in a second. If each of them woke the thread, it would take CPU
 * time from the callers. */
#ifndef HOLDFAST_BASE_OS_BACKGROUND_TASK_H
#define HOLDFAST_BASE_OS_BACKGROUND_TASK_H

#include <stdint.h>

enum { BACKGROUND_TASK_REST_MS = 10 };

struct background_task;

/* Start a thread for run(). Returns NULL if that fails. */
struct background_task *background_task_open(void (*run)(void *data), void *data);
void background_task_request(struct background_task *a);
/* Get how long the background task has been running, in ms; 0 if it is idle. */
uint64_t background_task_busy_ms(const struct background_task *a);
/* Wait until the task has run once more, then stop the thread. NULL is fine. */
void background_task_close(struct background_task *a);

#endif
