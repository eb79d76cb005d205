/* Turns the bytes that a terminal sends into keys. Pure. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_KEYS_H
#define HOLDFAST_CLIENTS_CLI_WATCH_KEYS_H

#include <stddef.h>
#include <stdint.h>

/* A keypress is the code point of its character, or one of these special keys. */
enum {
    KEY_TAB = '\t',
    KEY_ENTER = '\r',
    KEY_REDRAW = 'L' - '@',
    KEY_ESCAPE = 0x1b,
    KEY_BACKSPACE = 0x7f,
    KEY_UNKNOWN = 0x110000,
    KEY_UP,
    KEY_DOWN,
    KEY_LEFT,
    KEY_RIGHT,
    KEY_PAGE_UP,
    KEY_PAGE_DOWN,
    KEY_HOME,
    KEY_END,
};

/* Decode the first keypress in `len` > 0 bytes, and return its length. Returns 0 if the bytes may
 * begin a longer escape sequence or character, unless `final` says that no more have followed. */
size_t key_read(const uint8_t *bytes, size_t len, bool final, uint32_t *ret_key);

#endif
