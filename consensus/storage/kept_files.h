/* Writes the files of raft's directory again if they vanish while the log is open.
 *
 * Each file that the next start needs is held open. So its content outlives its name, and is copied
 * back as it was. That needs neither a leader nor an applied state. A file counts as vanished if it
 * was deleted, moved away or replaced by another one. A segment that is put back from an old copy
 * is renamed if it repeats entries.
 *
 * raft_uv removes files, too: when it writes a snapshot or truncates the log. The caller releases
 * these files before, and does not call kept_files_check() until raft_uv has finished.
 *
 * raft_uv goes on writing to an open segment that has vanished. The copy of such a segment is made
 * while nothing is written, and then takes the place of raft_uv's descriptor. If raft_uv has tried
 * to close the segment meanwhile, the copy gets the name of a closed segment.
 *
 * One call at a time, on any thread, except where a function says otherwise. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_KEPT_FILES_H
#define HOLDFAST_CONSENSUS_STORAGE_KEPT_FILES_H

#include <stddef.h>
#include <stdint.h>

struct kept_files;

/* The log as raft_uv has written it. */
struct kept_log {
    uint64_t snapshot; /* Last entry in the newest snapshot; 0: there is none. */
    bool is_idle;      /* The caller writes no Raft entry until kept_files_replace_writer_fds(). */
    uint64_t last;     /* Last entry on the disk. Used only if `is_idle`. */
};

struct kept_result {
    bool unreadable;         /* The directory could not be listed. Nothing else is set. */
    bool restored;           /* Vanished files were recreated, and their names logged. */
    bool failed;             /* A vanished file could not be recreated; the cause was logged. */
    bool needs_idle;         /* An open segment has vanished: call again with `is_idle`. */
    bool needs_snapshot;     /* A Raft file vanished before it could be held open. */
    unsigned metadata_files; /* How many of the two files with term and vote are there. */
};

/* Track the Raft files in `dir` (borrowed), whose new segments have `segment_bytes`. No I/O. */
struct kept_files *kept_files_new(const char *dir, size_t segment_bytes);
void kept_files_free(struct kept_files *k); /* NULL is fine. */

/* Hold new Raft files open, and recreate those that have vanished. Blocks. */
struct kept_result kept_files_check(struct kept_files *k, struct kept_log log);
/* Point raft_uv's descriptors at the segments that the last check has recreated. Call this on the
 * loop thread, where raft_uv closes its descriptors. */
void kept_files_replace_writer_fds(struct kept_files *k);

/* Stop tracking the files that raft_uv may delete after a snapshot: older snapshots, and segments
 * that end before entry `keep`. */
void kept_files_release_before(struct kept_files *k, uint64_t keep);
/* Stop tracking the segments that raft_uv may delete when it truncates the log at `index`. */
void kept_files_release_from(struct kept_files *k, uint64_t index);

/* Return whether a file that is kept open has been deleted. Blocks. */
bool kept_files_any_deleted(const struct kept_files *k);

/* Make `dir` again if it has vanished, and also the directories that it is in. Returns whether
 * `dir` was made. Blocks; any thread, at any time. */
bool kept_files_make_dir(const char *dir);

#endif
