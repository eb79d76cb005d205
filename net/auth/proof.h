/* An enrolling client (guest) and a member prove to each other that they know a secret: a token
 * (net/auth/join_token.h), or the bootstrap secret. See docs/internals/identity.md.
 *
 *     id         = HMAC(secret, "holdfast id"), its first 16 bytes
 *     member key = HMAC(secret, "holdfast member")
 *     guest key  = the Ed25519 key with the seed HMAC(secret, "holdfast guest")
 *     link       = the connection's binding, the guest's TLS key, the member's TLS key
 *
 * 1. The guest names the id.
 * 2. The member answers HMAC(member key, link).
 * 3. The guest checks that. Only then it says who it is, and sends the public guest key with its
 *    signature of the link.
 *
 * Invariant: a proof is accepted only on the connection that it was made for, and in its own
 * direction. A member needs only the member key and the digest of the public guest key, and no
 * guest's proof can be made from these. Any thread. */
#ifndef HOLDFAST_NET_AUTH_PROOF_H
#define HOLDFAST_NET_AUTH_PROOF_H

#include <stddef.h>
#include <stdint.h>

#include "base/value.h"
#include "net/tls/tls.h"

enum {
    PROOF_ID_BYTES = 16,
    PROOF_KEY_BYTES = 32,
    PROOF_MEMBER_BYTES = 32,
    PROOF_CLIENT_BYTES = 96,
    PROOF_SECRET_CHARS_MIN = 32, /* A shorter secret could be brute-forced from its public hash. */
};

/* The keys that are derived from a token or from the bootstrap secret. */
struct proof_keys {
    uint8_t id[PROOF_ID_BYTES];
    uint8_t member_key[PROOF_KEY_BYTES];
    uint8_t guest_digest[PROOF_KEY_BYTES];
    uint8_t client_seed[PROOF_KEY_BYTES]; /* Never sent or stored. */
};

/* Derive the keys from `secret`. Returns 0, or ERROR_NOT_SUPPORTED if GnuTLS forbids it. */
[[nodiscard]] uint32_t proof_derive_keys(const void *secret, size_t len, struct proof_keys *ret);
/* Read the bootstrap secret from a file; blocks. Blanks and line breaks at its ends do not count.
 * Returns 0, or a code with *ret_why (to free), which names the file. With 0, *ret_why is NULL, or
 * a warning (to free) that other users may read the file. */
[[nodiscard]] uint32_t proof_load_bootstrap_secret(const char *path, struct proof_keys *ret,
                                                   char **ret_why);
bool proof_equal_constant_time(const void *a, const void *b, size_t len);

/* On a member: prove knowledge of the join secret to `client`, and check its untrusted `proof`. */
void proof_make_for_member(const uint8_t member_key[PROOF_KEY_BYTES], const struct tls_peer *client,
                           uint8_t ret[PROOF_MEMBER_BYTES]);
bool proof_verify_client(const uint8_t guest_digest[PROOF_KEY_BYTES], const struct tls_peer *client,
                         const void *proof, size_t len);

/* An enrolling client verifies the untrusted `proof` of `member`, and proves itself in return. */
bool proof_verify_member(const struct proof_keys *keys, const struct tls_peer *member,
                         const void *proof, size_t len);
void proof_make_for_client(const struct proof_keys *keys, const struct tls_peer *member,
                           uint8_t ret[PROOF_CLIENT_BYTES]);

/* ------------------------------------------------------- as parameters of calls */

enum proof_kind {
    PROOF_NONE,
    PROOF_TOKEN,     /* An invitation token, sent as {invitation: id}. */
    PROOF_SECRET,    /* The bootstrap secret, sent as {secret: id}. */
    PROOF_AUTHORITY, /* {authority: true}: a CA-signed TLS certificate is the proof. */
};

/* The token, secret or certificate that an enrolling client has. */
struct credential {
    enum proof_kind kind;
    struct proof_keys keys; /* Set only for PROOF_TOKEN and PROOF_SECRET. */
};

enum { PROOF_PAIRS = 2 }; /* The map entries that proof_write_response() writes. */

/* Write the parameters of the client's first call, identity.prove. */
void proof_write_challenge(const struct credential *c, struct sink *s);
/* Check that the reply to identity.prove shows `member` to be in the cluster. Returns an error
 * message, or NULL. */
const char *proof_check_member_answer(const struct credential *c, const struct tls_peer *member,
                                      const struct value *answer);
/* Add the client's proof to the parameters of a call that follows identity.prove. */
void proof_write_response(const struct credential *c, const struct tls_peer *member,
                          struct sink *s);

/* The credential that an enrolling client claims to have; not yet verified. */
struct proof_claim {
    enum proof_kind kind;
    uint8_t id[PROOF_ID_BYTES];
    uint8_t proof[PROOF_CLIENT_BYTES];
};

/* Read an enrolling client's credential from the untrusted `params`; false if it is malformed. */
bool proof_read_credential(const struct value *params, struct proof_claim *ret);
/* Return whether `peer` has a CA-signed certificate with the common name `name`, ignoring case. */
bool peer_common_name_equals(const struct tls_peer *peer, const char *name);

#endif
