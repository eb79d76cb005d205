/* Splits a message with many entries into messages of a bounded size.
 *
 * If a follower lags, libraft sends it all missing entries in one message: up to 1024 entries, many
 * of them of 64 KB. The follower reads, copies and writes the message in one loop iteration: for 30
 * MB that takes 0.1 to 0.2 s, during which the follower renews no lease.
 *
 * Invariant: each part is a message that libraft could have sent: its entries are consecutive, it
 * names the entry before them, and it goes after the part before it on the same connection. If the
 * connection breaks in between, the follower finds a gap and reports it, as for any message that is
 * lost. Loop thread only. */
#ifndef HOLDFAST_CONSENSUS_LIBRAFT_SPLIT_ENTRIES_H
#define HOLDFAST_CONSENSUS_LIBRAFT_SPLIT_ENTRIES_H

#include <raft.h>

#ifndef PART_BYTES             /* The simulation uses a lower limit. */
#define PART_BYTES (256 << 10) /* Entry bytes per message; a larger entry is sent alone. */
#endif

/* The type of raft_io's send(). */
typedef int (*raft_send_function)(struct raft_io *io, struct raft_io_send *req,
                                  const struct raft_message *message, raft_io_send_cb cb);

/* Send an AppendEntries with `send`, split if it is large. `cb` runs when all parts are sent. */
int split_entries_send(raft_send_function send, struct raft_io *io, struct raft_io_send *req,
                       const struct raft_message *message, raft_io_send_cb cb);

#endif
