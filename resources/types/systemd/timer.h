/* The driver of a timer and of the service that it triggers. Online means that the timer is armed.
 *
 * Invariant: a run begins only after the cluster has stored that it begins. Each start is blocked
 * (timer_gate.h) until its own run record is committed (timer_record.h). So the next owner knows of
 * every run, and does not run the same calendar slot again (timer_rules.h). A node that is lost
 * between the two steps has a run on record that never began; it is reported as interrupted.
 *
 * Invariant: two runs never overlap. On one node, systemd runs a service once at a time. Across
 * nodes, the guardian blocks new starts and kills the service's cgroup at lease expiry (gate.h).
 *
 * A run includes its steps (steps.h), and lasts until the last of them is over.
 *
 * Cleanup records (HOLD_PERMIT) exist from when a run is allowed until its result is stored. If the
 * cluster shows this driver's run as unfinished, but there is no such record, the run never began.
 */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_TIMER_H
#define HOLDFAST_RESOURCES_SYSTEMD_TIMER_H

#include "resources/driver/driver.h"

/* Get the timer driver's operations if ServiceName is a timer; else NULL. */
const struct driver_ops *timer_select_driver_ops(struct driver *d);

#endif
