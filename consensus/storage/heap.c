#include "consensus/storage/heap.h"

#include <pthread.h>
#include <raft.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/memory.h"
#include "consensus/storage/small_pool.h"

enum { HUGE_PAGE_BYTES = 2 << 20 };

/* libraft has one heap for the whole process, so there is one pool. */
static struct small_pool pool;
static pthread_mutex_t pool_lock = PTHREAD_MUTEX_INITIALIZER;

#ifdef __SANITIZE_ADDRESS__
static const bool use_pool = false; /* The sanitizer watches only the blocks of malloc(). */
#else
static const bool use_pool = true;
#endif

static __thread struct {
    void **blocks;
    size_t count, size;
    bool gathering;
} kept;

static __thread bool is_zeroing;

/* Allocate snapshots in huge pages: giving back 200 MB in small pages holds up the loop for 30
 * ms. */
static void *allocate(size_t alignment, size_t size)
{
    void *p = NULL;

    if (size > HEAP_BYTES_MAX)
        return NULL;
    if (size < (size_t)2 * HUGE_PAGE_BYTES)
        return posix_memalign(&p, alignment, size) == 0 ? p : NULL;
    if (posix_memalign(&p, HUGE_PAGE_BYTES, size) != 0)
        return NULL;
    madvise(p, size, MADV_HUGEPAGE); /* Fails without harm if the kernel has none. */
    return p;
}

static void *bounded_malloc(void *, size_t size)
{
    void *p = NULL;

    if (use_pool) {
        pthread_mutex_lock(&pool_lock);
        p = small_pool_alloc(&pool, size);
        pthread_mutex_unlock(&pool_lock);
    }
    if (p == NULL)
        p = allocate(_Alignof(max_align_t), size);
    return p != NULL && is_zeroing ? memset(p, 0, size) : p;
}

static void release(void *p)
{
    if (small_pool_size(&pool, p) == 0) {
        free(p);
        return;
    }
    pthread_mutex_lock(&pool_lock);
    small_pool_free(&pool, p);
    pthread_mutex_unlock(&pool_lock);
}

static void keep(void *p)
{
    if (kept.count == kept.size) {
        kept.size = kept.size == 0 ? 1024 : 2 * kept.size;
        kept.blocks = xrealloc(kept.blocks, kept.size * sizeof *kept.blocks);
    }
    kept.blocks[kept.count++] = p;
}

static void free_or_keep(void *, void *p)
{
    if (kept.gathering && p != NULL)
        keep(p);
    else
        release(p);
}

static void *bounded_calloc(void *, size_t count, size_t size)
{
    if (size != 0 && count > HEAP_BYTES_MAX / size)
        return NULL;
    return calloc(count, size);
}

static void *bounded_realloc(void *data, void *p, size_t size)
{
    size_t pooled_bytes = small_pool_size(&pool, p);
    void *moved;

    if (pooled_bytes == 0)
        return size <= HEAP_BYTES_MAX ? realloc(p, size) : NULL;
    moved = bounded_malloc(data, size);
    if (moved != NULL) {
        memcpy(moved, p, size < pooled_bytes ? size : pooled_bytes);
        release(p);
    }
    return moved;
}

static void *bounded_aligned_alloc(void *, size_t alignment, size_t size)
{
    return allocate(alignment, size);
}

static void aligned_free(void *, size_t, void *p)
{
    release(p);
}

void heap_bound(void)
{
    static struct raft_heap heap = {
        .malloc = bounded_malloc,
        .free = free_or_keep,
        .calloc = bounded_calloc,
        .realloc = bounded_realloc,
        .aligned_alloc = bounded_aligned_alloc,
        .aligned_free = aligned_free,
    };

    raft_heap_set(&heap);
}

void heap_zero(bool zeroing)
{
    is_zeroing = zeroing;
}

void heap_gather(bool gathering)
{
    kept.gathering = gathering;
}

bool heap_sweep(size_t count)
{
    for (; count > 0 && kept.count > 0; count--)
        release(kept.blocks[--kept.count]);
    if (kept.count > 0)
        return false;
    free(kept.blocks);
    kept.blocks = NULL;
    kept.size = 0;
    return true;
}
