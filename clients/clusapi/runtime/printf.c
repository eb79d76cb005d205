/* The functions of windows_printf.h that print: they differ in where the text goes, and in what
 * happens if it does not fit. */
#include <errno.h>
#include <stdio.h>

#include "clients/clusapi/runtime/format.h"

enum { WSPRINTF_SIZE = 1024 };
#define WINDOWS HOLDFAST_KINDS_WINDOWS

/* Write `len` characters. glibc fixes a stream as narrow or wide on first use. So write bytes,
 * which keeps puts() working, unless other code has made the stream wide. */
static bool stream_write(FILE *stream, enum width w, const void *text, size_t len)
{
    [[gnu::cleanup(bytes_release)]] struct bytes other = BYTES_INIT;
    bool written = true;

    if (len == 0)
        return true;
    flockfile(stream);
    enum width target = fwide(stream, 0) > 0 ? WIDE : NARROW;
    if (target != w) {
        if (w == WIDE)
            encoding_append_narrow(&other, text, len, SIZE_MAX);
        else
            encoding_append_wide(&other, text, len, SIZE_MAX);
        text = other.data;
        len = other.len / target;
    }
    if (target == NARROW)
        written = fwrite(text, 1, len, stream) == len;
    for (size_t i = 0; target == WIDE && written && i < len; i++)
        written = fputwc(text_char_at(WIDE, text, i), stream) != WEOF;
    funlockfile(stream);
    return written;
}

static int stream_print(FILE *stream, enum width w, holdfast_kinds kinds, const void *format,
                        va_list arguments)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    int len = format_append(&text, w, kinds, format, arguments);

    if (len > 0 && !stream_write(stream, w, text.data, (size_t)len))
        len = -1;
    return len;
}

/* Write what fits with a NUL, and return the length of the whole text, as snprintf() does. */
static int buffer_print(void *to, size_t size, enum width w, holdfast_kinds kinds,
                        const void *format, va_list arguments)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    int len = format_append(&text, w, kinds, format, arguments);

    if (size > 0)
        text_write_chars(w, to, 0, text.data, len < 0 ? 0 : min((size_t)len, size - 1));
    return len;
}

static int print_like_swprintf(wchar_t *to, size_t size, holdfast_kinds kinds,
                               const wchar_t *format, va_list arguments)
{
    int len = buffer_print(to, size, WIDE, kinds, format, arguments);

    return len >= 0 && (size_t)len < size ? len : -1;
}

/* Print as _snprintf_s() does. */
static int print_to_buffer_checked(void *to, size_t size, size_t count, enum width w,
                                   const void *format, va_list arguments)
{
    if (to == NULL || size == 0) {
        errno = EINVAL;
        return -1;
    }
    size_t space = count < size ? count + 1 : size;
    int len = buffer_print(to, space, w, WINDOWS, format, arguments);
    if (len < 0 || (size_t)len < space)
        return len;
    if (count >= size && count != _TRUNCATE) {
        text_write_chars(w, to, 0, NULL, 0);
        errno = ERANGE;
    }
    return -1;
}

static int print_like_windows_snprintf(void *to, size_t size, enum width w, const void *format,
                                       va_list arguments)
{
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;
    int len = format_append(&text, w, WINDOWS, format, arguments);

    if (len >= 0 && to != NULL) {
        if ((size_t)len < size)
            text_write_chars(w, to, 0, text.data, (size_t)len);
        else if (size > 0)
            memcpy(to, text.data, size * w);
        len = (size_t)len <= size ? len : -1;
    }
    return len;
}

static int wsprintf_into(void *to, enum width w, const void *format, va_list arguments)
{
    int len = buffer_print(to, WSPRINTF_SIZE, w, WINDOWS, format, arguments);

    return min(len, WSPRINTF_SIZE - 1);
}

/* Define a printf-style function that returns `call`: VARIADIC takes `...`, LISTED a va_list. The
 * final _Static_assert only consumes the semicolon after the macro. */
#define VARIADIC(name, call, ...)             \
    int name(__VA_ARGS__, ...)                \
    {                                         \
        int result;                           \
        WITH_ARGUMENTS(result, format, call); \
        return result;                        \
    }                                         \
    _Static_assert(true, #name)
#define LISTED(name, call, ...)              \
    int name(__VA_ARGS__, va_list arguments) \
    {                                        \
        return call;                         \
    }                                        \
    _Static_assert(true, #name)

/* The standard's functions. */
VARIADIC(holdfast_kinds_fprintf, stream_print(stream, NARROW, kinds, format, arguments),
         holdfast_kinds kinds, FILE *stream, const char *format);
VARIADIC(holdfast_kinds_fwprintf, stream_print(stream, WIDE, kinds, format, arguments),
         holdfast_kinds kinds, FILE *stream, const wchar_t *format);
VARIADIC(holdfast_kinds_snprintf, buffer_print(to, size, NARROW, kinds, format, arguments),
         holdfast_kinds kinds, char *to, size_t size, const char *format);
VARIADIC(holdfast_kinds_swprintf, print_like_swprintf(to, size, kinds, format, arguments),
         holdfast_kinds kinds, wchar_t *to, size_t size, const wchar_t *format);
LISTED(holdfast_vprintf, stream_print(stdout, NARROW, 0, format, arguments), const char *format);
LISTED(holdfast_vfprintf, stream_print(stream, NARROW, 0, format, arguments), FILE *stream,
       const char *format);
LISTED(holdfast_vsprintf, buffer_print(to, SIZE_MAX, NARROW, 0, format, arguments), char *to,
       const char *format);
LISTED(holdfast_vsnprintf, buffer_print(to, size, NARROW, 0, format, arguments), char *to,
       size_t size, const char *format);
LISTED(holdfast_vswprintf, print_like_swprintf(to, size, WINDOWS, format, arguments), wchar_t *to,
       size_t size, const wchar_t *format);

/* Microsoft's functions for streams. */
VARIADIC(printf_s, vfprintf_s(stdout, format, arguments), const char *format);
VARIADIC(fprintf_s, vfprintf_s(stream, format, arguments), FILE *stream, const char *format);
LISTED(vfprintf_s, stream_print(stream, NARROW, WINDOWS, format, arguments), FILE *stream,
       const char *format);
VARIADIC(wprintf_s, stream_print(stdout, WIDE, WINDOWS, format, arguments), const wchar_t *format);
LISTED(vwprintf_s, stream_print(stdout, WIDE, WINDOWS, format, arguments), const wchar_t *format);
VARIADIC(fwprintf_s, stream_print(stream, WIDE, WINDOWS, format, arguments), FILE *stream,
         const wchar_t *format);
LISTED(vfwprintf_s, stream_print(stream, WIDE, WINDOWS, format, arguments), FILE *stream,
       const wchar_t *format);

/* Microsoft's functions for narrow buffers. */
VARIADIC(sprintf_s, print_to_buffer_checked(to, size, size, NARROW, format, arguments), char *to,
         size_t size, const char *format);
LISTED(vsprintf_s, print_to_buffer_checked(to, size, size, NARROW, format, arguments), char *to,
       size_t size, const char *format);
VARIADIC(_snprintf_s, print_to_buffer_checked(to, size, count, NARROW, format, arguments), char *to,
         size_t size, size_t count, const char *format);
LISTED(_vsnprintf_s, print_to_buffer_checked(to, size, count, NARROW, format, arguments), char *to,
       size_t size, size_t count, const char *format);
LISTED(vsnprintf_s, print_to_buffer_checked(to, size, count, NARROW, format, arguments), char *to,
       size_t size, size_t count, const char *format);
VARIADIC(_snprintf, print_like_windows_snprintf(to, size, NARROW, format, arguments), char *to,
         size_t size, const char *format);
LISTED(_vsnprintf, print_like_windows_snprintf(to, size, NARROW, format, arguments), char *to,
       size_t size, const char *format);
VARIADIC(_scprintf, buffer_print(NULL, 0, NARROW, WINDOWS, format, arguments), const char *format);
LISTED(_vscprintf, buffer_print(NULL, 0, NARROW, WINDOWS, format, arguments), const char *format);
VARIADIC(wsprintfA, wsprintf_into(to, NARROW, format, arguments), char *to, const char *format);
LISTED(wvsprintfA, wsprintf_into(to, NARROW, format, arguments), char *to, const char *format);

/* Microsoft's functions for wide buffers. */
VARIADIC(swprintf_s, print_to_buffer_checked(to, size, size, WIDE, format, arguments), wchar_t *to,
         size_t size, const wchar_t *format);
LISTED(vswprintf_s, print_to_buffer_checked(to, size, size, WIDE, format, arguments), wchar_t *to,
       size_t size, const wchar_t *format);
VARIADIC(_snwprintf_s, print_to_buffer_checked(to, size, count, WIDE, format, arguments),
         wchar_t *to, size_t size, size_t count, const wchar_t *format);
LISTED(_vsnwprintf_s, print_to_buffer_checked(to, size, count, WIDE, format, arguments),
       wchar_t *to, size_t size, size_t count, const wchar_t *format);
VARIADIC(_snwprintf, print_like_windows_snprintf(to, size, WIDE, format, arguments), wchar_t *to,
         size_t size, const wchar_t *format);
LISTED(_vsnwprintf, print_like_windows_snprintf(to, size, WIDE, format, arguments), wchar_t *to,
       size_t size, const wchar_t *format);
VARIADIC(_scwprintf, buffer_print(NULL, 0, WIDE, WINDOWS, format, arguments),
         const wchar_t *format);
LISTED(_vscwprintf, buffer_print(NULL, 0, WIDE, WINDOWS, format, arguments), const wchar_t *format);
VARIADIC(wsprintfW, wsprintf_into(to, WIDE, format, arguments), wchar_t *to, const wchar_t *format);
LISTED(wvsprintfW, wsprintf_into(to, WIDE, format, arguments), wchar_t *to, const wchar_t *format);
VARIADIC(_swprintf, print_like_swprintf(to, SIZE_MAX, WINDOWS, format, arguments), wchar_t *to,
         const wchar_t *format);

int _putws(const wchar_t *text)
{
    return wprintf_s(L"%s\n", text) < 0 ? EOF : 0;
}

int holdfast_fputws(const wchar_t *text, FILE *stream)
{
    return stream_write(stream, WIDE, text, wcslen(text)) ? 0 : EOF;
}

wint_t holdfast_fputwc(wchar_t character, FILE *stream)
{
    return stream_write(stream, WIDE, &character, 1) ? (wint_t)character : WEOF;
}

wint_t holdfast_putwchar(wchar_t character)
{
    return holdfast_fputwc(character, stdout);
}
