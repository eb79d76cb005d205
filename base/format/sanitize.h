/* Sanitizes untrusted text for display. Any thread. */
#ifndef HOLDFAST_BASE_FORMAT_SANITIZE_H
#define HOLDFAST_BASE_FORMAT_SANITIZE_H

#include "base/value.h"

/* Copy `s` to `a` as UTF-8: invalid bytes become U+FFFD, and so does NUL. sanitize_for_terminal()
 * also replaces control characters, which could play tricks on a terminal: line breaks and tabs
 * become spaces, the others U+FFFD. */
const char *sanitize_utf8(struct arena *a, const char *s, size_t len);
const char *sanitize_for_terminal(struct arena *a, const char *s, size_t len);

#endif
