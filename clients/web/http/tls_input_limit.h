/* Limits the bytes that a client may send over TLS before they form a request.
 *
 * GnuTLS gathers a message of the handshake, of up to 16 MiB, before it checks its length. TLS 1.3
 * has such messages after the handshake, too. The count is kept by the connection's thread. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_TLS_INPUT_LIMIT_H
#define HOLDFAST_CLIENTS_WEB_HTTP_TLS_INPUT_LIMIT_H

#include <gnutls/gnutls.h>

/* Space for a handshake, the headers of a request, and one record more. */
enum { TLS_INPUT_LIMIT_BYTES_MAX = 64 << 10 };

/* Make `session` fail once it has read TLS_INPUT_LIMIT_BYTES_MAX since the last
 * tls_input_limit_reset(). Its transport must be a descriptor, which only one thread reads. */
void tls_input_limit_install(gnutls_session_t session);
/* Note that the headers of a request, or a piece of its body, have come in this thread. */
void tls_input_limit_reset(void);

#endif
