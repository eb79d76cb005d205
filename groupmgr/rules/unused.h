/* Flags as *unused* the alternatives (groupmgr/state/resources/alternatives.h) that do not fit the
 * owner of their group. An unused resource should not run, so nothing starts or retries it, and it
 * does not count for the state of its group. Its desired state stays, for the nodes that it fits.
 *
 * Invariants:
 * - An unused resource is Offline, and has no plan. One that runs goes on until its driver fails
 *   it, since a node's report of its subnets may be wrong for a moment.
 * - No resource becomes unused on a node that the alternatives of its group do not allow. So the
 *   last alternative that fits stays in use, and its failure leads to a recovery. */
#ifndef HOLDFAST_GROUPMGR_RULES_UNUSED_H
#define HOLDFAST_GROUPMGR_RULES_UNUSED_H

#include "groupmgr/state/record.h"

/* Update which providers in "or" dependencies of `g` are unused on its owner. A provider that has
 * become usable starts if the group runs, and restarts a group that has failed. */
void unused_alternatives_update(struct cluster *c, struct group_record *g);

#endif
