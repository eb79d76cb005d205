/* Reads the nodes and fence devices of a snapshot. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESTORE_NODE_H
#define HOLDFAST_GROUPMGR_STATE_RESTORE_NODE_H

#include "groupmgr/state/record.h"

/* Each inserts the object that `v` describes; false if that is impossible. */
bool fence_device_read(struct cluster *c, const struct value *v); /* restore_node.c */
bool node_read(struct cluster *c, const struct value *v);

#endif
