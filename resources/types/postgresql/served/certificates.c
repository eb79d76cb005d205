#include "resources/types/postgresql/served/certificates.h"

#include <gnutls/x509.h>
#include <string.h>
#include <sys/param.h>

#include "base/digest.h"
#include "base/value.h"

enum { FIELD_BYTES_MAX = 64 }; /* Enough for a serial number, and for the ID of a key. */

static gnutls_datum_t text_datum(const char *text)
{
    return (gnutls_datum_t){.data = (unsigned char *)(uintptr_t)text,
                            .size = (unsigned)strlen(text)};
}

/* Digest and free what a function of GnuTLS has put into `d`, if its result `rc` is a success. */
static uint64_t take_digest(int rc, gnutls_datum_t *d)
{
    if (rc < 0)
        return 0;
    uint64_t digest = digest_bytes(d->data, d->size);

    gnutls_free(d->data);
    return digest;
}

static uint64_t digest_pair(uint64_t first, uint64_t second)
{
    return digest_bytes((const uint64_t[]){first, second}, 2 * sizeof first);
}

static uint64_t digest_certificate(gnutls_x509_crt_t certificate)
{
    gnutls_datum_t der;

    return take_digest(gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_DER, &der), &der);
}

static uint64_t digest_subject(gnutls_x509_crt_t certificate)
{
    gnutls_datum_t name;

    return take_digest(gnutls_x509_crt_get_raw_dn(certificate, &name), &name);
}

/* ------------------------------------------------- the server's certificate */

static uint64_t find_named_addresses(gnutls_x509_crt_t certificate, const char *floating)
{
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    char *rest = arena_strdup(&a, floating);
    uint64_t names = 0;

    for (const char *ip = NULL; (ip = strsep(&rest, ",")) != NULL;)
        names =
            names << 1 | (ip[0] != '\0' && gnutls_x509_crt_check_hostname(certificate, ip) != 0);
    return names;
}

struct served_certificate certificates_read_chain(const gnutls_datum_t *chain, unsigned count,
                                                  const char *floating)
{
    struct served_certificate s = {0};

    for (unsigned i = 0; i < count; i++) {
        gnutls_x509_crt_t one = NULL;
        gnutls_datum_t name;

        if (gnutls_x509_crt_init(&one) < 0 ||
            gnutls_x509_crt_import(one, &chain[i], GNUTLS_X509_FMT_DER) < 0) {
            gnutls_x509_crt_deinit(one);
            return (struct served_certificate){0};
        }
        time_t until = gnutls_x509_crt_get_expiration_time(one);

        s.valid_from = MAX(s.valid_from, gnutls_x509_crt_get_activation_time(one));
        s.valid_until = i == 0 ? until : MIN(s.valid_until, until);
        s.issuer = take_digest(gnutls_x509_crt_get_raw_issuer_dn(one, &name), &name);
        if (i == 0) {
            s.digest = digest_certificate(one);
            s.names = find_named_addresses(one, floating);
            s.issuer = gnutls_x509_crt_check_issuer(one, one) != 0 ? 0 : s.issuer;
        }
        gnutls_x509_crt_deinit(one);
    }
    return s;
}

uint64_t certificates_digest_first(const char *pem)
{
    const gnutls_datum_t text = text_datum(pem);
    gnutls_x509_crt_t first = NULL;
    bool is_read = gnutls_x509_crt_init(&first) >= 0 &&
                   gnutls_x509_crt_import(first, &text, GNUTLS_X509_FMT_PEM) >= 0;
    uint64_t digest = is_read ? digest_certificate(first) : 0;

    gnutls_x509_crt_deinit(first);
    return digest;
}

/* ---------------------------------------------------- the clients' CAs */

static uint64_t digest_authority(gnutls_x509_crt_t certificate)
{
    unsigned char id[FIELD_BYTES_MAX];
    size_t len = sizeof id;
    bool has_id = gnutls_x509_crt_get_key_id(certificate, GNUTLS_KEYID_USE_SHA256, id, &len) >= 0;

    return digest_pair(digest_subject(certificate), has_id ? digest_bytes(id, len) : 0);
}

uint64_t certificates_digest_authorities(const char *pem)
{
    const gnutls_datum_t text = text_datum(pem);
    gnutls_x509_crt_t *list = NULL;
    unsigned count = 0;
    [[gnu::cleanup(arena_release)]] struct arena a = {0};
    uint64_t sum = 0;

    if (gnutls_x509_crt_list_import2(&list, &count, &text, GNUTLS_X509_FMT_PEM, 0) < 0)
        return 0;
    uint64_t *digests = arena_alloc(&a, (count + 1) * sizeof *digests);

    for (unsigned i = 0; i < count; i++) {
        unsigned first = 0;

        digests[i] = digest_authority(list[i]);
        while (digests[first] != digests[i])
            first++;
        sum += first == i ? digests[i] : 0;
        gnutls_x509_crt_deinit(list[i]);
    }
    gnutls_free((void *)list);
    return sum;
}

/* --------------------------------------------------------- revocation lists */

static uint64_t digest_list_issuer(gnutls_x509_crl_t list)
{
    gnutls_datum_t name;

    return take_digest(gnutls_x509_crl_get_raw_issuer_dn(list, &name), &name);
}

static uint64_t digest_serial_numbers(gnutls_x509_crl_t list)
{
    gnutls_x509_crl_iter_t at = NULL;
    unsigned char serial[FIELD_BYTES_MAX];
    uint64_t sum = 0;

    for (size_t len = sizeof serial;
         gnutls_x509_crl_iter_crt_serial(list, &at, serial, &len, NULL) >= 0; len = sizeof serial)
        sum += digest_bytes(serial, len);
    gnutls_x509_crl_iter_deinit(at);
    return sum;
}

/* OpenSSL prefers the newest list of an issuer. */
static bool list_is_superseded(const gnutls_x509_crl_t *lists, unsigned count, unsigned index)
{
    time_t issued = gnutls_x509_crl_get_this_update(lists[index]);

    for (unsigned i = 0; i < count; i++) {
        time_t other = gnutls_x509_crl_get_this_update(lists[i]);

        if ((other > issued || (other == issued && i < index)) &&
            digest_list_issuer(lists[i]) == digest_list_issuer(lists[index]))
            return true;
    }
    return false;
}

struct revocations certificates_read_revocations(const char *pem, time_t now)
{
    const gnutls_datum_t text = text_datum(pem);
    gnutls_x509_crl_t *lists = NULL;
    struct revocations r = {0};

    if (gnutls_x509_crl_list_import2(&lists, &r.lists, &text, GNUTLS_X509_FMT_PEM, 0) < 0)
        return (struct revocations){0};
    for (unsigned i = 0; i < r.lists; i++) {
        time_t next = gnutls_x509_crl_get_next_update(lists[i]);

        if (list_is_superseded(lists, r.lists, i))
            continue;
        r.digest += digest_pair(digest_list_issuer(lists[i]), digest_serial_numbers(lists[i]));
        r.is_expired |= next != (time_t)-1 && next < now;
    }
    for (unsigned i = 0; i < r.lists; i++)
        gnutls_x509_crl_deinit(lists[i]);
    gnutls_free((void *)lists);
    return r;
}
