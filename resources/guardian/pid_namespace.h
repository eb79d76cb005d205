/* The PID namespace that the services of a monitor run in, so that none outlives Holdfast.
 *
 * Invariant: when PID 1 of the namespace is gone, so are all its processes, whatever else was
 * killed at the same moment. The kernel ensures this: when PID 1 exits, the kernel kills all
 * others, and PID 1 is gone only after them. So if every process of Holdfast, PID 1 included, gets
 * SIGKILL at once, all services die, however they forked. While the kernel is killing them, the
 * monitor's lock may be free already: base/os/init_marker.h detects that case.
 *
 * All services of a monitor share one namespace: they see each other's processes and mounts as they
 * would without a namespace, and starting or stopping a service has no extra cost. Guardians run in
 * the namespace, the monitor does not. PID 1 ("hf-init") only reaps, and kills all when the monitor
 * dies.
 *
 * Services should notice little of the namespace:
 *
 * - The main process of a service has the same process id inside and outside, so that its pid file
 *   is right for both. Its other processes have one id inside and another outside. The ids inside
 *   are far from those that the machine currently uses: they begin half the range of ids away. So
 *   if a process outside signals such an id, it does not hit a wrong process.
 * - Services see the /proc of the namespace. This needs a mount namespace, in which all other
 *   mounts are shared with the machine in both directions. Where the machine's own mounts are
 *   private, this is impossible, and no namespace is made.
 *
 * User namespaces are not used: files of other users would seem to have no owner, and sudo would
 * not work. The process that opens the namespace must have one thread. */
#ifndef HOLDFAST_RESOURCES_PID_NAMESPACE_H
#define HOLDFAST_RESOURCES_PID_NAMESPACE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct pid_namespace;

/* Make the namespace. Returns 0, or an error code with cause and remedy in `why`. PID 1 becomes a
 * child of the caller and holds `lock_fd` (-1: none) open. `dir` is borrowed: the marker file of
 * base/os/init_marker.h goes there. */
[[nodiscard]] uint32_t pid_namespace_open(const char *dir, int lock_fd, struct pid_namespace **ret,
                                          char *why, size_t size);
/* Kill all processes left in the namespace, and free `ns`. NULL is fine. */
void pid_namespace_close(struct pid_namespace *ns);

/* PID 1 of the namespace, which inherits services whose guardian was killed; 0 once reaped. */
pid_t pid_namespace_init_pid(const struct pid_namespace *ns);
/* Return whether PID 1 was killed: then nothing can be started in the namespace, and the kernel is
 * killing all that runs there. */
bool pid_namespace_is_dying(const struct pid_namespace *ns);
/* Note that the caller's waitpid() returned PID 1: all processes are gone, and the namespace may
 * only be closed now. */
void pid_namespace_mark_init_reaped(struct pid_namespace *ns);

/* Put the next forks of this process into the namespace (`inside`), or where the process itself is.
 * Returns 0 or an errno. After an error, do not fork.
 *
 * Switch back to outside before the loop goes on. A process whose forks go inside cannot get a
 * thread, not even one of the kernel's own for io_uring. libuv 1.45 and later change their epoll
 * set through io_uring, which needs such a thread when the set is locked, as while lsof reads it.
 * libuv aborts if that fails. */
int pid_namespace_set_for_forks(struct pid_namespace *ns, bool inside);

/* Enter the mount namespace, to see the mounts and /proc of the services. A guardian that was
 * forked inside calls this once. Afterwards the working directory is /. On failure, returns -1 with
 * errno. */
int pid_namespace_enter(const struct pid_namespace *ns);
/* Like _Fork(), for guardians; the child has the same process id inside and outside. */
pid_t pid_namespace_fork(const struct pid_namespace *ns);
/* The descriptors that pid_namespace_enter() and pid_namespace_fork() need a guardian to keep. */
enum { PID_NAMESPACE_FDS = 2 };
void pid_namespace_fds(const struct pid_namespace *ns, int ret[PID_NAMESPACE_FDS]);

#endif
