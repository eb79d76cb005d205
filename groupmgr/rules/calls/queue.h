/* The queue of operations that wait for a lock, for capacity, for a node, or for the end of what
 * the group is doing. A group whose operation is queued is treated as if it had none. When the
 * operation's turn comes, everything is checked again, since much may have changed meanwhile. */
#ifndef HOLDFAST_GROUPMGR_RULES_QUEUE_H
#define HOLDFAST_GROUPMGR_RULES_QUEUE_H

#include "groupmgr/state/record.h"

/* Queue the group's operation, which has just begun; `wait` says what it waits for. The caller must
 * not have planned any start or stop for it yet. The operation begins again when its turn comes. */
void queue_put(struct cluster *c, struct group_record *g, enum cause wait);
/* Begin the queued operations that can begin. */
void queue_run(struct cluster *c);
/* Try to begin the queued operation of `g`, because `g` itself has changed. An operation that waits
 * for capacity is left alone. True if the operation has begun or was dropped. */
bool queue_retry_changed_group(struct cluster *c, struct group_record *g);
bool try_queued_operation(struct cluster *c, struct group_record *g);
/* Get what the queued operation of `g` has to wait for now; CAUSE_NONE if a try would begin or drop
 * it. Changes nothing. */
enum cause queue_wait_reason(struct cluster *c, struct group_record *g);
/* Queue the operation that the caller has stored in group.next: it waits until the running one
 * finishes. */
void queue_put_next(struct cluster *c, struct group_record *g);
void queue_next_operation(struct cluster *c, struct group_record *g);
/* Move the queued operation to group.next, to make way for one that is about to begin. */
void queue_set_aside(struct group_record *g);

#endif
