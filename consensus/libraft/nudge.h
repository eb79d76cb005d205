/* Tells followers at once that an entry is committed.
 *
 * Raft carries the commit index on AppendEntries messages. When nothing more is being written, a
 * follower learns only from the next heartbeat that the last entry is committed: for up to 80 ms
 * the owner of a group does not know that it has to start something. So when the commit index has
 * risen and no message has told a peer, this module sends a heartbeat of its own: an empty
 * AppendEntries after the last entry that this peer has acknowledged. A leader may send such a
 * message at any time (Raft thesis, figure 3.1).
 *
 * Invariant: the heartbeat is a copy of the last message that libraft itself sent to this peer in
 * this term, with only three differences. It has no entries, its position is after that message's
 * entries, and it carries a commit index that libraft has reached since. The heartbeat is sent only
 * if the peer has acknowledged those entries, so the consistency check at the peer succeeds. Loop
 * thread. */
#ifndef HOLDFAST_CONSENSUS_LIBRAFT_NUDGE_H
#define HOLDFAST_CONSENSUS_LIBRAFT_NUDGE_H

#include <raft.h>

struct guard;
struct nudge;

/* `raft` and `guard` are borrowed until nudge_free(). */
struct nudge *nudge_new(struct raft *raft, struct guard *guard);
void nudge_free(struct nudge *n);

/* Tell the followers that lack the commit index. Call it in each turn of the loop while raft is
 * open, after that turn's entries were proposed: they carry the commit index themselves. */
void nudge_on_turn(struct nudge *n);

#endif
