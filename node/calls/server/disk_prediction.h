/* Asks each possible owner of a resource how it would protect the disk from other nodes' writes,
 * without waiting for their routine checks (node/checks/standby.h). The resource need not exist.
 * Loop thread.
 *
 *   peer.predict_guard  {question}  ->  {guard, flags, text} */
#ifndef HOLDFAST_NODE_CALLS_SERVER_DISK_PREDICTION_H
#define HOLDFAST_NODE_CALLS_SERVER_DISK_PREDICTION_H

#include "base/bytes.h"
#include "groupmgr/groupmgr.h"
#include "node/calls/server/deferred.h"

bool disk_prediction_is_needed(const struct cluster *c, const struct command *cmd);

/* `view` is the encoded disk protection (DiskGuard), borrowed during the call; NULL: none. */
typedef void (*disk_prediction_done)(uint32_t code, const struct bytes *view, void *data);
/* Ask how each node would fence the disk of the resource that `r` describes
 * (node/services/resource_draft.h). `r` is borrowed until `done` is called, once. A node that
 * needs more than 2 s, or a quarter of the call's timeout, is reported as unknown. */
void disk_prediction_start(const struct request *r, disk_prediction_done done, void *data);
void disk_prediction_serve(const struct request *r);

#endif
