#include "base/format/escapes.h"

enum { ESCAPE = 0x1b };

static const char *skip_chars_in_range(const char *at, const char *end, char first, char last)
{
    while (at < end && *at >= first && *at <= last)
        at++;
    return at;
}

/* Skip an OSC escape sequence (window title, link). An unterminated one is kept as text. */
static const char *skip_osc_string(const char *begin, const char *end)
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
static const char *skip_escape_sequence(const char *at, const char *end)
{
    if (at < end && *at == ']')
        return skip_osc_string(at + 1, end);
    if (at < end && *at == '[')
        at = skip_chars_in_range(at + 1, end, ' ', '?');
    else
        at = skip_chars_in_range(at, end, '!', '/');
    if (at < end && *at >= '0' && *at <= '~')
        at++;
    /* On the terminals linux and screen, `tput sgr0` appends the control character SI. */
    return skip_chars_in_range(at, end, '\x0f', '\x0f');
}

size_t escapes_strip(char *text, size_t len)
{
    size_t kept = 0;

    for (size_t i = 0; i < len;) {
        if (text[i] == ESCAPE)
            i = (size_t)(skip_escape_sequence(text + i + 1, text + len) - text);
        else
            text[kept++] = text[i++];
    }
    return kept;
}
