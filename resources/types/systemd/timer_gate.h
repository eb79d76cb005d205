/* Makes each start of a timer's service wait in systemd's queue until the driver admits it.
 *
 * A second drop-in beside that of gate.h orders the service after holdfast-admit@SERVICE. That unit
 * waits until SERVICE.start exists, or no driver has SERVICE.fifo open. The service then meets the
 * gate's assertion, and removes SERVICE.start before its own work. So an admission serves one
 * start, even if the driver stalls. The timer itself starts only while SERVICE.fifo exists.
 *
 * Functions that return bool set errno. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_TIMER_GATE_H
#define HOLDFAST_RESOURCES_SYSTEMD_TIMER_GATE_H

#include "resources/types/systemd/gate.h"

/* Write and load all drop-ins, and read `service` again. Returns 0 or -errno. */
int timer_load_drop_ins(struct driver *d, struct manager *m, const char *timer,
                        struct service *service);
/* From now on, make each start of the service wait until this process allows it. */
bool timer_intercept_starts(struct driver *d, const char *service);
bool timer_is_managed(struct driver *d, const char *service);
void timer_stop_intercepting(struct driver *d, const char *service);
const char *timer_helper_unit_name(struct driver *d, const char *service);

/* Allow one start of the service, and its commands. The cleanup records forbid a suspension. */
bool timer_allow_one_start(struct driver *d, const char *service);
bool timer_start_is_allowed(struct driver *d, const char *service);
/* Remove the service's start permit files. Their cleanup records stay. */
void timer_block_starts(struct driver *d);

#endif
