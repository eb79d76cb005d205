/* The certificate that holdfast-web presents: that of `[web] certificate`, or a self-signed one.
 * Failures are logged. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_CERTIFICATE_H
#define HOLDFAST_CLIENTS_WEB_HTTP_CERTIFICATE_H

#include <gnutls/gnutls.h>

#include "base/key_id.h"
#include "clients/web/core/config.h"
#include "clients/web/http/host_names.h"

struct certificate;

/* A certificate causes a warning when fewer than this many seconds remain until expiry. */
enum { CERTIFICATE_WARN_S = 30 * 24 * 3600 };

/* Load the certificate, and log its fingerprint. A self-signed one is generated first if it is
 * missing, about to expire, or lacks one of `names`. Both arguments are borrowed. Returns NULL on
 * failure. */
struct certificate *certificate_new(const struct web_config *config, const struct names *names);
void certificate_free(struct certificate *c); /* All TLS sessions must be closed. */
/* Reload the certificate for future TLS sessions. The old one stays on failure. A valid old one
 * also stays if the new one is not valid now, or expires soon and before the old one. */
bool certificate_reload(struct certificate *c);
/* Return whether every certificate of the chain is within its validity period now. */
bool certificate_is_valid(struct certificate *c);
/* Get the certificate's expiry time if within CERTIFICATE_WARN_S or past, else 0. Any thread. */
time_t certificate_get_expiry_if_near(struct certificate *c);
/* Get the key of the certificate, and the first of the server's names that the certificate is valid
 * for, apart from loopback names; NULL if there is none. The name is borrowed. Any thread. */
bool certificate_identity(struct certificate *c, struct key_id *ret_key, const char **ret_name);
/* Make `session` present the certificate. Any thread. */
void certificate_attach_to_session(struct certificate *c, gnutls_session_t session);

/* Ensure that the PEM file `path` holds a key and a self-signed certificate that is valid for
 * `names`. Used by certificate_new(). */
bool self_signed_ensure(const char *path, const struct names *names);

#endif
