/* Tells how much more the disk of the log can take.
 *
 * raft_uv writes into segments of 8 MiB that it has prepared. Their disk space is allocated before
 * anything is written, so a full disk is noticed only when the next segment is prepared. The room
 * left in the prepared segments (`raft_io.capacity`, in KB) is a reserve that nobody can take away.
 * A snapshot has no such reserve, and one that cannot be written ends the process
 * (hazard ignored-io-error). So no snapshot is begun without room for it.
 *
 * Loop thread. room_free() may wait for the disk, as any look at a file may. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_ROOM_H
#define HOLDFAST_CONSENSUS_STORAGE_ROOM_H

#include <stdint.h>

#define ROOM_SEGMENT_BYTES ((uint64_t)8 << 20)

/* Get how many bytes the file system of `dir` has left for this process. Returns UINT64_MAX if that
 * is not known; in that case nothing is refused for lack of room. */
uint64_t room_free(const char *dir);

/* Try the disk of the log without writing to it. Returns false if the file system is read-only or
 * the disk fails. Blocks while the file system is frozen or the disk hangs. Any thread. */
bool room_probe(const char *dir);

/* Return whether the log is nearly full: its prepared room, `capacity_kb`, is less than a segment,
 * and the disk has no room to prepare another segment. */
bool room_is_low(const char *dir, unsigned capacity_kb);

/* Return whether a snapshot of `bytes` may be written: there is room for it, and some to spare for
 * what other programs write meanwhile. */
bool room_for_snapshot(const char *dir, uint64_t bytes);

/* Keep 1 MiB of spare room, as a file `spare` in `dir`. raft_uv cannot start on a full disk, since
 * it first tries out what the file system can do, in a file of its own. So a daemon that is
 * restarted on a full disk first gives up the spare room. raft_uv then closes its open segments,
 * which frees their unused space, and prepares new segments in that space. */
void room_spare_keep(const char *dir);    /* Create the file if missing and room allows. */
void room_spare_give_up(const char *dir); /* Delete the file if there is no room. */

#endif
