/* The IP address in a node's configured address. networks.h has the other functions. */
#ifndef HOLDFAST_GROUPMGR_STATE_IP_ADDRESS_H
#define HOLDFAST_GROUPMGR_STATE_IP_ADDRESS_H

#include "groupmgr/state/nodes/networks.h"

/* Parse the HOST of "HOST:PORT" as an IP address; false if HOST is a name. */
bool ip_parse_host(const char *text, struct ip_address *ret);

#endif
