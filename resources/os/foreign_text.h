/* Sanitizes the output of services and third-party programs. Any thread. */
#ifndef HOLDFAST_RESOURCES_FOREIGN_TEXT_H
#define HOLDFAST_RESOURCES_FOREIGN_TEXT_H

#include <stddef.h>

/* Reduce `text` to one line of valid UTF-8 without colour codes, NUL-terminated within `size`. */
void foreign_text_sanitize(char *text, size_t size);

#endif
