/* The memory of libraft's small blocks. */
#include "consensus/storage/small_pool.h"

#include <criterion/criterion.h>
#include <string.h>

enum { LARGEST = SMALL_POOL_BLOCK_BYTES_MAX };

static struct small_pool pool;

Test(small_pool, a_log_that_moves_on_stays_whole_and_in_the_same_pages)
{
    enum { KEPT = 1000 };
    static uint8_t *log[KEPT];
    unsigned pages = 0;

    for (size_t i = 0; i < (size_t)10 * KEPT; i++) {
        size_t slot = i % KEPT, bytes = 1 + slot % LARGEST;

        if (log[slot] != NULL) {
            cr_assert(log[slot][0] == (uint8_t)slot && log[slot][bytes - 1] == (uint8_t)slot);
            small_pool_free(&pool, log[slot]);
        }
        log[slot] = small_pool_alloc(&pool, bytes);
        cr_assert(small_pool_size(&pool, log[slot]) >= bytes && (uintptr_t)log[slot] % 16 == 0);
        memset(log[slot], (uint8_t)slot, bytes);
        pages = i < KEPT ? pool.pages_used : pages;
    }
    cr_assert_eq(pool.pages_used, pages);
}

Test(small_pool, a_full_pool_has_only_what_is_given_back)
{
    for (unsigned i = 0; i < SMALL_POOL_PAGES * (SMALL_POOL_PAGE_BYTES / LARGEST); i++)
        cr_assert_not_null(small_pool_alloc(&pool, LARGEST));
    cr_assert_null(small_pool_alloc(&pool, LARGEST));
    small_pool_free(&pool, pool.pages[7]);
    cr_assert_null(small_pool_alloc(&pool, 1));
    cr_assert_eq(small_pool_alloc(&pool, LARGEST), pool.pages[7]);
}

Test(small_pool, other_blocks_are_not_its_business)
{
    cr_expect_null(small_pool_alloc(&pool, 0));
    cr_expect_null(small_pool_alloc(&pool, LARGEST + 1));
    cr_expect_eq(small_pool_size(&pool, NULL), 0);
    cr_expect_eq(small_pool_size(&pool, &pool + 1), 0);
}
