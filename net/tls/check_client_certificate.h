/* Checks a client's certificates as net/tls/tls.h does, for a server that makes its TLS sessions
 * itself. Any thread. */
#ifndef HOLDFAST_NET_TLS_CHECK_CLIENT_CERTIFICATE_H
#define HOLDFAST_NET_TLS_CHECK_CLIENT_CERTIFICATE_H

#include <gnutls/gnutls.h>

#include "base/key_id.h"

struct tls_authority;

/* Load CA certificates from a PEM file; blocks. Returns NULL on error, or if there are none. */
struct tls_authority *tls_ca_list_load(const char *path);
void tls_ca_list_free(struct tls_authority *a); /* NULL is fine. */

/* Check the `count` (at least 1) certificates of a TLS client. Returns an error message, or NULL
 * with the client's key fingerprint. If the optional CA `authority` validates the chain, also sets
 * *ret_subject, which the caller frees. */
const char *tls_client_certificates_check(const gnutls_datum_t *ders, unsigned count,
                                          const struct tls_authority *authority,
                                          struct key_id *ret_key, char **ret_subject);

#endif
