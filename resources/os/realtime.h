/* Keeps the monitor and its guardians able to act in time when the lease expires: the monitor's
 * memory is locked, so that none of it has to be read back from a disk that hangs, and real-time
 * priority lets it run before others on a busy machine. Where only that priority is refused, the
 * highest ordinary one takes its place.
 *
 * Priority does not help a process on a CPU that a hypervisor has taken away for a moment: the
 * kernel does not notice this, and the service may keep running on another CPU. Therefore, with
 * real-time priority, the monitor keeps to the lower half of its CPUs and guardians to the upper
 * half. Invariant: the two processes that can kill a service never wait for the same CPU. With two
 * CPUs, one of these processes uses the same CPU as the service: if both CPUs stand still, so does
 * the service. With more CPUs, a service can outlive the lease only if two CPUs stand still at
 * once. (Without the priority, it is better that both processes use whichever CPU is idle.)
 *
 * Services inherit none of it: fork() drops memory locks, SCHED_RESET_ON_FORK drops the priority,
 * and realtime_leave() gives them all CPUs. Guardians take the priority for themselves. One thread
 * per process. */
#ifndef HOLDFAST_RESOURCES_REALTIME_H
#define HOLDFAST_RESOURCES_REALTIME_H

#include <sys/types.h>

/* Lock memory and take real-time priority as far as permitted; log in one line what is not
 * permitted and the remedy. Call it once, after the last fork() of the process itself. */
void realtime_enter(void);
/* Call mlockall(), unless the amount of locked memory is limited. Returns 0 or an errno. */
int realtime_lock_memory(int flags);
/* Give up real-time priority: no service is left whose stop could be late. */
void realtime_end(void);
/* For a guardian: take the monitor's priority if permitted, and the other half of the CPUs. When a
 * lease expires with hundreds of services, hundreds of guardians have to run in time, before the
 * processes that keep the machine busy. Logs nothing if the priority is not permitted: the monitor
 * has already logged that. */
void realtime_follow(void);
/* Allow this process all CPUs that the monitor had; its priority stays. Before exec() or exit. */
void realtime_leave(void);
/* Give real-time priority to `pid`, which has been killed. It may first have to finish a system
 * call, and on a busy machine it would wait long for the CPU. */
void realtime_hasten(pid_t pid);

#endif
