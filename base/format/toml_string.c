#include "base/format/toml_string.h"

#include <ctype.h>
#include <inttypes.h>

#include "base/text.h"

/* Return whether a single-quoted TOML string can hold the text, and would avoid escapes. */
static bool text_suits_literal_string(const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (text[i] == '\'' || toml_is_control((uint8_t)text[i]) || (uint8_t)text[i] == 0xc2)
            return false;
    return strpbrk(text, "\"\\") != NULL;
}

void toml_write_string(const char *text, size_t len, struct bytes *out)
{
    if (text_suits_literal_string(text, len)) {
        bytes_printf(out, "'%s'", text);
        return;
    }
    bytes_append(out, "\"", 1);
    for (size_t at = 0, size; at < len; at += size) {
        uint32_t code = 0;

        size = utf8_decode(text + at, len - at, &code);
        if (size == 0)
            bytes_append(out, text + at, ++size);
        else if (code == '"' || code == '\\')
            bytes_printf(out, "\\%c", (char)code);
        else if (code == '\n' || code == '\t')
            bytes_printf(out, "\\%c", code == '\n' ? 'n' : 't');
        else if (toml_is_control(code))
            bytes_printf(out, "\\u%04" PRIX32, code);
        else
            bytes_append(out, text + at, size);
    }
    bytes_append(out, "\"", 1);
}

const char *toml_make_bare_key(const char *text, struct arena *a)
{
    char *name = arena_alloc(a, TOML_BARE_KEY_BYTES_MAX + 1);
    size_t len = 0;

    for (; *text != '\0' && len < TOML_BARE_KEY_BYTES_MAX; text++) {
        if (isalnum((unsigned char)*text) || *text == '_')
            name[len++] = *text;
        else if (len > 0 && name[len - 1] != '-')
            name[len++] = '-';
    }
    if (len > 0 && name[len - 1] == '-')
        name[--len] = '\0';
    return len > 0 ? name : "service";
}
