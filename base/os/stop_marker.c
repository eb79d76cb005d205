#include "base/os/stop_marker.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"

/* The marker file has contents only if the node was paused, so readers need only its size. */
void stop_marker_set(const char *socket, enum stop_marker marker)
{
    char *path = xasprintf("%s.stopped", socket);

    unlink(path);
    int fd =
        marker != STOP_MARKER_NONE ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
    free(path);
    if (fd < 0)
        return;
    if (marker == STOP_MARKER_PAUSED)
        dprintf(fd, "paused\n");
    close(fd);
}

enum stop_marker stop_marker_get(const char *socket)
{
    char *path = xasprintf("%s.stopped", socket);
    struct stat file;
    int rc = lstat(path, &file);

    free(path);
    if (rc != 0)
        return STOP_MARKER_NONE;
    return file.st_size > 0 ? STOP_MARKER_PAUSED : STOP_MARKER_STOPPED;
}
