/* Moves a group whose local provider, a clone instance (copy), has stopped to a node with a ready
 * one. A floating IP then serves again long before that copy has restarted.
 *
 * The group has stopped in any case, and the choice is made once, at the end of that stop. So no
 * running group is disturbed, and each move needs another stop of a copy. The move counts as no
 * failover, because the group itself has not failed.
 *
 * Invariant: the group goes only to copies that were Online before it began to stop, and that have
 * not just failed. So copies that keep crashing do not pass it around, and a restart of the whole
 * set does not gather all dependents on the first copy that is back. */
#ifndef HOLDFAST_GROUPMGR_RULES_READY_COPY_H
#define HOLDFAST_GROUPMGR_RULES_READY_COPY_H

#include "groupmgr/state/placement/decision.h"

/* When `g` begins to stop for a provider, record in the operation whether `g` may move afterwards.
 * This must be decided now: a lock forbids the move, but the stop releases the group's locks. */
void allow_move_after_provider_stop(struct group_record *g);
/* Return whether the stopped group `g` should move to `ret->host`, where its provider is ready. */
bool find_node_with_ready_provider(struct cluster *c, const struct group_record *g,
                                   struct decision *ret);
/* Get how much longer the copies on `n` that `g` needs must run after their failures, before `g`
 * may fail back there. A failback interrupts a working service, so a crash loop must not draw it.
 */
uint64_t ready_copy_proof_left_ms(const struct group_record *g, const struct node_record *n);

#endif
