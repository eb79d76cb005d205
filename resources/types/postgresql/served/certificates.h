/* Reads what matters to clients from a server's certificates, its CAs and its revocation lists.
 * Each digest is the same for files that differ only in their order, comments or signing times. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_CERTIFICATES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_CERTIFICATES_H

#include <gnutls/gnutls.h>
#include <stdint.h>
#include <time.h>

struct served_certificate {
    uint64_t digest; /* Identifies the server's own certificate; 0: it cannot be read. */
    uint64_t issuer; /* The name of the CA at the end of the chain; 0: it is self-signed. */
    uint64_t names;  /* A bit for each floating IP that the certificate is valid for. */
    time_t valid_from, valid_until; /* The period in which the whole chain is valid. */
};
/* `chain` is in DER, and begins with the server's own. `floating` has commas between its IPs. */
struct served_certificate certificates_read_chain(const gnutls_datum_t *chain, unsigned count,
                                                  const char *floating);
/* Get the `digest` of the first certificate in the text of a PEM file. */
uint64_t certificates_digest_first(const char *pem);
/* Get a digest of the names and keys of the CAs in the text of a PEM file. */
uint64_t certificates_digest_authorities(const char *pem);

struct revocations {
    unsigned lists;
    uint64_t digest; /* The issuers, and the serial numbers that they have revoked. */
    bool is_expired; /* The newest list of some issuer is past its next update. */
};
struct revocations certificates_read_revocations(const char *pem, time_t now);

#endif
