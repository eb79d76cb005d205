/* Stores small files in the data directory of holdfast-web. Blocking; any thread. */
#ifndef HOLDFAST_CLIENTS_WEB_CORE_FILE_H
#define HOLDFAST_CLIENTS_WEB_CORE_FILE_H

#include "base/bytes.h"

/* Replace a file atomically, readable by this user only. On failure, log and keep the old file. */
bool web_file_store(const char *path, const struct bytes *content);

#endif
