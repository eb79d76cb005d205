/* The Raft log of a stopped node: loaded as at startup, and truncated.
 *
 * Nothing is applied or sent. The caller holds the lock of the data directory. All functions block.
 * A disk error during a truncation exits with a message; the truncation can be repeated. */
#ifndef HOLDFAST_CONSENSUS_OFFLINE_LOG_H
#define HOLDFAST_CONSENSUS_OFFLINE_LOG_H

#include <stddef.h>
#include <stdint.h>

struct offline_log;

/* Load a stopped node's Raft log from `dir` (borrowed). Returns 0, or a code; free *ret_why. */
[[nodiscard]] uint32_t offline_log_open(const char *dir, struct offline_log **ret, char **ret_why);
void offline_log_close(struct offline_log *l);

/* Get the newest snapshot's cluster state (borrowed) and log position; false if there is none. */
bool offline_log_get_snapshot(const struct offline_log *l, uint64_t *ret_position,
                              const uint8_t **ret_state, size_t *ret_len);
/* Get the Raft index of the first entry after the newest snapshot, and of the last entry. */
uint64_t offline_log_first_index(const struct offline_log *l);
uint64_t offline_log_last_index(const struct offline_log *l);
/* Get the commands (batch.h) of Raft entry `index`, borrowed; false for libraft's own entries. */
bool offline_log_entry(const struct offline_log *l, uint64_t index, const void **ret_data,
                       size_t *ret_len);

/* Remove Raft entry `index` and all later ones from the disk. This node then lacks entries that it
 * has acknowledged, so it must never take part in its epoch again. */
void offline_log_truncate(struct offline_log *l, uint64_t index);

#endif
