#include "clients/dll/trust.h"

#include <bcrypt.h>

enum { RETRIEVAL_MS = 2000 }; /* The timeout for downloading an issuer's certificate. */

static bool public_key_id(PCCERT_CONTEXT certificate, struct key_id *ret)
{
    DWORD der_len = 0, len = sizeof ret->bytes;
    BYTE *der = NULL;
    bool known =
        CryptEncodeObjectEx(X509_ASN_ENCODING, X509_PUBLIC_KEY_INFO,
                            &certificate->pCertInfo->SubjectPublicKeyInfo, CRYPT_ENCODE_ALLOC_FLAG,
                            NULL, &der, &der_len) &&
        CryptHashCertificate2(BCRYPT_SHA256_ALGORITHM, 0, NULL, der, der_len, ret->bytes, &len);

    LocalFree(der);
    return known;
}

/* Check the chain, the dates, the purpose and the name, as Windows does for any HTTPS server. */
static bool windows_trusts_certificate(const wchar_t *host, PCCERT_CONTEXT certificate)
{
    char *purpose = szOID_PKIX_KP_SERVER_AUTH;
    CERT_CHAIN_PARA parameters = {.cbSize = sizeof parameters,
                                  .RequestedUsage.Usage = {1, &purpose},
                                  .dwUrlRetrievalTimeout = RETRIEVAL_MS};
    SSL_EXTRA_CERT_CHAIN_POLICY_PARA server = {
        .cbSize = sizeof server, .dwAuthType = AUTHTYPE_SERVER, .pwszServerName = (wchar_t *)host};
    CERT_CHAIN_POLICY_PARA policy = {.cbSize = sizeof policy, .pvExtraPolicyPara = &server};
    CERT_CHAIN_POLICY_STATUS status = {.cbSize = sizeof status};
    PCCERT_CHAIN_CONTEXT chain;

    if (!CertGetCertificateChain(NULL, certificate, NULL, certificate->hCertStore, &parameters, 0,
                                 NULL, &chain))
        return false;
    bool trusts =
        chain->TrustStatus.dwErrorStatus == CERT_TRUST_NO_ERROR &&
        CertVerifyCertificateChainPolicy(CERT_CHAIN_POLICY_SSL, chain, &policy, &status) &&
        status.dwError == 0;
    CertFreeCertificateChain(chain);
    return trusts;
}

bool client_file_trusts_certificate(const struct client_file *file, const wchar_t *host,
                                    PCCERT_CONTEXT certificate, struct key_id *ret_key)
{
    *ret_key = (struct key_id){0};
    if (!public_key_id(certificate, ret_key))
        return false;
    for (size_t i = 0; i < file->key_count; i++)
        if (key_id_equal(&file->keys[i], ret_key))
            return true;
    return file->trusts_system && windows_trusts_certificate(host, certificate);
}
