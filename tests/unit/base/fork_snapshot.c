#include "base/os/fork_snapshot.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"

enum { BLOCKS = 4000, BLOCK_BYTES = 5000 };

static void write_blocks(struct bytes *out, void *data)
{
    char **blocks = data;

    for (unsigned i = 0; i < BLOCKS; i++)
        bytes_append(out, blocks[i], BLOCK_BYTES);
}

static char **make_blocks(void)
{
    char **blocks = xcalloc(BLOCKS, sizeof *blocks);

    for (unsigned i = 0; i < BLOCKS; i++) {
        blocks[i] = xmalloc(BLOCK_BYTES);
        memset(blocks[i], (int)(i % 251), BLOCK_BYTES);
    }
    return blocks;
}

static void free_blocks(char **blocks)
{
    for (unsigned i = 0; i < BLOCKS; i++)
        free(blocks[i]);
    free(blocks);
}

Test(fork_snapshot, child_writes_what_was_there_while_the_parent_changes_it)
{
    char **blocks = make_blocks();
    struct fork_snapshot *f =
        fork_snapshot_begin((size_t)BLOCKS * BLOCK_BYTES, write_blocks, blocks);
    const uint8_t *written;
    size_t len;

    cr_assert_not_null(f);
    for (unsigned i = BLOCKS; i-- > 0;)
        memset(blocks[i], 255, BLOCK_BYTES);
    cr_assert(fork_snapshot_wait(f, &written, &len));
    cr_assert_eq(len, (size_t)BLOCKS * BLOCK_BYTES);
    for (size_t i = 0; i < len; i++)
        if (written[i] != i / BLOCK_BYTES % 251)
            cr_assert_fail("byte %zu is %d", i, written[i]);
    fork_snapshot_free(f);
    free_blocks(blocks);
}

Test(fork_snapshot, a_fork_measures_what_it_can_cost)
{
    char **blocks = make_blocks();
    const uint8_t *written;
    size_t len;

    cr_assert_eq(fork_snapshot_last_cost().bytes, 0);
    struct fork_snapshot *f =
        fork_snapshot_begin((size_t)BLOCKS * BLOCK_BYTES, write_blocks, blocks);
    cr_assert_geq(fork_snapshot_last_cost().bytes, (size_t)BLOCKS * BLOCK_BYTES);
    /* No machine takes a fault for each of 5,000 pages in 1 ms. Writes without faults are quicker.
     */
    if (sysconf(_SC_PAGESIZE) == 4096)
        cr_assert_geq(fork_snapshot_last_cost().stall_ms, 1);
    cr_assert(fork_snapshot_wait(f, &written, &len));
    fork_snapshot_free(f);
    free_blocks(blocks);
}

Test(fork_snapshot, without_memory_there_is_no_child)
{
    cr_assert_null(fork_snapshot_begin(SIZE_MAX / 2, write_blocks, NULL));
}
