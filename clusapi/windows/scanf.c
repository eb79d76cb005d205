/* swscanf() with the formats of Windows: rewrites the format for the C library. */
#include <stdbool.h>
#include <wctype.h>

#include "clusapi/windows/format.h"

static void append(struct bytes *out, const wchar_t *text, size_t len)
{
    bytes_append(out, text, len * sizeof *text);
}

/* Get the C library's size for a conversion that has `len` characters of size at `size`. */
static const wchar_t *size_translate(const wchar_t *size, size_t len, unsigned kind)
{
    wchar_t letter = size[len];

    if (wcschr(L"scSC[", letter) != NULL) {
        bool is_narrow = len > 0 ? size[0] == 'h' : letter == 'S' || letter == 'C';
        if (kind == HOLDFAST_KIND_NARROW || kind == HOLDFAST_KIND_WIDE)
            is_narrow = kind == HOLDFAST_KIND_NARROW;
        return is_narrow ? L"" : L"l";
    }
    if (size[0] == 'I')
        return size[1] == '3' ? L"" : L"ll";
    if (len == 1 && size[0] == 'l' && wcschr(L"diuoxXn", letter) != NULL)
        return kind == HOLDFAST_KIND_OTHER ? L"l" : L"";
    return NULL; /* The size means the same in both. */
}

/* Translate the conversion that `at` has after a '%'. Returns where the format goes on. */
static const wchar_t *conversion_translate(struct bytes *out, const wchar_t *at,
                                           holdfast_kinds *kinds)
{
    unsigned kind = HOLDFAST_KIND_OTHER;

    if (*at != '*' && *at != '%') {
        kind = *kinds & 3;
        *kinds >>= 2;
    }
    size_t len = wcsspn(at, L"*0123456789$m'");
    append(out, at, len);
    at += len;
    len = *at == 'I' ? 1 + wcsspn(at + 1, L"2346") : wcsspn(at, L"hlwLjzt");
    if (at[len] == '\0')
        return at + len;
    const wchar_t *size = size_translate(at, len, kind);
    append(out, size != NULL ? size : at, size != NULL ? wcslen(size) : len);
    at += len;
    units_append(WIDE, out, *at == 'S' ? 's' : *at == 'C' ? 'c' : *at);
    if (*at++ != '[')
        return at;
    len = *at == '^';
    len += at[len] == ']';
    len += wcscspn(at + len, L"]");
    append(out, at, len);
    return at + len;
}

int holdfast_kinds_swscanf(holdfast_kinds kinds, const wchar_t *text, const wchar_t *format, ...)
{
    struct bytes translated = BYTES_INIT;
    int count;

    for (const wchar_t *at = format; *at != '\0';) {
        append(&translated, at, 1);
        at = *at == '%' ? conversion_translate(&translated, at + 1, &kinds) : at + 1;
    }
    append(&translated, L"", 1);
    WITH_ARGUMENTS(count, format, vswscanf(text, (wchar_t *)(void *)translated.data, arguments));
    bytes_release(&translated);
    return count;
}
