#include "consensus/storage/small_pool.h"

#include <assert.h>

struct small_block {
    struct small_block *next;
};

static void add_page(struct small_pool *p, size_t steps)
{
    size_t bytes = steps * SMALL_POOL_STEP_BYTES;
    unsigned page = p->pages_used++;

    p->steps[page] = (uint8_t)steps;
    for (size_t at = 0; at + bytes <= SMALL_POOL_PAGE_BYTES; at += bytes)
        small_pool_free(p, &p->pages[page][at]);
}

void *small_pool_alloc(struct small_pool *p, size_t bytes)
{
    size_t steps = (bytes + SMALL_POOL_STEP_BYTES - 1) / SMALL_POOL_STEP_BYTES;
    struct small_block *block;

    if (bytes == 0 || bytes > SMALL_POOL_BLOCK_BYTES_MAX)
        return NULL;
    if (p->free[steps] == NULL && p->pages_used < SMALL_POOL_PAGES)
        add_page(p, steps);
    block = p->free[steps];
    if (block != NULL)
        p->free[steps] = block->next;
    return block;
}

size_t small_pool_size(const struct small_pool *p, const void *block)
{
    uintptr_t page = ((uintptr_t)block - (uintptr_t)p->pages) / SMALL_POOL_PAGE_BYTES;

    return page < SMALL_POOL_PAGES ? (size_t)p->steps[page] * SMALL_POOL_STEP_BYTES : 0;
}

void small_pool_free(struct small_pool *p, void *block)
{
    size_t steps = small_pool_size(p, block) / SMALL_POOL_STEP_BYTES;
    struct small_block *b = block;

    assert(steps != 0);
    b->next = p->free[steps];
    p->free[steps] = b;
}
