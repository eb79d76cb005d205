#include "resources/guardian/orphans.h"

#include <ctype.h>
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/os/tree.h"
#include "resources/guardian/cleanup/released_daemons.h"

enum {
    ROUND_US = 2000,
    /* After this many rounds of killing, give up on a process that hangs in the kernel: a node
     * without a monitor process would be worse. */
    ROUNDS_MAX = 500,
};

/* Read the environment of a process. It is empty for dead processes and kernel threads. */
static void read_environment(const char *pid, struct bytes *ret)
{
    char path[64];

    bytes_clear(ret);
    bytes_append(ret, "", 1);
    snprintf(path, sizeof path, "/proc/%.20s/environ", pid);
    (void)file_load(path, 0, SIZE_MAX, ret);
}

/* Return whether `dir` is the same directory for process `pid` as for this one. In a container the
 * same path leads to the directory of another node. A service may have changed its root to one that
 * lacks the path: in that case, use the nearest ancestor process that sees the path. */
static bool process_sees_same_dir(pid_t pid, const char *dir)
{
    struct stat own, other;

    if (stat(dir, &own) != 0)
        return false;
    while (pid > 0) {
        char *path = xasprintf("/proc/%d/root%s", (int)pid, dir);
        bool found = stat(path, &other) == 0;

        free(path);
        if (found)
            return own.st_dev == other.st_dev && own.st_ino == other.st_ino;
        pid = tree_parent(pid);
    }
    return true;
}

/* Kill all processes that have the variable in their environment and share the directory. Returns
 * how many. `variable` is its text between two 0 bytes: the first ends the previous variable, and
 * the second ends this variable. */
static unsigned kill_processes_with_variable(const char *variable, size_t len, const char *dir)
{
    [[gnu::cleanup(bytes_release)]] struct bytes environment = BYTES_INIT;
    const struct dirent *entry;
    DIR *proc = opendir("/proc");
    unsigned count = 0;

    while (proc != NULL && (entry = readdir(proc)) != NULL) {
        if (!isdigit((unsigned char)entry->d_name[0]) || atoi(entry->d_name) == getpid())
            continue;
        read_environment(entry->d_name, &environment);
        if (memmem(environment.data, environment.len, variable, len) == NULL ||
            !process_sees_same_dir(atoi(entry->d_name), dir) ||
            is_released_daemon_process(atoi(entry->d_name)))
            continue;
        kill(atoi(entry->d_name), SIGKILL);
        count++;
    }
    if (proc != NULL)
        closedir(proc);
    return count;
}

unsigned orphans_kill(const char *dir)
{
    char *variable = xasprintf("_%s=%s", ORPHANS_VARIABLE, dir);
    size_t len = strlen(variable) + 1;
    unsigned first, left;

    variable[0] = '\0';
    first = left = kill_processes_with_variable(variable, len, dir);
    for (unsigned i = 0; left > 0 && i < ROUNDS_MAX; i++) {
        usleep(ROUND_US);
        left = kill_processes_with_variable(variable, len, dir);
    }
    free(variable);
    return first;
}
