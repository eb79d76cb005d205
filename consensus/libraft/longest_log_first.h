/* Makes a server that has just started leave the leadership to a server with a longer log.
 *
 * Raft elects a server whose log a majority finds long enough. That log has all that was committed,
 * as long as each voter of the majority remembers what it acknowledged. A voter whose data
 * directory was rolled back does not remember, and may not show it
 * (node/quorum/membership/rollback.h). That voter and a server that was away could elect one of
 * themselves, although the server that has the entries is reachable, too. Nobody can know whether a
 * leader was rolled back: its disk may only have been the slower one.
 *
 * So a server that starts learns how long the others' logs are. As long as its own log is shorter
 * than the longest of them, it neither stands for election nor votes for a server with a shorter
 * log. *Invariant:* if this server was given the length of a voter's log, such an election loses no
 * entry of that log. Raft stays safe, since a server may always refuse its vote. The caller must
 * ensure that no server waits forever for a server that cannot lead. Loop thread. */
#ifndef HOLDFAST_CONSENSUS_LIBRAFT_LONGEST_LOG_FIRST_H
#define HOLDFAST_CONSENSUS_LIBRAFT_LONGEST_LOG_FIRST_H

#include <raft.h>

struct log_end {
    raft_term term; /* Term of the last entry, which raft compares first. */
    raft_index index;
};

struct log_end get_raft_log_end(const struct raft *raft);
/* Get the term of the Raft entry at `index`; 0 if the log does not contain that entry. */
raft_term log_term_at(const struct raft *raft, raft_index index);

/* Return whether this server must not stand for election, because its log is shorter than
 * `longest`, the longest log of the others. */
bool must_defer_to_longer_log(const struct log_end *longest, const struct raft *raft);
/* Return false for election messages that could elect a server whose log is not the longest. */
bool longest_log_allows_message(const struct log_end *longest, const struct raft *raft,
                                const struct raft_message *message);

#endif
