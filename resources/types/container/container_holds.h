/* The cleanup records ("holds", holds.h) by which a guardian kills a container without its engine.
 *
 * Invariant: once the guardian has released the holds, the container does not run and cannot begin
 * to, even if a stalled engine continues a start request much later.
 *
 * - The container mounts a file, its permit. The guardian removes the permit first. A start that
 *   has not made that mount yet fails; so does any later one, manual or by a restart policy.
 * - A start that has made the mount has a process already, which waits to run the command. Podman
 *   makes that process in a request of its own, so it is recorded before the start request is sent.
 *   Docker has one request for both. So the cgroups in which Docker puts such a process are
 *   recorded beforehand: their names follow from the container's id.
 * - HOLD_UNDO exists from the first such request until the process is recorded. If the driver dies
 *   meanwhile, the resource is offline only once the engine removed the container. This covers a
 *   Docker that is configured to use other cgroups, for as long as the cluster waits for this node.
 *
 * The exit of the first process of a PID namespace kills all others. A container that shares
 * another namespace is killed through its cgroup. */
#ifndef HOLDFAST_RESOURCES_TYPES_CONTAINER_CONTAINER_HOLDS_H
#define HOLDFAST_RESOURCES_TYPES_CONTAINER_CONTAINER_HOLDS_H

#include <jansson.h>

#include "resources/driver/driver.h"

/* What a driver needs to watch and stop the container while the engine hangs. Saved in the start
 * permit file, for later driver processes. Members are only added at the end. */
struct container_facts {
    char id[80];
    int32_t stop_signal;
    bool has_terminal; /* The output is one stream, without frames. */
};

/* Get the path of the start permit file; NULL with errno. Valid during the driver's call. */
const char *container_start_permit_path(struct driver *d);
/* Create the file without which the container cannot start, and record it for cleanup. */
enum driver_outcome container_create_start_permit(struct driver *d);

/* In the functions below, `container` is the JSON from the engine's inspect request. */

/* Write the cleanup records that must exist before the engine creates the container's process. */
enum driver_outcome container_record_before_start(struct driver *d, const json_t *container);
/* Record the container's process and cgroup for the guardian, save its container_facts, and drop
 * HOLD_UNDO. Sets *ret_gone instead if the process has exited already. */
enum driver_outcome container_record_process(struct driver *d, const json_t *container,
                                             bool *ret_gone);

/* Read the container_facts that container_record_process() has saved; false if it has not run. */
bool container_read_info(struct driver *d, struct container_facts *ret);
/* Drop the cleanup records of a removed container, except that of the start permit file. */
void container_drop_cleanup_records(struct driver *d);
/* Report whether the guardian process may freeze the container, which needs no engine. */
void container_report_suspendable(struct driver *d, pid_t pid);

#endif
