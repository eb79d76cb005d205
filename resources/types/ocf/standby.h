/* The standby check of an agent. Only a thorough one runs the agent: even validate-all may change
 * the node. */
#ifndef HOLDFAST_RESOURCES_OCF_STANDBY_H
#define HOLDFAST_RESOURCES_OCF_STANDBY_H

#include "resources/driver/driver.h"
#include "resources/types/ocf/actions.h"

/* Check that the agent and the files in its parameters exist. */
enum driver_outcome ocf_check_files(struct driver *d);
/* Get what the agent's validate-all is known to do that is safe only before a start, as in "it
 * could ..."; NULL: nothing. */
const char *ocf_validation_side_effect(const struct instance *in);
/* Call `check` in the environment of a start, but with Pacemaker's tools cut off from the cluster.
 * The agent's output goes to memory, in place of the resource's log. */
enum driver_outcome ocf_check_isolated(struct driver *d,
                                       enum driver_outcome (*check)(struct driver *d));

#endif
