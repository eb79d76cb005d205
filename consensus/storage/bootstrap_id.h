/* Distinguishes clusters with different initial members. Each of the first nodes writes the first
 * entry of its log for itself, from the `peers` of its own file. Raft assumes that this entry is
 * the same on all of them. If the entry differs, an id may mean different nodes, and two majorities
 * need not have a node in common.
 *
 * *Invariant:* two nodes that name different initial members (`founders`) never connect to each
 * other. A node that joined later, or whose directory predates this check, is not checked. */
#ifndef HOLDFAST_CONSENSUS_STORAGE_BOOTSTRAP_ID_H
#define HOLDFAST_CONSENSUS_STORAGE_BOOTSTRAP_ID_H

#include <stdint.h>

/* Return why a peer is refused, or NULL. `theirs` and `ours` are hashes of the initial members'
 * names, as the peer and this node know them; 0: unknown. */
const char *check_same_initial_members(uint64_t theirs, uint64_t ours);

/* Like check_same_initial_members(), for digests of the cluster's first command.
 *
 * The same nodes may bootstrap a second cluster. That can happen if the nodes that know the first
 * cluster are off, and a node whose data directory was emptied starts together with a node that has
 * never run. Entries of the two clusters may have the same index and term, and raft would treat
 * them as equal. Therefore each node remembers the *origin*, a digest of the first command that was
 * ever applied.
 *
 * *Invariant:* two nodes with different origins never speak to each other. A node that got the
 * state only by a snapshot knows no origin (0) and is not checked. */
const char *check_same_first_command(uint64_t theirs, uint64_t ours);

#endif
