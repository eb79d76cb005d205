#include "resources/guardian/cleanup/released_daemons.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/os/tree.h"
#include "resources/guardian/cleanup/process.h"

/* Get the path of the process's marker file, to free; NULL if the process is gone. */
static char *marker_file_path(pid_t pid)
{
    char *dir = ensure_holds_directory(), *path = NULL;
    struct hold hold;

    if (dir != NULL && hold_process_init(&hold, pid))
        path = xasprintf("%s/%d-%" PRIu64 ".released", dir, (int)pid, hold.process.start_ticks);
    free(dir);
    return path;
}

void exempt_daemon_from_kill(pid_t pid)
{
    char *path = marker_file_path(pid);
    int fd = path != NULL ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;

    if (fd >= 0)
        close(fd);
    free(path);
}

bool is_released_daemon_process(pid_t pid)
{
    bool is_marked = false;

    for (; pid > 1 && !is_marked; pid = tree_parent(pid)) {
        char *path = marker_file_path(pid);

        is_marked = path != NULL && access(path, F_OK) == 0;
        free(path);
    }
    return is_marked;
}
