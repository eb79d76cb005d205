/* Parts: the units that systemd stops along with the driver's unit, such as those with PartOf=.
 *
 * systemd passes on only a stop job, not a kill or a crash. So a unit with parts has a HOLD_UNDO.
 * That keeps it from being suspended, and has the guardian run clean_up() however the run stops.
 * systemd stops units with BindsTo= after a kill, too. They only have to be awaited, so they count
 * for the hold once the unit is no longer up. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_PARTS_H
#define HOLDFAST_RESOURCES_SYSTEMD_PARTS_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* For `is_job_relevant` of the manager: a new part changes no property that systemd signals. */
bool parts_may_include(const char *unit);
/* Take the hold if `s` has parts, and drop it if not. systemd lists a part only once it has loaded
 * that unit, so repeat this. */
void parts_update_hold(struct driver *d, const struct service *s);
bool parts_are_held(const struct driver *d);
/* Stop the parts of `s` by the manager's deadline, and drop the hold if they have stopped. Does
 * nothing without the hold: the parts of a unit that was refused are not the cluster's. */
void parts_stop(struct driver *d, struct manager *m, const struct service *s);

#endif
