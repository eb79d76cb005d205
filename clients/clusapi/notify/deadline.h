/* Deadlines for the waits of pthreads. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_DEADLINE_H
#define HOLDFAST_CLIENTS_CLUSAPI_NOTIFY_DEADLINE_H

#include <stdint.h>
#include <time.h>

/* Get the time of CLOCK_MONOTONIC that is `ms` from now. */
static inline struct timespec deadline_in(uint32_t ms)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    uint64_t ns = (uint64_t)now.tv_nsec + (uint64_t)ms * 1000000;
    return (struct timespec){.tv_sec = now.tv_sec + (time_t)(ns / 1000000000),
                             .tv_nsec = (long)(ns % 1000000000)};
}

#endif
