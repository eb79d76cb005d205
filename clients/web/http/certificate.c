#include "clients/web/http/certificate.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log/log.h"
#include "base/memory.h"

/* The time in which all certificates of a chain are valid. */
struct validity {
    time_t from, until;
};

/* A loaded certificate. Older ones are kept: TLS sessions do not report when they release them. */
struct loaded {
    struct loaded *older;
    gnutls_certificate_credentials_t credentials;
    struct validity validity;
};

struct certificate {
    const struct web_config *config;
    const struct names *names;
    struct loaded *_Atomic newest;
};

/* Log the fingerprint as browsers and `openssl x509 -fingerprint -sha256` show it. */
static void log_fingerprint(gnutls_certificate_credentials_t credentials, const char *path)
{
    uint8_t hash[32];
    char text[3 * sizeof hash + 1];
    gnutls_datum_t der;

    if (gnutls_certificate_get_crt_raw(credentials, 0, 0, &der) < 0 ||
        gnutls_hash_fast(GNUTLS_DIG_SHA256, der.data, der.size, hash) < 0)
        return;
    for (size_t i = 0; i < sizeof hash; i++)
        snprintf(text + 3 * i, 4, ":%02X", hash[i]);
    log_info("web", "the certificate %s has the SHA-256 fingerprint %s", path, text + 1);
}

static struct validity get_chain_validity_period(gnutls_certificate_credentials_t credentials)
{
    struct validity v = {0};
    gnutls_x509_crt_t *chain;
    unsigned count;

    if (gnutls_certificate_get_x509_crt(credentials, 0, &chain, &count) < 0)
        return v;
    for (unsigned i = 0; i < count; i++) {
        time_t from = gnutls_x509_crt_get_activation_time(chain[i]);
        time_t until = gnutls_x509_crt_get_expiration_time(chain[i]);

        if (from > v.from)
            v.from = from;
        if (i == 0 || until < v.until)
            v.until = until;
        gnutls_x509_crt_deinit(chain[i]);
    }
    gnutls_free(chain);
    return v;
}

static bool is_valid_now(struct validity v)
{
    time_t now = time(NULL);

    return v.from <= now && now <= v.until;
}

static bool certificate_expires_soon(struct validity v)
{
    return v.until <= time(NULL) + CERTIFICATE_WARN_S;
}

static void warn_about_validity_period(struct validity v, const char *path)
{
    bool is_early = v.from > time(NULL);
    const char *verb = is_early          ? "is not valid before"
                       : is_valid_now(v) ? "expires on"
                                         : "expired on";
    char date[64] = "";
    struct tm utc;

    if (gmtime_r(is_early ? &v.from : &v.until, &utc) != NULL)
        strftime(date, sizeof date, "%F %T", &utc);
    if (is_early || certificate_expires_soon(v))
        log_warn("web", "a certificate in %s %s %s UTC", path, verb, date);
}

static bool may_replace_certificate(const struct loaded *old, struct validity v)
{
    return old == NULL || !is_valid_now(old->validity) ||
           (is_valid_now(v) && (!certificate_expires_soon(v) || v.until >= old->validity.until));
}

static bool is_readable(const char *path)
{
    if (access(path, R_OK) == 0)
        return true;
    log_error("web", "%s cannot be read: %s", path, strerror(errno));
    return false;
}

static bool load_certificate(struct certificate *c, const char *path, const char *key_path)
{
    gnutls_certificate_credentials_t credentials = NULL;

    if (!is_readable(path) || !is_readable(key_path))
        return false;
    int rc = gnutls_certificate_allocate_credentials(&credentials);
    if (rc >= 0)
        rc = gnutls_certificate_set_x509_key_file(credentials, path, key_path, GNUTLS_X509_FMT_PEM);
    if (rc < 0) {
        log_error("web", "the certificate %s cannot be used with the key %s: %s", path, key_path,
                  gnutls_strerror(rc));
        if (credentials != NULL)
            gnutls_certificate_free_credentials(credentials);
        return false;
    }
    struct validity validity = get_chain_validity_period(credentials);
    warn_about_validity_period(validity, path);
    if (!may_replace_certificate(c->newest, validity)) {
        log_error("web",
                  "the previous certificate stays in use; a restart would load %s, which is not "
                  "valid now or expires sooner",
                  path);
        gnutls_certificate_free_credentials(credentials);
        return false;
    }
    struct loaded *loaded = xmalloc(sizeof *loaded);
    *loaded = (struct loaded){.older = c->newest, .credentials = credentials, .validity = validity};
    c->newest = loaded;
    log_fingerprint(credentials, path);
    return true;
}

bool certificate_reload(struct certificate *c)
{
    if (c->config->certificate != NULL)
        return load_certificate(c, c->config->certificate, c->config->key);
    if (mkdir(c->config->data, 0700) != 0 && errno != EEXIST) {
        log_error("web", "cannot create directory %s: %s", c->config->data, strerror(errno));
        return false;
    }
    char *path = xasprintf("%s/https.pem", c->config->data);
    bool loaded = self_signed_ensure(path, c->names) && load_certificate(c, path, path);
    free(path);
    return loaded;
}

struct certificate *certificate_new(const struct web_config *config, const struct names *names)
{
    struct certificate *c = xcalloc(1, sizeof *c);

    c->config = config;
    c->names = names;
    if (certificate_reload(c))
        return c;
    free(c);
    return NULL;
}

void certificate_free(struct certificate *c)
{
    for (struct loaded *loaded = c->newest, *older; loaded != NULL; loaded = older) {
        older = loaded->older;
        gnutls_certificate_free_credentials(loaded->credentials);
        free(loaded);
    }
    free(c);
}

bool certificate_is_valid(struct certificate *c)
{
    return is_valid_now(atomic_load(&c->newest)->validity);
}

time_t certificate_get_expiry_if_near(struct certificate *c)
{
    struct validity v = atomic_load(&c->newest)->validity;

    return certificate_expires_soon(v) ? v.until : 0;
}

static const char *find_host_name_in_certificate(gnutls_x509_crt_t crt, const struct names *names)
{
    for (unsigned i = 0; i < names->count; i++) {
        struct address address = {0};

        snprintf(address.host, sizeof address.host, "%s", names->items[i]);
        if (!address_is_loopback(&address) && gnutls_x509_crt_check_hostname(crt, address.host))
            return names->items[i];
    }
    return NULL;
}

bool certificate_identity(struct certificate *c, struct key_id *ret_key, const char **ret_name)
{
    size_t len = sizeof ret_key->bytes;
    gnutls_x509_crt_t crt = NULL;
    gnutls_datum_t der;
    bool is_read =
        gnutls_certificate_get_crt_raw(atomic_load(&c->newest)->credentials, 0, 0, &der) >= 0 &&
        gnutls_x509_crt_init(&crt) >= 0 &&
        gnutls_x509_crt_import(crt, &der, GNUTLS_X509_FMT_DER) >= 0 &&
        gnutls_x509_crt_get_key_id(crt, GNUTLS_KEYID_USE_SHA256, ret_key->bytes, &len) >= 0;

    if (is_read)
        *ret_name = find_host_name_in_certificate(crt, c->names);
    gnutls_x509_crt_deinit(crt);
    return is_read;
}

void certificate_attach_to_session(struct certificate *c, gnutls_session_t session)
{
    gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, atomic_load(&c->newest)->credentials);
}
