/* Bounds what connections may hold: threads, time and memory. Any thread.
 *
 * Each connection has a slot. When all slots are taken, a new connection gets the slot of one that
 * waits for its caller, so callers who send or read slowly cannot lock others out. A connection is
 * closed by shutdown(2), which its thread notices. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_CONNECTION_LIMITS_H
#define HOLDFAST_CLIENTS_WEB_HTTP_CONNECTION_LIMITS_H

#include <stddef.h>

enum {
    CONNECTION_SLOTS_MAX = 256,
    WORKING_MAX = 64,
    WORKING_PER_PEER_MAX = 48,
    WAITERS_MAX = 48,
    WAITERS_PER_PEER_MAX = 32,
    STREAMS_MAX = 128,
    STREAMS_PER_PEER_MAX = 32,
    HELD_BYTES_MAX = 24 << 20,
    SMALL_BODY_BYTES = 32 << 10, /* A body this small is served even above the memory limit. */
    READING_MS = 10000,
    SENDING_MS = 30000,
};

enum connection_slot_state {
    CONNECTION_SLOT_READING,   /* Waiting for headers or body; READING_MS for each. */
    CONNECTION_SLOT_WORKING,   /* Access is being checked, or a handler runs. */
    CONNECTION_SLOT_AWAITING,  /* A handler waits for the cluster, at the caller's request. */
    CONNECTION_SLOT_SENDING,   /* Waiting for the client to read the response; SENDING_MS in all. */
    CONNECTION_SLOT_STREAMING, /* Sends events as they come. */
};

struct connection_slots;
struct connection_slot;

struct connection_slots *connection_slots_new(void);
void connection_slots_free(struct connection_slots *s); /* All connections must be closed. */
/* Close the connections that have timed out. Call this a few times a second. */
void connection_slots_close_timed_out(struct connection_slots *s);
/* Close the connections that wait for a request. Returns true once all connections are closed. */
bool connection_slots_close(struct connection_slots *s);

/* Allocate a slot for the connection `fd` of the IP address `peer`, in CONNECTION_SLOT_READING.
 * Call connection_slot_release() before `fd` is closed. */
struct connection_slot *connection_slot_take(struct connection_slots *s, int fd, const char *peer);
void connection_slot_release(struct connection_slot *slot);
const char *connection_slot_peer(const struct connection_slot *slot);
/* Change a connection's state. Returns false, and changes nothing, if too many connections are in
 * that state, or the running handlers hold too much memory. */
bool connection_slot_set_state(struct connection_slot *slot, enum connection_slot_state state);
/* Record that the connection holds `bytes` of a request or response body. If the total is over the
 * limit, other connections that wait for their clients are closed. */
void connection_slot_set_body_bytes(struct connection_slot *slot, size_t bytes);
/* Return whether the server or the client has closed the connection. */
bool connection_slot_is_closed(const struct connection_slot *slot);

#endif
