#include "resources/driver/standby_certificate.h"

#include <string.h>
#include <time.h>

#define BEGIN "-----BEGIN CERTIFICATE-----"

enum { CHAIN_MAX = 5, HEAD_BYTES = 2048 };
enum {
    TAG_INTEGER = 0x02,
    TAG_UTC_TIME = 0x17,
    TAG_GENERALIZED_TIME = 0x18,
    TAG_SEQUENCE = 0x30,
    TAG_VERSION = 0xa0,
};

struct der {
    uint8_t bytes[HEAD_BYTES];
    size_t len, at;
};

static void decode_base64(const char *text, struct der *d)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    uint32_t bits = 0;
    unsigned count = 0;

    for (; *text != '\0' && *text != '-' && d->len < sizeof d->bytes; text++) {
        const char *digit = strchr(digits, *text);

        if (digit == NULL)
            continue;
        bits = bits << 6 | (uint32_t)(digit - digits);
        count += 6;
        if (count >= 8) {
            count -= 8;
            d->bytes[d->len++] = (uint8_t)(bits >> count);
        }
    }
}

/* Move to the contents of the next element, if it has `tag`. They may reach beyond `d->len`. */
static bool enter_element(struct der *d, uint8_t tag, size_t *ret_len)
{
    if (d->at + 4 > d->len || d->bytes[d->at] != tag)
        return false;
    const uint8_t *length = &d->bytes[d->at + 1];
    size_t more = length[0] < 0x80 ? 0 : length[0] - 0x80U;

    if (more > 2)
        return false;
    *ret_len = more == 2 ? (size_t)length[1] << 8 | length[2] : length[more];
    d->at += 2 + more;
    return true;
}

static bool skip_element(struct der *d, uint8_t tag)
{
    size_t len;

    if (!enter_element(d, tag, &len))
        return false;
    d->at += len;
    return true;
}

/* Read YYMMDDHHMMSSZ, where the years from 50 on are in the 20th century, or YYYYMMDDHHMMSSZ. */
static bool read_time(struct der *d, int64_t *ret_seconds)
{
    enum { CENTURY, YEAR, MONTH, DAY, HOUR, MINUTE, SECOND, FIELDS };
    int field[FIELDS] = {0};
    size_t len;
    bool is_short = enter_element(d, TAG_UTC_TIME, &len);

    if ((!is_short && !enter_element(d, TAG_GENERALIZED_TIME, &len)) ||
        len != (is_short ? 13U : 15U) || d->at + len > d->len)
        return false;
    for (size_t i = 0; i + 1 < len; i++) {
        int digit = d->bytes[d->at + i] - '0', *to = &field[is_short + i / 2];

        if (digit < 0 || digit > 9)
            return false;
        *to = *to * 10 + digit;
    }
    if (is_short)
        field[CENTURY] = field[YEAR] >= 50 ? 19 : 20;
    d->at += len;
    *ret_seconds = timegm(&(struct tm){.tm_year = field[CENTURY] * 100 + field[YEAR] - 1900,
                                       .tm_mon = field[MONTH] - 1,
                                       .tm_mday = field[DAY],
                                       .tm_hour = field[HOUR],
                                       .tm_min = field[MINUTE],
                                       .tm_sec = field[SECOND]});
    return true;
}

bool certificate_read_expiry(const char *pem, int64_t *ret_seconds)
{
    const char *first = strstr(pem, BEGIN);
    struct der d = {.len = 0};
    unsigned count = 0;
    int64_t not_before;
    size_t len;

    for (const char *at = first; at != NULL; at = strstr(at + 1, BEGIN))
        count++;
    if (first == NULL || count > CHAIN_MAX)
        return false;
    decode_base64(first + strlen(BEGIN), &d);
    for (unsigned depth = 0; depth < 2; depth++) /* The certificate, and its signed part. */
        if (!enter_element(&d, TAG_SEQUENCE, &len))
            return false;
    skip_element(&d, TAG_VERSION); /* Version 1 has none. */
    if (!skip_element(&d, TAG_INTEGER))
        return false;
    for (unsigned i = 0; i < 2; i++) /* The signature's algorithm, and the issuer. */
        if (!skip_element(&d, TAG_SEQUENCE))
            return false;
    return enter_element(&d, TAG_SEQUENCE, &len) && read_time(&d, &not_before) &&
           read_time(&d, ret_seconds);
}
