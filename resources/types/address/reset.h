/* Resets the TCP connections of an address that is about to be removed: afterwards no packet could
 * be sent from it. Whatever this misses is left to the next owner
 * (node/services/resets/resets.h). */
#ifndef HOLDFAST_RESOURCES_ADDRESS_RESET_H
#define HOLDFAST_RESOURCES_ADDRESS_RESET_H

#include "resources/driver/driver.h"

/* Reset the address's TCP connections. Takes up to 1.2 s, during which the address cannot expire,
 * whatever its Lifetime. Does nothing after lease expiry, or if ResetConnections is off. */
void reset_connections(const struct driver *d, const struct hold *hold);

#endif
