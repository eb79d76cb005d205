/* Writes strings of TOML. Pure. */
#ifndef HOLDFAST_BASE_FORMAT_TOML_STRING_H
#define HOLDFAST_BASE_FORMAT_TOML_STRING_H

#include "base/bytes.h"
#include "base/value.h"

/* Return whether a string must have this code point as an escape. */
static inline bool toml_is_control(uint32_t code)
{
    return code < ' ' || (code >= 0x7f && code < 0xa0);
}

/* Append the `len` bytes of `text`, which a NUL follows, as a string on one line. Invalid UTF-8 is
 * written unchanged. The parser then rejects the line, which is better than silently altering the
 * string. */
void toml_write_string(const char *text, size_t len, struct bytes *out);

constexpr size_t TOML_BARE_KEY_BYTES_MAX = 64;

/* Make a name from `text` that needs no quotes: each run of other characters than letters, digits
 * and _ becomes one dash, except at the ends. If nothing is left, the name is "service". */
const char *toml_make_bare_key(const char *text, struct arena *a);

#endif
