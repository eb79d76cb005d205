#include "resources/os/foreign_text.h"

#include <string.h>

#include "base/format/escapes.h"
#include "base/text.h"

void foreign_text_sanitize(char *text, size_t size)
{
    size_t len = escapes_strip(text, strnlen(text, size - 1));
    uint32_t code;

    text[len] = '\0';
    for (size_t at = 0, n; at < len; at += n) {
        n = utf8_decode(text + at, len - at, &code);
        if (n == 0 || code < ' ' || code == 0x7f) {
            text[at] = n == 0 ? '?' : ' ';
            n = 1;
        }
    }
}
