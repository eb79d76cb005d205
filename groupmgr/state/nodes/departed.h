/* Ids of former members. An id is never reused. */
#ifndef HOLDFAST_GROUPMGR_STATE_DEPARTED_H
#define HOLDFAST_GROUPMGR_STATE_DEPARTED_H

#include "groupmgr/state/record.h"

struct departed *departed_node_find(const struct cluster *c, uint32_t id);
void departed_node_add(struct cluster *c, uint32_t id, bool removed);
/* Record that a node id is in use, so that no new node gets it. */
void mark_node_id_used(struct cluster *c, uint32_t id);

#endif
