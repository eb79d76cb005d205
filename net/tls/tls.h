/* Keys, and what a TLS connection proves about its other end.
 *
 * Connections are TLS 1.3 only, without session tickets: a resumed session would carry an identity
 * past its removal. The handshake accepts every certificate, and a client without one. It proves
 * only that the peer holds the private key. The caller checks that key afterwards, so that a
 * refusal is a sentence with a remedy and not an alert.
 *
 * A key does not change, and may be used from any thread. */
#ifndef HOLDFAST_NET_TLS_TLS_H
#define HOLDFAST_NET_TLS_TLS_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/key_id.h"

/* A private key with its certificate. Reference-counted: each connection holds a reference. */
struct tls_key;

/* Make a P-256 key with a self-signed certificate that never expires. `name` and `cluster` are
 * written into the certificate for people only. Returns 0 or a code. */
[[nodiscard]] uint32_t tls_key_make(const char *name, const char *cluster, struct tls_key **ret);

struct tls_files {
    const char *key, *certificate; /* Paths of the PEM files. */
    const char *authority;         /* Path of the CA's PEM file; NULL: no CA. */
};

/* Load a TLS key and its certificates; blocks. Returns 0, or a code with *ret_why (to free), which
 * names the file. ERROR_FILE_NOT_FOUND: there is no file `key`. */
[[nodiscard]] uint32_t tls_key_load(const struct tls_files *files, struct tls_key **ret,
                                    char **ret_why);
/* Write the key (mode 0600) and its certificate, each whole and durably; blocks. The key is written
 * last, so a crash leaves both or no key. Returns 0, or a code with *ret_why (to free). */
[[nodiscard]] uint32_t tls_key_save(const struct tls_key *k, const struct tls_files *files,
                                    char **ret_why);
struct tls_key *tls_key_ref(struct tls_key *k); /* Returns `k`. */
void tls_key_unref(struct tls_key *k);          /* NULL is fine. */
const struct key_id *tls_key_id(const struct tls_key *k);

/* Append to `signature` the public key and its signature of `data`. Returns 0 or a code. */
[[nodiscard]] uint32_t tls_sign(const struct tls_key *k, const void *data, size_t len,
                                struct bytes *signature);
/* Return whether the untrusted `signature` is what tls_sign() made for `data`. If so, *ret_signer
 * is the key that signed. */
bool tls_verify(const void *data, size_t len, const void *signature, size_t signature_len,
                struct key_id *ret_signer);

enum { TLS_BINDING_BYTES = 32 };

/* The peer's identity as authenticated by the TLS handshake. Borrowed from the connection. */
struct tls_peer {
    struct key_id key; /* The peer's key; none if it showed no certificate. */
    struct key_id own; /* The key that this side presented. */
    /* The TLS channel binding (RFC 9266): equal at both ends, and unique to the connection. So a
     * proof that includes it cannot be replayed on another connection. */
    uint8_t binding[TLS_BINDING_BYTES];
    /* If a CA is configured, exactly one of `subject` and `distrust` is set; otherwise neither. */
    const char *subject;  /* Subject of a valid certificate (RFC 4514): "CN=ops,O=Example". */
    const char *distrust; /* Why the CA does not validate the peer, as a message. */
};

#endif
