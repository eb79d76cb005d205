/* Wraps the raft_io of raft_uv in safeguards against faults of raft_uv and libraft, each of which
 * is explained here.
 *
 * 1. Fail-stop. In libraft 0.22.1 an error of truncate, set_term, set_vote, append or snapshot_put
 *    only skips the rest of that step (legacy.c, tickCb and recvCb only assert that there is none,
 *    and Debian builds libraft without assertions). The term or vote has already changed in memory:
 *    a vote could be given twice, and a follower's memory could differ from its disk. The guard
 *    cannot poll for such an error either, since raft does not become RAFT_UNAVAILABLE. Therefore
 *    each of these errors ends the process, and the next process starts from what the disk holds.
 * 2. Acknowledged entries. The guard raises and lowers the mark of acked.h, and refuses to load a
 *    log that ends below it. Entries that are truncated while they are being written do not raise
 *    the mark when that write ends.
 * 3. No snapshot is installed while one is being taken: takeSnapshotCb sets snapshot_pending to
 *    NULL and then uses it (cowsql src/legacy.c:530-534, still so in main). The guard keeps the
 *    leader's newest snapshot until this node has taken its own, since the leader would send it
 *    again only after 5 s.
 * 4. A failed write of the open segment is never reported: raft_uv means to repeat it, but starts
 *    the wrong timer for that (uv_append.c, uvAliveSegmentWriteCb: prepare_retry instead of
 *    append_retry). The timer's data is another struct, which the timer's callback would mistake
 *    for the segment. guard_watch() sees the failure in the same turn of the loop, and ends the
 *    process before the timer fires.
 * 5. If a message has a change of the configuration after other entries, the follower notes the
 *    change with the index of the first entry (replication.c, replicationAppend:
 *    membershipUncommittedChange(r, index, ...) instead of index + i). The follower never learns
 *    that the change was committed: its snapshots carry the old configuration, and as leader it
 *    refuses every further change for good. Therefore such messages are split: a change always
 *    comes first.
 * 6. A node that reads its log again, or lags, may apply several changes of the configuration at
 *    once. If a snapshot is due then, it is taken after the first change: with all entries, but
 *    with the configuration of that first change (legacy.c: legacyApply() queues an event for each,
 *    and the snapshot is taken between two of these). A node that starts from this snapshot counts
 *    votes by an old configuration. The guard writes the right configuration instead.
 * 7. If a newer snapshot is taken before an older one has been read for a follower, libraft sends
 *    the newer one, with the term of the older one (legacy.c, legacyLoadSnapshotCb). If the terms
 *    differ, the follower can never go on: no entry will match, and each attempt frees memory
 *    twice. The guard corrects the term.
 * 8. If a follower is sent old entries that it already has, with a newer commit index, the follower
 *    sets its own commit index back (replication.c, replicationAppend: it takes the leader's commit
 *    index or the last entry of the message, whichever is smaller, without regard to what was
 *    committed already). A snapshot taken then has an index below what its state holds, and a node
 *    that starts from it applies entries twice. In such a message, the guard lowers the commit
 *    index to the follower's own.
 * 9. raft_recover() appends the configuration that it forces to whatever log loads. That log may
 *    have lost its end, and the appended entry could make it reach the mark (2) again. Therefore
 *    the log is first loaded and compared with the mark.
 * 10. A snapshot for which the disk has no room ends the process (1), and the next process is sent
 *    that snapshot again. Therefore snapshots from the leader are dropped until there is room; the
 *    leader repeats them.
 * 11. A follower that writes nothing is sent everything again with every heartbeat: see resend.h.
 * 12. A cut of the log, which removes its last entries, writes a segment anew. If that fails, on a
 *    full disk for instance, it is not reported: uvTruncateAfterWorkCb and uvFinalizeAfterWorkCb
 *    set `errored`, which nothing reads, and the entries that follow are written as if the cut had
 *    been done. The next start loads the entries that should have been cut off as part of the log,
 *    and puts all later entries after them. The result is a different log, in which nothing seems
 *    to be missing. Therefore the guard writes nothing after a cut until the folder shows that the
 *    cut is done, and ends the process if the cut does not happen: see cut.h. A full segment that
 *    cannot be closed is not reported either. The guard ends the process before another segment is
 *    full or a snapshot is taken (snapshot.c), while all segments can still be read in order. If
 *    the segment was to be closed for a snapshot, or later ones were closed, the next start closes
 *    it: segments_close_left().
 * 13. Entries that were loaded from one segment share memory, their batch. libraft frees the batch
 *    when none of its entries is in the log any more (log.c, isBatchReferenced), even if a message
 *    on its way still holds some of them. Those entries are then sent from freed memory, which is
 *    freed again afterwards. Therefore the guard gives each loaded entry memory of its own.
 * 14. A pre-vote is answered with the term that was asked for (recv_request_vote.c), also by a
 *    server whose own term is later. The candidate never learns of the later term, and is refused
 *    for ever: if no other server has an equally long log, no leader is elected. Therefore a
 *    refusal carries the later term, which the candidate takes over (recv_request_vote_result.c).
 * 15. If a follower that needs a snapshot cannot be reached, libraft reads the whole snapshot from
 *    the disk with every heartbeat. If the snapshot is large, the next read begins before the last
 *    has ended, and the reads use up memory, threads and disk time. Therefore the guard reads one
 *    snapshot at a time, and then pauses for ten times as long, 5 s at most. raft asks anew with
 *    each heartbeat that the follower rejects, so the guard serves only one of the requests that
 *    have piled up meanwhile.
 * 16. libraft takes the address for a follower's snapshot from its configuration when reading the
 *    snapshot begins (legacy.c, legacyLoadSnapshot). A change of the configuration may have freed
 *    that address before the snapshot is sent. The guard looks the address up again; a server that
 *    was removed is sent nothing.
 * 17. A server refuses its vote as long as its own log does not say that it is a voter (election.c,
 *    electionVote). A server that was promoted, but has not been sent the entry that says so, may
 *    be needed for the majority that commits this entry: then no leader is elected. Therefore each
 *    server that is asked may vote, and the candidate counts only the votes of servers that are
 *    voters in its own log.
 * 18. A server that does not stand for election never forgets a leader that is gone: see
 *    forget_leader.h.
 * 19. A voter that is demoted is immediately sent the entry that demotes it, and no longer stands
 *    for election. If the leader dies before the other voters have the entry, they need the vote of
 *    the demoted one, whose log is longer: no leader is elected. Therefore a server that does not
 *    vote is sent a change of the configuration only after the change is committed: by then the
 *    voters can elect one of themselves.
 * 20. A snapshot that was being read for a follower is sent even if closing the log has begun
 *    meanwhile (legacy.c, legacyLoadSnapshotCb): raft_uv then connects to that follower for ever,
 *    and the loop never ends. Therefore nothing is sent once closing has begun.
 * 21. A follower may be sent the first entries of the log again after it has replaced them by a
 *    snapshot. The follower treats them as new entries (replication.c, checkConflictingEntries: no
 *    term at an index means no entry), appends them after all others, and reads beyond their end.
 *    The entries in a snapshot are committed, so the leader has them, too: the guard makes such a
 *    message begin after the snapshot.
 * 22. A leader that hands over tells its successor to take over (TimeoutNow) as soon as the
 *    successor acknowledges any entry, and only once (replication.c, replicationUpdate: match_index
 *    == last_index, where last_index is that of the acknowledgement). If the successor lacks later
 *    entries, it ignores the message, and nothing is committed until the attempt is given up.
 *    Therefore the message is sent only when the successor has all entries.
 * 23. A follower's rejection may arrive after its later acknowledgement. If the leader is probing
 *    at that moment, it goes back to entries that are already acknowledged (progress.c,
 *    progressMaybeDecrement only asserts that it does not). Its count of entries in flight wraps
 *    around, and it sends that follower nothing but heartbeats for the rest of its term. Therefore
 *    the guard corrects a rejection so that it never says that the follower has less than it has
 *    acknowledged.
 * 24. A follower notes a configuration as committed only if it is still the newest when it is
 *    applied (replication.c, replicationApplyConfigurationChange). If the next change has already
 *    arrived, snapshots get an older configuration. If that next change is cut off, the follower
 *    also returns to an older configuration, and may then lead beside another leader. A leader
 *    proposes a change only when the previous change is committed. So when a change is appended,
 *    the guard notes the previous configuration as committed.
 * 25. libraft keeps its log twice: as a list of terms, and as a list of entries. If it cannot add
 *    to the entries, it goes on with lists that differ (legacy.c, legacyHandleUpdateEntries). That
 *    happens if memory runs out, or if an entry that was cut off comes back while a write or a
 *    message still holds it (log.c, refsTryInsert). In both cases the guard ends the process.
 * 26. raft_uv keeps the last three messages for a server that it cannot reach, and their entries
 *    stay in use. libraft's table of entries in use then grows with each later entry (log.c,
 *    refsInit), to the limit of heap.h. Therefore no message with entries waits for a server
 *    that cannot be reached: send_queue_thin(), wire1_outbound_disappoint().
 * 27. A pre-vote is granted or refused with the next term, which has not begun. If the candidate is
 *    a follower again when the answer arrives, it may take that term over
 *    (recv_request_vote_result.c reads a candidate's field in any state), and so depose a working
 *    leader. Therefore such an answer is dropped.
 * 28. A snapshot that comes while another one is being installed is ignored, and never freed
 *    (replication.c, replicationInstallSnapshot). A leader sends a large snapshot several times,
 *    since the follower rejects heartbeats until it has one. Therefore the guard drops a snapshot
 *    that comes during an installation.
 * 29. A snapshot is sent as it is on the disk. If the snapshot is corrupt, the follower replaces
 *    its log by it, and so loses its own data, too. If the snapshot cannot be read, libraft frees
 *    pointers that it never set (legacy.c, legacyLoadSnapshotCb). Therefore the guard checks what
 *    was read, and in both cases sends nothing. The leader takes a new snapshot:
 *    guard_take_snapshot_fault(). If the folder has no snapshot, raft_uv reports success and leaves
 *    its answer unset (uv_snapshot.c, uvSnapshotGetWorkCb). So the guard has that memory zeroed.
 * 30. A tick sends no heartbeat to a follower that was sent anything lately. The next tick
 *    considers that follower unreachable, since it has not answered in between (timeout.c,
 *    checkContactQuorum), and from then on sends it entries only with heartbeats. So an idle
 *    cluster commits up to a heartbeat late, and renewals of leases miss their pulses. Therefore
 *    each tick sends heartbeats to all.
 * 31. A leader's entry can contradict a committed one if voters have forgotten. libraft then frees
 *    the message's entries twice (legacy.c, recvCb), or goes on as if nothing had happened. The
 *    guard ends the process, and says why.
 * 32. A leader learns from a rejected heartbeat that its snapshot has not arrived. If it has taken
 *    a newer one meanwhile, it ignores the rejection (progress.c, progressMaybeDecrement), and
 *    waits for its time-out of 5 s. Nothing is committed for that long if the follower's vote is
 *    needed. Therefore such a rejection shortens the time-out, until the next snapshot is read.
 * 33. When a snapshot's time-out has passed, a tick sends the snapshot again in place of a
 *    heartbeat. If the first one is still on its way, the second is dropped, and the follower has
 *    nothing to answer. The next tick takes that silence for another failure (timeout.c,
 *    checkContactQuorum), and so on for an election time-out. A leader that needs this follower
 *    may step down, and the transfer begins anew in the next term. Therefore the guard sends the
 *    heartbeat that is left out.
 * 34. raft_uv does not notice that its files were deleted. It goes on writing to an open segment
 * that has no name, and crashes when it cuts a log whose segments are gone (uv_truncate.c,
 *    uvTruncateWorkCb). Therefore the guard checks the folder four times a second, before each
 *    snapshot and cut, and at the end, and writes again what has vanished: see kept_files.h.
 *
 * Loop thread only. */
#ifndef HOLDFAST_CONSENSUS_GUARD_GUARD_H
#define HOLDFAST_CONSENSUS_GUARD_GUARD_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "consensus/storage/acked.h"

struct guard;
struct histogram;

/* Ends the process: see consensus_callbacks.fatal. */
typedef void (*guard_fatal)(const char *message, void *data) __attribute__((noreturn));

/* Wrap `io` in place, after raft_uv_init() and before raft_init(). `acked` is borrowed until
 * guard_close(). The guard of a raft_io is found by the address of the raft_io alone, since raft_uv
 * uses every other field itself. */
struct guard *guard_open(struct raft_io *io, struct acked *acked, guard_fatal fatal, void *data);
/* Text to append to libraft's error message: what an operator can do, or "". */
const char *io_remedy(const char *errmsg);
/* Call it after raft has been closed. */
void guard_close(struct guard *g); /* NULL is fine. */

/* Call it at the end of every turn of the loop, while raft is open: see 4 and 12. */
void guard_watch(struct guard *g);
/* Return whether more is committed than raft has been told: then the next turn must come at
 * once. */
bool guard_is_behind(const struct guard *g);

/* guard_on_send(): call `sent` for every message that raft sends (borrowed during the call); NULL:
 * no longer. guard_send(): send a message as raft would. */
void guard_on_send(struct guard *g, void (*sent)(const struct raft_message *message, void *data),
                   void *data);
int guard_send(struct guard *g, struct raft_io_send *req, const struct raft_message *message,
               raft_io_send_cb cb);

/* Give raft a message that has not come through raft_uv. Takes its entries or snapshot. */
void guard_receive(struct guard *g, struct raft_message *message);
/* Return whether a snapshot that begins to come could be installed now: see 3, 10 and 28. */
bool guard_wants_snapshot(const struct guard *g, const struct raft_install_snapshot *head);

/* Keep raft out of the cluster (`held`), or let it take part. While it is held, its messages are
 * not sent, incoming ones are dropped, and no time passes in which it could stand for election. */
void guard_hold(struct guard *g, bool held);

/* Let the server with the longest log of the others lead: see longest_log_first.h. That log ends
 * with entry `index` of `term`. If both are 0, any server may lead. */
void guard_let_lead(struct guard *g, raft_term term, raft_index index);

/* Call `reached` (NULL: no longer) when the log of server `id` has grown on its disk: that log then
 * has all that the leader of `term` had up to entry `index`. The guard reports this server's log
 * and, while this server leads, its followers' logs. It always reports an entry before the leader
 * counts it. So an entry that a server has helped to commit has already been reported. Also call
 * `reached` with index 0 for each server that leads, stands for election or votes in `term`. */
void guard_on_reach(struct guard *g,
                    void (*reached)(raft_id id, raft_term term, raft_index index, void *data),
                    void *data);

/* Ask `has_room` whether a snapshot of `bytes` fits on the disk (see 10). NULL: it always fits. */
void guard_ask_room(struct guard *g, bool (*has_room)(uint64_t bytes, void *data), void *data);

/* Set the folder of the segments, for 12; borrowed. NULL: assume that each cut succeeds. */
void guard_set_folder(struct guard *g, const char *dir);

/* Write files again that vanish from that folder: see 34. Call it once the log is loaded. The
 * checks run on threads of `loop`. `segment_bytes` is raft_uv's size of a segment. */
void guard_keep_files(struct guard *g, uv_loop_t *loop, size_t segment_bytes);

/* Get how long the oldest append has been under way; 0 if no append is under way. */
uint64_t guard_writing_ms(const struct guard *g);
/* Get how long appends have been under way without any of them finishing. A slow disk finishes some
 * appends; a disk that hangs finishes none. */
uint64_t guard_stalled_ms(const struct guard *g);

/* Get how long the finished appends took, each until it was on the disk. Borrowed. */
const struct histogram *guard_write_times(const struct guard *g);

/* Get when entry `index` came to this node's log, as its own proposal or in a leader's message, on
 * clock_boot_ms(). 0: not known, since it was long ago or before this process. */
uint64_t guard_arrived_ms(const struct guard *g, raft_index index);

/* Get when a leader last told of a new commit, by clock_boot_ms(); 0: never. */
uint64_t guard_told_commit_ms(const struct guard *g);

/* Return whether the leader that raft names has long been silent: see forget_leader.h. */
bool guard_misses_leader(const struct guard *g);

/* Return whether a snapshot of this node's own state is being written. */
bool guard_is_taking_snapshot(const struct guard *g);

/* Get libraft's code for why the newest snapshot could not be sent to a follower, and forget it.
 * 0: no read has failed since the last call. See 29. RAFT_NOTFOUND: the snapshot has vanished, or a
 * segment that only a new snapshot can replace. */
int guard_take_snapshot_fault(struct guard *g);

/* Announce that the data of this node's next own snapshot will not be ready when raft asks to write
 * it. The guard then holds the snapshot until guard_give_image(). */
void guard_expect_image(struct guard *g);
/* Write the snapshot that is held. `release` is called once `image` is not needed any more. If
 * `image` is NULL, give the snapshot up: raft is told RAFT_CANCELED, as if its I/O were being
 * closed; in builds without assertions, as Debian's are, this only ends this snapshot. If raft was
 * closed meanwhile nothing is written. */
void guard_give_image(struct guard *g, const struct raft_buffer *image, void (*release)(void *data),
                      void *data);

/* Call `installing` for each snapshot from the leader before it is written. If it returns true,
 * the guard waits for guard_has_read() before it tells raft that the snapshot is installed. `image`
 * stays valid until that call. */
void guard_on_install(struct guard *g,
                      bool (*installing)(const struct raft_buffer *image, void *data), void *data);
void guard_has_read(struct guard *g);

/* Call `checking` for each snapshot that was read for a follower. If it returns true, `image` stays
 * valid, and is not sent, until guard_has_checked() is called. Otherwise the guard checks it. */
void guard_on_get(struct guard *g, bool (*checking)(const struct raft_buffer *image, void *data),
                  void *data);
void guard_has_checked(struct guard *g, bool intact);

#endif
