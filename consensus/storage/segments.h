/* The segments of raft's log: where they end, and their repair after a crash.
 *
 * A cut at an entry removes this entry and all later ones from the log. libraft writes a new,
 * shorter copy of the segment that holds the entry, and then removes the old segment and all later
 * ones (uv_truncate.c), without reporting errors. Or it writes a snapshot and then removes all
 * segments.
 *
 * All functions block for a few system calls. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_SEGMENTS_H
#define HOLDFAST_CONSENSUS_STORAGE_SEGMENTS_H

#include <stdint.h>

#include "consensus/storage/acked.h"

/* Return whether no segment holds entry `index` or a later one: each closed segment ends before
 * `index`, and nothing was written to the open ones. False also if the folder cannot be read. */
bool segments_end_before(const char *dir, uint64_t index);

/* Return whether all full segments are closed: at most one open segment has been written to. A
 * segment that has become full stays open for a moment. If raft_uv fails to close it, it stays open
 * for good, and raft_uv does not report that. False also if the folder cannot be read. */
bool segments_are_closed(const char *dir);

/* Make the folder itself durable. Return whether that succeeded. */
bool segments_sync(const char *dir);

/* Repair the folder if the process ended while libraft cut the log off at entry `cut`. Call this
 * before the log is loaded. The repaired log has all entries before the cut, and may have some of
 * the old entries at or after the cut. Those entries do no harm: they were never acknowledged, and
 * no new entry is written before a cut is complete. This function removes:
 *
 * - all segments, if a snapshot has all entries before the cut;
 * - closed segments that begin at the cut or later;
 * - open segments, if the closed ones go up to the cut without a gap: the open ones then hold only
 *   entries at or after the cut, and libraft would give these entries wrong indices;
 * - the new, shorter segment, complete or not, if the old one still exists.
 *
 * Returns 0, or an error code with *ret_why (to free). Can be repeated after a crash. */
[[nodiscard]] uint32_t segments_repair(const char *dir, uint64_t cut, char **ret_why);

/* Get the first entry of the oldest open segment, which follows the closed ones; 0: the folder
 * cannot be read. */
uint64_t segments_open_first(const char *dir);

/* Close a segment that the former process failed to close. Call this before the log is loaded.
 * An open segment has no index in its name, so libraft assumes that its entries follow the closed
 * segments or, if there are none, the newest snapshot. libraft would apply these entries twice in
 * these cases:
 *
 * - The segment was to be closed for a snapshot. raft_uv writes the snapshot although closing has
 *   failed, and may remove all earlier segments. `open` tells where the segment belongs: acked.h.
 * - A later segment was closed, as at an orderly stop. The gap before the later segment tells where
 *   the open segment belongs.
 *
 * Return 0, or an error code with *ret_why (to free). Can be repeated after a crash. */
[[nodiscard]] uint32_t segments_close_left(const char *dir, struct acked_open open, char **ret_why);

#endif
