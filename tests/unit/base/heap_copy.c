#include "base/os/heap_copy.h"

#include <criterion/criterion.h>
#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"

enum { BLOCK_BYTES = 8 << 20, COPIES = 40 };

static void *copy_again_and_again(void *data)
{
    atomic_bool *is_done = data;

    for (unsigned i = 0; i < COPIES; i++) {
        struct heap_copy h;

        heap_copy_prepare(&h);
        heap_copy_free(&h);
    }
    *is_done = true;
    return NULL;
}

/* Return whether the block was in the heap. With the sanitizers' allocator it is not. */
static bool leave_a_free_end(void)
{
    char *volatile block = xmalloc(BLOCK_BYTES);
    bool is_in_heap = (uintptr_t)block < (uintptr_t)sbrk(0) && mallinfo2().uordblks > BLOCK_BYTES;

    usleep(500); /* Let the other thread begin a copy of the larger heap. */
    free(block);
    return is_in_heap;
}

/* Without the lock, the copying thread crashes. */
Test(heap_copy, a_trim_unmaps_nothing_that_another_thread_copies)
{
    atomic_bool is_done = false;
    pthread_t thread;

    mallopt(M_MMAP_THRESHOLD, 2 * BLOCK_BYTES);
    mallopt(M_TRIM_THRESHOLD, -1);
    char *volatile kept = xmalloc(BLOCK_BYTES); /* A small heap would not be copied. */

    memset(kept, 1, BLOCK_BYTES);
    cr_assert_eq(pthread_create(&thread, NULL, copy_again_and_again, &is_done), 0);
    while (!is_done) {
        leave_a_free_end();
        heap_trim();
    }
    cr_assert_eq(pthread_join(thread, NULL), 0);

    bool is_in_heap = leave_a_free_end();
    uintptr_t end = (uintptr_t)sbrk(0);

    heap_trim();
    cr_expect(!is_in_heap || (uintptr_t)sbrk(0) < end, "without a copy, the heap shrinks");
    free(kept);
}
