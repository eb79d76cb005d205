/* Decides how long a job of systemd may take, and distinguishes a restart from a crash. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_JOBS_H
#define HOLDFAST_RESOURCES_SYSTEMD_JOBS_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* Report that a start still waits for a systemd job of `unit`, which counts as progress for
 * PendingTimeout. Unless StartTimeout is set, also extend the deadline of `m`: systemd limits the
 * job by TimeoutStartSec= and EXTEND_TIMEOUT_USEC. */
void jobs_extend_start_deadline(struct driver *d, struct manager *m, const char *unit);

/* Tell a restart from a crash by the unit's PropertiesChanged signals: only a restarted unit has a
 * systemd job before it leaves the active state. Polling could miss a crash, since a socket or
 * Upholds= may start the unit again at once, but systemd signals every state. */
void on_unit_changed(struct manager *m, sd_bus_message *signal);
/* Warn if an Online resource's unit is slow in an outside restart or stop. Fails if the systemd job
 * exceeds an explicitly set StopTimeout or StartTimeout. */
enum driver_outcome check_unit_restart(struct driver *d, const struct service *s, bool restarts);

#endif
