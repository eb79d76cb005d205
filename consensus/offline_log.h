/* The Raft log of a stopped node: loaded as at startup, and truncated.
 *
 * Nothing is applied or sent. The caller holds the lock of the data directory. All functions block.
 * A disk error during a truncation exits with a message; the truncation can be repeated. */
#ifndef HOLDFAST_CONSENSUS_OFFLINE_LOG_H
#define HOLDFAST_CONSENSUS_OFFLINE_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct offline_log;

/* `dir` is borrowed. Returns 0, or a code with *ret_why (to free). */
uint32_t offline_log_open(const char *dir, struct offline_log **ret, char **ret_why);
void offline_log_close(struct offline_log *l);

/* Get the state in the newest snapshot (borrowed), and its position; false if there is none. */
bool offline_log_snapshot(const struct offline_log *l, uint64_t *ret_position,
                          const uint8_t **ret_state, size_t *ret_len);
/* Get the first entry after that snapshot, and the last entry, as they were loaded. */
uint64_t offline_log_first(const struct offline_log *l);
uint64_t offline_log_last(const struct offline_log *l);
/* Get the batch (batch.h) in entry `index`, borrowed; false if the entry is one of raft's own. */
bool offline_log_entry(const struct offline_log *l, uint64_t index, const void **ret_data,
                       size_t *ret_len);

/* Remove entry `index` and all later ones from the disk. This node then lacks entries that it has
 * acknowledged, so it must never take part in its epoch again. */
void offline_log_truncate(struct offline_log *l, uint64_t index);

#endif
