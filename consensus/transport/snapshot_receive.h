/* Reassembles a snapshot from its chunks (wire.h, snapshot_send.h).
 *
 * Whether the node wants a snapshot is asked at its first chunk, so one that is refused costs 64
 * KiB of the network and no memory.
 *
 * Invariant: a node assembles one snapshot at a time, from one connection, and with the bytes in
 * order. So all peers together make it hold at most CONSENSUS_STATE_BYTES_MAX here. A first chunk
 * that is wanted replaces what was begun. Pure, but for raft_malloc(). */
#ifndef HOLDFAST_CONSENSUS_TRANSPORT_SNAPSHOT_RECEIVE_H
#define HOLDFAST_CONSENSUS_TRANSPORT_SNAPSHOT_RECEIVE_H

#include "consensus/transport/wire.h"

/* A snapshot that is being received. To initialize, zero the struct and set `wants`. */
struct snapshot_receive {
    bool (*wants)(const struct raft_install_snapshot *head, void *data);
    void *data;
    const struct wire_sender *from; /* Identifies the connection; NULL: no transfer. */
    struct raft_message message;
    size_t filled;
};

enum snapshot_receive_result {
    SNAPSHOT_RECEIVE_MORE,
    SNAPSHOT_RECEIVE_WHOLE,
    SNAPSHOT_RECEIVE_UNWANTED, /* This node does not need the snapshot; the sender must stop. */
    SNAPSHOT_RECEIVE_MALFORMED,
};

/* Add a snapshot chunk from the untrusted parameters of raft.snapshot. On SNAPSHOT_RECEIVE_WHOLE
 * the caller owns *ret. `from` is borrowed until then, or until snapshot_receive_discard(). */
enum snapshot_receive_result snapshot_receive_chunk(struct snapshot_receive *a,
                                                    const struct wire_sender *from,
                                                    const struct value *params,
                                                    struct raft_message *ret);
void snapshot_receive_discard(struct snapshot_receive *a, const struct wire_sender *from);

#endif
