/* The probe() and release() of services and timers (resources/driver/driver.h). */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_ADOPTION_H
#define HOLDFAST_RESOURCES_SYSTEMD_ADOPTION_H

#include "resources/driver/driver.h"

/* While the services are released, this also removes the node's drop-ins. */
enum driver_outcome unit_probe(struct driver *d, enum presence *ret);
enum driver_outcome unit_release(struct driver *d);

#endif
