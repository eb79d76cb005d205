/* Chooses the networks for cluster traffic, the property ClusterNetworks. Functions that return an
 * int return CLI_DONE, or the exit status after reporting why. */
#ifndef HOLDFAST_CLIENTS_CLI_SETUP_NETWORKS_H
#define HOLDFAST_CLIENTS_CLI_SETUP_NETWORKS_H

#include "clients/cli/setup/join.h"

/* Get the subnet of a network or an interface, as the API shows them: "10.0.1.0/24". */
const char *format_subnet(struct arena *a, const struct value *object);
/* Begin the call that adds `subnet`, or removes it. The call fails if another client has changed
 * the cluster's settings meanwhile. `call` is to be released, also on failure. */
int networks_build_change_call(struct cli *cli, const char *subnet, bool adds, struct call *call);

/* Validate --networks of `cluster create` or `node join`, before anything is changed. */
int join_check_networks(struct join *j);
/* Add the subnets of --networks to ClusterNetworks, once the node is up. */
int join_add_networks(struct join *j);
/* Print which further networks the node uses for cluster traffic, and suggest adding the others. */
void join_show_networks(struct join *j);

#endif
