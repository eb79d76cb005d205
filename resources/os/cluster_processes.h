/* Recognizes the processes of this node's resources: those below the monitor process,
 * and those of a unit that the cluster runs. Any thread. */
#ifndef HOLDFAST_RESOURCES_OS_CLUSTER_PROCESSES_H
#define HOLDFAST_RESOURCES_OS_CLUSTER_PROCESSES_H

#include <sys/types.h>

/* Get the monitor process of the node whose data directory is `dir`; 0: there is none. */
pid_t cluster_monitor_pid(const char *dir);
bool cluster_runs_process(pid_t monitor, pid_t pid);

#endif
