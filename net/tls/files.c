#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/memory.h"
#include "net/tls/private.h"

enum { FILE_BYTES_MAX = 1 << 20 };

static void wipe_and_free_contents(gnutls_datum_t *contents)
{
    if (contents->data != NULL)
        explicit_bzero(contents->data, contents->size);
    free(contents->data);
}

static int read_pem_contents(int fd, gnutls_datum_t *ret)
{
    gnutls_datum_t contents = {0};
    struct stat status;
    ssize_t n = 1;

    if (fstat(fd, &status) != 0)
        return errno;
    if (!S_ISREG(status.st_mode))
        return S_ISDIR(status.st_mode) ? EISDIR : EINVAL;
    if (status.st_size > FILE_BYTES_MAX)
        return EFBIG;
    contents.data = xcalloc(1, (size_t)status.st_size + 1);
    while (n != 0 && contents.size < status.st_size) {
        n = read(fd, contents.data + contents.size, (size_t)status.st_size - contents.size);
        if (n > 0) {
            contents.size += (unsigned)n;
        } else if (n < 0 && errno != EINTR) {
            int errnum = errno;

            wipe_and_free_contents(&contents);
            return errnum;
        }
    }
    *ret = contents;
    return 0;
}

/* The decode_ functions each parse one PEM file into `k`, and return 0 or a GnuTLS error. */

static int decode_private_key(struct tls_key *k, const gnutls_datum_t *pem)
{
    int rc = gnutls_x509_privkey_init(&k->secret);

    return rc < 0 ? rc : gnutls_x509_privkey_import2(k->secret, pem, GNUTLS_X509_FMT_PEM, NULL, 0);
}

static int decode_certificate_chain(struct tls_key *k, const gnutls_datum_t *pem)
{
    unsigned len = TLS_CHAIN_MAX;
    int rc;

    k->chain = xcalloc(TLS_CHAIN_MAX, sizeof(gnutls_x509_crt_t));
    rc = gnutls_x509_crt_list_import(k->chain, &len, pem, GNUTLS_X509_FMT_PEM,
                                     GNUTLS_X509_CRT_LIST_IMPORT_FAIL_IF_EXCEED);
    if (rc <= 0)
        return rc < 0 ? rc : GNUTLS_E_NO_CERTIFICATE_FOUND;
    k->chain_len = len;
    return 0;
}

static int decode_ca_certificates(struct tls_key *k, const gnutls_datum_t *pem)
{
    int rc = gnutls_x509_trust_list_init(&k->authority, 0);

    if (rc >= 0)
        rc = gnutls_x509_trust_list_add_trust_mem(k->authority, pem, NULL, GNUTLS_X509_FMT_PEM, 0,
                                                  0);
    return rc == 0 ? GNUTLS_E_NO_CERTIFICATE_FOUND : rc;
}

static uint32_t load_pem(struct tls_key *k, const char *what, const char *path,
                         int (*decode)(struct tls_key *k, const gnutls_datum_t *pem),
                         char **ret_why)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    gnutls_datum_t pem = {0};
    int rc = fd < 0 ? errno : read_pem_contents(fd, &pem);

    if (fd >= 0)
        close(fd);
    if (rc != 0) {
        *ret_why = xasprintf("cannot read the %s %s: %s", what, path, strerror(rc));
        return rc == ENOENT ? (uint32_t)ERROR_FILE_NOT_FOUND : error_from_errno(rc);
    }
    rc = decode(k, &pem);
    wipe_and_free_contents(&pem);
    if (rc >= 0)
        return ERROR_SUCCESS;
    *ret_why = xasprintf("%s holds no %s in PEM format: %s", path, what, gnutls_strerror(rc));
    return ERROR_INVALID_DATA;
}

static uint32_t load_key_files(struct tls_key *k, const struct tls_files *files, char **ret_why)
{
    uint32_t code = load_pem(k, "key", files->key, decode_private_key, ret_why);
    int rc;

    if (code != ERROR_SUCCESS)
        return code;
    code = load_pem(k, "certificate", files->certificate, decode_certificate_chain, ret_why);
    if (code == ERROR_SUCCESS && files->authority != NULL)
        code = load_pem(k, "CA certificate", files->authority, decode_ca_certificates, ret_why);
    /* Only a missing key may return ERROR_FILE_NOT_FOUND: callers then generate a new key. */
    if (code != ERROR_SUCCESS)
        return code == ERROR_FILE_NOT_FOUND ? (uint32_t)ERROR_INVALID_DATA : code;
    rc = tls_key_finish_setup(k);
    if (rc < 0) {
        *ret_why = xasprintf("the key %s cannot be used with the certificate %s: %s", files->key,
                             files->certificate, gnutls_strerror(rc));
        return ERROR_INVALID_DATA;
    }
    if (!tls_key_is_cheap_to_verify(k->public_key)) {
        *ret_why =
            xasprintf("the key %s is not ECDSA, EdDSA or RSA of at most 8192 bits", files->key);
        return ERROR_INVALID_DATA;
    }
    return ERROR_SUCCESS;
}

uint32_t tls_key_load(const struct tls_files *files, struct tls_key **ret, char **ret_why)
{
    struct tls_key *k = tls_key_new();
    uint32_t code = load_key_files(k, files, ret_why);

    if (code == ERROR_SUCCESS)
        *ret = k;
    else
        tls_key_unref(k);
    return code;
}

/* Replace the file durably. Returns 0, or a code with *ret_why (to free). */

static uint32_t file_save(const char *path, mode_t mode, const uint8_t *data, size_t len,
                          char **ret_why)
{
    const struct file_options options = {.mode = mode, .durability = FILE_SYNC_DIRECTORY};
    int rc = file_replace(path, data, len, options) ? 0 : errno;

    if (rc != 0)
        *ret_why = xasprintf("cannot write %s: %s", path, strerror(rc));
    return error_from_errno(rc);
}

uint32_t tls_key_save(const struct tls_key *k, const struct tls_files *files, char **ret_why)
{
    [[gnu::cleanup(bytes_release)]] struct bytes chain = BYTES_INIT;
    gnutls_datum_t secret = {0}, pem;
    uint32_t code = ERROR_INTERNAL_ERROR;
    int rc = gnutls_x509_privkey_export2_pkcs8(k->secret, GNUTLS_X509_FMT_PEM, NULL,
                                               GNUTLS_PKCS_PLAIN, &secret);

    for (unsigned i = 0; rc >= 0 && i < k->chain_len; i++) {
        rc = gnutls_x509_crt_export2(k->chain[i], GNUTLS_X509_FMT_PEM, &pem);
        if (rc >= 0) {
            bytes_append(&chain, pem.data, pem.size);
            gnutls_free(pem.data);
        }
    }
    if (rc < 0)
        *ret_why = xasprintf("cannot encode the key for %s: %s", files->key, gnutls_strerror(rc));
    else
        code = file_save(files->certificate, 0644, chain.data, chain.len, ret_why);
    if (code == ERROR_SUCCESS)
        code = file_save(files->key, 0600, secret.data, secret.size, ret_why);
    if (secret.data != NULL)
        explicit_bzero(secret.data, secret.size);
    gnutls_free(secret.data);
    return code;
}
