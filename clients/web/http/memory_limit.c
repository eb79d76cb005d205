#include "clients/web/http/memory_limit.h"

#include <errno.h>
#include <malloc.h>
#include <semaphore.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/memory.h"
#include "clients/common/request.h"

enum { WAIT_MS = 8000, CLAIM_BYTES_MAX = 8 << 20, MEMORY_PER_INPUT = 8 };

/* Size classes, each with a semaphore that limits how many handlers may hold more data than that
 * size. All handlers take the semaphores in this order, so they cannot deadlock. */
static const struct size {
    size_t bytes;
    unsigned memory;
} sizes[] = {{32 << 10, 3}, {1536 << 10, 1}};
enum { SIZE_COUNT = sizeof sizes / sizeof sizes[0] };

struct memory_limit {
    sem_t free[SIZE_COUNT];
};

/* The memory reservation is thread-local, since it is made deep in a handler's call chain. */
static _Thread_local struct claim {
    struct memory_limit *memory;
    unsigned held; /* How many of the semaphores this thread holds. */
} claim;

struct memory_limit *memory_limit_new(void)
{
    struct memory_limit *t = xmalloc(sizeof *t);

    for (unsigned i = 0; i < SIZE_COUNT; i++)
        sem_init(&t->free[i], 0, sizes[i].memory);
    return t;
}

void memory_limit_free(struct memory_limit *t)
{
    for (unsigned i = 0; i < SIZE_COUNT; i++)
        sem_destroy(&t->free[i]);
    free(t);
}

void memory_limit_enter_handler(struct memory_limit *t)
{
    claim = (struct claim){.memory = t};
}

void memory_limit_unreserve(void)
{
    if (claim.held == SIZE_COUNT)
        malloc_trim(0);
    while (claim.held > 0)
        sem_post(&claim.memory->free[--claim.held]);
}

void memory_limit_leave_handler(void)
{
    memory_limit_unreserve();
    claim.memory = NULL;
}

uint32_t memory_limit_reserve(size_t bytes, const char **ret_message)
{
    if (claim.memory == NULL)
        return 0;
    if (bytes > CLAIM_BYTES_MAX) {
        *ret_message = "the response exceeds 8 MiB: request less, or use paging";
        return ERROR_MORE_DATA;
    }
    struct timespec end = monotonic_deadline_in(WAIT_MS);
    while (claim.held < SIZE_COUNT && bytes > sizes[claim.held].bytes) {
        if (sem_clockwait(&claim.memory->free[claim.held], CLOCK_MONOTONIC, &end) == 0) {
            claim.held++;
        } else if (errno != EINTR) {
            *ret_message = "too many large requests are in progress";
            return RPC_S_SERVER_TOO_BUSY;
        }
    }
    return 0;
}

uint32_t memory_limit_reserve_decoded(size_t bytes, const char **ret_message)
{
    uint32_t code = memory_limit_reserve(bytes / MEMORY_PER_INPUT, ret_message);

    if (code == ERROR_MORE_DATA)
        *ret_message = "this needs more memory than holdfast-web has: request fewer groups at "
                       "once, or use `holdfast export`, `plan` and `apply`";
    return code;
}
