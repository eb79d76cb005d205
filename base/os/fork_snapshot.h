/* Lets a forked child encode data of this process, while this process keeps running. The child sees
 * the data as it was at the fork.
 *
 *   fork_snapshot_prepare()   a thread gets the memory
 *   fork_snapshot_begin()     the thread that owns the data forks. This takes 0.3 ms for each MB of
 * heap; encoding the data in that thread would take 10 ms fork_snapshot_wait()      a thread waits
 * until the child has written all fork_snapshot_free()      a thread gives the memory back
 *
 * The child has one thread and none of the parent's descriptors. It blocks all signals; the kernel
 * kills it when the parent exits. It needs memory for the bytes that it writes, and for a copy of
 * malloc()'s heap (base/os/heap_copy.h). */
#ifndef HOLDFAST_BASE_OS_FORK_SNAPSHOT_H
#define HOLDFAST_BASE_OS_FORK_SNAPSHOT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

struct fork_snapshot;

/* Allocate shared memory for a forked child that will write at most `size_max` bytes. Any thread.
 * Returns NULL if there is not enough memory. */
struct fork_snapshot *fork_snapshot_prepare(size_t size_max);
/* Fork a child that calls `write`, which appends to `out`. `write` must take no lock and allocate
 * nothing: another thread may have held the allocator's lock at the fork. `out` has its memory
 * already. No other thread may fork meanwhile. Returns false if the fork fails or `f` is NULL; the
 * caller must then write the data itself. */
bool fork_snapshot_begin(struct fork_snapshot *f, void (*write)(struct bytes *out, void *data),
                         void *data);
/* Wait until the child has written everything. Call this only once, from any thread. Returns false
 * if the child died before it finished. `*ret` is borrowed until fork_snapshot_free(). */
bool fork_snapshot_wait(struct fork_snapshot *f, const uint8_t **ret, size_t *ret_len);
/* Kill the child, so that fork_snapshot_wait() returns soon. Call before fork_snapshot_free(). */
void fork_snapshot_cancel(struct fork_snapshot *f);
/* Free `f`. If there is a child, call this after fork_snapshot_wait(). Any thread. Giving many
 * pages back takes a while. NULL is fine. */
void fork_snapshot_free(struct fork_snapshot *f);

#endif
