#include "net/tls/check_client_certificate.h"

#include <stdlib.h>

#include "base/memory.h"
#include "net/tls/private.h"

struct tls_authority {
    gnutls_x509_trust_list_t list;
};

struct tls_authority *tls_ca_list_load(const char *path)
{
    gnutls_x509_trust_list_t list;

    if (gnutls_x509_trust_list_init(&list, 0) < 0)
        return NULL;
    if (gnutls_x509_trust_list_add_trust_file(list, path, NULL, GNUTLS_X509_FMT_PEM, 0, 0) <= 0) {
        gnutls_x509_trust_list_deinit(list, 1);
        return NULL;
    }
    struct tls_authority *a = xmalloc(sizeof *a);
    a->list = list;
    return a;
}

void tls_ca_list_free(struct tls_authority *a)
{
    if (a != NULL)
        gnutls_x509_trust_list_deinit(a->list, 1);
    free(a);
}

const char *tls_client_certificates_check(const gnutls_datum_t *ders, unsigned count,
                                          const struct tls_authority *authority,
                                          struct key_id *ret_key, char **ret_subject)
{
    struct tls_chain chain = {0};
    const char *wrong = tls_chain_fill(&chain, ders, count);
    char *distrust = NULL;

    if (wrong == NULL)
        *ret_key = chain.key;
    if (wrong == NULL && authority != NULL)
        tls_chain_check(&chain, authority->list, TLS_SERVER, ret_subject, &distrust);
    free(distrust);
    tls_chain_release(&chain);
    return wrong;
}
