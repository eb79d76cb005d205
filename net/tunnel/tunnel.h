/* An encrypted byte stream between two processes that share a secret, for bulk data.
 *
 * Each end makes a TLS key for this one connection, and proves the secret as in net/auth/proof.h.
 *
 * Invariant: an end sends and accepts data only after the other end has proved the secret on this
 * very TLS session. A proof covers the session's binding, so a party in between cannot pass it on.
 *
 * All functions block. A tunnel belongs to one thread. SIGPIPE is never raised. */
#ifndef HOLDFAST_NET_TUNNEL_TUNNEL_H
#define HOLDFAST_NET_TUNNEL_TUNNEL_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

enum { TUNNEL_SECRET_BYTES = 32, TUNNEL_ERROR_BYTES = 200 };

enum tunnel_side { TUNNEL_DIALS, TUNNEL_ANSWERS };

struct tunnel;

/* Connect to the RPC server at the numeric `address`, and call `method`, after which the server
 * leaves the connection to a tunnel. Returns the socket, or -1 with the cause in `error`. */
int tunnel_dial(const char *address, const char *method, const struct bytes *params,
                uint32_t limit_ms, char error[TUNNEL_ERROR_BYTES]);

/* Take the connected socket `fd`. Each later call gives up at `until_ms` of clock_boot_ms(). */
struct tunnel *tunnel_new(int fd, enum tunnel_side side, uint64_t until_ms);
void tunnel_set_deadline(struct tunnel *t, uint64_t until_ms);
void tunnel_free(struct tunnel *t); /* NULL is fine. */

/* Run the TLS handshake, and exchange the proofs. Returns NULL, or what went wrong. The text lives
 * as long as the tunnel. Call this first; after a failure, only free the tunnel. */
const char *tunnel_authenticate(struct tunnel *t, const uint8_t secret[TUNNEL_SECRET_BYTES]);
/* The answering end then reports whether it can serve the tunnel: `refusal` is NULL, or why not.
 * The dialling end gets that from tunnel_await_verdict(), or else why no verdict came. */
bool tunnel_send_verdict(struct tunnel *t, const char *refusal);
const char *tunnel_await_verdict(struct tunnel *t);

/* Wait for the other end's first data, which tunnel_relay() delivers. False if none will come. */
bool tunnel_await_data(struct tunnel *t);
/* Wait until `fd` is readable. False if the other end closes the tunnel first. */
bool tunnel_await_readable(struct tunnel *t, int fd);
/* Copy data in both directions between the tunnel and the stream socket `fd`, until one of them is
 * closed. What that one has sent before is still delivered. The caller closes `fd`. */
void tunnel_relay(struct tunnel *t, int fd);

#endif
