#include "clients/web/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log/log.h"
#include "base/memory.h"

bool file_replace(const char *path, const struct bytes *content)
{
    char *draft = xasprintf("%s.XXXXXX", path);
    int fd = mkostemp(draft, O_CLOEXEC);
    bool stored = fd >= 0 && write(fd, content->data, content->len) == (ssize_t)content->len &&
                  fsync(fd) == 0 && rename(draft, path) == 0;

    if (!stored) {
        log_error("web", "%s cannot be written: %s", path, strerror(errno));
        unlink(draft);
    }
    if (fd >= 0)
        close(fd);
    free(draft);
    return stored;
}

void file_append_to(const char *path, struct bytes *content)
{
    char chunk[4096];
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0)
        return;
    for (ssize_t got; (got = read(fd, chunk, sizeof chunk)) > 0;)
        bytes_append(content, chunk, (size_t)got);
    close(fd);
}
