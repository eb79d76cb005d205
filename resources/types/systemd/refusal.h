/* Refuses units that Holdfast could not confine to one node, and says why. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_REFUSAL_H
#define HOLDFAST_RESOURCES_SYSTEMD_REFUSAL_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* Check that the unit may be started or taken over, or fail with the reason. Changes nothing. */
enum driver_outcome check_unit_is_manageable(struct driver *d, struct manager *m,
                                             const struct service *s);
/* Like check_unit_is_manageable(), for a timer and the service `s` that it triggers. */
enum driver_outcome check_timer_is_manageable(struct driver *d, struct manager *m,
                                              const struct service *timer, const struct service *s);
/* Return whether the resource is a copy whose unit may be enabled, and is adopted after a boot. */
bool unit_may_start_at_boot(const struct driver *d);
/* Return DRIVER_DONE if this machine can run units at all; otherwise say why not. */
enum driver_outcome check_systemd_is_usable(void);
/* On a standby node, report why the unit would be refused if it had to start here. */
enum driver_outcome check_unit_manageable_on_standby(struct driver *d, struct manager *m,
                                                     const struct service *s);

#endif
