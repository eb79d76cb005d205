#include "base/key_id.h"

#include <string.h>

static const char PREFIX[] = "sha256:";
static const char DIGITS[] = "0123456789abcdef";

enum { PREFIX_LEN = sizeof PREFIX - 1, BRIEF_DIGITS = 16 };

bool key_id_is_none(const struct key_id *k)
{
    return key_id_equal(k, &(struct key_id){0});
}

bool key_id_equal(const struct key_id *a, const struct key_id *b)
{
    return memcmp(a->bytes, b->bytes, KEY_ID_BYTES) == 0;
}

struct key_id_text key_id_text(const struct key_id *k)
{
    struct key_id_text t = {0};
    char *digit = t.text + PREFIX_LEN;

    memcpy(t.text, PREFIX, PREFIX_LEN);
    for (unsigned i = 0; i < KEY_ID_BYTES; i++) {
        *digit++ = DIGITS[k->bytes[i] >> 4];
        *digit++ = DIGITS[k->bytes[i] & 0xf];
    }
    return t;
}

struct key_id_text key_id_format_short(const struct key_id *k)
{
    struct key_id_text t = key_id_text(k);

    t.text[PREFIX_LEN + BRIEF_DIGITS] = '\0';
    return t;
}

bool key_id_parse(const char *text, struct key_id *ret)
{
    struct key_id k = {0};

    if (strlen(text) != sizeof(struct key_id_text) - 1 || strncmp(text, PREFIX, PREFIX_LEN) != 0)
        return false;
    for (unsigned i = 0; i < 2 * KEY_ID_BYTES; i++) {
        const char *digit = strchr(DIGITS, text[PREFIX_LEN + i]);

        if (digit == NULL)
            return false;
        k.bytes[i / 2] = (uint8_t)(k.bytes[i / 2] << 4 | (digit - DIGITS));
    }
    *ret = k;
    return true;
}
