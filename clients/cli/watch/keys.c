#include "clients/cli/watch/keys.h"

#include <string.h>

#include "base/text.h"

/* Decode a keyboard escape sequence from the bytes that follow its `ESC [` or `ESC O`. */
static uint32_t decode_escape_sequence(const uint8_t *rest, size_t len)
{
    static const struct {
        const char *rest;
        uint32_t key;
    } known[] = {{"A", KEY_UP},   {"B", KEY_DOWN},  {"C", KEY_RIGHT},    {"D", KEY_LEFT},
                 {"H", KEY_HOME}, {"1~", KEY_HOME}, {"7~", KEY_HOME},    {"F", KEY_END},
                 {"4~", KEY_END}, {"8~", KEY_END},  {"5~", KEY_PAGE_UP}, {"6~", KEY_PAGE_DOWN}};

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (strlen(known[i].rest) == len && memcmp(known[i].rest, rest, len) == 0)
            return known[i].key;
    return KEY_UNKNOWN;
}

size_t key_read(const uint8_t *bytes, size_t len, bool final, uint32_t *ret_key)
{
    size_t taken = 2;

    *ret_key = KEY_UNKNOWN;
    if (bytes[0] == KEY_ESCAPE && len > 1 && (bytes[1] == '[' || bytes[1] == 'O')) {
        while (taken < len && bytes[taken] >= ' ' && bytes[taken] < '@')
            taken++;
        if (taken == len)
            return final ? len : 0;
        *ret_key = decode_escape_sequence(bytes + 2, taken - 1);
        return taken + 1;
    }
    if (bytes[0] == KEY_ESCAPE && len == 1 && !final)
        return 0;
    taken = utf8_decode((const char *)bytes, len, ret_key);
    if (taken == 0)
        return final || len >= 4 ? 1 : 0;
    if (*ret_key == '\n')
        *ret_key = KEY_ENTER;
    if (*ret_key == '\b')
        *ret_key = KEY_BACKSPACE;
    return taken;
}
