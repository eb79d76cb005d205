#include <gnutls/crypto.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/memory.h"
#include "net/tls/private.h"

/* Finite-field groups are left out: an unauthorized client could choose one that costs 100 ms a
 * handshake. AES-128 comes first: it is as strong as the keys' curve, and faster than AES-256. */
#define PRIORITY                                                                               \
    "NORMAL:-VERS-ALL:+VERS-TLS1.3:-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:+GROUP-SECP384R1" \
    ":-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305"

/* Prefix of all data for tls_sign(), so that no signature is valid in TLS or a certificate. */
static const char signed_prefix[] = "holdfast signature 1";

enum {
    NAME_PART_BYTES_MAX = 64, /* Limit for an attribute of an X.509 subject (RFC 5280). */
    RSA_BITS_MAX = 8192,
    RSA_EXPONENT_BYTES_MAX = 5,
    SIGNATURE_BYTES_MAX = 4096,
};

struct tls_key *tls_key_new(void)
{
    struct tls_key *k = xcalloc(1, sizeof *k);

    k->engine = &tls_gnutls_engine;
    atomic_init(&k->holders, 1);
    return k;
}

struct tls_key *tls_key_ref(struct tls_key *k)
{
    atomic_fetch_add(&k->holders, 1);
    return k;
}

void tls_key_unref(struct tls_key *k)
{
    if (k == NULL || atomic_fetch_sub(&k->holders, 1) > 1)
        return;
    if (k->priority != NULL)
        gnutls_priority_deinit(k->priority);
    if (k->credentials != NULL)
        gnutls_certificate_free_credentials(k->credentials);
    if (k->public_key != NULL)
        gnutls_pubkey_deinit(k->public_key);
    if (k->signer != NULL)
        gnutls_privkey_deinit(k->signer);
    if (k->authority != NULL)
        gnutls_x509_trust_list_deinit(k->authority, 1);
    for (unsigned i = 0; i < k->chain_len; i++)
        gnutls_x509_crt_deinit(k->chain[i]);
    free(k->chain);
    if (k->secret != NULL)
        gnutls_x509_privkey_deinit(k->secret);
    free(k);
}

const struct key_id *tls_key_id(const struct tls_key *k)
{
    return &k->id;
}

int tls_public_key_id(gnutls_pubkey_t key, struct key_id *ret)
{
    gnutls_datum_t der;
    int rc = gnutls_pubkey_export2(key, GNUTLS_X509_FMT_DER, &der);

    if (rc < 0)
        return rc;
    rc = gnutls_hash_fast(GNUTLS_DIG_SHA256, der.data, der.size, ret->bytes);
    gnutls_free(der.data);
    return rc;
}

bool tls_key_is_cheap_to_verify(gnutls_pubkey_t key)
{
    gnutls_datum_t exponent;
    unsigned bits = 0;

    switch (gnutls_pubkey_get_pk_algorithm(key, &bits)) {
    case GNUTLS_PK_ECDSA:
    case GNUTLS_PK_EDDSA_ED25519:
    case GNUTLS_PK_EDDSA_ED448:
        return true;
    case GNUTLS_PK_RSA:
    case GNUTLS_PK_RSA_PSS:
        if (bits > RSA_BITS_MAX || gnutls_pubkey_export_rsa_raw(key, NULL, &exponent) < 0)
            return false;
        gnutls_free(exponent.data);
        return exponent.size <= RSA_EXPONENT_BYTES_MAX;
    default:
        return false;
    }
}

/* Copy the private key and certificate chain into the GnuTLS credentials.
 * gnutls_certificate_set_x509_key() does that, but leaks its key if a certificate is damaged. */
static int fill_gnutls_credentials(struct tls_key *k)
{
    gnutls_pcert_st *chain = xcalloc(k->chain_len, sizeof *chain);
    gnutls_privkey_t secret = NULL;
    unsigned len = k->chain_len;
    int rc = gnutls_pcert_import_x509_list(chain, k->chain, &len, GNUTLS_X509_CRT_LIST_SORT);

    if (rc < 0)
        goto free_chain;
    rc = gnutls_privkey_init(&secret);
    if (rc >= 0)
        rc = gnutls_privkey_import_x509(secret, k->secret, GNUTLS_PRIVKEY_IMPORT_COPY);
    if (rc >= 0) /* On success GnuTLS owns the key and the certificates, but not the array. */
        rc = gnutls_certificate_set_key(k->credentials, NULL, 0, chain, (int)len, secret);
    if (rc < 0) {
        gnutls_privkey_deinit(secret);
        for (unsigned i = 0; i < len; i++)
            gnutls_pcert_deinit(&chain[i]);
    }
free_chain:
    free(chain);
    return rc;
}

int tls_key_finish_setup(struct tls_key *k)
{
    int rc = gnutls_certificate_allocate_credentials(&k->credentials);

    if (rc >= 0)
        rc = fill_gnutls_credentials(k);
    if (rc >= 0)
        rc = gnutls_priority_init(&k->priority, PRIORITY, NULL);
    if (rc >= 0)
        rc = gnutls_privkey_init(&k->signer);
    if (rc >= 0)
        rc = gnutls_privkey_import_x509(k->signer, k->secret, 0);
    if (rc >= 0)
        rc = gnutls_pubkey_init(&k->public_key);
    if (rc >= 0)
        rc = gnutls_pubkey_import_x509(k->public_key, k->chain[0], 0);
    return rc < 0 ? rc : tls_public_key_id(k->public_key, &k->id);
}

/* -------------------------------------------------------- generating a key */

/* Add `text` to the certificate's subject, cut after a whole character if it is too long. */
static int add_subject_attribute(gnutls_x509_crt_t certificate, const char *oid, const char *text)
{
    size_t len = text == NULL ? 0 : strnlen(text, NAME_PART_BYTES_MAX);

    while (len > 0 && ((uint8_t)text[len] & 0xc0) == 0x80)
        len--;
    return len == 0 ? 0 : gnutls_x509_crt_set_dn_by_oid(certificate, oid, 0, text, (unsigned)len);
}

static int fill_and_self_sign_cert(gnutls_x509_crt_t certificate, gnutls_x509_privkey_t secret,
                                   const char *name, const char *cluster)
{
    uint8_t serial[16], id[64];
    size_t id_len = sizeof id;
    int rc = gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof serial);

    serial[0] = (serial[0] & 0x3f) | 0x40; /* Make the serial positive, with no leading zero. */
    if (rc >= 0)
        rc = gnutls_x509_crt_set_version(certificate, 3);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_serial(certificate, serial, sizeof serial);
    if (rc >= 0)
        rc = add_subject_attribute(certificate, GNUTLS_OID_X520_ORGANIZATION_NAME, cluster);
    if (rc >= 0)
        rc = add_subject_attribute(certificate, GNUTLS_OID_X520_COMMON_NAME,
                                   name != NULL && name[0] != '\0' ? name : "holdfast");
    if (rc >= 0)
        rc = gnutls_x509_crt_set_activation_time(certificate, 1);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_expiration_time(certificate,
                                                 GNUTLS_X509_NO_WELL_DEFINED_EXPIRATION);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_key(certificate, secret);
    /* Key identifiers let other TLS libraries distinguish certificates with the same name. */
    if (rc >= 0)
        rc = gnutls_x509_crt_get_key_id(certificate, 0, id, &id_len);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_subject_key_id(certificate, id, id_len);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_authority_key_id(certificate, id, id_len);
    return rc < 0 ? rc
                  : gnutls_x509_crt_sign2(certificate, certificate, secret, GNUTLS_DIG_SHA256, 0);
}

/* Add a self-signed certificate to `k`. GnuTLS takes some fields of a certificate only from its
 * encoding, so the key gets a decoded copy. */
static int certificate_make(struct tls_key *k, const char *name, const char *cluster)
{
    gnutls_x509_crt_t draft;
    gnutls_datum_t der = {0};
    int rc = gnutls_x509_crt_init(&draft);

    if (rc < 0)
        return rc;
    rc = fill_and_self_sign_cert(draft, k->secret, name, cluster);
    if (rc >= 0)
        rc = gnutls_x509_crt_export2(draft, GNUTLS_X509_FMT_DER, &der);
    gnutls_x509_crt_deinit(draft);
    k->chain = xcalloc(1, sizeof(gnutls_x509_crt_t));
    if (rc >= 0)
        rc = gnutls_x509_crt_init(&k->chain[0]);
    if (rc >= 0) {
        k->chain_len = 1;
        rc = gnutls_x509_crt_import(k->chain[0], &der, GNUTLS_X509_FMT_DER);
    }
    gnutls_free(der.data);
    return rc;
}

uint32_t tls_key_make(const char *name, const char *cluster, struct tls_key **ret)
{
    struct tls_key *k = tls_key_new();
    int rc = gnutls_x509_privkey_init(&k->secret);

    if (rc >= 0)
        rc = gnutls_x509_privkey_generate(k->secret, GNUTLS_PK_ECDSA,
                                          GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
    if (rc >= 0)
        rc = certificate_make(k, name, cluster);
    if (rc >= 0)
        rc = tls_key_finish_setup(k);
    if (rc < 0) {
        tls_key_unref(k);
        return ERROR_INTERNAL_ERROR;
    }
    *ret = k;
    return ERROR_SUCCESS;
}

/* -------------------------------------------------------------- signatures */

/* A signature is the length of the public key (2 bytes, big-endian), the key as
 * SubjectPublicKeyInfo, and what the key's algorithm makes of `signed_prefix` and the data. */

static gnutls_sign_algorithm_t choose_signature_algorithm(gnutls_pubkey_t key)
{
    switch (gnutls_pubkey_get_pk_algorithm(key, NULL)) {
    case GNUTLS_PK_ECDSA:
        return GNUTLS_SIGN_ECDSA_SHA256;
    case GNUTLS_PK_EDDSA_ED25519:
        return GNUTLS_SIGN_EDDSA_ED25519;
    case GNUTLS_PK_EDDSA_ED448:
        return GNUTLS_SIGN_EDDSA_ED448;
    case GNUTLS_PK_RSA_PSS:
        return GNUTLS_SIGN_RSA_PSS_SHA256;
    default:
        return GNUTLS_SIGN_RSA_SHA256;
    }
}

static gnutls_datum_t prefix_data_for_signing(struct bytes *message, const void *data, size_t len)
{
    bytes_append(message, signed_prefix, sizeof signed_prefix);
    bytes_append(message, data, len);
    return (gnutls_datum_t){message->data, (unsigned)message->len};
}

uint32_t tls_sign(const struct tls_key *k, const void *data, size_t len, struct bytes *signature)
{
    [[gnu::cleanup(bytes_release)]] struct bytes buffer = BYTES_INIT;
    gnutls_datum_t message = prefix_data_for_signing(&buffer, data, len), der = {0}, made = {0};
    int rc = gnutls_pubkey_export2(k->public_key, GNUTLS_X509_FMT_DER, &der);

    if (rc >= 0)
        rc = gnutls_privkey_sign_data2(k->signer, choose_signature_algorithm(k->public_key), 0,
                                       &message, &made);
    if (rc >= 0) {
        uint8_t head[] = {(uint8_t)(der.size >> 8), (uint8_t)der.size};

        bytes_append(signature, head, sizeof head);
        bytes_append(signature, der.data, der.size);
        bytes_append(signature, made.data, made.size);
    }
    gnutls_free(made.data);
    gnutls_free(der.data);
    return rc < 0 ? ERROR_INTERNAL_ERROR : ERROR_SUCCESS;
}

bool tls_verify(const void *data, size_t len, const void *signature, size_t signature_len,
                struct key_id *ret_signer)
{
    uint8_t *at = (uint8_t *)signature; /* GnuTLS only reads the data, but its API lacks const. */
    [[gnu::cleanup(bytes_release)]] struct bytes buffer = BYTES_INIT;
    gnutls_datum_t der, made, message;
    gnutls_pubkey_t key;
    bool valid;

    if (signature_len < 2 || signature_len > SIGNATURE_BYTES_MAX)
        return false;
    der = (gnutls_datum_t){at + 2, (unsigned)(at[0] << 8 | at[1])};
    if (der.size == 0 || der.size >= signature_len - 2 || gnutls_pubkey_init(&key) < 0)
        return false;
    made = (gnutls_datum_t){der.data + der.size, (unsigned)signature_len - 2 - der.size};
    message = prefix_data_for_signing(&buffer, data, len);
    valid =
        gnutls_pubkey_import(key, &der, GNUTLS_X509_FMT_DER) >= 0 &&
        tls_key_is_cheap_to_verify(key) &&
        gnutls_pubkey_verify_data2(key, choose_signature_algorithm(key), 0, &message, &made) >= 0 &&
        tls_public_key_id(key, ret_signer) >= 0;
    gnutls_pubkey_deinit(key);
    return valid;
}
