/* The ring of groups whose operation is queued, and the flag that asks to retry these
 * operations. */
#ifndef HOLDFAST_GROUPMGR_STATE_WAITING_H
#define HOLDFAST_GROUPMGR_STATE_WAITING_H

#include "groupmgr/state/record.h"

/* Make queue_run() retry the queued operations. Call this when something that they may wait for has
 * changed: room, a lock, a node or another operation. */
void queue_wake(struct cluster *c);
/* queue_link() puts the group into the ring of queued groups; queue_unlink() takes it out. Neither
 * records an event. */
void queue_link(struct cluster *c, struct group_record *g);
void queue_unlink(struct group_record *g);
struct group_record *queue_group(struct queue_link *link);

#endif
