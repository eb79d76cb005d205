#include "resources/driver/threads.h"

#include <time.h>
#include <unistd.h>

#include "resources/driver/driver.h"

void thread_start(void *(*run)(void *), void *argument)
{
    pthread_t thread;
    int error = pthread_create(&thread, NULL, run, argument);

    if (error != 0) {
        driver_log("cannot start a thread: %s", strerror(error));
        _exit(1);
    }
    pthread_detach(thread);
}

bool thread_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, uint64_t until_ms)
{
    uint64_t now_ms = driver_clock_ms(), ns;
    struct timespec until;

    if (now_ms >= until_ms)
        return false;
    clock_gettime(CLOCK_MONOTONIC, &until);
    ns = (uint64_t)until.tv_nsec + (until_ms - now_ms) * 1000000;
    until.tv_sec += (time_t)(ns / 1000000000);
    until.tv_nsec = (long)(ns % 1000000000);
    pthread_cond_clockwait(cond, mutex, CLOCK_MONOTONIC, &until);
    return true;
}
