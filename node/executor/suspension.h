/* Whether resources are suspended or stopped when their node's lease expires. An obstacle is a
 * clause about the resource, static or borrowed from the state; NULL means that there is none. */
#ifndef HOLDFAST_NODE_EXECUTOR_SUSPENSION_H
#define HOLDFAST_NODE_EXECUTOR_SUSPENSION_H

#include "groupmgr/groupmgr.h"

/* Return whether the resources of `g` keep running without a lease. */
bool group_runs_without_lease(const struct group *g);
/* Get why the settings of `r` rule out a suspension. */
const char *suspension_settings_obstacle(const struct cluster *c, const struct resource *r);
/* Get the first obstacle to suspending `g`, including those that its owner has reported, and the
 * resource that has it. While any resource of `g` runs, only those that run count. */
const char *suspension_group_obstacle(const struct cluster *c, const struct group *g,
                                      const struct resource **ret);

#endif
