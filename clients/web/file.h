/* Small files in the folder of holdfast-web. All functions block. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_FILE_H
#define HOLDFAST_CLIENTS_WEB_FILE_H

#include <stdbool.h>

#include "base/bytes.h"

/* Replace the file at once, readable by this user only. On failure, log it and keep the old one. */
bool file_replace(const char *path, const struct bytes *content);
/* Append the file to `content`; nothing if it cannot be opened. */
void file_append_to(const char *path, struct bytes *content);

#endif
