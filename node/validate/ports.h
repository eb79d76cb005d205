/* Finds ports that a resource's definition names, and that something else uses on this node. Only
 * binds sockets to numeric addresses, so it does not block. Loop thread. */
#ifndef HOLDFAST_NODE_VALIDATE_PORTS_H
#define HOLDFAST_NODE_VALIDATE_PORTS_H

#include "node/validate/inspection.h"

/* Add a finding for the first port of the resource `r` (type `t`) that is already in use here. */
void check_resource_ports_are_free(struct inspection *in, const struct resource *r,
                                   const struct type *t);

#endif
