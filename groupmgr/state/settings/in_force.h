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

/* Save the property values that `r` is running with, before `list` overwrites them. */
void running_values_save(const struct cluster *c, struct resource_record *r,
                         const struct property_list *list);
/* After setting properties of `r`, drop the saved running values that equal the new settings. */
void running_values_prune(const struct cluster *c, struct resource_record *r);
void running_values_clear(struct resource *r);
/* Add a copy of property `p`, read from a snapshot, to the values that `r` is running with. */
void running_values_add(struct resource *r, const struct property *p);

#endif
