/* Reads when a certificate expires. The monitor must not load a TLS library, and nothing is
 * verified here, so this follows the DER encoding just as far as that field (RFC 5280, 4.1). Pure.
 */
#ifndef HOLDFAST_RESOURCES_STANDBY_CERTIFICATE_H
#define HOLDFAST_RESOURCES_STANDBY_CERTIFICATE_H

#include <stdint.h>

/* Get the expiry, in seconds since 1970, of the first certificate in the PEM text `pem`, which may
 * be malformed. Returns false if there is none, or so many that the text is a list of CAs. */
bool certificate_read_expiry(const char *pem, int64_t *ret_seconds);

#endif
