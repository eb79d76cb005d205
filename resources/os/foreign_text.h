/* Sanitizes the output of services and third-party programs. Any thread. */
#ifndef HOLDFAST_RESOURCES_FOREIGN_TEXT_H
#define HOLDFAST_RESOURCES_FOREIGN_TEXT_H

#include <stddef.h>

/* Make a text fit to be stored: one line of valid UTF-8 without colour codes, with a NUL within
 * `size` bytes. */
void foreign_text_sanitize(char *text, size_t size);

#endif
