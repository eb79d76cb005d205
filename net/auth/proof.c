/* The cryptography of net/auth/proof.h. */
#include "net/auth/proof.h"

#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <string.h>

#include "base/error.h"

enum { PUBLIC_BYTES = 32, SIGNATURE_BYTES = PROOF_CLIENT_BYTES - PUBLIC_BYTES };

struct proof_context {
    uint8_t binding[TLS_BINDING_BYTES];
    struct key_id client, member;
};

static struct proof_context build_proof_context(const struct tls_peer *peer,
                                                const struct key_id *client,
                                                const struct key_id *member)
{
    struct proof_context l = {.client = *client, .member = *member};

    memcpy(l.binding, peer->binding, sizeof l.binding);
    return l;
}

bool proof_equal_constant_time(const void *a, const void *b, size_t len)
{
    return gnutls_memcmp(a, b, len) == 0;
}

static bool hmac(const void *key, size_t key_len, const void *data, size_t len,
                 uint8_t ret[PROOF_KEY_BYTES])
{
    return gnutls_hmac_fast(GNUTLS_MAC_SHA256, key, key_len, data, len, ret) == 0;
}

/* Derive the client's Ed25519 key from its seed. GnuTLS finds the public key only via PKCS #8. */
static gnutls_privkey_t derive_client_signing_key(const uint8_t seed[PROOF_KEY_BYTES],
                                                  uint8_t ret_public[PUBLIC_BYTES])
{
    /* The PKCS #8 header of an Ed25519 private key (RFC 8410). */
    static const uint8_t head[] = {0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06,
                                   0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20};
    uint8_t der[sizeof head + PROOF_KEY_BYTES];
    gnutls_datum_t x = {0};
    gnutls_privkey_t key;

    if (gnutls_privkey_init(&key) != 0)
        return NULL;
    memcpy(der, head, sizeof head);
    memcpy(der + sizeof head, seed, PROOF_KEY_BYTES);
    bool good = gnutls_privkey_import_x509_raw(key, &(gnutls_datum_t){der, sizeof der},
                                               GNUTLS_X509_FMT_DER, NULL, GNUTLS_PKCS_PLAIN) == 0 &&
                gnutls_privkey_export_ecc_raw(key, NULL, &x, NULL, NULL) == 0 &&
                x.size == PUBLIC_BYTES;
    if (good)
        memcpy(ret_public, x.data, PUBLIC_BYTES);
    else
        gnutls_privkey_deinit(key);
    gnutls_free(x.data);
    explicit_bzero(der, sizeof der);
    return good ? key : NULL;
}

uint32_t proof_derive_keys(const void *secret, size_t len, struct proof_keys *ret)
{
    static const char id[] = "holdfast id", member[] = "holdfast member",
                      client[] = "holdfast guest";
    uint8_t long_id[PROOF_KEY_BYTES], public_key[PUBLIC_BYTES];
    struct proof_keys k;

    if (!hmac(secret, len, id, sizeof id - 1, long_id) ||
        !hmac(secret, len, member, sizeof member - 1, k.member_key) ||
        !hmac(secret, len, client, sizeof client - 1, k.client_seed))
        return ERROR_NOT_SUPPORTED;
    memcpy(k.id, long_id, sizeof k.id);
    gnutls_privkey_t key = derive_client_signing_key(k.client_seed, public_key);
    if (key == NULL)
        return ERROR_NOT_SUPPORTED;
    gnutls_privkey_deinit(key);
    if (gnutls_hash_fast(GNUTLS_DIG_SHA256, public_key, sizeof public_key, k.guest_digest) != 0)
        return ERROR_NOT_SUPPORTED;
    *ret = k;
    return 0;
}

void proof_make_for_member(const uint8_t member_key[PROOF_KEY_BYTES], const struct tls_peer *client,
                           uint8_t ret[PROOF_MEMBER_BYTES])
{
    struct proof_context l = build_proof_context(client, &client->key, &client->own);

    if (!hmac(member_key, PROOF_KEY_BYTES, &l, sizeof l, ret))
        memset(ret, 0, PROOF_MEMBER_BYTES); /* On failure, send zeros, which the client rejects. */
}

bool proof_verify_member(const struct proof_keys *keys, const struct tls_peer *member,
                         const void *proof, size_t len)
{
    struct proof_context l = build_proof_context(member, &member->own, &member->key);
    uint8_t expected[PROOF_MEMBER_BYTES];

    return len == sizeof expected &&
           hmac(keys->member_key, PROOF_KEY_BYTES, &l, sizeof l, expected) &&
           proof_equal_constant_time(proof, expected, sizeof expected);
}

void proof_make_for_client(const struct proof_keys *keys, const struct tls_peer *member,
                           uint8_t ret[PROOF_CLIENT_BYTES])
{
    struct proof_context l = build_proof_context(member, &member->own, &member->key);
    gnutls_datum_t signature = {0};

    memset(ret, 0, PROOF_CLIENT_BYTES); /* On failure, send zeros, which the member rejects. */
    gnutls_privkey_t key = derive_client_signing_key(keys->client_seed, ret);
    if (key == NULL)
        return;
    if (gnutls_privkey_sign_data2(key, GNUTLS_SIGN_EDDSA_ED25519, 0,
                                  &(gnutls_datum_t){(uint8_t *)&l, sizeof l}, &signature) == 0 &&
        signature.size == SIGNATURE_BYTES)
        memcpy(ret + PUBLIC_BYTES, signature.data, SIGNATURE_BYTES);
    gnutls_free(signature.data);
    gnutls_privkey_deinit(key);
}

bool proof_verify_client(const uint8_t guest_digest[PROOF_KEY_BYTES], const struct tls_peer *client,
                         const void *proof, size_t len)
{
    struct proof_context l = build_proof_context(client, &client->key, &client->own);
    uint8_t digest[PROOF_KEY_BYTES], copy[PROOF_CLIENT_BYTES];
    gnutls_pubkey_t key;

    if (len != sizeof copy)
        return false;
    memcpy(copy, proof, sizeof copy);
    if (gnutls_hash_fast(GNUTLS_DIG_SHA256, copy, PUBLIC_BYTES, digest) != 0 ||
        !proof_equal_constant_time(digest, guest_digest, sizeof digest) ||
        gnutls_pubkey_init(&key) != 0)
        return false;
    bool good = gnutls_pubkey_import_ecc_raw(key, GNUTLS_ECC_CURVE_ED25519,
                                             &(gnutls_datum_t){copy, PUBLIC_BYTES}, NULL) == 0 &&
                gnutls_pubkey_verify_data2(
                    key, GNUTLS_SIGN_EDDSA_ED25519, 0, &(gnutls_datum_t){(uint8_t *)&l, sizeof l},
                    &(gnutls_datum_t){copy + PUBLIC_BYTES, SIGNATURE_BYTES}) >= 0;
    gnutls_pubkey_deinit(key);
    return good;
}
