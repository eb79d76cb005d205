/* Strict reading of the texts that Holdfast itself writes into files and messages.
 *
 * sscanf() and strtoul() also accept spaces and signs, and let a number that is too large wrap. A
 * damaged text could then pass as a different, valid value. Each function here either parses its
 * item and advances `*at` past it, or returns false and leaves `*at` and the result alone. Any
 * thread. */
#ifndef HOLDFAST_BASE_FORMAT_SCAN_H
#define HOLDFAST_BASE_FORMAT_SCAN_H

#include <stddef.h>
#include <stdint.h>

/* Consume `text` if the input at `*at` begins with it. */
bool scan_text(const char **at, const char *text);
/* Consume one word, up to a space, newline or NUL. It must have 1 to `size` - 1 bytes. */
bool scan_word(const char **at, char *ret, size_t size);
/* Consume a decimal number. Fails if there is no digit, or if the number overflows. */
bool scan_u32(const char **at, uint32_t *ret);
bool scan_u64(const char **at, uint64_t *ret);
/* Consume a lower-case hexadecimal number. Fails if there is no digit, or on overflow. */
bool scan_hex(const char **at, uint64_t *ret);

#endif
