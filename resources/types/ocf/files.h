/* The small files that the driver of OCF agents keeps: cached metadata, and attributes. */
#ifndef HOLDFAST_RESOURCES_OCF_FILES_H
#define HOLDFAST_RESOURCES_OCF_FILES_H

#include "base/value.h"

/* Characters that are harmless in the name of a file, and in a shell without quotes. */
#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.+"

enum { FILE_BYTES_MAX = 1 << 20 };

/* Get a directory in memory that only this user can write to, and that a reboot empties. It is made
 * if it is missing. NULL with errno. */
const char *make_run_dir(const char *name, struct arena *a);
/* Get a runtime directory for this node ($HOLDFAST_FOLDER): a machine may run several nodes. */
const char *make_node_run_dir(const char *name, struct arena *a);
/* Read a whole file of at most FILE_BYTES_MAX bytes, and append a NUL. NULL with errno. */
const char *file_read_fd(int fd, struct arena *a);
const char *file_read(const char *path, struct arena *a);

#endif
