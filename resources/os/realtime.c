#include "resources/os/realtime.h"

#include <errno.h>
#include <sched.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/log/log.h"
#include "resources/os/privileges.h"

/* The CPUs that the monitor had before it took its half. Forked guardians, and services, use this
 * copy. */
static cpu_set_t all_cpus;
static int all_cpus_count; /* 0: the CPUs are not divided. */

int realtime_lock_memory(int flags)
{
    struct rlimit limit;

    /* If the amount of locked memory is limited, do not lock memory at all. Every later allocation
     * beyond the limit would fail, and the process would fail with it. */
    if (!privileges_include(CAP_IPC_LOCK) &&
        (getrlimit(RLIMIT_MEMLOCK, &limit) != 0 || limit.rlim_cur != RLIM_INFINITY))
        return EPERM;
    return mlockall(flags) == 0 ? 0 : errno;
}

/* Give `pid` the lowest real-time priority: it must run before ordinary processes, not before other
 * real-time ones. Returns 0 or an errno.
 *
 * A kernel with real-time group scheduling refuses that in containers, even with CAP_SYS_NICE. The
 * highest ordinary priority still puts `pid` before the services of its container. */
static int give_priority(pid_t pid)
{
    const struct sched_param lowest = {.sched_priority = sched_get_priority_min(SCHED_RR)};
    const struct sched_param none = {0};
    int refusal;

    if (sched_setscheduler(pid, SCHED_RR | SCHED_RESET_ON_FORK, &lowest) == 0)
        return 0;
    refusal = errno;
    if (setpriority(PRIO_PROCESS, (id_t)pid, PRIO_MIN) == 0)
        sched_setscheduler(pid, SCHED_OTHER | SCHED_RESET_ON_FORK, &none);
    return refusal;
}

static bool has_highest_ordinary_priority(void)
{
    return getpriority(PRIO_PROCESS, 0) == PRIO_MIN;
}

/* Divide the CPUs if there are at least two. If there are more than a cpu_set_t holds, the call
 * fails, and they are not divided. */
static void divide_cpus(void)
{
    int count = sched_getaffinity(0, sizeof all_cpus, &all_cpus) == 0 ? CPU_COUNT(&all_cpus) : 0;

    all_cpus_count = count >= 2 ? count : 0;
}

static void take_half(bool upper)
{
    int seen = 0;
    cpu_set_t half;

    if (all_cpus_count == 0)
        return;
    CPU_ZERO(&half);
    for (size_t cpu = 0; cpu < CPU_SETSIZE; cpu++) {
        if (CPU_ISSET(cpu, &all_cpus) && (seen++ >= all_cpus_count / 2) == upper)
            CPU_SET(cpu, &half);
    }
    /* Fails if none of these CPUs exists any more: then any CPU will do. */
    sched_setaffinity(0, sizeof half, &half);
}

void realtime_follow(void)
{
    if (give_priority(0) == 0)
        take_half(true);
}

void realtime_leave(void)
{
    if (all_cpus_count != 0)
        sched_setaffinity(0, sizeof all_cpus, &all_cpus);
}

void realtime_end(void)
{
    const struct sched_param none = {0};

    sched_setscheduler(0, SCHED_OTHER, &none);
    if (has_highest_ordinary_priority())
        setpriority(PRIO_PROCESS, 0, 0);
}

void realtime_hasten(pid_t pid)
{
    give_priority(pid);
}

void realtime_enter(void)
{
    int memory = realtime_lock_memory(MCL_CURRENT | MCL_FUTURE);
    int priority = give_priority(0);

    if (priority == 0) {
        divide_cpus();
        take_half(false);
    }
    if (memory == 0 && priority == 0) {
        if (all_cpus_count != 0)
            log_info("monitor",
                     "the monitor runs with memory locked, real-time priority on %d of %d CPUs, "
                     "guardian processes on the other CPUs",
                     all_cpus_count / 2, all_cpus_count);
        else
            log_info("monitor", "the monitor runs with memory locked, real-time priority");
        return;
    }
    if (memory == 0 && has_highest_ordinary_priority()) {
        log_warn("monitor",
                 "memory locked, nice %d, but no real-time priority (%s): on a busy machine, the "
                 "monitor may stop services too late when the lease expires; give its cgroup "
                 "real-time runtime (docker --cpu-rt-runtime)",
                 PRIO_MIN, strerror(priority));
        return;
    }
    log_warn("monitor",
             "%s%s%s%s%s%s: on a busy machine, the monitor may stop services too late when the "
             "lease expires; grant %s%s%s",
             memory != 0 ? "memory is not locked (" : "", memory != 0 ? strerror(memory) : "",
             memory != 0 ? ")" : "",
             priority != 0 ? (memory != 0 ? ", no real-time priority (" : "no real-time priority (")
                           : "",
             priority != 0 ? strerror(priority) : "", priority != 0 ? ")" : "",
             memory != 0 ? "LimitMEMLOCK=infinity or CAP_IPC_LOCK" : "",
             memory != 0 && priority != 0 ? ", and " : "",
             priority != 0 ? "LimitRTPRIO=1 or CAP_SYS_NICE" : "");
}
