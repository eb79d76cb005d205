/* Finds the systemd units that belong to a service, their processes and their files. */
#ifndef HOLDFAST_RESOURCES_INSPECT_RECORDER_UNITS_H
#define HOLDFAST_RESOURCES_INSPECT_RECORDER_UNITS_H

#include <sys/types.h>
#include <uv.h>

#include "base/bytes.h"

enum { UNITS_MAX = 8 };

/* A zeroed struct is valid. */
struct units {
    char *cgroups[UNITS_MAX]; /* Paths as in /proc/PID/cgroup. */
    unsigned count;
};

void units_add_cgroup(struct units *u, const char *path);
/* Return whether `cgroup`, which may be NULL, is one of the cgroups or lies below one. */
bool units_contain(const struct units *u, const char *cgroup);
/* Append the processes that the driver of resource `id` has recorded for cleanup, such as QEMU. */
void units_list_held_processes(const char *dir, uint64_t id, struct bytes *pids);
/* Add the cgroups that the driver of resource `id` has recorded for cleanup. It records them before
 * it starts a unit. `top` is the mount point of cgroups, and `dir` the monitor's directory. */
void units_add_from_driver(struct units *u, const char *top, const char *dir, uint64_t id);
/* Add the units that process `pid`, which runs systemctl, is starting. Returns false if the process
 * is gone. */
bool units_add_from_systemctl(struct units *u, pid_t pid);
/* Append the ids of the units' processes to `pids`, as pid_t. */
void units_list_processes(const struct units *u, const char *top, struct bytes *pids);
void units_release(struct units *u);

/* Ask systemd for the unit files, drop-ins and environment files. `on_path` is called for each of
 * them, and then `done` once. Holdfast's own drop-ins are left out. */
struct unit_files_query {
    void (*on_path)(const char *path, void *data);
    void (*done)(bool has_answered, void *data);
    void *data;
    struct subprocess *process; /* NULL unless the query runs. */
    struct bytes output;
};
void units_query_files(const struct units *u, uv_loop_t *loop, struct unit_files_query *q);

#endif
