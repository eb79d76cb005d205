/* Turns the bytes that a terminal sends into keys. Pure. */
#ifndef HOLDFAST_CLIENTS_CLI_WATCH_KEYS_H
#define HOLDFAST_CLIENTS_CLI_WATCH_KEYS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A key is the code point of its character, or one of these. */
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

/* Read the first key of `len` > 0 bytes, and return how many it takes. Returns 0 if they may be the
 * beginning of a longer key, unless `final` says that no more bytes have followed. */
size_t key_read(const uint8_t *bytes, size_t len, bool final, uint32_t *ret_key);

#endif
