#include "node/quorum/witness/pair/stores/bucket/signature.h"

#include <gnutls/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/memory.h"
#include "node/quorum/witness/pair/stores/program.h"

#define ALGORITHM "AWS4-HMAC-SHA256"
#define SIGNED_HEADERS "host;x-amz-content-sha256;x-amz-date"

enum { HASH_BYTES = 32, HEX_BYTES = 2 * HASH_BYTES + 1, DAY_DIGITS = 8 };

static void to_hex(const uint8_t hash[HASH_BYTES], char ret[HEX_BYTES])
{
    for (size_t i = 0; i < HASH_BYTES; i++)
        (void)snprintf(ret + 2 * i, 3, "%02x", hash[i]);
}

static void hash_text(const char *text, char ret[HEX_BYTES])
{
    uint8_t hash[HASH_BYTES];

    if (gnutls_hash_fast(GNUTLS_DIG_SHA256, text, strlen(text), hash) != 0)
        fail("GnuTLS cannot compute SHA-256");
    to_hex(hash, ret);
}

/* Each text is signed with the signature of the one before, and the first with the secret. */
static void sign_chain(const char *secret, const char *const *texts, char ret[HEX_BYTES])
{
    char key[ACCESS_KEY_PART_BYTES + sizeof "AWS4"];
    size_t key_len = (size_t)snprintf(key, sizeof key, "AWS4%s", secret);
    uint8_t mac[HASH_BYTES] = {0};

    for (; *texts != NULL; texts++) {
        if (gnutls_hmac_fast(GNUTLS_MAC_SHA256, key, key_len, *texts, strlen(*texts), mac) != 0)
            fail("GnuTLS cannot sign with this key");
        key_len = sizeof mac;
        memcpy(key, mac, key_len);
    }
    to_hex(mac, ret);
}

static struct curl_slist *take_header(struct curl_slist *headers, char *line)
{
    headers = curl_slist_append(headers, line);
    if (headers == NULL)
        fail("out of memory");
    free(line);
    return headers;
}

struct curl_slist *signature_headers(const struct signed_request *r, const struct access_key *key)
{
    char stamp[sizeof "YYYYMMDDThhmmssZ"] = "", day[DAY_DIGITS + 1];
    char body_hash[HEX_BYTES], request_hash[HEX_BYTES], signature[HEX_BYTES];
    struct tm utc = {0};

    gmtime_r(&r->time, &utc);
    (void)strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", &utc);
    (void)snprintf(day, sizeof day, "%.*s", DAY_DIGITS, stamp);
    hash_text(r->body, body_hash);
    char *canonical = xasprintf(
        "%s\n%s\n\nhost:%s\nx-amz-content-sha256:%s\nx-amz-date:%s\n\n" SIGNED_HEADERS "\n%s",
        r->method, r->path, r->authority, body_hash, stamp, body_hash);
    hash_text(canonical, request_hash);
    char *scope = xasprintf("%s/%s/s3/aws4_request", day, r->region);
    char *to_sign = xasprintf(ALGORITHM "\n%s\n%s\n%s", stamp, scope, request_hash);
    sign_chain(key->secret, (const char *[]){day, r->region, "s3", "aws4_request", to_sign, NULL},
               signature);

    struct curl_slist *headers = take_header(NULL, xasprintf("Host: %s", r->authority));
    headers = take_header(headers, xasprintf("x-amz-content-sha256: %s", body_hash));
    headers = take_header(headers, xasprintf("x-amz-date: %s", stamp));
    headers = take_header(headers, xasprintf("Authorization: " ALGORITHM " Credential=%s/%s, "
                                             "SignedHeaders=" SIGNED_HEADERS ", Signature=%s",
                                             key->id, scope, signature));
    free(canonical);
    free(scope);
    free(to_sign);
    return headers;
}
