/* Holds committed entries that are applied in later loop iterations.
 *
 * libraft applies in one go all entries that become committed. commit.c reports commits to libraft
 * in small steps, with one exception. A new leader may have entries of former terms in its log;
 * these are all committed together with the leader's own first entry, and not before. After a power
 * cut of all nodes these may be 80,000 commands. Applying them takes a second in which the loop
 * handles no messages. The other nodes then elect another leader, which has the same problem. So
 * once a loop iteration has applied enough, the other entries wait here for later iterations.
 *
 * Invariants:
 * - Entries are applied in the order of the log: while one waits, each that follows waits, too.
 * - No proposal is reported as applied before it is.
 * - No leader answers a read from a copy that is behind what others may have read: a leader is not
 *   settled while anything waits, see consensus_is_settled().
 * - Entries that wait are borrowed from raft's own log, which drops entries only when raft takes a
 *   snapshot. So no snapshot is taken while an entry waits. When a snapshot comes from the leader,
 *   all waiting entries become void at once: raft empties its log immediately, before that snapshot
 *   is written and restored. */
#ifndef HOLDFAST_CONSENSUS_APPLY_QUEUE_H
#define HOLDFAST_CONSENSUS_APPLY_QUEUE_H

#include <stddef.h>
#include <stdint.h>

struct committed_entry {
    const void *data; /* Borrowed from raft's log. */
    size_t len;
    uint64_t arrived_ms;
};

struct apply_queue {
    struct committed_entry *entries; /* Owned array; the oldest entry is at index `first`. */
    size_t first, count, size;
};

bool apply_queue_is_empty(const struct apply_queue *b);
void apply_queue_add(struct apply_queue *b, const struct committed_entry *e);
/* Remove and return the oldest committed entry. The queue must not be empty. */
struct committed_entry apply_queue_take(struct apply_queue *b);
void apply_queue_clear(struct apply_queue *b);

#endif
