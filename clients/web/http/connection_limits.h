/* Bounds what connections may hold: threads, time and memory. Any thread.
 *
 * Each connection has a seat. When all seats are taken, a new connection gets the seat of one that
 * waits for its caller, so callers who send or read slowly cannot lock others out. A connection is
 * ended by shutdown(2), which its thread notices. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_CONNECTION_LIMITS_H
#define HOLDFAST_CLIENTS_WEB_HTTP_CONNECTION_LIMITS_H

#include <stdbool.h>
#include <stddef.h>

enum {
    SEATS_MAX = 256,
    WORKING_MAX = 64,
    WORKING_PER_PEER_MAX = 48,
    WAITERS_MAX = 48,
    WAITERS_PER_PEER_MAX = 32,
    STREAMS_MAX = 128,
    STREAMS_PER_PEER_MAX = 32,
    HELD_BYTES_MAX = 24 << 20,
    SMALL_BODY_BYTES = 32 << 10, /* A body of this size is served although too much is held. */
    READING_MS = 10000,
    SENDING_MS = 30000,
};

enum seat_state {
    SEAT_READING,   /* Waits for a request's headers, or for its body; for READING_MS each. */
    SEAT_WORKING,   /* The visitor is judged, or a handler runs. */
    SEAT_AWAITING,  /* A handler waits for the cluster, for as long as the caller has asked. */
    SEAT_SENDING,   /* Waits for the caller to take an answer; for SENDING_MS in all. */
    SEAT_STREAMING, /* Sends events as they come. */
};

struct seats;
struct seat;

struct seats *seats_new(void);
void seats_free(struct seats *s); /* No seat may be left. */
/* End the connections whose time is over. Call this a few times a second. */
void seats_sweep(struct seats *s);
/* End the connections that wait for a request. Returns true once all connections are ended. */
bool seats_close(struct seats *s);

/* Seat the connection `fd` of the IP address `peer`, in SEAT_READING. Call seat_leave() before `fd`
 * is closed. */
struct seat *seat_take(struct seats *s, int fd, const char *peer);
void seat_leave(struct seat *seat);
const char *seat_peer(const struct seat *seat);
/* Go on to `state`. Returns false, and changes nothing, if too many seats are in that state, or
 * the seats that work hold too much. */
bool seat_enter(struct seat *seat, enum seat_state state);
/* Note that the connection now holds `bytes` of a body or an answer. If all together hold too much,
 * others that wait for their callers are ended. */
void seat_hold(struct seat *seat, size_t bytes);
/* True if the connection was ended here, or the caller has closed it. */
bool seat_is_gone(const struct seat *seat);

#endif
