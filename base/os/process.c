#include "base/os/process.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <unistd.h>

#include "base/file.h"

bool process_read_stat_file(const char *path, struct process_stat *ret)
{
    struct process_stat s = {0};
    char text[1024], state;

    if (file_read_prefix(path, text, sizeof text) < 0 && errno != ENOENT)
        return false;
    /* The name may contain spaces and parentheses, so it ends at the last parenthesis. The format
     * reads the fields 3 to 5, 20, and 22 to 24 of proc(5). */
    const char *rest = strrchr(text, ')');
    if (rest == NULL || sscanf(rest,
                               ") %c %d %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s"
                               " %u %*s %" SCNu64 " %" SCNu64 " %" SCNu64,
                               &state, &s.parent, &s.group, &s.threads, &s.start_ticks,
                               &s.virtual_bytes, &s.resident_pages) < 3) {
        errno = ESRCH;
        return false;
    }
    s.is_zombie = state == 'Z' || state == 'X';
    *ret = s;
    return true;
}

bool process_stat(pid_t pid, struct process_stat *ret)
{
    char path[32];

    snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    return process_read_stat_file(path, ret);
}

bool process_get_exe_directory(char ret[PATH_MAX])
{
    ssize_t len = readlink("/proc/self/exe", ret, PATH_MAX);
    const char *slash = len > 0 ? memrchr(ret, '/', (size_t)len) : NULL;

    ret[slash != NULL ? slash - ret : 0] = '\0';
    return slash != NULL;
}

int process_spawn(const struct process_plan *plan, pid_t *ret)
{
    const char *const name[] = {plan->path, NULL};
    const char *const *argv = plan->arguments != NULL ? plan->arguments : name;
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    short flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF;
    sigset_t none, all;

    if (plan->own_group)
        flags |= POSIX_SPAWN_SETPGROUP;
    if (plan->own_session)
        flags |= POSIX_SPAWN_SETSID;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setflags(&attributes, flags);
    posix_spawn_file_actions_init(&files);
    if (plan->input >= 0)
        posix_spawn_file_actions_adddup2(&files, plan->input, STDIN_FILENO);
    else
        posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    if (plan->output >= 0)
        posix_spawn_file_actions_adddup2(&files, plan->output, STDOUT_FILENO);
    if (plan->output >= 0 && !plan->keeps_stderr)
        posix_spawn_file_actions_adddup2(&files, plan->output, STDERR_FILENO);
    posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    int error = posix_spawnp(ret, plan->path, &files, &attributes, (char *const *)(uintptr_t)argv,
                             plan->environment != NULL ? plan->environment : environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    return error;
}
