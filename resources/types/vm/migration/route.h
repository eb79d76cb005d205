/* How libvirt reaches the target of a live migration: through tunnels that the daemon opens
 * (node/calls/tunnel/calls.c), or at the URIs of the resource's properties. Main thread only. */
#ifndef HOLDFAST_RESOURCES_VM_MIGRATION_ROUTE_H
#define HOLDFAST_RESOURCES_VM_MIGRATION_ROUTE_H

#include "resources/types/vm/guest.h"
#include "resources/types/vm/transfer.h"

/* The texts live as long as the driver's call. */
struct route {
    const char *target; /* For route_connect_again() and for people: "node NAME", or a URI. */
    int entrances[2];   /* Private. */
};

/* Return whether the resource's current properties name a URI for migrations. */
bool route_is_explicit(struct driver *d);
/* Find or open the route to the node that the group moves to, and set the URIs of the migration
 * `t`. Heeds its `interruption`. Call route_close() afterwards, even if this returns false. */
bool route_open(struct guest *g, struct transfer *t, struct route *ret,
                char error[CONNECTION_ERROR_BYTES]);
/* Close the tunnels that libvirt has not used. The others last until libvirt closes them. */
void route_close(struct route *r);

/* Connect to the libvirtd of an earlier route's `target`. Returns as connection_open_remote(). */
virConnectPtr route_connect_again(struct driver *d, const char *target,
                                  char error[CONNECTION_ERROR_BYTES]);

#endif
