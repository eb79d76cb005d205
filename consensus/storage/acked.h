/* Keeps a mark in a file of its own: the index of the last log entry that this node has
 * acknowledged as being on its disk.
 *
 * Raft is safe only if a server never forgets what it acknowledged. libraft cannot tell a log that
 * lost its tail from a clean one: it takes a bad batch at the end of an open segment for a torn
 * write, and cuts it off without a message (uv_segment.c, uvSegmentLoadOpen). The mark in this file
 * shows the difference. An entry that was only half written when the power failed was never
 * acknowledged, so the mark is below it. A log that ends below the mark has lost something.
 *
 * The file is one page. A separate thread raises the mark, because a write blocks if the file
 * system is frozen or the disk hangs, and the loop must keep running. The mark survives the death
 * of the process. The mark may then be too low: it may miss the entries acknowledged in the last
 * moment, and more entries after a power cut. The mark is never too high. It is raised only once
 * the entry is durable. It is lowered, on the disk too, before the end of the log is truncated.
 *
 * A second number in the file says that a cut of the log is under way (cut.h). The number is set
 * before the cut is requested, and cleared once the cut has happened. Both times, writing continues
 * only when the number is on the disk. Two more numbers are noted just before this node writes a
 * snapshot: the last entry of the snapshot, and the first entry of the open segment. See
 * segments_close_left(). Loop thread only, except for the steps of a cut (libraft/cut_steps.c). */
#ifndef HOLDFAST_CONSENSUS_STORAGE_ACKED_H
#define HOLDFAST_CONSENSUS_STORAGE_ACKED_H

#include <stdint.h>

struct acked;

/* Open or make `dir`/acknowledged. Returns 0 or an error code; ERROR_FILE_CORRUPT: the file is
 * there but not ours. The disk space is reserved, so that a full disk cannot make a later write
 * fail. */
[[nodiscard]] uint32_t acked_open(const char *dir, struct acked **ret);
void acked_close(struct acked *a); /* NULL is fine. */

/* Write `dir`/acknowledged again if it has vanished, and log that. A failure is left to the next
 * call. Blocks; any thread, one at a time. */
void acked_restore(struct acked *a, const char *dir);

uint64_t acked_index(const struct acked *a);
void acked_raise(struct acked *a, uint64_t index); /* No effect if not higher. */
/* Lower the mark, and wait until the disk has it; no effect if `index` is not lower. Returns 0 or
 * the code of a failed write: then nothing may be truncated. */
[[nodiscard]] uint32_t acked_lower(struct acked *a, uint64_t index);

/* Have a thread probe the disk: the thread writes the page and waits until the disk has it. There
 * is always room for the page. Returns how long the last probe has been waiting; 0 if it has ended.
 * A disk that is full answers, one that hangs does not. */
uint64_t acked_probe_ms(struct acked *a);

/* Get the entry before which the log is being cut off; 0: no cut is under way. */
uint64_t acked_cut(const struct acked *a);
/* Note a cut before entry `index`, and wait until the disk has it. Returns 0 or the code of a
 * failed write. */
[[nodiscard]] uint32_t acked_set_cut(struct acked *a, uint64_t index);

/* An entry that is known to be committed: libraft/committed.c. */
struct acked_commit {
    uint64_t index, digest; /* 0: none. */
};
struct acked_commit acked_commit(const struct acked *a);
/* Note the entry. It reaches the file with the next raise of the mark, and costs no write of its
 * own to the disk. */
void acked_note_commit(struct acked *a, struct acked_commit commit);

/* The first entry of the open segment, noted just before a snapshot is written. */
struct acked_open {
    uint64_t snapshot; /* Last entry in that snapshot; 0: none was noted. */
    uint64_t first;    /* 0: not known. */
};
struct acked_open acked_open_segment(const struct acked *a);
/* Have a thread write `open` to the file, since the loop must not wait for the disk. */
void acked_note_open_segment(struct acked *a, struct acked_open open);
/* Return whether the disk has what was noted last. */
bool acked_open_segment_is_kept(const struct acked *a);

#endif
