#include "net/tls/check_own_certificate.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/format/shell_quote.h"
#include "base/memory.h"
#include "net/tls/private.h"

/* Get the certificate chain of `k`, without copying the certificates. */
static struct tls_chain borrow_certificate_chain(const struct tls_key *k)
{
    struct tls_chain chain = {0};

    for (; chain.len < k->chain_len && chain.len < TLS_CHAIN_MAX; chain.len++)
        chain.certificates[chain.len] = k->chain[chain.len];
    return chain;
}

char *tls_get_own_subject(const struct tls_key *k)
{
    struct tls_chain chain = borrow_certificate_chain(k);
    char *subject = NULL, *distrust = NULL;

    if (k->authority != NULL)
        tls_chain_check(&chain, k->authority, TLS_SERVER, &subject, &distrust);
    free(distrust);
    return subject;
}

char *tls_check_own_certificate(const struct tls_key *k)
{
    static const enum tls_side sides[] = {TLS_SERVER, TLS_CLIENT};
    struct tls_chain chain = borrow_certificate_chain(k);
    char *distrust = NULL;

    for (unsigned i = 0; i < 2 && k->authority != NULL && distrust == NULL; i++) {
        char *subject = NULL;

        tls_chain_check(&chain, k->authority, sides[i], &subject, &distrust);
        free(subject);
    }
    return distrust;
}

uint64_t tls_own_expiry_ms(const struct tls_key *k)
{
    uint64_t until_ms = 0;

    for (unsigned i = 0; k->authority != NULL && i < k->chain_len; i++) {
        time_t end = gnutls_x509_crt_get_expiration_time(k->chain[i]);

        if (end > 0 && (until_ms == 0 || 1000 * (uint64_t)end < until_ms))
            until_ms = 1000 * (uint64_t)end;
    }
    return until_ms;
}

char *tls_key_permission_warning(const char *path)
{
    /* A container's operator often cannot change the permissions of files in /run/secrets. */
    static const char CONTAINER_SECRETS[] = "/run/secrets/";
    struct stat file;

    if (strncmp(path, CONTAINER_SECRETS, sizeof CONTAINER_SECRETS - 1) == 0 ||
        stat(path, &file) != 0 || (file.st_mode & S_IROTH) == 0)
        return NULL;
    return xasprintf(
        "every user may read the key %s, which gives full control of the cluster: chmod 600 %s",
        path, shell_path(path).text);
}
