/* Sends a group back to its former node if a planned move has stopped a resource that then cannot
 * start.
 *
 * The resource remembers that node in `return_to` until a start has succeeded: it has reported that
 * it is ready, or has stayed Online for OUTCOME_MOVE_PROOF_MS. That may be after the move's
 * operation. A resource that did not run before the move sends nothing back.
 *
 * The usual restarts on the target come first. Then the return takes the place of the failover. But
 * a paused node, as after a drain, gets the group back only when no failover is left.
 *
 * Invariant: a group returns at most once per move. The return clears `return_to`, and its own
 * stops do not set it. A drain or failback does not repeat a move that has returned. */
#ifndef HOLDFAST_GROUPMGR_RULES_MOVE_RETURN_H
#define HOLDFAST_GROUPMGR_RULES_MOVE_RETURN_H

#include "groupmgr/state/record.h"

/* Return whether `op` moves a group that could as well keep running on its owner. */
bool move_is_planned(const struct operation *op);
/* Call this when the stop of `r` has begun, if `r` was Online before. */
void move_return_note_stop(struct cluster *c, struct resource_record *r);
/* Keep `r`, or all resources of `g`, from sending the group back. */
void move_return_forget_resource(struct cluster *c, struct resource_record *r);
void move_return_forget(struct cluster *c, struct group_record *g);
/* Begin to send the group of the Failed `r` back, if it should and can go. `is_last_resort`: no
 * failover is left. Returns whether the group returns now. */
bool move_return_begin(struct cluster *c, struct resource_record *r, bool is_last_resort);
/* Get the paused node on which the automatic start of `g` may take place, because a same-node
 * provider has returned there; NULL: none. */
struct node_record *paused_node_of_returned_provider(const struct cluster *c,
                                                     const struct group_record *g);

#endif
