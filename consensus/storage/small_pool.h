/* Memory for libraft's small blocks, apart from malloc()'s heap.
 *
 * libraft keeps a copy of each of up to 16,384 entries, on a quiet cluster for an hour. In the
 * heap, the copies of a busy minute would lie scattered among the buffers of that minute's
 * connections, and each would keep a page from going back to the system. In the pool, each page
 * holds blocks of one size, and a free block is used again before a new page is.
 *
 * A zeroed pool is empty, and takes memory only as it is used. One thread at a time. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_SMALL_POOL_H
#define HOLDFAST_CONSENSUS_STORAGE_SMALL_POOL_H

#include <stddef.h>
#include <stdint.h>

enum {
    SMALL_POOL_STEP_BYTES = 16,
    SMALL_POOL_BLOCK_BYTES_MAX = 512,
    SMALL_POOL_PAGE_BYTES = 4 << 10,
    SMALL_POOL_PAGES = 1024,
};

struct small_pool {
    /* Lists of free blocks, indexed by block size / SMALL_POOL_STEP_BYTES. */
    struct small_block *free[SMALL_POOL_BLOCK_BYTES_MAX / SMALL_POOL_STEP_BYTES + 1];
    unsigned pages_used;
    uint8_t steps[SMALL_POOL_PAGES]; /* Each page's block size / SMALL_POOL_STEP_BYTES. */
    _Alignas(SMALL_POOL_STEP_BYTES) uint8_t pages[SMALL_POOL_PAGES][SMALL_POOL_PAGE_BYTES];
};

/* Allocate a block from the pool. NULL: `bytes` is 0 or too large, or the pool is full. */
void *small_pool_alloc(struct small_pool *p, size_t bytes);
/* Get the size of `block`; 0: it is not from this pool. Any thread, at any time. */
size_t small_pool_size(const struct small_pool *p, const void *block);
void small_pool_free(struct small_pool *p, void *block);

#endif
