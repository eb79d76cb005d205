#include "net/tls/tls.h"

#include <criterion/criterion.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/error.h"
#include "net/tls/private.h"

static char dir[32], key_path[64], certificate_path[64], authority_path[64];
static const struct tls_files files = {key_path, certificate_path, NULL};
static struct tls_key *made[8];
static unsigned made_count;

static void setup(void)
{
    strcpy(dir, "/tmp/holdfast-tls-XXXXXX");
    cr_assert_not_null(mkdtemp(dir));
    snprintf(key_path, sizeof key_path, "%s/key.pem", dir);
    snprintf(certificate_path, sizeof certificate_path, "%s/cert.pem", dir);
    snprintf(authority_path, sizeof authority_path, "%s/authority.pem", dir);
}

static void teardown(void)
{
    while (made_count > 0)
        tls_key_unref(made[--made_count]);
    unlink(key_path);
    unlink(certificate_path);
    unlink(authority_path);
    cr_assert_eq(rmdir(dir), 0, "no file is left");
}

TestSuite(tls, .init = setup, .fini = teardown);

static struct tls_key *key(const char *name)
{
    cr_assert_eq(tls_key_make(name, "Example", &made[made_count]), 0);
    return made[made_count++];
}

static void save(const struct tls_key *k)
{
    char *why = NULL;

    cr_assert_eq(tls_key_save(k, &files, &why), 0, "%s", why);
}

static void assert_refused(uint32_t code, const char *path)
{
    struct tls_key *k;
    char *why = NULL;

    cr_assert_eq(tls_key_load(&files, &k, &why), code);
    cr_assert_not_null(strstr(why, path), "%s", why);
    free(why);
}

static void certificate_write(gnutls_x509_crt_t certificate, const char *path)
{
    FILE *file = fopen(path, "we");
    gnutls_datum_t pem;

    cr_assert_eq(gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_PEM, &pem), 0);
    cr_assert_eq(fwrite(pem.data, pem.size, 1, file), 1);
    gnutls_free(pem.data);
    fclose(file);
}

Test(tls, a_saved_key_is_private_and_comes_back)
{
    struct tls_key *k = key("n1");
    struct stat status;
    char *why;

    save(k);
    cr_assert(stat(key_path, &status) == 0 && (status.st_mode & 0777) == 0600);
    cr_assert_eq(tls_key_load(&files, &made[made_count], &why), 0);
    cr_assert(key_id_equal(tls_key_id(k), tls_key_id(made[made_count++])));
    cr_assert_not(key_id_equal(tls_key_id(k), tls_key_id(key("n1"))));
}

Test(tls, only_a_missing_key_is_not_found)
{
    assert_refused(ERROR_FILE_NOT_FOUND, key_path);
    save(key("n1"));
    certificate_write(key("n2")->chain[0], certificate_path);
    assert_refused(ERROR_INVALID_DATA, certificate_path);
    unlink(certificate_path);
    assert_refused(ERROR_INVALID_DATA, certificate_path);
    cr_assert_eq(truncate(key_path, 40), 0);
    assert_refused(ERROR_INVALID_DATA, key_path);
}

Test(tls, any_name_makes_a_key)
{
    char name[256] = "x";

    for (size_t len = 1; len + 2 < sizeof name; len += 2)
        memcpy(name + len, "ä", 3);
    key(name);
    key("");
    key("a,b=\"c\"");
}

Test(tls, a_signature_names_its_signer_and_fits_only_its_data)
{
    struct tls_key *k = key("n1");
    struct bytes signature = BYTES_INIT;
    struct key_id signer;

    cr_assert_eq(tls_sign(k, "yes", 3, &signature), 0);
    cr_assert(tls_verify("yes", 3, signature.data, signature.len, &signer));
    cr_assert(key_id_equal(&signer, tls_key_id(k)));
    cr_assert_not(tls_verify("yet", 3, signature.data, signature.len, &signer));
    for (size_t len = 0; len < signature.len; len++)
        cr_assert_not(tls_verify("yes", 3, signature.data, len, &signer));
    bytes_release(&signature);
}

Test(tls, rsa_with_a_huge_exponent_is_not_computed_with)
{
    uint8_t number[512];
    gnutls_datum_t large = {number, sizeof number}, usual = {(uint8_t[]){1, 0, 1}, 3};

    memset(number, 0x7f, sizeof number);
    for (int huge = 0; huge < 2; huge++) {
        gnutls_pubkey_t k;

        cr_assert_eq(gnutls_pubkey_init(&k), 0);
        cr_assert_eq(gnutls_pubkey_import_rsa_raw(k, &large, huge ? &large : &usual), 0);
        cr_assert_eq(tls_key_is_cheap_to_verify(k), !huge);
        gnutls_pubkey_deinit(k);
    }
}

/* --------------------------------------------------------------- authority */

/* Write a certificate for `k` that `issuer` has signed, valid for `life_s` from now. */
static void issue(const struct tls_key *k, const struct tls_key *issuer, time_t life_s,
                  const char *purpose, const char *path)
{
    gnutls_x509_crt_t c;
    gnutls_datum_t name;

    cr_assert_eq(gnutls_x509_crt_init(&c), 0);
    cr_assert_eq(gnutls_x509_crt_get_dn3(k->chain[0], &name, 0), 0);
    cr_assert_eq(gnutls_x509_crt_set_dn(c, (const char *)name.data, NULL), 0);
    gnutls_free(name.data);
    gnutls_x509_crt_set_version(c, 3);
    gnutls_x509_crt_set_serial(c, "\1", 1);
    gnutls_x509_crt_set_key(c, k->secret);
    gnutls_x509_crt_set_activation_time(c, 1);
    gnutls_x509_crt_set_expiration_time(c, time(NULL) + life_s);
    gnutls_x509_crt_set_basic_constraints(c, k == issuer, -1);
    if (purpose != NULL)
        gnutls_x509_crt_set_key_purpose_oid(c, purpose, 0);
    cr_assert_eq(gnutls_x509_crt_sign2(c, issuer->chain[0], issuer->secret, GNUTLS_DIG_SHA256, 0),
                 0);
    certificate_write(c, path);
    gnutls_x509_crt_deinit(c);
}

/* Get a key named `name`, with a certificate of `issuer`, that trusts the authority's file. */
static struct tls_key *issued(const char *name, const struct tls_key *issuer, time_t life_s,
                              const char *purpose)
{
    struct tls_files with_authority = {key_path, certificate_path, authority_path};
    struct tls_key *k = key(name);
    char *why = NULL;

    save(k);
    issue(k, issuer, life_s, purpose, certificate_path);
    tls_key_unref(k);
    cr_assert_eq(tls_key_load(&with_authority, &made[made_count - 1], &why), 0, "%s", why);
    return made[made_count - 1];
}

/* Shake hands in memory, and check what the server says of the client. */
static void assert_judged(struct tls_key *server, struct tls_key *client, const char *subject,
                          const char *distrust)
{
    const struct tls_engine *e = tls_engine_of_key(server);
    struct tls_session *ends[] = {e->open(client, TLS_CLIENT), e->open(server, TLS_SERVER)};
    struct bytes wire = BYTES_INIT;
    const struct tls_peer *peer;

    for (int i = 0; i < 4; i++) {
        e->feed(ends[i % 2], wire.data, wire.len);
        bytes_release(&wire);
        cr_assert_eq(e->shake(ends[i % 2], &wire), i < 2 ? TLS_MORE : TLS_OK);
    }
    peer = e->peer(ends[1]);
    cr_assert(key_id_equal(&peer->key, tls_key_id(client)), "the key is known in any case");
    cr_assert((peer->subject == NULL) == (subject == NULL), "%s", peer->distrust);
    cr_assert((peer->distrust == NULL) == (distrust == NULL));
    if (subject != NULL)
        cr_assert_str_eq(peer->subject, subject);
    else
        cr_assert_not_null(strstr(peer->distrust, distrust), "%s", peer->distrust);
    bytes_release(&wire);
    e->close(ends[0]);
    e->close(ends[1]);
}

Test(tls, an_authority_vouches_only_for_valid_certificates_of_its_own)
{
    struct tls_key *authority = key("authority"), *server;

    issue(authority, authority, 3600, NULL, authority_path);
    server = issued("n1", authority, 3600, NULL);
    assert_judged(server, issued("ops", authority, 3600, NULL), "CN=ops,O=Example", NULL);
    assert_judged(server, issued("ops", authority, -60, NULL), NULL, "expired");
    assert_judged(server, issued("ops", authority, 3600, GNUTLS_KP_EMAIL_PROTECTION), NULL,
                  "clientAuth");
    assert_judged(server, key("ops"), NULL, "not signed by the CA");
    assert_judged(server, issued("ops", key("authority"), 3600, NULL), NULL, "the CA");
}
