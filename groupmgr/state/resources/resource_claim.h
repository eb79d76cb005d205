/* The claims (claim.h) of the resources in the state. A claim borrows from its resource. */
#ifndef HOLDFAST_GROUPMGR_STATE_RESOURCE_CLAIM_H
#define HOLDFAST_GROUPMGR_STATE_RESOURCE_CLAIM_H

#include "groupmgr/claim.h"
#include "groupmgr/state/record.h"

/* Get the claim that `list` sets for a resource of `type`; false if it does not have that property.
 * The list need not be checked yet. */
bool claim_from_properties(const char *type, const struct property_list *list, struct claim *ret);
/* Get the claim of the next start of `r`. */
struct claim claim_for_next_start(const struct resource_record *r);
/* Get the claim that `r` was started with, if it runs or may still run. */
struct claim claim_of_current_run(const struct resource_record *r);

/* Keep claim_of_current_run() as it is, whatever becomes of the settings of `r`, until
 * claim_forget(). */
void claim_preserve(const struct cluster *c, struct resource_record *r);
void claim_forget(struct resource_record *r);

#endif
