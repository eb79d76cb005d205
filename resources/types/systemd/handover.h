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
const char *handover_node_unit(struct arena *a);
/* Get the name of the handover unit; "" if Holdfast runs in no service. */
const char *handover_unit(struct arena *a);
/* Write and start the handover unit. Returns as manager_call(). */
int handover_start_unit(struct manager *m, struct arena *a);
/* Return whether `s` is ordered before the handover unit, or there is no such unit. */
bool handover_is_ordered_after(const struct service *s, struct arena *a);
/* Return whether systemd is stopping Holdfast, or is about to. */
bool handover_has_begun(struct manager *m, struct arena *a);

#endif
