/* Passes the instructions and the flag of a call on to the dependent groups that it stops.
 *
 * A dependent keeps its own copy of them. Its stop goes on if the call is cancelled, and a guest
 * that was to be saved must not be turned off then. */
#ifndef HOLDFAST_GROUPMGR_RULES_INHERITED_STOP_H
#define HOLDFAST_GROUPMGR_RULES_INHERITED_STOP_H

#include "groupmgr/state/record.h"

/* Let `g` inherit from the providers that wait for its stop. Call this before planning that stop,
 * and again before each resource begins it. Instructions that are in use are replaced only if their
 * call is over and another has given some. */
void inherited_stop_update(struct cluster *c, struct group_record *g);
/* Forget the inherited instructions of `g` if no stop uses them any more. */
void inherited_stop_drop_unused(struct cluster *c, struct group_record *g);
/* Return whether the planned or pending stop of `r` uses the instructions that its group has
 * inherited. */
bool resource_inherits_stop(const struct resource_record *r);
/* Return whether a lock would have prevented the planned stop of `r`. */
bool stop_heeds_locks(const struct resource_record *r);

#endif
