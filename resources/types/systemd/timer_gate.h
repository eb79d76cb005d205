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

/* Write and load all drop-ins, and read `service` again. Returns as manager_call(). */
int timer_gate_load(struct driver *d, struct manager *m, const char *timer,
                    struct service *service);
/* Make starts wait for this process from now on. */
bool timer_gate_serve(struct driver *d, const char *service);
/* Return whether a resource has the service on this node. */
bool timer_gate_is_served(struct driver *d, const char *service);
void timer_gate_stop_serving(struct driver *d, const char *service);
/* Get the name of the unit that a start waits for. */
const char *timer_gate_unit(struct driver *d, const char *service);

/* Admit one start, and let it run commands. The HOLD_PERMITs forbid a suspension. */
bool timer_gate_admit(struct driver *d, const char *service);
/* Return whether the admitted start has not begun yet. */
bool timer_gate_is_open(struct driver *d, const char *service);
/* Remove the permits. Their holds stay. */
void timer_gate_remove_permits(struct driver *d);

#endif
