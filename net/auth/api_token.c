#include "net/auth/api_token.h"

#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"

static const char PREFIX[] = "hft_";
enum { PREFIX_LEN = sizeof PREFIX - 1, DIGITS = sizeof(struct bearer) - sizeof PREFIX };

uint32_t api_token_generate(struct bearer *ret)
{
    uint8_t secret[DIGITS / 2];

    if (gnutls_rnd(GNUTLS_RND_KEY, secret, sizeof secret) != 0)
        return ERROR_GEN_FAILURE;
    memcpy(ret->text, PREFIX, PREFIX_LEN);
    for (size_t i = 0; i < sizeof secret; i++)
        snprintf(ret->text + PREFIX_LEN + 2 * i, 3, "%02x", secret[i]);
    return 0;
}

bool api_token_digest(const char *text, struct key_id *ret)
{
    return strlen(text) == PREFIX_LEN + DIGITS && strncmp(text, PREFIX, PREFIX_LEN) == 0 &&
           gnutls_hash_fast(GNUTLS_DIG_SHA256, text, PREFIX_LEN + DIGITS, ret->bytes) == 0;
}
