/* resources/: starts, stops and watches the resources of this machine.
 *
 * The code runs in two processes. The daemon has a link (monitor.h) to the monitor,
 * `holdfast-monitor`. The monitor runs the handlers of the resource types and outlives the daemon.
 * It also enforces the node's lease: when the lease is over, the monitor ends all resources,
 * whatever the daemon does. Nothing here knows of Raft, or of why a resource is to be online.
 *
 * The code promises:
 *
 * - A resource is reported offline or failed only when none of its processes runs.
 * - All processes of a resource end when the resource is terminated, the monitor ends, or the lease
 *   ends. This holds however they were forked, and even if a guardian is killed.
 * - An order names the wanted state, not a change: a repeated or outdated order has no effect.
 *   After each new connection, the monitor reports the state of all resources.
 * - The lock of the monitor's folder is free only when the monitor and all that it ran are gone, or
 *   the kernel is ending them (base/os/init_marker.h).
 * - No call of monitor.h blocks. A running resource costs no work between its checks.
 *
 * What a driver holds (a guest, a unit, an address, a mount) counts as one of these processes. If a
 * `process` hands a task to another service of the machine, such as cron, the code does not promise
 * that the task ends. And if the monitor and its guardians are all killed by
 * SIGKILL at once on a machine that allows no PID namespace, only the main processes are sure to
 * end (the node warns of this).
 *
 * In reading order:
 *
 *   monitor.h            the daemon's link: orders out, reports in
 *   types.h              the resource types and their properties, as data
 *   control.h            requests of programs to a handler, and what they never disturb
 *   monitor_protocol.h   what goes over the socket
 *   fence_agent.h        one call of a fence agent, by the daemon itself
 *
 * and in the monitor's process, from the top down:
 *
 *   main.c               arguments, lock, background
 *   host.h               table of resources, orders, reports, the loop
 *   lease.h              the right to run anything
 *   self_fencing.h, watchdog.h  resetting the node if something outlives the lease
 *   unit.h, life.h       one resource: its states, and the order that it runs by
 *   handler.h            what a type does: dummy/, process/, and driven.h for all others
 *   driver.h             the process that looks after one resource of such a type
 *   guardian.h           the process above each process resource, and above each driver
 *   holds.h              what a guardian ends besides its own descendants
 *   pid_namespace.h      lets the kernel end the services if all guardians are killed
 *   orphans.h           ending what an earlier monitor left running
 *   process_setup.h               names, descriptors, the out-of-memory killer
 *   tree.h, cgroup.h     finding and ending all processes of a service
 *
 * Include the header that you use; this one is only for reading. */
#ifndef HOLDFAST_RESOURCES_RESOURCES_H
#define HOLDFAST_RESOURCES_RESOURCES_H

#include "resources/monitor/link/monitor.h"
#include "resources/schema/types.h"

#endif
