/* Decides whether a process belongs to a resource of this node: it descends from the resource's
 * guardian process, which adopts all orphans, or is in a cgroup or process tree that the resource's
 * cleanup records name (resources/guardian/cleanup/holds.h), as for a systemd unit or a container.
 * A process can fake neither. Its environment is not read. */
#ifndef HOLDFAST_NODE_SERVICES_EXECUTOR_SERVICE_PROCESS_H
#define HOLDFAST_NODE_SERVICES_EXECUTOR_SERVICE_PROCESS_H

#include <stdint.h>
#include <sys/types.h>

struct executor;

struct service_question {
    pid_t pid; /* In this process's PID namespace. */
    /* When the caller connected, by clock_slewed_ms(); detects a later reuse of its pid. */
    uint64_t connected_ms;
    const char *dir; /* Directory of the monitor process. */
    uint64_t resource;
    pid_t ancestor; /* The process from which the resource's processes descend; 0: none. */
};

/* Get the process from which the processes of `resource` descend; 0: none. Loop thread. */
pid_t executor_get_service_root_pid(const struct executor *x, uint64_t resource);
/* Return whether `q->pid` belongs to the resource; false if in doubt. May block. Any thread. */
bool service_has_process(const struct service_question *q);

#endif
