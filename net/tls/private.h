/* The internals of net/tls/tls.h, shared by the files that use GnuTLS:
 *
 *   key.c      making a key; signatures
 *   files.c    reading and writing a key
 *   peer.c     what the peer's certificates say
 *   check_client_certificate.c    the same, for a session that is not ours
 *   session.c  the handshake and the records */
#ifndef HOLDFAST_NET_TLS_PRIVATE_H
#define HOLDFAST_NET_TLS_PRIVATE_H

#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdatomic.h>

#include "net/tls/session.h"

enum { TLS_CHAIN_MAX = 8 };

struct tls_key {
    const struct tls_engine *engine; /* Must be the first member, for tls_engine_of_key(). */
    atomic_uint holders;
    struct key_id id;
    gnutls_x509_privkey_t secret;
    gnutls_x509_crt_t *chain; /* Certificate chain, the key's own certificate first. */
    unsigned chain_len;
    gnutls_x509_trust_list_t authority; /* The trusted CA certificates; NULL: no CA. */

    /* Derived by tls_key_finish_setup(). */
    gnutls_privkey_t signer;
    gnutls_pubkey_t public_key;
    gnutls_certificate_credentials_t credentials;
    gnutls_priority_t priority;
};

extern const struct tls_engine tls_gnutls_engine;

/* Make an empty key. The caller fills `secret` and `chain`, then calls tls_key_finish_setup(). */
struct tls_key *tls_key_new(void);
/* Build the GnuTLS objects of `k`. Returns 0, or a GnuTLS error such as a certificate mismatch. */
int tls_key_finish_setup(struct tls_key *k);

int tls_public_key_id(gnutls_pubkey_t key, struct key_id *ret);
/* Return whether a signature of `key` is checked within a few milliseconds. An unauthorized client
 * chooses the key, and RSA with a huge exponent would hold up the loop for a second. */
bool tls_key_is_cheap_to_verify(gnutls_pubkey_t key);

/* The certificates that a peer has shown. */
struct tls_chain {
    gnutls_x509_crt_t certificates[TLS_CHAIN_MAX];
    unsigned len;
    struct key_id key; /* Fingerprint of the first certificate's public key. */
};

/* Read the certificates of the session's peer into the empty `chain`, before any signature is
 * checked. Returns NULL, or what is wrong with them. Release `chain` in both cases. */
const char *tls_chain_read(struct tls_chain *chain, gnutls_session_t session);
/* Like tls_chain_read(), but take the certificates from an array of DER encodings. */
const char *tls_chain_fill(struct tls_chain *chain, const gnutls_datum_t *ders, unsigned count);
void tls_chain_release(struct tls_chain *chain);
/* Verify a peer's certificates against the CA; `side` is this end's role. Sets either the subject
 * or why the chain is not trusted. The caller frees that text. */
void tls_chain_check(struct tls_chain *chain, gnutls_x509_trust_list_t authority,
                     enum tls_side side, char **ret_subject, char **ret_distrust);

#endif
