#include "resources/os/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memory.h"
#include "resources/os/cgroup_limits.h"

#define SEAL "holdfast-suspended"

char *cgroup_path_of(pid_t pid)
{
    char name[32] = "/proc/self/cgroup", path[PATH_MAX + 8];

    if (pid != 0)
        snprintf(name, sizeof name, "/proc/%d/cgroup", (int)pid);
    return file_find_line(name, "0::/", path, sizeof path) ? xasprintf("/%s", path) : NULL;
}

char *cgroup_mount_point(void)
{
    FILE *f = setmntent("/proc/self/mounts", "re");
    struct mntent entry;
    char buffer[4096], *point = NULL;

    if (f == NULL)
        return NULL;
    while (point == NULL && getmntent_r(f, &entry, buffer, sizeof buffer) != NULL) {
        if (strcmp(entry.mnt_type, "cgroup2") == 0)
            point = xstrdup(entry.mnt_dir);
    }
    endmntent(f);
    return point;
}

static bool path_of(const char *dir, const char *name, char path[PATH_MAX])
{
    int len = snprintf(path, PATH_MAX, "%s/%s", dir, name);

    errno = ENAMETOOLONG;
    return len >= 0 && len < PATH_MAX;
}

bool cgroup_read(const char *dir, const char *name, char *text, size_t size)
{
    char path[PATH_MAX];

    return path_of(dir, name, path) && file_read_prefix(path, text, size) >= 0;
}

size_t cgroup_count_tasks(const char *path)
{
    char name[PATH_MAX], part[4096];
    int fd = path_of(path, "cgroup.threads", name) ? open(name, O_RDONLY | O_CLOEXEC) : -1;
    size_t count = 0;
    ssize_t n;

    if (fd < 0)
        return 0;
    while ((n = read(fd, part, sizeof part)) > 0)
        for (ssize_t i = 0; i < n; i++)
            count += part[i] == '\n';
    close(fd);
    return count;
}

bool cgroup_write(const char *dir, const char *name, const char *text)
{
    char path[PATH_MAX];

    return path_of(dir, name, path) && file_write_setting(path, text);
}

/* Test by making a cgroup: only that shows whether permissions, delegation and
 * the kernel allow it. */
static bool works_in(const char *own)
{
    char *probe = xasprintf("%s/holdfast-probe-%d", own, (int)getpid());
    char *kill_file = xasprintf("%s/cgroup.kill", probe);
    bool works = cgroup_make(probe) && access(kill_file, W_OK) == 0;

    cgroup_remove(probe);
    free(kill_file);
    free(probe);
    return works;
}

char *cgroup_own(void)
{
    char *path = cgroup_path_of(0);
    char *point = cgroup_mount_point();
    char *own = NULL;

    if (path != NULL && point != NULL)
        own = xasprintf("%s%s", point, strcmp(path, "/") == 0 ? "" : path);
    free(point);
    free(path);
    if (own != NULL && works_in(own))
        return own;
    free(own);
    return NULL;
}

bool cgroup_make(const char *path)
{
    return mkdir(path, 0755) == 0 || errno == EEXIST;
}

bool cgroup_enter(const char *path)
{
    return cgroup_write(path, "cgroup.procs", "0");
}

void cgroup_kill(const char *path)
{
    /* A process with a pending SIGKILL never returns from the kernel. */
    if (cgroup_write(path, "cgroup.kill", "1"))
        cgroup_thaw(path);
}

static bool is_missing(const char *path)
{
    return access(path, F_OK) != 0 && errno == ENOENT;
}

enum { FLAG_KERNEL_THREAD = 0x00200000, FIELDS_TO_FLAGS = 7, OPEN_DIRECTORIES_MAX = 4 };

static bool read_thread_file(long thread, const char *name, char *text, size_t size)
{
    char path[80];

    snprintf(path, sizeof path, "/proc/%ld/task/%ld/%s", thread, thread, name);
    return file_read_prefix(path, text, size) >= 0;
}

static bool is_frozen_or_kernel_thread(long thread)
{
    char text[256];

    /* Some kernels have the trap inlined into get_signal(). A thread that sleeps there for another
     * reason reaches the trap before it returns to user space. */
    if (read_thread_file(thread, "wchan", text, sizeof text) &&
        (strstr(text, "do_freezer_trap") != NULL || strcmp(text, "get_signal") == 0))
        return true;
    const char *at =
        read_thread_file(thread, "stat", text, sizeof text) ? strrchr(text, ')') : NULL;
    for (unsigned i = 0; at != NULL && i < FIELDS_TO_FLAGS; i++)
        at = strchr(at + 1, ' ');
    return at != NULL && (strtoul(at, NULL, 10) & FLAG_KERNEL_THREAD) != 0;
}

/* Returns 1, which stops the walk, if a thread may run. */
static int check_threads_file(const char *path, const struct stat *, int kind, struct FTW *place)
{
    bool frozen = true;
    char line[32];

    if (strcmp(path + place->base, "cgroup.threads") != 0)
        return kind == FTW_DNR;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return 1;
    while (frozen && fgets(line, sizeof line, file) != NULL)
        frozen = is_frozen_or_kernel_thread(strtol(line, NULL, 10));
    frozen = frozen && !ferror(file);
    fclose(file);
    return !frozen;
}

bool cgroup_threads_are_frozen(const char *path)
{
    return nftw(path, check_threads_file, OPEN_DIRECTORIES_MAX, FTW_PHYS) == 0;
}

enum freeze_result cgroup_freeze(const char *path)
{
    char events[256];

    if (!cgroup_write(path, "cgroup.freeze", "1") ||
        !cgroup_read(path, "cgroup.events", events, sizeof events))
        return is_missing(path) ? FREEZE_DONE : FREEZE_FAILED;
    return strstr(events, "frozen 1") != NULL || cgroup_threads_are_frozen(path) ? FREEZE_DONE
                                                                                 : FREEZE_PENDING;
}

bool cgroup_thaw(const char *path)
{
    return cgroup_write(path, "cgroup.freeze", "0") || is_missing(path);
}

static bool move_processes(const char *from, const char *to)
{
    char path[PATH_MAX], pid[32];
    FILE *list = path_of(from, "cgroup.procs", path) ? fopen(path, "re") : NULL;
    bool moved = true;

    if (list == NULL)
        return errno == ENOENT;
    /* A process of another PID namespace is listed as 0, which would move the caller. */
    while (moved && fgets(pid, sizeof pid, list) != NULL)
        moved = pid[0] != '0' && (cgroup_write(to, "cgroup.procs", pid) || errno == ESRCH);
    fclose(list);
    return moved;
}

bool cgroup_seal(const char *path)
{
    const char *kind = strrchr(path, '.');
    char seal[PATH_MAX];

    if (kind == NULL || strcmp(kind, ".service") != 0 || is_missing(path))
        return true;
    return path_of(path, SEAL, seal) && cgroup_make(seal) &&
           cgroup_write(seal, "cgroup.freeze", "1") && move_processes(path, seal);
}

bool cgroup_unseal(const char *path)
{
    char seal[PATH_MAX];

    if (!path_of(path, SEAL, seal) || !move_processes(seal, path))
        return false;
    cgroup_remove(seal); /* If an exiting process keeps it, systemd removes it with the unit's. */
    return true;
}

/* Compare only the end of `path`, which begins with the mount point: reading the table of mounts
 * would take too long at lease expiry. */
bool cgroup_lacks(const char *path, pid_t pid)
{
    char *own = cgroup_path_of(pid);
    size_t len = strlen(path);
    bool lacks = own != NULL;

    while (lacks && own[0] != '\0') {
        lacks = strlen(own) > len || strcmp(path + len - strlen(own), own) != 0;
        *strrchr(own, '/') = '\0';
    }
    free(own);
    return lacks;
}

bool cgroup_remove(const char *path)
{
    return rmdir(path) == 0 || errno == ENOENT;
}

void cgroup_dissolve(const char *path)
{
    enum { ROUNDS_MAX = 100 }; /* A process may fork or exit during a round. */
    char *own = cgroup_own();

    for (unsigned i = 0; own != NULL && i < ROUNDS_MAX; i++) {
        if (move_processes(path, own) && cgroup_remove(path))
            break;
        usleep(10000);
    }
    free(own);
}

/* Remove a cgroup, trying again for a second: killed processes need a moment to be gone. */
static void remove_patiently(const char *path)
{
    for (unsigned i = 0; i < 100 && !cgroup_remove(path); i++)
        usleep(10000);
}

static unsigned sweep_in(const char *home, const char *prefix)
{
    DIR *dir = opendir(home);
    const struct dirent *entry;
    unsigned count = 0;

    if (dir == NULL)
        return 0;
    while ((entry = readdir(dir)) != NULL) {
        char *path;

        if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0)
            continue;
        path = xasprintf("%s/%s", home, entry->d_name);
        cgroup_kill(path);
        remove_patiently(path);
        free(path);
        count++;
    }
    closedir(dir);
    return count;
}

unsigned cgroup_sweep(const char *own, const char *prefix)
{
    unsigned count = sweep_in(own, prefix);

    for (unsigned i = 0; i < LIMIT_COUNT; i++) {
        char *home = cgroup_limits_parent_dir(own, (enum cgroup_limit)i);

        if (home != NULL)
            sweep_in(home, prefix);
        free(home);
    }
    return count;
}
