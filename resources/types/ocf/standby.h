/* Checks whether a standby node could start an agent. Only a thorough check runs the agent: even
 * validate-all may change the node. */
#ifndef HOLDFAST_RESOURCES_OCF_STANDBY_H
#define HOLDFAST_RESOURCES_OCF_STANDBY_H

#include "resources/driver/driver.h"
#include "resources/types/ocf/actions.h"

/* Check that the agent and the files in its parameters exist. */
enum driver_outcome ocf_check_files(struct driver *d);
/* Return whether the agent's validation, which has just failed, may have failed only because a
 * dependency is offline. A floating IP counts only if the service or the agent's output names it.
 */
bool ocf_failure_may_need_dependency(struct driver *d);
/* Describe a known side effect of the agent's validate-all that is safe only before a start, to
 * follow the words "it could"; NULL if none is known. */
const char *ocf_validation_side_effect(const struct instance *in);
/* Call `check` in the environment of a start, but with Pacemaker's tools cut off from the cluster.
 * The agent's output goes to memory, in place of the resource's log. */
enum driver_outcome ocf_run_check_in_isolation(struct driver *d,
                                               enum driver_outcome (*check)(struct driver *d));

/* Like standby_test_configuration(), for the agent's service. */
const char *ocf_test_configuration(struct driver *d);

#endif
