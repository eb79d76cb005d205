/* Implements Windows printf formats: parses each conversion and fetches its argument. Numbers are
 * then printed by the C library, so that all its flags keep working. */
#include "clients/clusapi/runtime/format.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#pragma GCC diagnostic ignored "-Wformat-nonliteral"

enum size { SIZE_NONE, SIZE_CHAR, SIZE_SHORT, SIZE_32, SIZE_LONG, SIZE_64, SIZE_LONG_DOUBLE };

struct conversion {
    char flags[8];
    int width;     /* The minimum field width; never negative. */
    int precision; /* Negative if the format gives no precision. */
    enum size size;
    wchar_t letter;
};

struct formatter {
    struct bytes *out;
    enum width w;
    const void *format;
    size_t at;
    holdfast_kinds kinds; /* The type classes of the remaining arguments. */
    holdfast_kinds kind_after_known;
    va_list arguments;
    int errnum; /* The caller's errno, for %m. */
};

static wchar_t peek_char(const struct formatter *f)
{
    return text_char_at(f->w, f->format, f->at);
}

static bool skip_prefix(struct formatter *f, const char *word)
{
    size_t len = 0;

    for (; word[len] != '\0'; len++) {
        if (text_char_at(f->w, f->format, f->at + len) != (unsigned char)word[len])
            return false;
    }
    f->at += len;
    return true;
}

/* Get the type class of the next argument, which the caller then fetches with va_arg(). */
static unsigned next_argument_kind(struct formatter *f)
{
    unsigned kind = f->kinds & 3;

    f->kinds = f->kinds >> 2 | f->kind_after_known << 62;
    return kind;
}

/* NOLINTBEGIN(clang-analyzer-security.VAList): format_append() has copied the list. */

static int parse_width_or_precision(struct formatter *f)
{
    long long number = 0;

    if (skip_prefix(f, "*")) {
        next_argument_kind(f);
        number = va_arg(f->arguments, int);
        return number == INT_MIN ? -INT_MAX : (int)number;
    }
    for (; peek_char(f) >= '0' && peek_char(f) <= '9'; f->at++)
        number = min(number * 10 + (peek_char(f) - '0'), INT_MAX);
    return (int)number;
}

static enum size parse_length_modifier(struct formatter *f)
{
    static const struct {
        const char *word;
        enum size size;
    } sizes[] = {
        {"hh", SIZE_CHAR}, {"h", SIZE_SHORT}, {"ll", SIZE_64},  {"l", SIZE_LONG},
        {"w", SIZE_LONG},  {"I64", SIZE_64},  {"I32", SIZE_32}, {"I", SIZE_64},
        {"z", SIZE_64},    {"j", SIZE_64},    {"t", SIZE_64},   {"L", SIZE_LONG_DOUBLE},
        {"q", SIZE_64},
    };

    for (size_t i = 0; i < ARRAYSIZE(sizes); i++) {
        if (skip_prefix(f, sizes[i].word))
            return sizes[i].size;
    }
    return SIZE_NONE;
}

static void flag_add(struct conversion *c, char flag)
{
    if (strchr(c->flags, flag) == NULL)
        c->flags[strlen(c->flags)] = flag;
}

/* Read what follows a '%'. */
static struct conversion parse_conversion_spec(struct formatter *f)
{
    struct conversion c = {.precision = -1};

    for (; peek_char(f) != 0 && wcschr(L"-+ #0'", peek_char(f)) != NULL; f->at++)
        flag_add(&c, (char)peek_char(f));
    c.width = parse_width_or_precision(f);
    if (c.width < 0) {
        flag_add(&c, '-');
        c.width = -c.width;
    }
    if (skip_prefix(f, "."))
        c.precision = parse_width_or_precision(f);
    c.size = parse_length_modifier(f);
    c.letter = peek_char(f);
    f->at += c.letter != 0;
    return c;
}

/* Format the output with the C library's printf. Returns false and sets errno on failure. */
static bool libc_vprint(struct formatter *f, const char *format, va_list arguments)
{
    char *text;

    errno = f->errnum;
    if (vasprintf(&text, format, arguments) < 0)
        return false;
    text_append_narrow_string(f->w, f->out, text);
    free(text);
    return true;
}

/* Print one value. The arguments after `size` are the width, the precision and the value. */
static bool libc_print(struct formatter *f, const struct conversion *c, const char *size, ...)
{
    char format[24];
    bool printed;

    snprintf(format, sizeof format, "%%%s*.*%s%c", c->flags, size, (char)c->letter);
    WITH_ARGUMENTS(printed, size, libc_vprint(f, format, arguments));
    return printed;
}

static bool print_integer_argument(struct formatter *f, const struct conversion *c)
{
    unsigned kind = next_argument_kind(f);

    if (c->size >= SIZE_64 || (c->size == SIZE_LONG && kind != HOLDFAST_KIND_32))
        return libc_print(f, c, "ll", c->width, c->precision, va_arg(f->arguments, long long));
    const char *size = c->size == SIZE_CHAR ? "hh" : c->size == SIZE_SHORT ? "h" : "";
    return libc_print(f, c, size, c->width, c->precision, va_arg(f->arguments, int));
}

static bool print_float_argument(struct formatter *f, const struct conversion *c)
{
    next_argument_kind(f);
    if (c->size == SIZE_LONG_DOUBLE)
        return libc_print(f, c, "L", c->width, c->precision, va_arg(f->arguments, long double));
    return libc_print(f, c, "", c->width, c->precision, va_arg(f->arguments, double));
}

static enum width requested_char_width(const struct formatter *f, const struct conversion *c)
{
    if (c->size == SIZE_SHORT || c->size == SIZE_LONG)
        return c->size == SIZE_SHORT ? NARROW : WIDE;
    if (c->letter == 's' || c->letter == 'c')
        return f->w;
    return f->w == WIDE ? NARROW : WIDE;
}

/* Pad the output from `start` on with spaces, to the conversion's field width. */
static void pad_to_field_width(struct formatter *f, const struct conversion *c, size_t start)
{
    size_t size = f->out->len - start;

    if (size / f->w >= (size_t)c->width)
        return;
    size_t missing = (size_t)c->width - size / f->w;
    bool is_left = strchr(c->flags, '-') != NULL;
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    if (!is_left && size > 0) {
        bytes_append(&text, f->out->data + start, size);
        f->out->len = start;
    }
    for (size_t i = 0; i < missing; i++)
        text_append_char(f->w, f->out, ' ');
    bytes_append(f->out, text.data, text.len);
}

static void print_string_argument(struct formatter *f, const struct conversion *c)
{
    unsigned kind = next_argument_kind(f);
    const void *text = va_arg(f->arguments, const void *);
    size_t len_max = c->precision < 0 ? SIZE_MAX : (size_t)c->precision;
    size_t start = f->out->len;
    enum width w = kind == HOLDFAST_KIND_WIDE ? WIDE : requested_char_width(f, c);

    if (text == NULL || kind == HOLDFAST_KIND_NARROW)
        w = NARROW;
    if (text == NULL)
        text = "(null)";
    if (w == f->w)
        bytes_append(f->out, text, text_length_in_chars(w, text, len_max) * w);
    else if (w == NARROW)
        encoding_append_wide(f->out, text, SIZE_MAX, len_max);
    else
        encoding_append_narrow(f->out, text, text_length_in_chars(w, text, len_max), len_max);
    pad_to_field_width(f, c, start);
}

static void print_char_argument(struct formatter *f, const struct conversion *c)
{
    next_argument_kind(f);
    wchar_t character = (wchar_t)va_arg(f->arguments, int);
    char byte = (char)character;
    size_t start = f->out->len;
    enum width w = requested_char_width(f, c);

    if (w == f->w || character == 0)
        text_append_char(f->w, f->out, character);
    else if (w == NARROW)
        encoding_append_wide(f->out, &byte, 1, 1);
    else
        encoding_append_narrow(f->out, &character, 1, SIZE_MAX);
    pad_to_field_width(f, c, start);
}

/* Print one conversion. An unknown conversion is copied to the output unchanged. */
static bool conversion_print(struct formatter *f)
{
    size_t begin = f->at - 1;
    struct conversion c = parse_conversion_spec(f);

    if (c.letter == 0 || c.letter == 'n') {
        errno = EINVAL;
        return false;
    }
    if (wcschr(L"diuoxXbB", c.letter) != NULL)
        return print_integer_argument(f, &c);
    if (wcschr(L"aAeEfFgG", c.letter) != NULL)
        return print_float_argument(f, &c);
    if (c.letter == 'm')
        return libc_print(f, &c, "", c.width, c.precision);
    if (c.letter == 'p') {
        next_argument_kind(f);
        return libc_print(f, &c, "", c.width, c.precision, va_arg(f->arguments, void *));
    }
    if (c.letter == 's' || c.letter == 'S')
        print_string_argument(f, &c);
    else if (c.letter == 'c' || c.letter == 'C')
        print_char_argument(f, &c);
    else if (c.letter == '%')
        text_append_char(f->w, f->out, '%');
    else
        bytes_append(f->out, (const char *)f->format + begin * f->w, (f->at - begin) * f->w);
    return true;
}

/* Return whether the format has %1$d or %n. Windows has neither, so C's rules apply to it. */
static bool format_has_non_windows_syntax(struct formatter f)
{
    while (peek_char(&f) != 0) {
        if (!skip_prefix(&f, "%")) {
            f.at++;
            continue;
        }
        while (peek_char(&f) != 0 && wcschr(L"0123456789hljzt", peek_char(&f)) != NULL)
            f.at++;
        if (peek_char(&f) == '$' || peek_char(&f) == 'n')
            return true;
        skip_prefix(&f, "%");
    }
    return false;
}

static bool format_print(struct formatter *f)
{
    if (format_has_non_windows_syntax((struct formatter){.w = f->w, .format = f->format})) {
        char *narrow = f->w == WIDE ? encoding_narrow(f->format) : NULL;
        bool printed = libc_vprint(f, narrow != NULL ? narrow : f->format, f->arguments);
        free(narrow);
        return printed;
    }
    while (peek_char(f) != 0) {
        wchar_t unit = peek_char(f);
        f->at++;
        if (unit != '%')
            text_append_char(f->w, f->out, unit);
        else if (!conversion_print(f))
            return false;
    }
    return true;
}

/* NOLINTEND(clang-analyzer-security.VAList) */

int format_append(struct bytes *out, enum width w, holdfast_kinds kinds, const void *format,
                  va_list arguments)
{
    struct formatter f = {
        .out = out,
        .w = w,
        .format = format,
        .kinds = kinds,
        .kind_after_known = kinds == HOLDFAST_KINDS_WINDOWS ? HOLDFAST_KIND_32 : 0,
        .errnum = errno,
    };
    size_t start = out->len;

    if (format == NULL) {
        errno = EINVAL;
        return -1;
    }
    va_copy(f.arguments, arguments);
    bool printed = format_print(&f);
    va_end(f.arguments);
    if (!printed)
        return -1;
    size_t len = (out->len - start) / w;
    errno = len > INT_MAX ? EOVERFLOW : f.errnum;
    return len > INT_MAX ? -1 : (int)len;
}
