/* Finds out whether the Raft logs of two nodes have forked.
 *
 * Raft compares entries by index and term alone. That suffices as long as a majority remembers its
 * terms. Voters that were restored from disk images can use a term a second time, and commit other
 * entries in it. Raft would then join the two logs without noticing. So each node describes its log
 * to the others, and they compare the content of a committed entry. A command entry names its
 * leader, time and number (storage/batch.h), so logs that agree on one also agree before it.
 *
 * Invariant: FORK_FOUND is never returned in a cluster whose voters have forgotten nothing. There,
 * all nodes commit the same entry at an index, terms never fall along the committed log, and an
 * index and a term identify one entry. Each test for a fork negates one of these three.
 *
 * Of two nodes, the one that has committed more can always decide, unless a snapshot has replaced
 * the other's last committed entry. So both must compare. Loop thread. */
#ifndef HOLDFAST_CONSENSUS_FORK_H
#define HOLDFAST_CONSENSUS_FORK_H

#include <stdint.h>

struct consensus;

/* The summary of its Raft log that a node sends to its peers. */
struct log_summary {
    /* The last entry that the node knows to be committed, also from before its start. The digest
     * is 0 if only a snapshot has the entry. */
    uint64_t index, term, digest;
    uint64_t last;   /* The index of the last entry. */
    uint32_t leader; /* The leader that the node knows; 0: none. */
};

enum { LOG_SUMMARY_BYTES = 112 }; /* The longest text of a summary, with its NUL. */

struct log_summary consensus_summarize_log(const struct consensus *c);
void log_summary_format(const struct log_summary *s, char ret[LOG_SUMMARY_BYTES]);
/* Returns false if `text` does not begin with a summary. */
bool log_summary_parse(const char *text, struct log_summary *ret);

enum fork_verdict {
    FORK_NONE,    /* Nothing in this node's log contradicts the other node's committed entry. */
    FORK_FOUND,   /* The logs have forked. */
    FORK_TOO_OLD, /* This node's log no longer reaches back to the other node's committed entry. */
};
enum fork_verdict consensus_find_fork(const struct consensus *c, const struct log_summary *other);

#endif
