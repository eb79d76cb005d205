/* Sends a snapshot in chunks, each a call of raft.snapshot (wire.h, snapshot_receive.h).
 *
 * A snapshot that is written whole fills every queue on its way, and whatever else goes to that
 * node waits for seconds. Here the answers are the flow control.
 *
 * Invariant: at most SNAPSHOT_CHUNKS_UNANSWERED_MAX chunks are on their way, and only the first
 * until the follower has said that it wants the snapshot. Loop thread only. */
#ifndef HOLDFAST_CONSENSUS_TRANSPORT_SNAPSHOT_SEND_H
#define HOLDFAST_CONSENSUS_TRANSPORT_SNAPSHOT_SEND_H

#include <raft.h>
#include <stdint.h>

#ifndef SNAPSHOT_CHUNK_BYTES /* The simulation uses smaller chunks. */
#define SNAPSHOT_CHUNK_BYTES ((size_t)64 << 10)
#endif

enum {
    SNAPSHOT_CHUNKS_UNANSWERED_MAX = 4, /* Four chunks take 21 ms at 100 Mbit/s. */
    SNAPSHOT_CHUNK_TIMEOUT_MS = 10000,
};

struct snapshot_chunks;
struct rpc_conn;

/* Begin to send `snapshot` to a follower; its data and configuration are borrowed until the
 * transfer ends. `done` is called once, later: with 0 when the follower has all chunks, else with
 * the failed call's error code. The returned handle is invalid from then on. */
struct snapshot_chunks *snapshot_chunks_send(struct rpc_conn *conn,
                                             const struct raft_message *snapshot,
                                             void (*done)(uint32_t code, void *data), void *data);
/* Cancel a transfer that has not finished. `done` is not called. */
void snapshot_chunks_cancel(struct snapshot_chunks *p);

#endif
