/* The functions of windows_crt.h that copy and convert into a buffer of a given size. */
#include <errno.h>

#include "clients/clusapi/runtime/units.h"

#include <windows.h>

static errno_t fail_and_clear_buffer(enum width w, void *to, size_t size, errno_t errnum)
{
    if (to != NULL && size > 0)
        text_write_chars(w, to, 0, NULL, 0);
    errno = errnum;
    return errnum;
}

/* Copy or append up to `count` characters of width `w`. */
static errno_t copy_text(enum width w, void *to, size_t size, bool appends, const void *from,
                         size_t count)
{
    if (to == NULL || size == 0 || (from == NULL && count > 0))
        return fail_and_clear_buffer(w, to, size, EINVAL);
    size_t at = appends ? text_length_in_chars(w, to, size) : 0;
    if (at == size)
        return fail_and_clear_buffer(w, to, size, EINVAL);
    size_t space = size - at;
    size_t len = text_length_in_chars(w, from, min(count, space));
    if (len == space && count != _TRUNCATE)
        return fail_and_clear_buffer(w, to, size, ERANGE);
    text_write_chars(w, to, at, from, min(len, space - 1));
    return len == space ? STRUNCATE : 0;
}

/* A count that means "copy the whole string", without allowing truncation as _TRUNCATE does. */
#define WHOLE (_TRUNCATE - 1)

errno_t wcscpy_s(wchar_t *to, size_t size, const wchar_t *from)
{
    return copy_text(WIDE, to, size, false, from, WHOLE);
}

errno_t wcsncpy_s(wchar_t *to, size_t size, const wchar_t *from, size_t count)
{
    return copy_text(WIDE, to, size, false, from, count);
}

errno_t wcscat_s(wchar_t *to, size_t size, const wchar_t *from)
{
    return copy_text(WIDE, to, size, true, from, WHOLE);
}

errno_t wcsncat_s(wchar_t *to, size_t size, const wchar_t *from, size_t count)
{
    return copy_text(WIDE, to, size, true, from, count);
}

errno_t strcpy_s(char *to, size_t size, const char *from)
{
    return copy_text(NARROW, to, size, false, from, WHOLE);
}

errno_t strncpy_s(char *to, size_t size, const char *from, size_t count)
{
    return copy_text(NARROW, to, size, false, from, count);
}

errno_t strcat_s(char *to, size_t size, const char *from)
{
    return copy_text(NARROW, to, size, true, from, WHOLE);
}

errno_t strncat_s(char *to, size_t size, const char *from, size_t count)
{
    return copy_text(NARROW, to, size, true, from, count);
}

errno_t memmove_s(void *to, size_t size, const void *from, size_t count)
{
    if (count == 0)
        return 0;
    if (to == NULL || from == NULL)
        return errno = EINVAL;
    if (count > size)
        return errno = ERANGE;
    memmove(to, from, count);
    return 0;
}

errno_t memcpy_s(void *to, size_t size, const void *from, size_t count)
{
    errno_t errnum = memmove_s(to, size, from, count);

    if (errnum != 0 && to != NULL)
        memset(to, 0, size);
    return errnum;
}

/* Copy the converted `text` to the caller's buffer, and release `text`. `is_valid` is false if the
 * conversion met an invalid character. */
static errno_t store_converted_text(enum width w, size_t *converted, void *to, size_t size,
                                    struct bytes *text, size_t count, bool is_valid)
{
    errno_t errnum = 0;
    size_t len = text->len / w;

    text_append_char(w, text, 0);
    if (!is_valid)
        errnum = fail_and_clear_buffer(w, to, size, EILSEQ);
    else if (to != NULL || size > 0)
        errnum = copy_text(w, to, size, false, text->data, count);
    if (converted != NULL)
        *converted = errnum == 0 ? len + 1 : errnum == STRUNCATE ? size : 0;
    bytes_release(text);
    return errnum;
}

errno_t mbstowcs_s(size_t *converted, wchar_t *to, size_t size, const char *from, size_t count)
{
    struct bytes text = BYTES_INIT;
    enum encoding e = encoding_current();
    size_t used = 1;

    if (from == NULL)
        return fail_and_clear_buffer(WIDE, to, size, EINVAL);
    for (size_t i = 0; (to == NULL || i < count) && used > 0 && *from != '\0'; i++) {
        wchar_t character = 0;
        used = encoding_decode(e, from, MB_LEN_MAX, &character);
        text_append_char(WIDE, &text, character);
        from += used;
    }
    return store_converted_text(WIDE, converted, to, size, &text, count, used > 0);
}

errno_t wcstombs_s(size_t *converted, char *to, size_t size, const wchar_t *from, size_t count)
{
    struct bytes text = BYTES_INIT;
    enum encoding e = encoding_current();
    size_t bytes_max = to == NULL ? SIZE_MAX : count;
    size_t used = 1;

    if (from == NULL)
        return fail_and_clear_buffer(NARROW, to, size, EINVAL);
    for (; text.len < bytes_max && used > 0 && *from != '\0'; from++) {
        char encoded[MB_LEN_MAX];
        used = encoding_encode(e, *from, encoded);
        if (used > bytes_max - text.len)
            break;
        bytes_append(&text, encoded, used);
    }
    return store_converted_text(NARROW, converted, to, size, &text, count, used > 0);
}

static errno_t format_int(enum width w, unsigned value, bool is_negative, void *to, size_t size,
                          int radix)
{
    char digits[sizeof value * CHAR_BIT + 2] = "";
    char *first = digits + sizeof digits - 1;
    [[gnu::cleanup(bytes_release)]] struct bytes text = BYTES_INIT;

    if (radix < 2 || radix > 36)
        return fail_and_clear_buffer(w, to, size, EINVAL);
    if (is_negative)
        value = -value;
    do {
        *--first = "0123456789abcdefghijklmnopqrstuvwxyz"[value % (unsigned)radix];
        value /= (unsigned)radix;
    } while (value > 0);
    if (is_negative)
        *--first = '-';
    text_append_narrow_string(w, &text, first);
    return copy_text(w, to, size, false, text.data, text.len / w);
}

errno_t _itow_s(int value, wchar_t *to, size_t size, int radix)
{
    return format_int(WIDE, (unsigned)value, value < 0 && radix == 10, to, size, radix);
}

errno_t _ultow_s(ULONG value, wchar_t *to, size_t size, int radix)
{
    return format_int(WIDE, value, false, to, size, radix);
}

errno_t _itoa_s(int value, char *to, size_t size, int radix)
{
    return format_int(NARROW, (unsigned)value, value < 0 && radix == 10, to, size, radix);
}
