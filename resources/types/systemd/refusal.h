/* Refuses units that Holdfast could not confine to one node, and says why. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_REFUSAL_H
#define HOLDFAST_RESOURCES_SYSTEMD_REFUSAL_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* Return DRIVER_DONE if the unit may be started or taken over; otherwise say why not. Changes
 * nothing. */
enum driver_outcome refusal_check(struct driver *d, struct manager *m, const struct service *s);
/* Do as refusal_check() for a timer, and the service `s` that it triggers. */
enum driver_outcome refusal_check_timer(struct driver *d, struct manager *m,
                                        const struct service *timer, const struct service *s);
/* Return DRIVER_DONE if this machine can run units at all; otherwise say why not. */
enum driver_outcome refusal_check_machine(void);
/* For could_start(): say why refusal_check() would refuse the unit on this node. */
enum driver_outcome refusal_predict(struct driver *d, struct manager *m, const struct service *s);

#endif
