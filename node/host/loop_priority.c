#include "node/host/loop_priority.h"

#include <sched.h>
#include <sys/resource.h>

enum { HIGHEST = -20 };

void loop_priority_take(void)
{
    const struct sched_param none = {0};

    /* An administrator may have given the daemon another policy: leave that as it is. Set the flag
     * first: without it, services would inherit the priority. */
    if (sched_getscheduler(0) == SCHED_OTHER &&
        sched_setscheduler(0, SCHED_OTHER | SCHED_RESET_ON_FORK, &none) == 0)
        setpriority(PRIO_PROCESS, 0, HIGHEST);
}
