/* Small files of one line in a node's data folder, which are written whole or not at all. All
 * functions block for as long as the disk takes. */
#ifndef HOLDFAST_NODE_HOST_SMALL_FILE_H
#define HOLDFAST_NODE_HOST_SMALL_FILE_H

#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "base/error.h"
#include "base/memory.h"

/* Write a file. A crash leaves the old file or the new one. Once this returns 0, the new file is
 * durable, also after a power cut. On failure it returns an error code, and the old file stays.
 * Exception: if only the sync of the folder failed, the new file is in place. */
[[nodiscard]] uint32_t small_file_write(const char *dir, const char *name, const char *text);
/* Write a file that may be lost. This does not wait for the disk, so a power cut may leave the file
 * empty. */
[[nodiscard]] uint32_t small_file_hint(const char *dir, const char *name, const char *text);
/* Write a file that has vanished, as small_file_write() does. If another thread has written the
 * file meanwhile, leave that. */
[[nodiscard]] uint32_t small_file_put_back(const char *dir, const char *name, const char *text);
/* Get the first line of a file; the caller frees it. Returns NULL if there is no such file. An
 * empty or unreadable file gives "", so that it is not mistaken for a missing file.
 * With a text, errno is the read error, or 0. */
char *small_file_read(const char *dir, const char *name);
/* Remove a file, if it is there. Once this returns 0 it is gone, also after a power cut. */
[[nodiscard]] uint32_t small_file_remove(const char *dir, const char *name);
/* Sync `dir`, so that the creation or removal of files in it is durable. Returns 0 or a code. */
[[nodiscard]] uint32_t small_file_sync(const char *dir);

/* Describe the read error in errno. It is no sign of damage: the next start may succeed. */
static inline uint32_t small_file_read_error(const char *dir, const char *name, char **ret_why)
{
    *ret_why = xasprintf("cannot read %s/%s: %s", dir, name, strerror(errno));
    return ERROR_IO_DEVICE;
}

#endif
