/* Limits how much a peer can make libraft allocate.
 *
 * libraft reads the length of a message's header and payload from the wire and allocates it without
 * a limit (uv_recv.c, uvServerAllocCb). Only the allocator can set a limit from outside: a single
 * allocation above HEAP_BYTES_MAX fails, libraft drops the connection, and goes on.
 *
 * Small blocks come from a pool (small_pool.h). So only raft_free() may free what raft_malloc()
 * has given, never free(). */
#ifndef HOLDFAST_CONSENSUS_STORAGE_HEAP_H
#define HOLDFAST_CONSENSUS_STORAGE_HEAP_H

#include <stddef.h>
#include <stdint.h>

#include "consensus/storage/image.h"

#define HEAP_BYTES_MAX ((size_t)CONSENSUS_STATE_BYTES_MAX) /* The largest snapshot. */

/* Install the limit for the whole process. Calling it twice is harmless. */
void heap_bound(void);

/* While `zeroing`, fill the blocks that libraft allocates in this thread with zeros:
 * hazard corrupt-snapshot. */
void heap_zero(bool zeroing);

/* While `gathering`, only note the blocks that libraft frees in this thread, for heap_sweep().
 * libraft frees thousands of log entries at once when a snapshot has taken their place. After a
 * fork(), the first write to each page makes the kernel copy or map it anew, so freeing 8192
 * entries takes 0.1 s. */
void heap_gather(bool gathering);
/* Free at most `count` of the noted blocks. Returns true if none is left. */
bool heap_sweep(size_t count);

#endif
