/* A copy of malloc()'s heap for a forked child. Without the copy, the child would share the heap's
 * pages with the parent.
 *
 * After fork() the first write to each shared page is a fault, even if the child has exited. On
 * some virtual machines a fault takes 24 us. When all groups of a node change, faults then hold up
 * the loop for a quarter of a second. Copying takes 1.3 us a page, once. Blocks with a mapping of
 * their own are shared as usual. The whole heap is shared if it has less than 2 MB or more than 144
 * MB, or if there is too little memory for a copy. */
#ifndef HOLDFAST_BASE_OS_HEAP_COPY_H
#define HOLDFAST_BASE_OS_HEAP_COPY_H

#include <stddef.h>
#include <stdint.h>

struct heap_copy {
    int fd; /* A memfd for the heap's copy; -1: no copy, the child shares all pages. */
    uint8_t *heap;
    uint8_t *copy; /* The mapping of `fd` in this process. */
    size_t size;
    size_t len; /* Bytes copied. */
};

/* Allocate the memory for a copy of the heap. Slow; any thread may call it. */
void heap_copy_prepare(struct heap_copy *h);
/* Copy the heap, and keep children from inheriting the original. Call this just before the fork.
 * Other threads go on writing meanwhile, so the child can rely only on data that the calling thread
 * writes. */
void heap_copy_before_fork(struct heap_copy *h);
/* Map the heap's copy at the heap's address. Call this in the child before it reads anything in the
 * heap; `h` must not be in the heap. */
void heap_copy_map_in_child(const struct heap_copy *h);
/* Let future children inherit the heap again. Call this in the parent just after the fork. */
void heap_copy_after_fork(const struct heap_copy *h);
void heap_copy_free(struct heap_copy *h);

/* Return the heap's free memory to the system, in place of malloc_trim(), which could unmap pages
 * that another thread is copying. During such a copy only the holes are returned, and the free end
 * of the heap is kept. Call this only in the thread that forks. It never waits for a copy. */
void heap_trim(void);

#endif
