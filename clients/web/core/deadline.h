/* Time-outs for the waits of pthreads. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_CORE_DEADLINE_H
#define HOLDFAST_CLIENTS_WEB_CORE_DEADLINE_H

#include <time.h>

/* Get the time on CLOCK_MONOTONIC that is `ms` from now. */
static inline struct timespec deadline_in(unsigned ms)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    long ns = t.tv_nsec + (long)(ms % 1000) * 1000000;
    return (struct timespec){t.tv_sec + ms / 1000 + ns / 1000000000, ns % 1000000000};
}

#endif
