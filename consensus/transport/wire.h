/* raft's messages as parameters of RPC messages: wire 2 of transport.h.
 *
 *   raft.message   {fields: [type, version, term, ...], entries: [term, type, data, ...]}
 *   raft.snapshot  {fields: [...], conf, total, offset: 0, data}   the first chunk
 *                  {offset, data}                                  each further one
 *
 * wire.c lists the fields of each type; a reader ignores those that follow. No message names its
 * sender: that is the node at the other end of the connection.
 *
 * The readers are safe on untrusted input. Pure, but for raft_malloc(); any thread. */
#ifndef HOLDFAST_CONSENSUS_TRANSPORT_WIRE_H
#define HOLDFAST_CONSENSUS_TRANSPORT_WIRE_H

#include <raft.h>
#include <stdbool.h>

#include "base/bytes.h"
#include "base/value.h"

enum {
    WIRE_ENTRIES_MAX = 1024, /* In one message: as many as may be in flight. */
    WIRE_SERVERS_MAX = 1024, /* In one configuration. */
};

/* The node at the other end of a connection. */
struct wire_sender {
    raft_id id;
    const char *address; /* Messages that are read borrow it. */
};

/* Append the parameters of raft.message. `m` is no InstallSnapshot. */
void wire_write(const struct raft_message *m, struct bytes *out);
/* Read the parameters of raft.message. Returns false if they are malformed. Otherwise *ret is as
 * libraft takes it: the entries are an array, and their data is one block, their `batch`. */
bool wire_read(const struct value *params, const struct wire_sender *from,
               struct raft_message *ret);

/* Append the parameters of raft.snapshot, with `len` bytes of the snapshot `m` from `offset` on. */
void wire_write_chunk(const struct raft_message *m, size_t offset, size_t len, struct bytes *out);
/* Read the snapshot's header from its first chunk. Returns false if it is malformed, or if the
 * snapshot is empty or larger than CONSENSUS_STATE_BYTES_MAX. *ret has its configuration and the
 * length of its data, but no memory for the data yet. */
bool wire_read_snapshot_header(const struct value *params, const struct wire_sender *from,
                               struct raft_message *ret);

/* Free what a received message owns, if libraft does not get it. */
void wire_release(struct raft_message *m);

#endif
