/* The escape sequences by which programs colour their output (ECMA-48). Any thread. */
#ifndef HOLDFAST_BASE_FORMAT_ESCAPES_H
#define HOLDFAST_BASE_FORMAT_ESCAPES_H

#include <stddef.h>

/* Remove terminal escape sequences from `text` in place, and return the new length. No NUL is
 * added. A broken sequence never takes more than the rest of its line. */
size_t escapes_strip(char *text, size_t len);

#endif
