/* A marker file in a node's data directory that names PID 1 of the services' PID namespace
 * (resources/guardian/pid_namespace.h). When that process has exited, so have all services. A
 * daemon that finds its monitor dead learns from the marker whether the kernel still kills them.
 *
 * Invariant: if the monitor's lock is free and init_namespace_has_processes() is false, nothing
 * runs that was started in the namespace. The reason: the marker is set before anything is started
 * there, and PID 1 exists until all other processes are gone. A free lock alone is no proof, since
 * PID 1 releases the lock before the other processes are gone.
 *
 * The marker is a symbolic link. Its text names the boot, the process, and the start time of the
 * process, so that the marker is invalid once the process is gone. The text also names the
 * directory, so that the marker is invalid in a copy of the directory. Any thread. */
#ifndef HOLDFAST_BASE_OS_INIT_MARKER_H
#define HOLDFAST_BASE_OS_INIT_MARKER_H

#include <stdint.h>
#include <sys/types.h>

/* Record `init`, the live PID 1 of the services, in a marker file. Returns 0 or an error code. */
[[nodiscard]] uint32_t init_marker_record_pid(const char *dir, pid_t init);
void init_marker_clear(const char *dir);
/* Return whether the kernel may still be killing the services of a dead monitor process. Call this
 * only while no process holds the monitor's lock file. */
bool init_namespace_has_processes(const char *dir);

#endif
