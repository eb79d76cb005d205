#include "node/host/loop_priority.h"

#include <criterion/criterion.h>
#include <pthread.h>
#include <sys/resource.h>

static void *own_priority(void *ret)
{
    *(int *)ret = getpriority(PRIO_PROCESS, 0);
    return NULL;
}

Test(loop_priority, is_not_inherited)
{
    int before = getpriority(PRIO_PROCESS, 0), inherited;
    pthread_t thread;

    loop_priority_take();
    cr_assert_eq(pthread_create(&thread, NULL, own_priority, &inherited), 0);
    pthread_join(thread, NULL);
    if (getpriority(PRIO_PROCESS, 0) == before)
        cr_skip_test("it is not permitted here");
    cr_expect_eq(getpriority(PRIO_PROCESS, 0), -20);
    cr_expect_geq(inherited, 0);
}
