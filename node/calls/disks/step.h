/* Runs a disk operation (resources/schema/disk_step.h) on a node. If the request has `resource` and
 * `lock`, the node first checks that this disk lock is still held. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_DISKS_STEP_H
#define HOLDFAST_NODE_CALLS_DISKS_STEP_H

#include "node/calls/server/request.h"

enum { DISK_STEP_MS_MAX = 20000 }; /* Far shorter than the lifetime of a disk lock. */

/* `done` is called once, later. The encoded `answer` is empty if none came within `limit_ms`. */
typedef void (*disk_step_done)(const struct bytes *answer, void *data);
void disk_step_run(struct api *api, uint32_t node, const struct bytes *order, unsigned limit_ms,
                   disk_step_done done, void *data);

#endif
