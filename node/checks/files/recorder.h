/* Has the starts and reloads of this node's services recorded
 * (resources/inspect/start_record.h).
 *
 * Invariant: no start waits for the recorder process, or depends on it. The daemon only turns on
 * the kernel's queues, and writes to a socket without blocking. It kills a recorder that falls
 * silent while the queues are on. Whatever goes wrong thus only gives a record a gap. Loop thread.
 */
#ifndef HOLDFAST_NODE_CHECKS_FILES_RECORDER_H
#define HOLDFAST_NODE_CHECKS_FILES_RECORDER_H

#include <stdint.h>
#include <uv.h>

struct executor;
struct recorder;
struct resource;

/* Observe the starts that `executor` orders. `program` is holdfast-monitor. Both texts are
 * borrowed. Nothing runs before the first service. */
struct recorder *recorder_open(uv_loop_t *loop, struct executor *executor, const char *program,
                               const char *data_dir);
/* Kill the recorder process. Free the recorder when the loop has ended. */
void recorder_close(struct recorder *recorder);
void recorder_free(struct recorder *recorder);

/* Return whether the type of `r` is one whose starts are recorded: a process, a unit, a script or
 * an agent. The answer is the same on every node. */
bool recorder_observes_type(const struct resource *r);
/* Get a clause that says why `r`, which runs here, has no record, such as "this node may not use
 * fanotify". NULL: a record of the present run exists or is coming. */
const char *recorder_why_unobserved(const struct recorder *recorder, const struct resource *r);
/* Get a number that changes whenever the record of the resource's present run has been written.
 * 0: there is none yet, or the resource does not run here. */
uint64_t recorder_record_version(const struct recorder *recorder, uint64_t resource);

#endif
