#include "base/os/init_marker.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/os/process.h"
#include "base/os/reset_mark.h"

static bool process_has_live_thread(const char *pid, struct process_stat *ret)
{
    return process_stat((pid_t)strtol(pid, NULL, 10), ret) && (!ret->is_zombie || ret->threads > 1);
}

/* Identifies a directory by its path and its inode. A directory that is moved keeps its inode. A
 * directory on a file system that renumbers inodes keeps its path. A copy of the directory has both
 * another path and another inode. */
struct dir_identity {
    unsigned long long inode, path;
};

static struct dir_identity identify_directory(const char *dir)
{
    struct dir_identity p = {0};
    struct stat st;
    char *path = realpath(dir, NULL);

    if (stat(dir, &st) == 0)
        p.inode = st.st_ino;
    if (path != NULL)
        p.path = digest_bytes(path, strlen(path));
    free(path);
    return p;
}

static char *marker_path(const char *dir)
{
    return xasprintf("%s/monitor.init", dir);
}

uint32_t init_marker_record_pid(const char *dir, pid_t init)
{
    char *path = marker_path(dir), boot[BOOT_ID_BYTES], text[BOOT_ID_BYTES + 128];
    struct dir_identity dir_identity = identify_directory(dir);
    struct process_stat p = {0};
    uint32_t code = 0;

    boot_id(boot);
    process_stat(init, &p);
    snprintf(text, sizeof text, "%s %d %llu %llu %llu", boot, (int)init,
             (unsigned long long)p.start_ticks, dir_identity.inode, dir_identity.path);
    unlink(path);
    if (symlink(text, path) != 0)
        code = error_from_errno(errno);
    free(path);
    return code;
}

void init_marker_clear(const char *dir)
{
    char *path = marker_path(dir);

    unlink(path);
    free(path);
}

static bool read_pid_namespace(const char *pid, char *ret, size_t size)
{
    char path[64];
    ssize_t n;

    snprintf(path, sizeof path, "/proc/%.20s/ns/pid", pid);
    n = readlink(path, ret, size - 1);
    if (n < 0)
        return false;
    ret[n] = '\0';
    return true;
}

/* True if the PID namespace of `init` has another living process. Dead processes do not count here.
 * (PID 1 does wait for a dead process if its parent is outside the namespace and does not reap
 * it.) */
static bool namespace_has_other_process(const char *init)
{
    char space[64], other[64];
    const struct dirent *entry;
    struct process_stat p;
    bool found = false;
    DIR *proc;

    if (!read_pid_namespace(init, space, sizeof space))
        return errno != ENOENT; /* Access denied: the process exists. */
    proc = opendir("/proc");
    while (proc != NULL && !found && (entry = readdir(proc)) != NULL)
        found = isdigit((unsigned char)entry->d_name[0]) && strcmp(entry->d_name, init) != 0 &&
                read_pid_namespace(entry->d_name, other, sizeof other) &&
                strcmp(space, other) == 0 && process_has_live_thread(entry->d_name, &p);
    if (proc != NULL)
        closedir(proc);
    return found;
}

bool init_namespace_has_processes(const char *dir)
{
    char *path = marker_path(dir), here[BOOT_ID_BYTES], boot[BOOT_ID_BYTES], init[24];
    char text[BOOT_ID_BYTES + 128];
    ssize_t n = readlink(path, text, sizeof text - 1);
    struct dir_identity here_now = identify_directory(dir), made;
    unsigned long long started;
    struct process_stat p;
    int words;

    free(path);
    if (n < 0)
        return false;
    text[n] = '\0';
    boot_id(here);
    words = sscanf(text, "%63s %23s %llu %llu %llu", boot, init, &started, &made.inode, &made.path);
    if (words == 5 && made.inode != here_now.inode && made.path != here_now.path)
        return false; /* The marker file was copied here from another data directory. */
    return words >= 3 && strcmp(boot, here) == 0 && process_has_live_thread(init, &p) &&
           p.start_ticks == started && namespace_has_other_process(init);
}
