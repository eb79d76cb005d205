/* Small files in the directory of holdfast-web. All functions block. Any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_CORE_FILE_H
#define HOLDFAST_CLIENTS_WEB_CORE_FILE_H

#include <stdbool.h>

#include "base/bytes.h"

/* Replace the file at once, readable by this user only. On failure, log it and keep the old one. */
bool web_file_store(const char *path, const struct bytes *content);

#endif
