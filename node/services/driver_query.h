/* Asks a driver a question: runs it with `probe` or, for a family of types, `list` or `describe
 * NAME`, and collects what it prints. The driver has a session of its own, which is killed when the
 * driver has exited or its time is over. Loop thread; the loop never waits for the driver. */
#ifndef HOLDFAST_NODE_SERVICES_DRIVER_QUERY_H
#define HOLDFAST_NODE_SERVICES_DRIVER_QUERY_H

#include <uv.h>

#include "base/bytes.h"

struct driver_query;

/* If the driver has succeeded, `why` is NULL and `output` has what it printed. Otherwise `why` is
 * a sentence. Both are borrowed during the call. */
typedef void (*driver_answer)(const struct bytes *output, const char *why, void *data);

/* Run `program` with `verb` and, unless it is NULL, `name`. `done` is called exactly once, later.
 */
struct driver_query *driver_query_start(uv_loop_t *loop, const char *program, const char *verb,
                                        const char *name, unsigned limit_ms, driver_answer done,
                                        void *data);
/* Get the driver's exit status; negative if it did not exit normally. Call only from `done`. */
int driver_query_status(const struct driver_query *q);
/* Kill the driver now. `done` is still called, once the loop has run. */
void driver_query_abort(struct driver_query *q);

#endif
