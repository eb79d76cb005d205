/* swscanf() and its kin with the formats of Windows: rewrites the format for the C library. */
#include <wctype.h>

#include "base/memory.h"
#include "clients/clusapi/runtime/format.h"

static void append_wide(struct bytes *out, const wchar_t *text, size_t len)
{
    bytes_append(out, text, len * sizeof *text);
}

/* Translate the Windows length modifier at `size`, of `len` characters, to the C library's. */
static const wchar_t *translate_length_modifier(const wchar_t *size, size_t len, unsigned kind)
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
    return NULL; /* Windows and C agree on this length modifier. */
}

/* Translate the scanf conversion that follows a '%' at `at`. Returns the rest of the format. */
static const wchar_t *conversion_translate(struct bytes *out, const wchar_t *at,
                                           holdfast_kinds *kinds)
{
    unsigned kind = HOLDFAST_KIND_OTHER;

    if (*at != '*' && *at != '%') {
        kind = *kinds & 3;
        *kinds >>= 2;
    }
    size_t len = wcsspn(at, L"*0123456789$m'");
    append_wide(out, at, len);
    at += len;
    len = *at == 'I' ? 1 + wcsspn(at + 1, L"2346") : wcsspn(at, L"hlwLjzt");
    if (at[len] == '\0')
        return at + len;
    const wchar_t *size = translate_length_modifier(at, len, kind);
    append_wide(out, size != NULL ? size : at, size != NULL ? wcslen(size) : len);
    at += len;
    text_append_char(WIDE, out, *at == 'S' ? 's' : *at == 'C' ? 'c' : *at);
    if (*at++ != '[')
        return at;
    len = *at == '^';
    len += at[len] == ']';
    len += wcscspn(at + len, L"]");
    len += at[len] == ']';
    append_wide(out, at, len);
    return at + len;
}

static const wchar_t *format_translate(struct bytes *out, const wchar_t *at, holdfast_kinds kinds)
{
    while (*at != '\0') {
        append_wide(out, at, 1);
        at = *at == '%' ? conversion_translate(out, at + 1, &kinds) : at + 1;
    }
    append_wide(out, L"", 1);
    return (const wchar_t *)(const void *)out->data;
}

int holdfast_kinds_swscanf(holdfast_kinds kinds, const wchar_t *text, const wchar_t *format, ...)
{
    [[gnu::cleanup(bytes_release)]] struct bytes translated = BYTES_INIT;
    int count;

    WITH_ARGUMENTS(count, format,
                   vswscanf(text, format_translate(&translated, format, kinds), arguments));
    return count;
}

int holdfast_kinds_fwscanf(holdfast_kinds kinds, FILE *stream, const wchar_t *format, ...)
{
    [[gnu::cleanup(bytes_release)]] struct bytes translated = BYTES_INIT;
    int count;

    WITH_ARGUMENTS(count, format,
                   vfwscanf(stream, format_translate(&translated, format, kinds), arguments));
    return count;
}

/* A piece of a scanf format, up to and including the next conversion that stores a value. */
struct step {
    struct bytes format; /* The format for swscanf(): reads strings as wide, and ends with %n. */
    wchar_t letter;      /* The conversion's letter; 0 if the format has no more. */
    enum width width;    /* The buffer's character width, for a text conversion. */
};

/* Parse the next piece of a scanf format for characters of width `w`. Returns the rest. */
static const wchar_t *parse_next_conversion(struct step *s, enum width w, const wchar_t *at)
{
    while (*at != '\0' && s->letter == 0) {
        append_wide(&s->format, at, 1);
        if (*at++ != '%')
            continue;
        const wchar_t *size = at + wcsspn(at, L"0123456789");
        wchar_t letter = size[wcsspn(size, L"hlwLjztI2346")];
        bool is_text = letter != '\0' && wcschr(L"scSC[", letter) != NULL;
        bool is_wide = (w == WIDE) != (letter == 'S' || letter == 'C');
        holdfast_kinds kind = is_text ? HOLDFAST_KIND_WIDE : HOLDFAST_KIND_32;

        if (letter != '*' && letter != '%')
            s->letter = letter;
        s->width = *size == 'l' || *size == 'w' || (*size != 'h' && is_wide) ? WIDE : NARROW;
        at = conversion_translate(&s->format, at, &kind);
    }
    append_wide(&s->format, L"%n", 3);
    return at;
}

/* Store scanned text in the caller's buffer; false if it does not fit. %c stores no NUL. */
static bool store_scanned_text(const struct step *s, const wchar_t *text, void *to, unsigned size)
{
    [[gnu::cleanup(bytes_release)]] struct bytes units = BYTES_INIT;

    if (s->width == WIDE)
        append_wide(&units, text, wcslen(text));
    else
        encoding_append_narrow(&units, text, wcslen(text), SIZE_MAX);
    if (s->letter != 'c' && s->letter != 'C')
        text_append_char(s->width, &units, '\0');
    bool fits = units.len / s->width <= size;
    if (fits && units.len > 0)
        memcpy(to, units.data, units.len);
    else if (size > 0)
        text_write_chars(s->width, to, 0, NULL, 0);
    return fits;
}

/* Returns the number of characters consumed from `text`, or -1 if the conversion failed. */
static int scan_one_conversion(const struct step *s, const wchar_t *text, void *to,
                               va_list *arguments)
{
    const wchar_t *format = (const wchar_t *)(const void *)s->format.data;
    int taken = -1;

    if (wcschr(L"scSC[", s->letter) == NULL)
        return swscanf(text, format, to, &taken) == EOF ? -1 : taken;
    unsigned size = va_arg(*arguments, unsigned);
    wchar_t *whole = xcalloc(wcslen(text) + 1, sizeof *whole);
    if (swscanf(text, format, whole, &taken) != 1 || !store_scanned_text(s, whole, to, size))
        taken = -1;
    free(whole);
    return taken;
}

/* The C library's scanf takes no buffer sizes, so it is called for one conversion at a time. */
static int scanf_with_buffer_sizes(enum width w, const wchar_t *text, const wchar_t *format,
                                   va_list *arguments)
{
    const wchar_t *at = text;
    int count = 0;

    if (text == NULL || format == NULL) {
        errno = EINVAL;
        return EOF;
    }
    for (;;) {
        struct step s = {.format = BYTES_INIT};

        format = parse_next_conversion(&s, w, format);
        void *to = s.letter != 0 ? va_arg(*arguments, void *) : NULL;
        int taken = to != NULL ? scan_one_conversion(&s, at, to, arguments) : -1;
        bytes_release(&s.format);
        if (taken < 0)
            break;
        at += taken;
        if (s.letter == 'n') /* %n counts from the start of the input, not of this conversion. */
            *(int *)to = (int)(at - text);
        else
            count++;
    }
    return count == 0 && text[wcsspn(text, L" \t\r\n")] == '\0' ? EOF : count;
}

int swscanf_s(const wchar_t *text, const wchar_t *format, ...)
{
    int count;

    WITH_ARGUMENTS(count, format, scanf_with_buffer_sizes(WIDE, text, format, &arguments));
    return count;
}

int sscanf_s(const char *text, const char *format, ...)
{
    wchar_t *wide_text = encoding_widen(text), *wide_format = encoding_widen(format);
    int count;

    WITH_ARGUMENTS(count, format,
                   scanf_with_buffer_sizes(NARROW, wide_text, wide_format, &arguments));
    free(wide_format);
    free(wide_text);
    return count;
}
