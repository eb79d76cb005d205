/* Finds the faults of a key whose certificate is from a CA. Any thread. */
#ifndef HOLDFAST_NET_TLS_CHECK_OWN_CERTIFICATE_H
#define HOLDFAST_NET_TLS_CHECK_OWN_CERTIFICATE_H

#include "net/tls/tls.h"

/* Get why the key's own CA does not validate its certificate now, as a client or as a server (to
 * free). NULL: it does, or the key has no CA. */
char *tls_own_certificate_fault(const struct tls_key *k);
/* Get the subject of the key's certificate (to free); NULL unless its CA validates it. */
char *tls_own_subject(const struct tls_key *k);
/* Get the earliest expiry in the key's chain, in ms since 1970; 0 if the key has no CA. */
uint64_t tls_own_expiry_ms(const struct tls_key *k);
/* Get a warning (to free) if every user may read the key in `path`; otherwise NULL. Blocks. */
char *tls_key_permission_warning(const char *path);
/* Return whether the CA has signed the peer's certificate, but the certificate is invalid, for
 * example expired. `peer` may be NULL. */
bool tls_peer_certificate_is_invalid(const struct tls_peer *peer);

#endif
