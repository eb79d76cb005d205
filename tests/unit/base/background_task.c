#include "base/os/background_task.h"

#include <criterion/criterion.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <unistd.h>

struct work {
    atomic_uint wanted, seen, runs;
    sem_t gate, begun; /* The first run waits for the one, and tells the other. */
};

static void look(void *data)
{
    struct work *w = data;

    if (atomic_fetch_add(&w->runs, 1) == 0) {
        sem_post(&w->begun);
        sem_wait(&w->gate);
    }
    atomic_store(&w->seen, atomic_load(&w->wanted));
}

Test(background_task, nobody_waits_and_the_last_request_is_seen, .timeout = 60)
{
    struct work w = {0};
    struct background_task *a;

    sem_init(&w.gate, 0, 0);
    sem_init(&w.begun, 0, 0);
    a = background_task_open(look, &w);
    cr_assert_not_null(a);
    cr_expect_eq(background_task_busy_ms(a), 0);
    background_task_request(a);
    sem_wait(&w.begun);
    while (background_task_busy_ms(a) < 20)
        usleep(1000);
    for (unsigned i = 1; i <= 1000; i++) {
        atomic_store(&w.wanted, i);
        background_task_request(a);
    }
    sem_post(&w.gate);
    while (atomic_load(&w.runs) < 2 || atomic_load(&w.seen) != 1000)
        usleep(1000);
    usleep(3000 * BACKGROUND_TASK_REST_MS);
    cr_expect_eq(atomic_load(&w.runs), 2, "many requests are one");
    atomic_store(&w.wanted, 1001);
    background_task_close(a);
    cr_expect_eq(atomic_load(&w.seen), 1001, "once more at the end");
    sem_destroy(&w.gate);
    sem_destroy(&w.begun);
}
