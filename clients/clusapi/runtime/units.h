/* Text whose width is a parameter, so that one function serves the W and the A form of a call. A
 * unit is a char or a wchar_t; all lengths count units. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_UNITS_H
#define HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_UNITS_H

#include <assert.h>
#include <stdint.h>
#include <string.h>
#include <wchar.h>

#include "base/bytes.h"
#include "clients/clusapi/runtime/encoding.h"

/* The character width; each value is the size of one character in bytes. */
enum width { NARROW = sizeof(char), WIDE = sizeof(wchar_t) };

static inline wchar_t text_char_at(enum width w, const void *text, size_t index)
{
    return w == WIDE ? ((const wchar_t *)text)[index] : ((const unsigned char *)text)[index];
}

/* Get the length of `text`, but at most `len_max`. */
static inline size_t text_length_in_chars(enum width w, const void *text, size_t len_max)
{
    size_t len = 0;

    while (len < len_max && text_char_at(w, text, len) != 0)
        len++;
    return len;
}

/* Write `len` units and a NUL to `to`, from its index `at` on. `from` may be NULL if `len` is 0. */
static inline void text_write_chars(enum width w, void *to, size_t at, const void *from, size_t len)
{
    assert(len == 0 || from != NULL);
    if (len > 0)
        memmove((char *)to + at * w, from, len * w);
    memset((char *)to + (at + len) * w, 0, w);
}

static inline void text_append_char(enum width w, struct bytes *out, wchar_t unit)
{
    char narrow = (char)unit;

    bytes_append(out, w == WIDE ? (const void *)&unit : &narrow, w);
}

static inline void text_append_narrow_string(enum width w, struct bytes *out, const char *text)
{
    if (w == WIDE)
        encoding_append_wide(out, text, SIZE_MAX, SIZE_MAX);
    else
        bytes_append_text(out, text);
}

#endif
