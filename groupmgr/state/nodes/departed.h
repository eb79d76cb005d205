/* Ids of former members. An id is never reused. */
#ifndef HOLDFAST_GROUPMGR_STATE_DEPARTED_H
#define HOLDFAST_GROUPMGR_STATE_DEPARTED_H

#include "groupmgr/state/record.h"

/* Get the record of an evicted node; NULL if no such node was evicted. */
struct departed *departed_find(const struct cluster *c, uint32_t id);
void departed_add(struct cluster *c, uint32_t id, bool removed);
/* Record that a node id is taken. */
void node_id_note(struct cluster *c, uint32_t id);

#endif
