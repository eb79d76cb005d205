/* Passes an API call's stop instructions (such as "save the VM") and its ignore-locks flag on to
 * the dependent groups that the call stops.
 *
 * Each dependent group keeps a copy. Its stop continues if the call is cancelled, and a VM that was
 * to be saved must not be powered off then. */
#ifndef HOLDFAST_GROUPMGR_RULES_INHERITED_STOP_H
#define HOLDFAST_GROUPMGR_RULES_INHERITED_STOP_H

#include "groupmgr/state/record.h"

/* Copy stop instructions to `g` from the provider groups that wait for `g` to stop. Call this
 * before planning the stop, and again before each resource begins to stop. Instructions in use are
 * replaced only if their API call is over and another call has given new ones. */
void inherit_stop_instructions(struct cluster *c, struct group_record *g);
void drop_unused_stop_instructions(struct cluster *c, struct group_record *g);
/* Return whether the planned or pending stop of `r` uses stop instructions from a provider
 * group. */
bool stop_uses_provider_instructions(const struct resource_record *r);
/* Return whether a lock would have prevented the planned stop of `r`. */
bool stop_heeds_locks(const struct resource_record *r);

#endif
