#include "clients/clusapi/runtime/encoding.h"

#include <langinfo.h>
#include <stdint.h>
#include <string.h>

enum { BYTE_BASE = 0xDC00, BYTE_FIRST = BYTE_BASE + 0x80, BYTE_LAST = BYTE_BASE + 0xFF };

enum encoding encoding_current(void)
{
    const char *name = nl_langinfo(CODESET);
    bool is_utf8 = strcmp(name, "UTF-8") == 0 || strcmp(name, "ANSI_X3.4-1968") == 0;

    return is_utf8 ? ENCODING_UTF8 : ENCODING_LOCALE;
}

static bool is_unicode_scalar(uint32_t point)
{
    return point <= 0x10FFFF && (point < 0xD800 || point > 0xDFFF);
}

static size_t utf8_size(uint32_t point)
{
    return point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
}

static size_t utf8_decode(const unsigned char *text, size_t len, wchar_t *ret)
{
    if (text[0] < 0x80) {
        *ret = text[0];
        return 1;
    }
    size_t size = text[0] < 0xE0 ? 2 : text[0] < 0xF0 ? 3 : 4;
    if (text[0] < 0xC0 || text[0] > 0xF7 || size > len)
        return 0;
    uint32_t point = text[0] & (0x7FU >> size);
    for (size_t i = 1; i < size; i++) {
        if ((text[i] & 0xC0) != 0x80)
            return 0;
        point = point << 6 | (text[i] & 0x3FU);
    }
    if (!is_unicode_scalar(point) || utf8_size(point) != size)
        return 0;
    *ret = (wchar_t)point;
    return size;
}

size_t encoding_decode(enum encoding e, const char *text, size_t len, wchar_t *ret)
{
    if (e == ENCODING_UTF8 || text[0] == '\0')
        return utf8_decode((const unsigned char *)text, len, ret);

    mbstate_t state = {0};
    for (size_t i = 0; i < len; i++) {
        size_t used = mbrtowc(ret, text + i, 1, &state);
        if (used != (size_t)-2)
            return used == (size_t)-1 ? 0 : i + 1;
    }
    return 0;
}

size_t encoding_encode(enum encoding e, wchar_t character, char ret[MB_LEN_MAX])
{
    static const unsigned char first[] = {0, 0, 0xC0, 0xE0, 0xF0};
    uint32_t point = (uint32_t)character;

    if (!is_unicode_scalar(point))
        return 0;
    if (e == ENCODING_LOCALE) {
        size_t used = wcrtomb(ret, character, &(mbstate_t){0});
        return used == (size_t)-1 ? 0 : used;
    }
    size_t size = utf8_size(point);
    for (size_t i = size - 1; i > 0; i--, point >>= 6)
        ret[i] = (char)(0x80 | (point & 0x3F));
    ret[0] = (char)(first[size] | point);
    return size;
}

void encoding_append_wide(struct bytes *out, const char *text, size_t len, size_t count_max)
{
    enum encoding e = encoding_current();

    for (size_t at = 0; count_max > 0 && at < len && text[at] != '\0'; count_max--) {
        wchar_t character;
        size_t used = encoding_decode(e, text + at, len - at, &character);
        if (used == 0) {
            character = BYTE_BASE + (unsigned char)text[at];
            used = 1;
        }
        bytes_append(out, &character, sizeof character);
        at += used;
    }
}

void encoding_append_narrow(struct bytes *out, const wchar_t *text, size_t len, size_t bytes_max)
{
    enum encoding e = encoding_current();

    for (size_t i = 0; i < len; i++) {
        char encoded[MB_LEN_MAX];
        size_t size = encoding_encode(e, text[i], encoded);
        if (size == 0) {
            bool is_byte = text[i] >= BYTE_FIRST && text[i] <= BYTE_LAST;
            encoded[0] = (char)(is_byte ? text[i] - BYTE_BASE : '?');
            size = 1;
        }
        if (size > bytes_max)
            return;
        bytes_append(out, encoded, size);
        bytes_max -= size;
    }
}

wchar_t *encoding_widen(const char *text)
{
    struct bytes out = BYTES_INIT;
    size_t len;

    if (text == NULL)
        return NULL;
    encoding_append_wide(&out, text, SIZE_MAX, SIZE_MAX);
    bytes_append(&out, L"", sizeof(wchar_t));
    return (wchar_t *)(void *)bytes_detach(&out, &len);
}

char *encoding_narrow(const wchar_t *text)
{
    struct bytes out = BYTES_INIT;
    size_t len;

    if (text == NULL)
        return NULL;
    encoding_append_narrow(&out, text, wcslen(text) + 1, SIZE_MAX);
    return (char *)bytes_detach(&out, &len);
}
