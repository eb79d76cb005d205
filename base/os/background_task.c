#include "base/os/background_task.h"

#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/memory.h"

struct background_task {
    void (*run)(void *data);
    void *data;
    pthread_t thread;
    sem_t asked;
    atomic_bool pending; /* A run of the task is requested and has not begun. */
    atomic_bool closing;
    _Atomic uint64_t began_ms; /* Start time of the task's current run; 0: it is not running. */
};

static void *task_thread(void *data)
{
    struct background_task *a = data;
    uint64_t ended_ms = 0;
    bool last;

    do {
        while (sem_wait(&a->asked) != 0)
            ;
        /* Enforce the minimum pause between runs here, after a request has come. Sleeping right
         * after each run would wake the thread of an idle node twice per run. */
        uint64_t rested_ms = clock_boot_ms() - ended_ms;
        if (rested_ms < BACKGROUND_TASK_REST_MS)
            usleep((unsigned)(BACKGROUND_TASK_REST_MS - rested_ms) * 1000);
        last = atomic_load(&a->closing);
        /* Clear `pending` before run() reads any data: a later request needs another run. */
        atomic_store(&a->pending, false);
        atomic_store(&a->began_ms, clock_boot_ms());
        a->run(a->data);
        atomic_store(&a->began_ms, 0);
        ended_ms = clock_boot_ms();
    } while (!last);
    return NULL;
}

struct background_task *background_task_open(void (*run)(void *data), void *data)
{
    struct background_task *a = xcalloc(1, sizeof *a);
    sigset_t all, before;

    a->run = run;
    a->data = data;
    sem_init(&a->asked, 0, 0);
    /* Block all signals in the new thread: the other threads handle them. */
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int rc = pthread_create(&a->thread, NULL, task_thread, a);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (rc == 0)
        return a;
    sem_destroy(&a->asked);
    free(a);
    return NULL;
}

void background_task_request(struct background_task *a)
{
    if (!atomic_exchange(&a->pending, true))
        sem_post(&a->asked);
}

uint64_t background_task_busy_ms(const struct background_task *a)
{
    uint64_t began_ms = atomic_load(&a->began_ms);

    return began_ms != 0 ? clock_boot_ms() - began_ms : 0;
}

void background_task_close(struct background_task *a)
{
    if (a == NULL)
        return;
    atomic_store(&a->closing, true);
    sem_post(&a->asked);
    pthread_join(a->thread, NULL);
    sem_destroy(&a->asked);
    free(a);
}
