/* Keeps a leader from sending entries again that are still on their way to a follower.
 *
 * If a follower has not answered between two ticks, libraft sends it all entries again that it has
 * not acknowledged (timeout.c, checkContactQuorum). On a link that takes longer than a tick for one
 * batch of entries (split_entries.h), this happens after each batch, and each time from a later
 * entry, so resend.h does not see it. The repetitions grow with the square of the lag, and later
 * entries wait behind them: a lag of 8 MB at 12 Mbit/s stopped all commits for more than a minute.
 *
 * Invariant: entries are left out only if they were queued on the same connection in this term, and
 * that connection is still busy. An idle connection takes everything, so a follower gets again what
 * it has ignored. Pure; loop thread only. */
#ifndef HOLDFAST_CONSENSUS_TRANSPORT_INFLIGHT_H
#define HOLDFAST_CONSENSUS_TRANSPORT_INFLIGHT_H

#include <raft.h>

/* The latest consecutive entries that were queued on one connection. Zeroed: none. */
struct inflight {
    raft_term term;
    raft_index prev, last; /* The Raft indexes after `prev`, up to and including `last`. */
};

/* Remove from the AppendEntries `a` the entries that are already in flight, and record the rest.
 * `is_busy`: the connection has a backlog. Returns false if all entries of `a` were removed. */
bool inflight_remove_sent_entries(struct inflight *u, struct raft_append_entries *a, bool is_busy);

#endif
