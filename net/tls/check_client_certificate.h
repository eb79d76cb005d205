/* Checks a client's certificates as net/tls/tls.h does, for a server that makes its TLS sessions
 * itself. Any thread. */
#ifndef HOLDFAST_NET_TLS_CHECK_CLIENT_CERTIFICATE_H
#define HOLDFAST_NET_TLS_CHECK_CLIENT_CERTIFICATE_H

#include <gnutls/gnutls.h>

#include "base/key_id.h"

struct tls_authority;

/* Read a PEM file; blocks. Returns NULL if it cannot be read, or holds no certificate. */
struct tls_authority *tls_authority_load(const char *path);
void tls_authority_free(struct tls_authority *a); /* NULL is fine. */

/* Read the `count` certificates of a client, at least one. Returns what is wrong with them; or NULL
 * with the client's key, and with its subject (to free) if `authority`, which may be NULL,
 * validates it now. */
const char *tls_client_certificates_check(const gnutls_datum_t *ders, unsigned count,
                                          const struct tls_authority *authority,
                                          struct key_id *ret_key, char **ret_subject);

#endif
