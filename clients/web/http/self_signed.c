/* Generates the self-signed certificate of clients/web/http/certificate.h. Key and certificate
 * share one file, so that a crash cannot leave one without the other. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/log/log.h"
#include "clients/web/core/file.h"
#include "clients/web/http/certificate.h"

#define DAY_S ((time_t)24 * 3600)

enum {
    VALID_DAYS = 820, /* Apple's systems refuse certificates valid over 825 days. */
    COMMON_NAME_BYTES_MAX = 64,
};

static bool certificate_is_reusable(const char *path, const struct names *names)
{
    gnutls_x509_crt_t crt = NULL;
    gnutls_datum_t pem = {0};
    bool fits = gnutls_load_file(path, &pem) >= 0 && gnutls_x509_crt_init(&crt) >= 0 &&
                gnutls_x509_crt_import(crt, &pem, GNUTLS_X509_FMT_PEM) >= 0 &&
                gnutls_x509_crt_get_expiration_time(crt) > time(NULL) + CERTIFICATE_WARN_S;

    for (unsigned i = 0; fits && i < names->count; i++)
        fits = gnutls_x509_crt_check_hostname(crt, names->items[i]) != 0;
    gnutls_x509_crt_deinit(crt);
    gnutls_free(pem.data);
    return fits;
}

static int add_alt_name(gnutls_x509_crt_t crt, gnutls_x509_subject_alt_name_t type,
                        const void *data, size_t len)
{
    return gnutls_x509_crt_set_subject_alt_name(crt, type, data, (unsigned)len, GNUTLS_FSAN_APPEND);
}

static int add_name(gnutls_x509_crt_t crt, const char *name)
{
    struct in6_addr ip;

    if (inet_pton(AF_INET, name, &ip) == 1)
        return add_alt_name(crt, GNUTLS_SAN_IPADDRESS, &ip, sizeof(struct in_addr));
    if (inet_pton(AF_INET6, name, &ip) == 1)
        return add_alt_name(crt, GNUTLS_SAN_IPADDRESS, &ip, sizeof ip);
    return add_alt_name(crt, GNUTLS_SAN_DNSNAME, name, strlen(name));
}

/* Add the addresses that the machine has now. certificate_is_reusable() does not ask for them:
 * addresses come and go with groups, and each new certificate makes browsers warn again. */
static int add_interface_addresses(gnutls_x509_crt_t crt, const struct names *names)
{
    struct ifaddrs *all;
    int rc = 0;

    if (getifaddrs(&all) != 0)
        return 0;
    for (const struct ifaddrs *i = all; i != NULL && rc >= 0; i = i->ifa_next) {
        char text[NI_MAXHOST];

        if (i->ifa_addr != NULL &&
            getnameinfo(i->ifa_addr, sizeof(struct sockaddr_in6), text, sizeof text, NULL, 0,
                        NI_NUMERICHOST) == 0 &&
            name_is_ip(text) && !host_names_contain(names, text))
            rc = add_name(crt, text);
    }
    freeifaddrs(all);
    return rc;
}

static int fill_and_sign_certificate(gnutls_x509_crt_t crt, gnutls_x509_privkey_t key,
                                     const struct names *names)
{
    const char *name = names->items[0];
    uint8_t serial[16];
    int rc = gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof serial);

    serial[0] = (serial[0] & 0x3F) | 0x40; /* Make the serial positive, without a leading zero. */
    if (rc >= 0)
        rc = gnutls_x509_crt_set_version(crt, 3);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_serial(crt, serial, sizeof serial);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_dn(crt, "O=Holdfast", NULL);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_dn_by_oid(crt, GNUTLS_OID_X520_COMMON_NAME, 0, name,
                                           (unsigned)strnlen(name, COMMON_NAME_BYTES_MAX));
    if (rc >= 0)
        rc = gnutls_x509_crt_set_activation_time(crt, time(NULL) - DAY_S);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_expiration_time(crt, time(NULL) + VALID_DAYS * DAY_S);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_key(crt, key);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_basic_constraints(crt, 0, -1);
    if (rc >= 0)
        rc = gnutls_x509_crt_set_key_purpose_oid(crt, GNUTLS_KP_TLS_WWW_SERVER, 0);
    for (unsigned i = 0; i < names->count && rc >= 0; i++)
        rc = add_name(crt, names->items[i]);
    if (rc >= 0)
        rc = add_interface_addresses(crt, names);
    return rc < 0 ? rc : gnutls_x509_crt_sign2(crt, crt, key, GNUTLS_DIG_SHA256, 0);
}

/* Client configuration files pin the key, so a renewed certificate reuses the key in `path`. */
static int load_or_generate_key(const char *path, gnutls_x509_privkey_t *ret)
{
    gnutls_datum_t pem = {0};
    int rc = gnutls_x509_privkey_init(ret);
    bool is_kept = rc >= 0 && gnutls_load_file(path, &pem) >= 0 &&
                   gnutls_x509_privkey_import(*ret, &pem, GNUTLS_X509_FMT_PEM) >= 0;

    gnutls_free(pem.data);
    if (rc < 0 || is_kept)
        return rc;
    return gnutls_x509_privkey_generate(*ret, GNUTLS_PK_ECDSA,
                                        GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
}

static int generate_certificate_pem(const char *path, const struct names *names, struct bytes *out)
{
    gnutls_x509_privkey_t key = NULL;
    gnutls_x509_crt_t crt = NULL;
    gnutls_datum_t crt_pem = {0}, key_pem = {0};
    int rc = load_or_generate_key(path, &key);

    if (rc >= 0)
        rc = gnutls_x509_crt_init(&crt);
    if (rc >= 0)
        rc = fill_and_sign_certificate(crt, key, names);
    if (rc >= 0)
        rc = gnutls_x509_crt_export2(crt, GNUTLS_X509_FMT_PEM, &crt_pem);
    if (rc >= 0)
        rc = gnutls_x509_privkey_export2_pkcs8(key, GNUTLS_X509_FMT_PEM, NULL, GNUTLS_PKCS_PLAIN,
                                               &key_pem);
    bytes_append(out, crt_pem.data, crt_pem.size);
    bytes_append(out, key_pem.data, key_pem.size);
    gnutls_free(crt_pem.data);
    gnutls_free(key_pem.data);
    gnutls_x509_crt_deinit(crt);
    gnutls_x509_privkey_deinit(key);
    return rc;
}

bool self_signed_ensure(const char *path, const struct names *names)
{
    [[gnu::cleanup(bytes_release)]] struct bytes pem = BYTES_INIT;

    if (certificate_is_reusable(path, names))
        return true;
    int rc = generate_certificate_pem(path, names, &pem);
    bool made = rc >= 0 && web_file_store(path, &pem);
    if (rc < 0)
        log_error("web", "cannot generate a certificate: %s", gnutls_strerror(rc));
    if (made)
        log_info("web",
                 "generated a self-signed certificate: browsers will ask whether to trust it");
    return made;
}
