/* Explains why a group cannot leave its owner, by running placement without a command. Pure. */
#ifndef HOLDFAST_GROUPMGR_EXCLUSIONS_H
#define HOLDFAST_GROUPMGR_EXCLUSIONS_H

#include "groupmgr/groupmgr.h"

/* Get, for each node but the owner of `g`, the first placement rule that excludes the node now;
 * PLACEMENT_CHOSEN if no rule does. Returns the number of nodes. */
unsigned group_list_excluded_nodes(const struct cluster *c, const struct group *g,
                                   struct candidate ret[NODES_MAX]);

#endif
