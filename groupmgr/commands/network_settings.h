/* Checks the choice of the networks that carry the cluster. */
#ifndef HOLDFAST_GROUPMGR_COMMANDS_NETWORK_SETTINGS_H
#define HOLDFAST_GROUPMGR_COMMANDS_NETWORK_SETTINGS_H

#include "groupmgr/groupmgr.h"

/* Refuse ClusterNetworks among the checked cluster properties `list` if it names a network whose
 * Role is none, or takes the last working network from a node. */
uint32_t cluster_networks_check(const struct cluster *c, const struct property_list *list,
                                struct reply *reply);

#endif
