/* Finds the faults of a key whose certificate is from a CA. Any thread. */
#ifndef HOLDFAST_NET_TLS_CHECK_OWN_CERTIFICATE_H
#define HOLDFAST_NET_TLS_CHECK_OWN_CERTIFICATE_H

#include "net/tls/tls.h"

/* Get why the configured CA rejects this key's certificate for client or server use; the caller
 * frees the text. NULL: the certificate is valid, or no CA is configured. */
char *tls_check_own_certificate(const struct tls_key *k);
/* Get the subject of the key's certificate (to free); NULL unless its CA validates it. */
char *tls_get_own_subject(const struct tls_key *k);
/* Get when the key's first certificate expires, in ms since 1970; 0 if no CA is configured. */
uint64_t tls_own_expiry_ms(const struct tls_key *k);
/* Get a warning (to free) if every user may read the key in `path`; otherwise NULL. Blocks. */
char *tls_key_permission_warning(const char *path);
/* Return whether the CA has signed the peer's certificate, but the certificate is invalid, for
 * example expired. `peer` may be NULL. */
bool tls_peer_certificate_is_invalid(const struct tls_peer *peer);

#endif
