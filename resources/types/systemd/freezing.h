/* Decides whether a unit may be suspended. The guardian freezes the unit's cgroup directly, so
 * systemd still regards the unit as running. systemd's own FreezeUnit needs a systemd that answers,
 * and can leave a unit that is killed while frozen unable to start. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_FREEZING_H
#define HOLDFAST_RESOURCES_SYSTEMD_FREEZING_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

void freezing_report_unit(struct driver *d, const struct service *s, bool has_unheld_process);
/* For a thorough could_start(): warn of a WatchdogSec that a longer SuspendTimeout outlasts. */
enum driver_outcome freezing_check_watchdog(const struct driver *d, const struct service *s);

#endif
