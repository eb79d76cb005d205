/* Decides how long a job of systemd may take, and distinguishes a restart from a crash. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_JOBS_H
#define HOLDFAST_RESOURCES_SYSTEMD_JOBS_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* In online(): note that the start still waits for a job of `unit`. This counts as progress for
 * PendingTimeout. Unless StartTimeout is set, it also moves the manager's deadline: systemd limits
 * the job by TimeoutStartSec= and EXTEND_TIMEOUT_USEC. */
void jobs_extend_start(struct driver *d, struct manager *m, const char *unit);

/* For `on_change` of the manager. A unit that is restarted has a job before it leaves the active
 * state, and a unit that crashes has none. A poll misses that, since a socket or Upholds= may start
 * the unit again at once. But systemd signals each state before it enters the next one. */
void jobs_on_change(struct manager *m, sd_bus_message *signal);
/* Note whether an Online resource waits for a job that restarts or stops its unit. Fails if the job
 * exceeds a StopTimeout or StartTimeout that is set. */
enum driver_outcome jobs_follow_restart(struct driver *d, const struct service *s, bool restarts);

#endif
