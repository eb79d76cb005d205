#include "base/os/fork_snapshot.h"

#include <criterion/criterion.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/os/heap_copy.h"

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

static long faults(void)
{
    struct rusage used;

    getrusage(RUSAGE_THREAD, &used);
    return used.ru_minflt;
}

Test(fork_snapshot, child_writes_what_was_there_and_the_parent_changes_it_without_faults)
{
    char **blocks = make_blocks();
    struct heap_copy heap;
    const uint8_t *written;
    size_t len;

    heap_copy_prepare(&heap);
    bool copies = heap.fd >= 0; /* Not with the sanitizers' allocator. */
    heap_copy_free(&heap);
    struct fork_snapshot *f = fork_snapshot_prepare((size_t)BLOCKS * BLOCK_BYTES);
    cr_assert_not_null(f);
    cr_assert(fork_snapshot_begin(f, write_blocks, blocks));
    long before = faults();
    for (unsigned i = 0; i < BLOCKS; i++)
        memset(blocks[i], 255, BLOCK_BYTES);
    long after = faults();
    cr_assert(!copies || after - before < BLOCKS / 20, "%ld page faults", after - before);
    cr_assert(fork_snapshot_wait(f, &written, &len));
    cr_assert_eq(len, (size_t)BLOCKS * BLOCK_BYTES);
    for (size_t i = 0; i < len; i++)
        if (written[i] != i / BLOCK_BYTES % 251)
            cr_assert_fail("byte %zu is %d", i, written[i]);
    fork_snapshot_free(f);
    free_blocks(blocks);
}

Test(fork_snapshot, later_children_have_the_heap)
{
    char **blocks = make_blocks();
    struct fork_snapshot *f = fork_snapshot_prepare((size_t)BLOCKS * BLOCK_BYTES);
    const uint8_t *written;
    size_t len;

    cr_assert(fork_snapshot_begin(f, write_blocks, blocks));
    pid_t pid = fork();
    if (pid == 0)
        _exit(blocks[BLOCKS - 1][0] == (char)((BLOCKS - 1) % 251) ? 7 : 8);
    int status;
    cr_assert_eq(waitpid(pid, &status, 0), pid);
    cr_assert(WIFEXITED(status) && WEXITSTATUS(status) == 7);
    cr_assert(fork_snapshot_wait(f, &written, &len));
    fork_snapshot_free(f);
    free_blocks(blocks);
}

Test(fork_snapshot, heap_that_has_grown_since_is_written_too)
{
    char **first = make_blocks();
    struct fork_snapshot *f = fork_snapshot_prepare((size_t)BLOCKS * BLOCK_BYTES);
    char **blocks = make_blocks(); /* 20 MB: more than was prepared for. */
    const uint8_t *written;
    size_t len;

    cr_assert(fork_snapshot_begin(f, write_blocks, blocks));
    cr_assert(fork_snapshot_wait(f, &written, &len));
    cr_assert_eq(written[len - 1], (BLOCKS - 1) % 251);
    fork_snapshot_free(f);
    free_blocks(blocks);
    free_blocks(first);
}

Test(fork_snapshot, room_that_malloc_keeps_for_later_is_not_copied)
{
    enum { SOME = 800, ROOM_BYTES = 24 << 20 };
    char *blocks[SOME];
    struct heap_copy heap;

    mallopt(M_TOP_PAD, ROOM_BYTES);
    for (unsigned i = 0; i < SOME; i++)
        blocks[i] = xmalloc(BLOCK_BYTES);
    heap_copy_prepare(&heap);
    if (heap.fd >= 0) /* Not with the sanitizers' allocator. */
        cr_assert_lt(heap.size, (size_t)2 * SOME * BLOCK_BYTES);
    heap_copy_free(&heap);
    for (unsigned i = 0; i < SOME; i++)
        free(blocks[i]);
}

Test(fork_snapshot, without_memory_there_is_no_child)
{
    cr_assert_null(fork_snapshot_prepare(SIZE_MAX / 2));
    cr_assert_not(fork_snapshot_begin(NULL, write_blocks, NULL));
    fork_snapshot_free(fork_snapshot_prepare(1));
}
