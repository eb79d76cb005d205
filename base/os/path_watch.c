#include "base/os/path_watch.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/memory.h"

static bool read_path_of_fd(int fd, char ret[PATH_MAX])
{
    char link[32];

    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t len = readlink(link, ret, PATH_MAX - 1);
    ret[len > 0 ? len : 0] = '\0';
    return len > 0;
}

void path_watch_set(struct path_watch *w, const char *path)
{
    int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    char name[PATH_MAX];

    if (fd < 0)
        return;
    if (!read_path_of_fd(fd, name)) {
        close(fd);
        return;
    }
    path_watch_release(w);
    *w = (struct path_watch){.name = xstrdup(name), .fd = fd};
}

void path_watch_release(struct path_watch *w)
{
    if (w->name != NULL)
        close(w->fd);
    free(w->name);
    *w = (struct path_watch){0};
}

/* After a file is unlinked, the kernel appends " (deleted)" to its link in /proc/self/fd. */
bool watched_file_has_vanished(const struct path_watch *w)
{
    char name[PATH_MAX];

    return w->name != NULL && read_path_of_fd(w->fd, name) && strcmp(name, w->name) != 0;
}
