/* Reads the nodes and fence devices of a snapshot. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESTORE_NODE_H
#define HOLDFAST_GROUPMGR_STATE_RESTORE_NODE_H

#include "groupmgr/state/record.h"

/* Insert the fence device or node that the snapshot map `v` describes; false if `v` is invalid. */
bool fence_device_read(struct cluster *c, const struct value *v);
bool node_read(struct cluster *c, const struct value *v);

#endif
