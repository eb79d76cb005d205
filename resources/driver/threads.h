/* Thread helpers for drivers: libvirt calls block, but the main thread must stay responsive. */
#ifndef HOLDFAST_RESOURCES_DRIVER_THREADS_H
#define HOLDFAST_RESOURCES_DRIVER_THREADS_H

#include <pthread.h>
#include <stdint.h>

/* Start a detached thread. If that fails, the driver exits and the monitor process replaces it. */
void thread_start(void *(*run)(void *), void *argument);
/* Wait for a signal on `cond`, with `mutex` locked, until `until_ms` of driver_clock_ms(). Returns
 * false, without waiting, once that time has come. */
bool thread_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, uint64_t until_ms);

#endif
