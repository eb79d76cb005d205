/* Keeps a group Pending while its offline is unconfirmed: its desired state is Offline, but it may
 * still run on a lost node, or a dependent may. A Windows program polls the state, and must not
 * conclude that its offline is done. Since UNCONFIRMED_LEVEL. */
#ifndef HOLDFAST_GROUPMGR_RULES_UNCONFIRMED_H
#define HOLDFAST_GROUPMGR_RULES_UNCONFIRMED_H

#include "groupmgr/state/record.h"

/* Update `awaits_lost_dependent` of `g`, which is being settled. */
void unconfirmed_update_group(struct cluster *c, struct group_record *g);
/* If `review_due` is set, touch the groups of lost nodes that begin or cease to be Pending. */
void unconfirmed_recheck_lost_nodes(struct cluster *c);
/* Note that a provider has begun or ceased to serve its dependents. */
void unconfirmed_on_provider_change(struct cluster *c);
/* After a review or such a note, touch the providers that begin or cease to wait for a lost
 * dependent. Returns whether groups are left to be settled. */
bool unconfirmed_recheck_providers(struct cluster *c);
/* Between commands: returns what is wrong, or NULL. */
const char *unconfirmed_fault(const struct cluster *c);

#endif
