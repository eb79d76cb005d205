#include "node/host/loop_priority.h"

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

enum { HIGHEST = -20, YIELD_NS = 100000 };

#define UV_WITHOUT_SPIN 0x012d00 /* Version 1.45.0. */

#if UV_VERSION_HEX < UV_WITHOUT_SPIN
/* Replaces sched_yield() of the C library with a short sleep.
 *
 * In libuv 1.44, a loop that a worker thread has woken spins until that thread has left
 * uv_async_send(), and yields in between (async.c, uv__async_spin). A loop with a higher priority
 * preempts the worker just there. A yield would give the CPU back to the loop, again and again. */
__attribute__((visibility("default"))) int sched_yield(void)
{
    if (uv_version() >= UV_WITHOUT_SPIN) /* Debian 12's packages also run on Debian 13. */
        return (int)syscall(SYS_sched_yield);
    nanosleep(&(struct timespec){.tv_nsec = YIELD_NS}, NULL);
    return 0;
}
#endif

void loop_priority_raise(void)
{
    const struct sched_param none = {0};

    /* Keep a scheduling policy that an administrator has set. Set SCHED_RESET_ON_FORK first:
     * otherwise the services would inherit the raised priority. */
    if (sched_getscheduler(0) == SCHED_OTHER &&
        sched_setscheduler(0, SCHED_OTHER | SCHED_RESET_ON_FORK, &none) == 0)
        setpriority(PRIO_PROCESS, 0, HIGHEST);
}
