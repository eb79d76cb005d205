#include "base/format/sanitize.h"

#include "base/bytes.h"
#include "base/text.h"

#define REPLACEMENT "\xef\xbf\xbd" /* U+FFFD */

static bool is_tab_or_newline(uint32_t c)
{
    return c == '\t' || c == '\n' || c == '\r';
}

/* Returns whether a terminal must not get `c`: it begins an escape sequence, or reverses the
 * direction of what follows. */
static bool char_is_unsafe_for_terminals(uint32_t c)
{
    return c < 0x20 || (c >= 0x7f && c < 0xa0) || (c >= 0x202a && c <= 0x202e) ||
           (c >= 0x2066 && c <= 0x2069);
}

static const char *copy_sanitized(struct arena *a, const char *s, size_t len, bool clean)
{
    [[gnu::cleanup(bytes_release)]] struct bytes out = BYTES_INIT;

    for (size_t i = 0; i < len;) {
        uint32_t c = 0;
        size_t n = utf8_decode(s + i, len - i, &c);

        if (clean && n > 0 && is_tab_or_newline(c))
            bytes_append(&out, " ", 1);
        else if (n == 0 || c == 0 || (clean && char_is_unsafe_for_terminals(c)))
            bytes_append(&out, REPLACEMENT, 3);
        else
            bytes_append(&out, s + i, n);
        i += n == 0 ? 1 : n;
    }
    return arena_strndup(a, out.len == 0 ? "" : (const char *)out.data, out.len);
}

const char *sanitize_utf8(struct arena *a, const char *s, size_t len)
{
    return copy_sanitized(a, s, len, false);
}

const char *sanitize_for_terminal(struct arena *a, const char *s, size_t len)
{
    return copy_sanitized(a, s, len, true);
}
