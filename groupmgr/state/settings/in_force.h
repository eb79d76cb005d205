/* Keeps the settings that a running resource was started with. Settings that are changed meanwhile
 * wait for the next online. Until then the values in force are kept beside the new ones, so that
 * clients see both.
 *
 * Invariant: `in_force` has only values that differ from what is set, and only while the resource
 * runs. So its size is at most the number of values that were set when the resource was started,
 * plus the number that are set now. */
#ifndef HOLDFAST_GROUPMGR_STATE_IN_FORCE_H
#define HOLDFAST_GROUPMGR_STATE_IN_FORCE_H

#include "groupmgr/state/record.h"

/* Keep the values that `r` runs with. Call it before `list` is set on `r`. */
void in_force_save(const struct cluster *c, struct resource_record *r,
                   const struct property_list *list);
/* Forget kept values that equal what is set now. Call it after the properties of `r` were set. */
void in_force_prune(const struct cluster *c, struct resource_record *r);
/* Forget the values in force, because `r` has stopped. */
void in_force_forget(struct resource *r);
/* Add a copy of `p`, read from a snapshot, to the values in force. */
void in_force_add(struct resource *r, const struct property *p);

#endif
