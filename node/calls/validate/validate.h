/* Serves cluster.validate (docs/reference/validation.md). The called node has each node inspect
 * itself (round.c, inspection.h), and evaluates the results (verdict.c).
 *
 *   peer.validate  {index, limit_ms, fencing}
 *                  -> {findings, omitted, guards, guests, sync_ms, paths, resources,
 *                      fence_devices}
 *
 * With `fencing` a node asks only the fence devices, and without it checks all else.
 * cluster.probe is the same round with `probe`: a node then only looks for running services.
 *
 * Invariant: each check begins after the call has arrived, and ends in a pass or a finding. Calls
 * share no results, and a check that times out becomes a finding. Between
 * calls, only standing.h runs. Loop thread. */
#ifndef HOLDFAST_NODE_CALLS_VALIDATE_VALIDATE_H
#define HOLDFAST_NODE_CALLS_VALIDATE_VALIDATE_H

#include "node/calls/server/request.h"

struct validator;

struct validator *validator_open(struct api *a);
void validator_close(struct validator *v);
void validator_free(struct validator *v); /* Call after the event loop has exited. */

void validate_cluster(const struct request *r);        /* cluster.validate, cluster.probe */
void validate_node(const struct request *r);           /* peer.validate */
void serve_fence_device_lock(const struct request *r); /* peer.fence_turn */

#endif
