/* The stream of stream.h on a socket: connecting (client_connect.c) and moving bytes (stream.c). */
#ifndef HOLDFAST_NET_CLIENT_CLIENT_PRIVATE_H
#define HOLDFAST_NET_CLIENT_CLIENT_PRIVATE_H

#include <stdint.h>

#include "net/address.h"
#include "net/client/stream.h"
#include "net/tls/session.h"

/* Get the time-out for poll(2): the milliseconds from now to `deadline_ms` (clock_boot_ms()), 0 if
 * it is past. */
int client_time_left(uint64_t deadline_ms);

/* Wait until `fd` has one of `events` or the deadline is past. Returns 0,
 * ETIMEDOUT or another errno. */
int client_poll(int fd, short events, uint64_t deadline_ms);

/* Get a connected, non-blocking socket to `address`. Returns 0 or an error code. With an error,
 * *ret_why (to free) lists the addresses that were tried, and why each one failed. */
[[nodiscard]] uint32_t client_connect(const struct address *address, uint64_t deadline_ms,
                                      int *ret_fd, char **ret_why);

/* A connected socket, with or without TLS. */
struct client_stream {
    int fd; /* -1: none. */
    const struct tls_engine *engine;
    struct tls_session *session; /* NULL: plain. */
    struct bytes wire;           /* Encrypted, not yet sent. */
    bool peer_finished;
};

/* Shake hands with `peer`. Returns 0, or an error code with *ret_why (to free). */
[[nodiscard]] uint32_t client_stream_handshake(struct client_stream *s, struct tls_key *key,
                                               const char *peer, uint64_t deadline_ms,
                                               char **ret_why);
/* Release what `s` has, but not `s` itself. */
void client_stream_close(struct client_stream *s);

#endif
