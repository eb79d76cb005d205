/* Keeps the cluster's units running at a shutdown until Holdfast has moved their groups.
 *
 * Ordering them Before=holdfastd.service would close a cycle with each unit that is ordered after
 * Holdfast, and systemd breaks a cycle by dropping stop jobs. So they are ordered before a unit of
 * its own, handover-holdfastd.service. No unit is ordered after that one, so it is part of no
 * cycle, whatever is edited later. Its ExecStop waits until Holdfast has stopped. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_HANDOVER_H
#define HOLDFAST_RESOURCES_SYSTEMD_HANDOVER_H

#include "resources/types/systemd/service.h"

/* Get the service that Holdfast itself runs in; "" if it runs in none. */
const char *get_holdfast_service_name(struct arena *a);
/* Get the name of the helper unit that delays the system shutdown; "" outside a service. */
const char *handover_helper_unit_name(struct arena *a);
/* Write and start the helper unit that delays the system shutdown. Returns 0 or -errno. */
int handover_start_helper_unit(struct manager *m, struct arena *a);
/* Return whether `s` is ordered before Holdfast's shutdown helper unit, or there is none. */
bool unit_has_shutdown_ordering(const struct service *s, struct arena *a);
bool holdfast_is_stopping(struct manager *m, struct arena *a);

#endif
