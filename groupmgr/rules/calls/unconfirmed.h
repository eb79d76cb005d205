/* Keeps a group Pending while its offline is unconfirmed: its desired state is Offline, but it may
 * still run on a lost node, or a dependent may. A Windows program polls the state, and must not
 * conclude that its offline is done. Since UNCONFIRMED_LEVEL. */
#ifndef HOLDFAST_GROUPMGR_RULES_UNCONFIRMED_H
#define HOLDFAST_GROUPMGR_RULES_UNCONFIRMED_H

#include "groupmgr/state/record.h"

void update_lost_dependent_flag(struct cluster *c, struct group_record *g);
/* If a recheck is due (`review_due`), update which groups of lost nodes are shown as Pending. */
void recheck_groups_of_lost_nodes(struct cluster *c);
/* Schedule a recheck for lost dependents, because a provider group became usable or unusable. */
void compat_wake_lost_dependents(struct cluster *c);
/* If a recheck is due, schedule the provider groups that begin or cease to wait for a dependent on
 * a lost node. Returns whether groups are left to be settled. */
bool recheck_lost_dependent_flags(struct cluster *c);
/* Between commands, verify each group's `awaits_lost_dependent`: a violation, or NULL. */
const char *verify_lost_dependent_flags(const struct cluster *c);

#endif
