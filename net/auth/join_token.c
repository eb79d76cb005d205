#include "net/auth/join_token.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/text.h"

static const char PREFIX[] = "hf1-";
static const char DIGITS[] = "0123456789abcdefghjkmnpqrstvwxyz";
/* Characters to skip in a join token: mail programs and shells may add them. */
static const char IGNORED[] = " \t\r\n'\"`\\";

enum {
    PREFIX_LEN = sizeof PREFIX - 1,
    CHECK_BYTES = 4,
    CODED_BYTES = TOKEN_SECRET_BYTES + CHECK_BYTES,
    DIGIT_BITS = 5,
    DIGIT_COUNT = CODED_BYTES * 8 / DIGIT_BITS,
};

static void append_checksum(const uint8_t secret[TOKEN_SECRET_BYTES], uint8_t ret[CODED_BYTES])
{
    uint8_t digest[32] = {0};

    (void)gnutls_hash_fast(GNUTLS_DIG_SHA256, secret, TOKEN_SECRET_BYTES, digest);
    memcpy(ret, secret, TOKEN_SECRET_BYTES);
    memcpy(ret + TOKEN_SECRET_BYTES, digest, CHECK_BYTES);
}

uint32_t join_token_generate(struct token *ret)
{
    *ret = (struct token){0};
    if (getrandom(ret->secret, sizeof ret->secret, 0) != (ssize_t)sizeof ret->secret)
        return error_from_errno(errno);
    return 0;
}

char *token_format(const struct token *t)
{
    struct bytes text = BYTES_INIT;
    uint8_t coded[CODED_BYTES];
    char address[300];
    size_t len;

    append_checksum(t->secret, coded);
    bytes_append(&text, PREFIX, PREFIX_LEN);
    for (unsigned digit = 0; digit < DIGIT_COUNT; digit++) {
        unsigned value = 0;

        for (unsigned bit = digit * DIGIT_BITS; bit < (digit + 1) * DIGIT_BITS; bit++)
            value = value << 1 | ((unsigned)coded[bit / 8] >> (7 - bit % 8) & 1);
        bytes_append(&text, &DIGITS[value], 1);
    }
    for (unsigned i = 0; i < t->members.count; i++)
        bytes_printf(&text, "%c%s", i == 0 ? '@' : ',',
                     address_format(&t->members.items[i], address, sizeof address));
    bytes_append(&text, "", 1);
    return (char *)bytes_detach(&text, &len);
}

bool text_looks_like_join_token(const char *text)
{
    text += strspn(text, IGNORED);
    /* Only a token contains @. Without @, the length tells a token from a host named hf1-... */
    return strchr(text, '@') != NULL || (strncasecmp(text, PREFIX, PREFIX_LEN) == 0 &&
                                         strcspn(text + PREFIX_LEN, ".:-") >= DIGIT_COUNT / 2);
}

/* Decode one base-32 digit; -1 if invalid. The letter O counts as 0, and I and L count as 1. */
static int decode_base32_digit(char c)
{
    int lower = ascii_lower((unsigned char)c);
    const char *at = strchr(DIGITS, lower);

    if (lower == 'o')
        return 0;
    if (lower == 'i' || lower == 'l')
        return 1;
    return at != NULL ? (int)(at - DIGITS) : -1;
}

static bool read_secret(const char *digits, uint8_t ret[TOKEN_SECRET_BYTES])
{
    uint8_t coded[CODED_BYTES] = {0}, expected[CODED_BYTES];

    for (unsigned bit = 0; bit < CODED_BYTES * 8; bit++) {
        int value = decode_base32_digit(digits[bit / DIGIT_BITS]);

        if (value < 0)
            return false;
        coded[bit / 8] |=
            (uint8_t)((value >> (DIGIT_BITS - 1 - bit % DIGIT_BITS) & 1) << (7 - bit % 8));
    }
    append_checksum(coded, expected);
    memcpy(ret, coded, TOKEN_SECRET_BYTES);
    return memcmp(coded, expected, CODED_BYTES) == 0;
}

static const char *parse_cleaned_token(const char *text, struct token *ret)
{
    const char *at = strchr(text, '@');

    if (strncasecmp(text, PREFIX, PREFIX_LEN) != 0)
        return "a valid token begins with hf1-";
    if (at == NULL)
        return "the token is truncated: it must end with @ and the addresses of members";
    if (at - text != PREFIX_LEN + DIGIT_COUNT || !read_secret(text + PREFIX_LEN, ret->secret))
        return "the token is damaged: a character before the @ is wrong, missing or extra";
    if (address_list_parse(at + 1, 0, &ret->members) != 0 || ret->members.items[0].is_unix)
        return "the token is damaged: a comma-separated list of HOST:PORT must follow the @";
    return NULL;
}

const char *token_parse(const char *text, struct token *ret)
{
    char bare[TOKEN_TEXT_BYTES_MAX + 1] = "";
    struct token t = {0};
    size_t len = 0;

    if (strlen(text) > TOKEN_TEXT_BYTES_MAX)
        return "the token is too long";
    for (; *text != '\0'; text++)
        if (strchr(IGNORED, *text) == NULL)
            bare[len++] = *text;
    bare[len] = '\0';
    const char *fault = parse_cleaned_token(bare, &t);
    if (fault == NULL)
        *ret = t;
    return fault;
}
