/* Checks whether a standby node has what a systemd unit needs in order to start. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_STANDBY_H
#define HOLDFAST_RESOURCES_SYSTEMD_STANDBY_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* Check the conditions of `s`, and the accounts, files and first programs of `s` and of the units
 * that it requires. A thorough check also tests the configuration of some servers, and says what
 * only a start can show. */
enum driver_outcome check_unit_prereqs(struct driver *d, struct manager *m,
                                       const struct service *s);

#endif
