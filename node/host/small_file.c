#include "node/host/small_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/file.h"
#include "base/memory.h"

uint32_t small_file_sync(const char *dir)
{
    return file_sync(dir) ? 0 : error_from_errno(errno);
}

static uint32_t replace(const char *dir, const char *name, const char *text,
                        enum file_durability durability, bool keep_existing)
{
    const struct file_options options = {.suffix = keep_existing ? ".back" : ".new",
                                         .mode = strcmp(name, "pid") == 0 ? 0644 : 0600,
                                         .keep_existing = keep_existing,
                                         .durability = durability};
    char *path = xasprintf("%s/%s", dir, name);
    uint32_t code = file_replace(path, text, strlen(text), options) ? 0 : error_from_errno(errno);

    free(path);
    return code;
}

uint32_t small_file_write(const char *dir, const char *name, const char *text)
{
    return replace(dir, name, text, FILE_SYNC_DIRECTORY, false);
}

uint32_t small_file_hint(const char *dir, const char *name, const char *text)
{
    return replace(dir, name, text, FILE_SYNC_NOTHING, false);
}

uint32_t small_file_put_back(const char *dir, const char *name, const char *text)
{
    return replace(dir, name, text, FILE_SYNC_DIRECTORY, true);
}

char *small_file_read(const char *dir, const char *name)
{
    char *path = xasprintf("%s/%s", dir, name);
    char line[1024] = "";
    bool found = file_find_line(path, "", line, sizeof line);
    /* An empty file, or a directory in its place, is damage: another attempt would not help. */
    int error = found || errno == ENODATA || errno == EISDIR ? 0 : errno;
    char *text = error == ENOENT ? NULL : xstrdup(error == 0 ? line : "");

    free(path);
    errno = error;
    return text;
}

uint32_t small_file_remove(const char *dir, const char *name)
{
    char *path = xasprintf("%s/%s", dir, name);
    uint32_t code = unlink(path) == 0 || errno == ENOENT ? 0 : error_from_errno(errno);

    free(path);
    return code != 0 ? code : small_file_sync(dir);
}
