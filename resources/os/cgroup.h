/* A cgroup (version 2) for each resource, with which the kernel finds everything that a resource
 * started. This is an additional safety: all processes are found without it, too (tree.h). Where no
 * cgroup can be made, these functions do nothing. Any thread. */
#ifndef HOLDFAST_RESOURCES_CGROUP_H
#define HOLDFAST_RESOURCES_CGROUP_H

#include <sys/types.h>

/* Get the directory where version 2 is mounted; NULL if it is not. The caller frees it. */
char *cgroup_mount_point(void);
/* Get the cgroup of process `pid` (0: this one), as a path below that directory, with "/" first.
 * NULL if the process is gone or has none. The caller frees it. */
char *cgroup_path_of(pid_t pid);

/* Get the directory of this process's own cgroup, if cgroups can be made in it and ended with
 * cgroup.kill (Linux 5.14); else NULL. The caller frees it. */
char *cgroup_own(void);

bool cgroup_make(const char *path);
/* Read the beginning of the file `name` in `dir`, or write to it. False with errno. */
bool cgroup_read(const char *dir, const char *name, char *text, size_t size);
bool cgroup_write(const char *dir, const char *name, const char *text);
/* Count the processes and threads in the cgroup itself; 0 if that cannot be read. */
size_t cgroup_count_tasks(const char *path);
/* Move the calling process into the cgroup. */
bool cgroup_enter(const char *path);
/* Send SIGKILL to all processes in the cgroup and below it. Then thaw it, for later processes. */
void cgroup_kill(const char *path);

/* FREEZE_PENDING: no process runs code of its own any more, but some are still in a system call. */
enum freeze_result { FREEZE_DONE, FREEZE_PENDING, FREEZE_FAILED };
static inline enum freeze_result freeze_worse(enum freeze_result a, enum freeze_result b)
{
    return a > b ? a : b;
}
/* Freeze the cgroup and all below it, without waiting. No signal thaws it, and SIGKILL still works.
 * For a missing cgroup, this and cgroup_thaw() succeed. */
enum freeze_result cgroup_freeze(const char *path);
/* Return whether each thread in the cgroup and below it is frozen, or is a kernel thread. False if
 * that cannot be read. Call it only after the freeze was requested. Older kernels put threads of
 * their own into the cgroup of a KVM guest. The freezer counts them but never freezes them, so
 * cgroup.events stays at "frozen 0". */
bool cgroup_threads_are_frozen(const char *path);
bool cgroup_thaw(const char *path);
/* systemd thaws a service's cgroup before it stops or reloads the unit, but writes to no cgroup
 * below it. So the seal moves the frozen processes into a child that is frozen itself: they cannot
 * run until cgroup_unseal(), but can be killed. Both succeed for any other or a missing cgroup. */
bool cgroup_seal(const char *path);
bool cgroup_unseal(const char *path);
/* Return whether process `pid` exists, and is neither in the cgroup nor below it. */
bool cgroup_lacks(const char *path, pid_t pid);

/* Remove the cgroup. Fails while something runs in it. A missing one counts as removed. */
bool cgroup_remove(const char *path);
/* Move the processes of the cgroup into that of the caller, and remove it. */
void cgroup_dissolve(const char *path);
/* Kill and remove all cgroups in directory `own` whose names begin with `prefix`: earlier monitors
 * have left them behind. Returns how many there were. Does the same where the cgroups of
 * limits are (cgroup_limits.h). */
unsigned cgroup_sweep(const char *own, const char *prefix);

#endif
