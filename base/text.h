/* Functions for text, which is UTF-8 everywhere, and for names, which are compared without regard
 * to the case of ASCII letters.
 *
 * Windows folds the case of all letters; here only A to Z are folded, so that
 * every node and every version agrees on which names are equal. Any thread. */
#ifndef HOLDFAST_BASE_TEXT_H
#define HOLDFAST_BASE_TEXT_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define NAME_BYTES_MAX 255 /* Without the NUL. */

/* True for valid UTF-8: the shortest form only, no surrogates, at most U+10FFFF. NULs are valid. */
bool utf8_is_valid(const char *s, size_t len);
/* Decode one code point. Returns how many bytes it takes; 0 if they are invalid or `len` is 0. */
size_t utf8_decode(const char *s, size_t len, uint32_t *ret);
/* Encode a code point (no surrogate, at most U+10FFFF) into `out`; returns
 * the bytes written. The name utf8_encode is taken by the static archive of Jansson. */
size_t utf8_encode_one(uint32_t code, char out[4]);

/* True for a valid name of a group, resource, node or property: UTF-8 of at most NAME_BYTES_MAX
 * bytes, without control characters, and not only blanks. NULL is not valid. */
bool name_is_valid(const char *name);
/* Compare like strcmp(), but without regard to the case of A to Z. */
int name_compare(const char *a, const char *b);
static inline bool name_equal(const char *a, const char *b)
{
    return name_compare(a, b) == 0;
}
/* True if `name` is one of `names`, which are separated by spaces. Case is ignored. */
bool name_is_in_list(const char *name, const char *names);
/* Get the ending of a regular noun after the number `count`: "" or "s". */
static inline const char *plural_s(uint64_t count)
{
    return count == 1 ? "" : "s";
}
static inline int ascii_lower(int c)
{
    return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c;
}

static inline bool text_starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

#endif
