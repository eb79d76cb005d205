/* A blocking MessagePack-RPC client, used by libclusapi and the `holdfast` command.
 *
 * No libuv. One call at a time per struct client; a client may be used from
 * any thread, but not from two at once. */
#ifndef HOLDFAST_NET_CLIENT_CLIENT_H
#define HOLDFAST_NET_CLIENT_CLIENT_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/format/reason.h"
#include "base/value.h"
#include "net/address.h"

struct client;
struct tls_key;
struct tls_peer;

/* Connect within `timeout_ms`. Returns 0 with a client to close, or an error code, mostly
 * RPC_S_SERVER_UNAVAILABLE (1722). With an error, *ret_why is a text to free that says what was
 * tried; `ret_why` may be NULL. */
[[nodiscard]] uint32_t client_open(const struct address *address, unsigned timeout_ms,
                                   struct client **ret, char **ret_why);
/* Connect as client_open() does, and shake hands within the same time, showing `key`
 * (net/tls/tls.h). The caller judges client_get_tls_peer() before it sends anything secret.
 * ERROR_NOT_SUPPORTED: the server closed the connection without a word of TLS, as one without a key
 * does. Anybody on the way can cause that, so it is no reason to trust plain TCP. If `key` is NULL,
 * this is client_open(). */
[[nodiscard]] uint32_t client_open_tls(const struct address *address, struct tls_key *key,
                                       unsigned timeout_ms, struct client **ret, char **ret_why);
/* Get what the TLS handshake has proved; NULL for a plain connection. */
const struct tls_peer *client_get_tls_peer(const struct client *c);
/* From now on, ask `meter` before more of an answer is read, with the bytes that have come so far.
 * The meter may block. If it returns an error code, with a static text, the call fails with both,
 * and the client is unusable. */
typedef uint32_t (*client_meter)(size_t bytes, const char **ret_message);
void client_set_meter(struct client *c, client_meter meter);
/* Make the call or wait that another thread is in fail at once, and all later ones. The caller must
 * keep that thread from closing the client meanwhile. */
void client_interrupt(struct client *c);
void client_close(struct client *c); /* NULL is fine. */

/* Call and wait for the answer, at most `timeout_ms` (ERROR_TIMEOUT). `params` is as in rpc_call().
 * On success, *ret_result lives in `a`. On an error that the server sent, *ret_message (in `a`, ""
 * if it sent none) is its text. After a time-out or a broken connection (RPC_S_CALL_FAILED, 1726)
 * the client is unusable and only client_close() is allowed. The call may or may not have taken
 * effect, so use the same client id and sequence when you repeat a call that changes something. */
[[nodiscard]] uint32_t client_call(struct client *c, const char *method, const struct bytes *params,
                                   unsigned timeout_ms, struct arena *a,
                                   const struct value **ret_result, const char **ret_message);
/* Get the reason of the last call, which has failed with `code`. `c` may be NULL. */
struct reason client_reason(const struct client *c, uint32_t code);

/* Wait at most `timeout_ms` for a notification from the server. Returns ERROR_TIMEOUT if none
 * comes. Used to follow events. */
[[nodiscard]] uint32_t client_wait_notification(struct client *c, unsigned timeout_ms,
                                                struct arena *a, const char **ret_method,
                                                const struct value **ret_params);
#endif
