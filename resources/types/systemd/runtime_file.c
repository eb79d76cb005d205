#include "resources/types/systemd/runtime_file.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

static bool file_has(const char *path, const char *text, struct arena *a)
{
    char *found = arena_alloc(a, strlen(text) + 1);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd < 0 ? -1 : read(fd, found, strlen(text) + 1);

    if (fd >= 0)
        close(fd);
    return len == (ssize_t)strlen(text) && memcmp(found, text, (size_t)len) == 0;
}

bool runtime_file_write(const char *path, const char *text, struct arena *a)
{
    if (file_has(path, text, a))
        return true;
    const char *draft = arena_printf(a, "%s.%d.new", path, (int)getpid());
    int fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (fd < 0)
        return false;
    bool written = dprintf(fd, "%s", text) == (int)strlen(text) && rename(draft, path) == 0;
    close(fd);
    if (!written)
        unlink(draft);
    return written;
}
