/* Records processes that have left a unit's cgroup (strays), so they are killed with the unit.
 *
 * The drop-in (gate.h) keeps su and its like from opening a session. That fails if the environment
 * was cleared or a setuid program ignores it, and comes too late for a unit that is taken over.
 * Programs such as `systemd-run --scope` and Podman ask for a scope themselves. */
#ifndef HOLDFAST_RESOURCES_SYSTEMD_STRAYS_H
#define HOLDFAST_RESOURCES_SYSTEMD_STRAYS_H

#include "resources/driver/driver.h"
#include "resources/types/systemd/service.h"

/* Record for cleanup the unit's descendants that left its cgroup. With `orphans`, also search all
 * sessions for the unit's INVOCATION_ID. Returns a process that could not be recorded, or 0. */
pid_t record_escaped_pids(struct driver *d, struct manager *m, const struct service *s,
                          bool orphans);

#endif
