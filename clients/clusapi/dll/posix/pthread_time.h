/* The clock and the sleep of POSIX; mingw-w64's <time.h> includes this. There is only one clock. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_DLL_POSIX_PTHREAD_TIME_H
#define HOLDFAST_CLIENTS_CLUSAPI_DLL_POSIX_PTHREAD_TIME_H

#include <time.h>

enum { CLOCK_MONOTONIC };

int clock_gettime(int clock, struct timespec *ret);
int nanosleep(const struct timespec *duration, struct timespec *ret_left);

#endif
