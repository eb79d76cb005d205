/* Lets a forked child encode data of this process, while this process keeps running. The child sees
 * the data as it was at the fork.
 *
 * The child has one thread and none of the parent's descriptors. It blocks all signals; the kernel
 * kills it when the parent exits. It needs memory for the bytes that it writes, and for each page
 * that the parent changes meanwhile. */
#ifndef HOLDFAST_BASE_OS_FORK_SNAPSHOT_H
#define HOLDFAST_BASE_OS_FORK_SNAPSHOT_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

struct fork_snapshot;

/* Fork a child that calls `write`, which appends at most `size_max` bytes to `out`. Call this in
 * the thread that owns the data. `write` must take no lock, because another thread may have held it
 * at the fork. `out` has its memory already. Returns NULL if there is no memory or no process for
 * the child; the caller must then write the data itself. */
struct fork_snapshot *fork_snapshot_begin(size_t size_max,
                                          void (*write)(struct bytes *out, void *data), void *data);
/* Wait until the child has written everything. Call this only once, from any thread. Returns false
 * if the child died before it finished. `*ret` is borrowed until fork_snapshot_free(). */
bool fork_snapshot_wait(struct fork_snapshot *f, const uint8_t **ret, size_t *ret_len);
/* Kill the child, so that fork_snapshot_wait() returns soon. Call before fork_snapshot_free(). */
void fork_snapshot_cancel(struct fork_snapshot *f);
/* Free `f`, after fork_snapshot_wait(). Any thread. Giving many pages back takes a while. NULL is
 * fine. */
void fork_snapshot_free(struct fork_snapshot *f);

/* What a fork can cost the parent. The fork itself is quick. But afterwards, the first write to
 * each page is a fault, which takes 2 us on one virtual machine and 24 us on another. */
struct fork_cost {
    uint64_t bytes;    /* The private memory of the process. */
    uint64_t stall_ms; /* The time that a fault in each of its pages would take. */
};

/* Get the cost that the last fork of this process has measured; zeros before the first. Call this
 * in the thread that forks. */
struct fork_cost fork_snapshot_last_cost(void);

#endif
