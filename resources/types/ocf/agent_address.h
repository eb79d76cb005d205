/* Finds the address and the network interface that an agent such as IPaddr2 uses. */
#ifndef HOLDFAST_RESOURCES_OCF_AGENT_ADDRESS_H
#define HOLDFAST_RESOURCES_OCF_AGENT_ADDRESS_H

#include "resources/guardian/cleanup/holds.h"
#include "resources/types/ocf/actions.h"

/* Find the address of an IPaddr2 on its `nic`. Without a `nic`, skip the loopback interface: with
 * lvs_support the agent's stop leaves the address there on purpose. */
bool agent_address_find(const struct instance *in, struct hold *ret);

/* Get the name of the interface that would get `ip`, if it is up but has no carrier; else NULL.
 * That is `nic`, or for "" one in the subnet of `ip`, unless another one there has a carrier. */
const char *agent_address_find_dead_link(const char *ip, const char *nic, struct arena *a);

#endif
