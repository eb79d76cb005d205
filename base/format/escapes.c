#include "base/format/escapes.h"

enum { ESCAPE = 0x1b };

static const char *skip_range(const char *at, const char *end, char first, char last)
{
    while (at < end && *at >= first && *at <= last)
        at++;
    return at;
}

/* Skip a window title or the target of a link. Without its terminator it counts as plain text. */
static const char *skip_string(const char *begin, const char *end)
{
    for (const char *at = begin; at < end && *at != '\n'; at++) {
        if (*at == '\a')
            return at + 1;
        if (*at == ESCAPE)
            return at + 1 < end && at[1] == '\\' ? at + 2 : begin;
    }
    return begin;
}

/* Skip what follows an ESC: parameters, intermediate bytes, and the final byte. */
static const char *skip_sequence(const char *at, const char *end)
{
    if (at < end && *at == ']')
        return skip_string(at + 1, end);
    if (at < end && *at == '[')
        at = skip_range(at + 1, end, ' ', '?');
    else
        at = skip_range(at, end, '!', '/');
    if (at < end && *at >= '0' && *at <= '~')
        at++;
    /* `tput sgr0` adds "shift in" for the terminals linux and screen. */
    return skip_range(at, end, '\x0f', '\x0f');
}

size_t escapes_strip(char *text, size_t len)
{
    size_t kept = 0;

    for (size_t i = 0; i < len;) {
        if (text[i] == ESCAPE)
            i = (size_t)(skip_sequence(text + i + 1, text + len) - text);
        else
            text[kept++] = text[i++];
    }
    return kept;
}
