/* Converts between wide text and the narrow text of a program. That is in the encoding of the
 * program's locale; in the C locale, which knows only ASCII, it is UTF-8. Any thread. */
#ifndef HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_ENCODING_H
#define HOLDFAST_CLIENTS_CLUSAPI_RUNTIME_ENCODING_H

#include <limits.h>
#include <stddef.h>
#include <wchar.h>

#include "base/bytes.h"

enum encoding { ENCODING_UTF8, ENCODING_LOCALE };

enum encoding encoding_current(void);

/* Decode the character at `text`, which has `len` > 0 bytes. Returns how many bytes it takes, also
 * for a NUL; 0 if they are invalid. Reads no byte after the character, or after a NUL. */
size_t encoding_decode(enum encoding e, const char *text, size_t len, wchar_t *ret);
/* Encode one character. Returns how many bytes it takes; 0 if the encoding lacks it. */
size_t encoding_encode(enum encoding e, wchar_t character, char ret[MB_LEN_MAX]);

/* Append to `out` the wide form of `len` bytes, up to `count_max` characters and up to a NUL.
 * Invalid bytes become U+DC80 to U+DCFF, which encoding_append_narrow() turns into bytes again. */
void encoding_append_wide(struct bytes *out, const char *text, size_t len, size_t count_max);
/* Append to `out` the narrow form of `len` characters, as many as fit whole into `bytes_max` bytes.
 * A character that the encoding lacks becomes '?'. */
void encoding_append_narrow(struct bytes *out, const wchar_t *text, size_t len, size_t bytes_max);

/* Convert a whole string to wide or narrow text. The caller frees the result; NULL gives NULL. */
wchar_t *encoding_widen(const char *text);
char *encoding_narrow(const wchar_t *text);

#endif
