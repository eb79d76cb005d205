#include "base/os/heap_copy.h"

#include <fcntl.h>
#include <inttypes.h>
#include <malloc.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/os/memory_left.h"

enum {
    PAGE_BYTES = 4096,
    GROWTH_BYTES = 1 << 20,
    /* Do not copy a heap below this size, such as that of a new daemon: sharing it causes at most
     * 512 copy-on-write faults, which cost less than the copy. */
    HEAP_BYTES_MIN = 2 << 20,
    FEW_BYTES = 32 << 20,
    /* Do not copy a heap above this size: the copy would take more than 50 ms, and such a heap is
     * mostly texts, which seldom change. */
    HEAP_BYTES_MAX = 144 << 20,
};

/* The heap must not shrink while a thread copies it, or that thread would read unmapped pages. Two
 * things shrink it: free(), which heap_copy_prepare() stops from doing so, and malloc_trim(). A
 * thread holds this lock for reading while it copies, and heap_trim() shrinks the heap only if it
 * gets the lock for writing. heap_copy_before_fork() needs no lock: it runs in the thread that
 * trims. */
static pthread_rwlock_t heap_end_lock = PTHREAD_RWLOCK_INITIALIZER;

/* Find where the heap begins. Only glibc's allocator uses this heap; others, such as those of the
 * sanitizers, do not. */
static bool find_heap_start(uint8_t **ret)
{
    FILE *maps = fopen("/proc/self/maps", "re");
    char line[512];
    uintptr_t begin;
    bool found = false;

    while (maps != NULL && !found && fgets(line, sizeof line, maps) != NULL)
        found = strstr(line, " [heap]\n") != NULL && sscanf(line, "%" SCNxPTR, &begin) == 1;
    if (maps != NULL)
        fclose(maps);
    if (found)
        *ret = (uint8_t *)begin; /* NOLINT(performance-no-int-to-ptr) */
    return found;
}

static size_t heap_size(const struct heap_copy *h)
{
    const uint8_t *end = sbrk(0);

    return (size_t)(end - h->heap) / PAGE_BYTES * PAGE_BYTES;
}

/* Get how much of the heap to copy. malloc() enlarges the heap in steps of several MB, and most of
 * the last step has no pages yet: creating those pages would take longer than the rest of the copy.
 * So leave out the unused end, unless the heap is large. In a large heap the unused end is only a
 * small part, and getting its size is slow: mallinfo2() visits each free block while all other
 * threads wait for malloc(). */
static size_t get_heap_bytes_in_use(const struct heap_copy *h)
{
    size_t size = heap_size(h);

    return size > FEW_BYTES ? size : size - mallinfo2().keepcost / PAGE_BYTES * PAGE_BYTES;
}

static void copy_heap(struct heap_copy *h)
{
    size_t size = heap_size(h); /* Read once, since another thread may enlarge the heap. */

    h->len = size < h->size ? size : h->size;
    memcpy(h->copy, h->heap, h->len);
}

void heap_copy_prepare(struct heap_copy *h)
{
    *h = (struct heap_copy){.fd = -1};
    if (!find_heap_start(&h->heap))
        return;
    size_t used = get_heap_bytes_in_use(h);
    if (used < HEAP_BYTES_MIN || used > HEAP_BYTES_MAX)
        return;
    /* Leave extra space, since the heap may grow before it is copied. Pages that do not fit into
     * the copy are shared. */
    h->size = used + used / 8 / PAGE_BYTES * PAGE_BYTES + GROWTH_BYTES;
    if (memory_left("") < 2 * h->size)
        return;
    /* Stop malloc() from returning the end of the heap to the kernel: another thread could trigger
     * that during the copy. */
    mallopt(M_TRIM_THRESHOLD, -1);
    h->fd = memfd_create("heap", MFD_CLOEXEC);
    if (h->fd < 0 || fallocate(h->fd, 0, 0, (off_t)h->size) != 0)
        goto failed;
    h->copy = mmap(NULL, h->size, PROT_READ | PROT_WRITE, MAP_SHARED, h->fd, 0);
    if (h->copy == MAP_FAILED)
        goto failed;
    /* Copy the heap once now, although other threads may still change it. This makes the real copy
     * faster: the first write to a page of the copy takes far longer than later writes, and pages
     * that were swapped out must be read from the disk. */
    pthread_rwlock_rdlock(&heap_end_lock);
    copy_heap(h);
    pthread_rwlock_unlock(&heap_end_lock);
    memset(h->copy + h->len, 0, h->size - h->len);
    h->len = 0;
    return;

failed:
    h->copy = NULL;
    heap_copy_free(h);
}

void heap_copy_before_fork(struct heap_copy *h)
{
    if (h->fd < 0)
        return;
    copy_heap(h);
    madvise(h->heap, h->len, MADV_DONTFORK);
}

void heap_copy_map_in_child(const struct heap_copy *h)
{
    if (h->len > 0 && mmap(h->heap, h->len, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, h->fd,
                           0) == MAP_FAILED)
        _exit(1);
}

void heap_copy_after_fork(const struct heap_copy *h)
{
    if (h->len > 0)
        madvise(h->heap, h->len, MADV_DOFORK);
}

void heap_copy_free(struct heap_copy *h)
{
    if (h->copy != NULL)
        munmap(h->copy, h->size);
    if (h->fd >= 0)
        close(h->fd);
    *h = (struct heap_copy){.fd = -1};
}

void heap_trim(void)
{
    if (pthread_rwlock_trywrlock(&heap_end_lock) != 0) {
        malloc_trim(PTRDIFF_MAX); /* The argument is how much of the heap's end is kept. */
        return;
    }
    malloc_trim(0);
    pthread_rwlock_unlock(&heap_end_lock);
}
