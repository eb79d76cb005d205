/* Strict reading of the texts that Holdfast itself writes into files and messages.
 *
 * sscanf() and strtoul() also accept spaces and signs, and let a number that is too large wrap. A
 * damaged text would then be read as another one. Each function here either takes what it is asked
 * for and moves `*at` behind it, or returns false and leaves `*at` and the result alone. Any
 * thread. */
#ifndef HOLDFAST_BASE_FORMAT_SCAN_H
#define HOLDFAST_BASE_FORMAT_SCAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Take exactly `text`. */
bool scan_text(const char **at, const char *text);
/* Take the bytes up to the next space, newline or end: at least one, and fewer than `size`. */
bool scan_word(const char **at, char *ret, size_t size);
/* Take all decimal digits: at least one, and their number must fit. */
bool scan_u32(const char **at, uint32_t *ret);
bool scan_u64(const char **at, uint64_t *ret);
/* Take all lower-case hexadecimal digits: at least one, and their number must fit. */
bool scan_hex(const char **at, uint64_t *ret);

#endif
