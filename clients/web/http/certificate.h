/* The certificate that holdfast-web presents: that of `[web] certificate`, or a self-signed one.
 * Failures are logged. */
#ifndef HOLDFAST_CLIENTS_WEB_HTTP_CERTIFICATE_H
#define HOLDFAST_CLIENTS_WEB_HTTP_CERTIFICATE_H

#include <gnutls/gnutls.h>

#include "base/key_id.h"
#include "clients/web/core/config.h"
#include "clients/web/http/host_names.h"

struct certificate;

/* From this time before its expiry, a certificate needs attention. */
enum { CERTIFICATE_WARN_S = 30 * 24 * 3600 };

/* Load the certificate, and log its fingerprint. A self-signed one is generated first if it is
 * missing, about to expire, or lacks one of `names`. Both arguments are borrowed. Returns NULL on
 * failure. */
struct certificate *certificate_new(const struct web_config *config, const struct names *names);
void certificate_free(struct certificate *c); /* No session may be left. */
/* Do as certificate_new() does, for later sessions. On failure the old certificate stays. A valid
 * one also stays if the new one is not valid now, or expires both soon and earlier. */
bool certificate_reload(struct certificate *c);
/* Return whether the dates of the whole chain include the present. */
bool certificate_is_valid(struct certificate *c);
/* Get the time of expiry if that is within CERTIFICATE_WARN_S or past, otherwise 0. Any thread. */
time_t certificate_near_expiry(struct certificate *c);
/* Get the key of the certificate, and the first of the server's names that the certificate is valid
 * for, apart from loopback names; NULL if there is none. The name is borrowed. Any thread. */
bool certificate_identity(struct certificate *c, struct key_id *ret_key, const char **ret_name);
/* Make `session` present the certificate. Any thread. */
void certificate_present(struct certificate *c, gnutls_session_t session);

/* Ensure that the PEM file `path` holds a key and a self-signed certificate that is valid for
 * `names`. Used by certificate_new(). */
bool self_signed_ensure(const char *path, const struct names *names);

#endif
