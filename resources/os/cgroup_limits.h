/* Limits a service's memory, tasks and CPU time with the kernel's controllers.
 *
 * A controller of version 1 has a hierarchy of its own, in which the service gets a cgroup below
 * the monitor's. With version 2 the service's cgroup must be in one that enables the controller for
 * its children. A cgroup that holds processes cannot, so under systemd the monitor's does not.
 * Moving daemon and monitor into a leaf would be no remedy: systemd could then not start the daemon
 * again beside a monitor that keeps running. So the service's cgroup is made beside the monitor's
 * instead.
 *
 * All cgroups of a service have the same name. Waits for no disk. Any process. */
#ifndef HOLDFAST_RESOURCES_CGROUP_LIMITS_H
#define HOLDFAST_RESOURCES_CGROUP_LIMITS_H

#include <stdint.h>

enum cgroup_limit {
    LIMIT_MEMORY, /* MiB. */
    LIMIT_TASKS,  /* Processes and threads. */
    LIMIT_CPU,    /* Percent of one CPU. */
    LIMIT_COUNT
};

/* A zeroed struct limits nothing. */
struct cgroup_limits {
    char *dirs[LIMIT_COUNT]; /* The cgroup directory of each limit (owned); NULL: not set. */
    const char *unified;     /* The entry of `dirs` that is cgroup v2; NULL: none. */
};

const char *cgroup_limit_controller(enum cgroup_limit limit); /* "memory", "pids", "cpu" */

/* Add a limit for the service whose cgroup v2 path is, or would be, `cgroup`. Returns false with
 * errno; ENOTSUP if the controller is not available. */
bool cgroup_limits_add(struct cgroup_limits *l, const char *cgroup, enum cgroup_limit limit,
                       uint32_t value);
/* Move the calling process into the cgroup of a limit, if there is such a limit. False with
 * errno. */
bool cgroup_limits_enter(const struct cgroup_limits *l, enum cgroup_limit limit);
/* Return whether the kernel has OOM-killed a process of the service, or refused it a task. */
bool cgroup_limits_were_hit(const struct cgroup_limits *l, enum cgroup_limit limit);
/* Take the limit off the CPU time: killed processes need that time to exit. */
void cgroup_limits_lift_cpu(const struct cgroup_limits *l);
/* Remove and free the cgroups in `l`. Returns false, and frees nothing, while one is in use. */
bool cgroup_limits_remove(struct cgroup_limits *l);

/* Get the directory in which cgroups with `limit` are made, for a monitor process in the cgroup v2
 * `own`; NULL if there is none. The caller frees it. */
char *cgroup_limits_parent_dir(const char *own, enum cgroup_limit limit);
/* Remove what cgroup_limits_add() has made for `cgroup`, after its guardian was killed. */
void cgroup_limits_remove_orphaned(const char *cgroup);

#endif
