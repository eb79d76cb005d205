/* Converts the text in property lists from and to UTF-8, which the rest of Holdfast uses. Property
 * lists have UTF-16LE, as on Windows, or the machine's wchar_t.
 *
 * All functions that decode text refuse an unpaired surrogate, and a wchar_t that is a surrogate or
 * above U+10FFFF. Nothing needs to be aligned; all lengths are bytes, without a NUL unless said
 * otherwise. Any thread. */
#ifndef HOLDFAST_BASE_PROPLIST_TEXT_H
#define HOLDFAST_BASE_PROPLIST_TEXT_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/value.h"

/* Layouts of text; the value is the size of a character unit in bytes. */
enum proplist_width {
    PROPLIST_UTF16 = 2,                  /* Windows, the wire, the log. */
    PROPLIST_WCHAR = __SIZEOF_WCHAR_T__, /* A C program's memory: 4 on Linux, 2 on Windows. */
};

/* Decode the code point at `s`. Returns how many bytes it takes; 0 if they are invalid or there are
 * none. A NUL is a valid code point. */
size_t proplist_char_decode(const void *s, size_t len, enum proplist_width width, uint32_t *ret);

/* Get the number of bytes before the first NUL; without a NUL, `len` rounded down to whole
 * units. */
size_t proplist_text_len(const void *s, size_t len, enum proplist_width width);
bool proplist_text_is_valid(const void *s, size_t len, enum proplist_width width);
/* Compare with `utf8`, without regard to the case of A to Z. Invalid text equals nothing. */
bool proplist_text_equal(const void *s, size_t len, enum proplist_width width, const char *utf8);

/* Append the text to `out` in another layout, without a NUL. Returns false if the text is invalid;
 * then `out` is unchanged. */
bool proplist_text_convert(const void *s, size_t len, enum proplist_width from,
                           enum proplist_width to, struct bytes *out);
bool proplist_text_from_utf8(const char *utf8, size_t len, enum proplist_width to,
                             struct bytes *out);
/* Get a NUL-terminated copy in `arena`; NULL if the text is invalid. */
char *proplist_text_to_utf8(const void *s, size_t len, enum proplist_width from,
                            struct arena *arena);

#endif
