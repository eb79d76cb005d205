/* DATA/marks: the file in which a node keeps the start counts ("generations") of all nodes' data
 * directories, to detect one that was restored from a backup (rollback.h).
 *
 * A generation identifies one start of a data directory. `count` rises with each start that the
 * others agreed to. `token` is random, so that the generations of two copies differ once both were
 * started. With each generation the file stores a log position: how far that node's log reached
 * when the node last reported it to another node.
 *
 * Generations are durable once generation_store_sync() has returned 0. A log position is written by
 * a thread, as in consensus/storage/acked.h: if the process dies, only the last moment is lost.
 * After a power cut a position may be older than what was reported, never newer. The file has its
 * full size from the beginning, so it can be written on a full disk. A disk that hangs does not
 * block the loop.
 *
 * The simulation has no files: tests/sim/generation_store.c implements this header on the simulated
 * machine, and says there how a directory is set back to a backup.
 *
 * Loop thread, except generation_store_sync() and generation_store_restore(). */
#ifndef HOLDFAST_NODE_QUORUM_MEMBERSHIP_GENERATION_FILE_H
#define HOLDFAST_NODE_QUORUM_MEMBERSHIP_GENERATION_FILE_H

#include <stdint.h>

struct generation_store;

struct generation {
    uint64_t count; /* Number of starts of the data directory; 0: none is recorded. */
    uint64_t token;
};

/* How far a node's log reaches: in `term` the node had the leader's entries up to `index` on its
 * disk, and reported that to a peer. As long as the node is in that term its log does not become
 * shorter, since a leader takes back only entries of former leaders. */
struct log_position {
    uint64_t term, index;
};

struct generation_record {
    uint64_t disk; /* Hash of the data directory's identity (data_dir.h). */
    struct generation generation;
    struct log_position position;
};

/* Number of nodes whose records are kept. If all are in use, a new record replaces the record of
 * the node that was in contact least recently, but never the record of `self`. */
enum { GENERATION_RECORDS_MAX = 128 };

/* Open the store. Returns 0, or a code with *ret_why (to free): ERROR_FILE_CORRUPT if the file is
 * damaged, or of another program. */
[[nodiscard]] uint32_t generation_store_open(const char *data_dir, uint32_t self,
                                             struct generation_store **ret, char **ret_why);
void generation_store_close(struct generation_store *s); /* NULL is fine. */

/* Get the recorded data directory, start count and log position of node `id`; false: none. */
bool generation_store_get(const struct generation_store *s, uint32_t id,
                          struct generation_record *ret);
/* Record a node's data directory id and start count. Its recorded log position is unchanged. */
void generation_store_put(struct generation_store *s, uint32_t id, uint64_t disk,
                          const struct generation *generation);
/* Record how far a node's Raft log reaches. No effect if the node has no record, or if the recorded
 * position is not lower. */
void generation_store_set_position(struct generation_store *s, uint32_t id,
                                   const struct log_position *position);

/* Get the hash of the cluster's first command (consensus/storage/bootstrap_id.h); 0: unknown. */
uint64_t generation_store_get_bootstrap_id(const struct generation_store *s);
void generation_store_set_bootstrap_id(struct generation_store *s, uint64_t origin);

/* Wait until all recorded start counts are on disk. Any thread; returns 0 or an error code. */
[[nodiscard]] uint32_t generation_store_sync(struct generation_store *s);

/* Recreate DATA/marks after it was deleted. Any thread; returns 0 or an error code. */
[[nodiscard]] uint32_t generation_store_restore(struct generation_store *s);

/* Interval of recreating DATA/marks, which is also done at the first write. The file stores its own
 * birth time, so a mismatch shows that the data directory was copied or restored, even in place. A
 * restore in place goes unnoticed if the file was not recreated since the backup. */
enum { STORE_RENEW_MS = 10000 };
/* Recreate DATA/marks soon, so that a restore from a backup stays detectable. Call this when the
 * Raft log goes idle, because normally a write triggers the recreation. */
void generation_store_recreate_soon(struct generation_store *s);
bool generation_file_was_copied(const struct generation_store *s);
/* Clear the flag that says that the data directory was copied. Durable with the next sync. */
void generation_store_clear_copied_flag(struct generation_store *s);

#endif
