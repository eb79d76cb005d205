/* The threads of the driver. libvirt's calls block, and the main thread must answer the monitor. */
#ifndef HOLDFAST_RESOURCES_DRIVER_THREADS_H
#define HOLDFAST_RESOURCES_DRIVER_THREADS_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* Start a thread that nobody joins. The driver exits if that fails; the monitor replaces it. */
void thread_start(void *(*run)(void *), void *argument);
/* Wait for a signal on `cond`, with `mutex` locked, until `until_ms` of clock_boot_ms(). Returns
 * false, without waiting, once that time has come. */
bool thread_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, uint64_t until_ms);

#endif
