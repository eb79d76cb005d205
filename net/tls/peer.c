#include <string.h>

#include "base/memory.h"
#include "net/tls/check_own_certificate.h"
#include "net/tls/private.h"

static const char *chain_add(struct tls_chain *chain, const gnutls_datum_t *der)
{
    const char *wrong = "a certificate cannot be read";
    gnutls_x509_crt_t certificate;
    gnutls_pubkey_t key;

    if (gnutls_x509_crt_init(&certificate) < 0)
        return wrong;
    chain->certificates[chain->len++] = certificate;
    if (gnutls_x509_crt_import(certificate, der, GNUTLS_X509_FMT_DER) < 0 ||
        gnutls_pubkey_init(&key) < 0)
        return wrong;
    if (gnutls_pubkey_import_x509(key, certificate, 0) >= 0) {
        if (!tls_key_is_cheap_to_verify(key))
            wrong = "a certificate's key is not ECDSA, EdDSA or standard RSA of at most 8192 bits";
        else if (chain->len > 1 || tls_public_key_id(key, &chain->key) >= 0)
            wrong = NULL;
    }
    gnutls_pubkey_deinit(key);
    return wrong;
}

const char *tls_chain_fill(struct tls_chain *chain, const gnutls_datum_t *ders, unsigned count)
{
    const char *wrong = NULL;

    if (count > TLS_CHAIN_MAX)
        return "the chain has more than 8 certificates";
    for (unsigned i = 0; ders != NULL && i < count && wrong == NULL; i++)
        wrong = chain_add(chain, &ders[i]);
    return wrong;
}

const char *tls_chain_read(struct tls_chain *chain, gnutls_session_t session)
{
    unsigned count = 0;
    const gnutls_datum_t *ders = gnutls_certificate_get_peers(session, &count);

    return tls_chain_fill(chain, ders, count);
}

void tls_chain_release(struct tls_chain *chain)
{
    while (chain->len > 0)
        gnutls_x509_crt_deinit(chain->certificates[--chain->len]);
}

static const char FOREIGN[] = "the certificate is not signed by the CA";

bool tls_peer_certificate_is_invalid(const struct tls_peer *peer)
{
    return peer != NULL && peer->distrust != NULL && !key_id_is_none(&peer->key) &&
           strcmp(peer->distrust, FOREIGN) != 0;
}

static const char *describe_verification_failure(unsigned status, enum tls_side side)
{
    if (status & (GNUTLS_CERT_SIGNER_NOT_FOUND | GNUTLS_CERT_SIGNER_NOT_CA))
        return FOREIGN;
    if (status & GNUTLS_CERT_EXPIRED)
        return "the certificate, or one in its chain, has expired";
    if (status & GNUTLS_CERT_NOT_ACTIVATED)
        return "the certificate is not valid yet; compare the clocks";
    if (status & GNUTLS_CERT_INSECURE_ALGORITHM)
        return "the certificate is signed with an insecure algorithm";
    if (status & GNUTLS_CERT_PURPOSE_MISMATCH)
        return side == TLS_SERVER ? "the certificate's extended key usage lacks clientAuth"
                                  : "the certificate's extended key usage lacks serverAuth";
    return "the certificate does not verify against the CA";
}

void tls_chain_check(struct tls_chain *chain, gnutls_x509_trust_list_t authority,
                     enum tls_side side, char **ret_subject, char **ret_distrust)
{
    gnutls_typed_vdata_st purpose = {
        .type = GNUTLS_DT_KEY_PURPOSE_OID,
        .data = (unsigned char *)(side == TLS_SERVER ? GNUTLS_KP_TLS_WWW_CLIENT
                                                     : GNUTLS_KP_TLS_WWW_SERVER),
    };
    gnutls_datum_t subject = {0};
    unsigned status = GNUTLS_CERT_INVALID;

    if (chain->len == 0) {
        *ret_distrust = xstrdup("the peer presented no certificate");
        return;
    }
    if (gnutls_x509_trust_list_verify_crt2(authority, chain->certificates, chain->len, &purpose, 1,
                                           0, &status, NULL) < 0 ||
        status != 0) {
        *ret_distrust = xstrdup(describe_verification_failure(status, side));
        return;
    }
    if (gnutls_x509_crt_get_dn3(chain->certificates[0], &subject, 0) < 0 || subject.size == 0 ||
        memchr(subject.data, '\0', subject.size) != NULL)
        *ret_distrust = xstrdup("the certificate has no subject that can be read");
    else
        *ret_subject = xstrndup((const char *)subject.data, subject.size);
    gnutls_free(subject.data);
}
