#include "resources/os/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "resources/os/cgroup_limits.h"

char *cgroup_path_of(pid_t pid)
{
    char name[32] = "/proc/self/cgroup", *line = NULL, *path = NULL;
    size_t size = 0;
    ssize_t n;
    FILE *f;

    if (pid != 0)
        snprintf(name, sizeof name, "/proc/%d/cgroup", (int)pid);
    f = fopen(name, "re");
    if (f == NULL)
        return NULL;
    while (path == NULL && (n = getline(&line, &size, f)) > 0) {
        if (strncmp(line, "0::/", 4) == 0)
            path = xstrndup(line + 3, strcspn(line + 3, "\n"));
    }
    free(line);
    fclose(f);
    return path;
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

static int open_file(const char *folder, const char *name, int flags)
{
    char path[4096];
    int len = snprintf(path, sizeof path, "%s/%s", folder, name);

    errno = ENAMETOOLONG;
    return len < 0 || (size_t)len >= sizeof path ? -1 : open(path, flags | O_CLOEXEC);
}

bool cgroup_read(const char *folder, const char *name, char *text, size_t size)
{
    int fd = open_file(folder, name, O_RDONLY);
    ssize_t n;

    if (fd < 0)
        return false;
    n = read(fd, text, size - 1);
    close(fd);
    text[n > 0 ? n : 0] = '\0';
    return n >= 0;
}

size_t cgroup_count_tasks(const char *path)
{
    int fd = open_file(path, "cgroup.threads", O_RDONLY);
    char part[4096];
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

bool cgroup_write(const char *folder, const char *name, const char *text)
{
    int fd = open_file(folder, name, O_WRONLY);
    ssize_t n;

    if (fd < 0)
        return false;
    n = write(fd, text, strlen(text));
    close(fd);
    return n > 0;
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
    cgroup_write(path, "cgroup.kill", "1");
}

bool cgroup_remove(const char *path)
{
    return rmdir(path) == 0 || errno == ENOENT;
}

/* Remove a cgroup, trying again for a second: killed processes need a moment to be gone. */
static void remove_patiently(const char *path)
{
    for (unsigned i = 0; i < 100 && !cgroup_remove(path); i++)
        usleep(10000);
}

static unsigned sweep_in(const char *home, const char *prefix)
{
    DIR *folder = opendir(home);
    const struct dirent *entry;
    unsigned count = 0;

    if (folder == NULL)
        return 0;
    while ((entry = readdir(folder)) != NULL) {
        char *path;

        if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0)
            continue;
        path = xasprintf("%s/%s", home, entry->d_name);
        cgroup_kill(path);
        remove_patiently(path);
        free(path);
        count++;
    }
    closedir(folder);
    return count;
}

unsigned cgroup_sweep(const char *own, const char *prefix)
{
    unsigned count = sweep_in(own, prefix);

    for (unsigned i = 0; i < LIMIT_COUNT; i++) {
        char *home = cgroup_limits_home(own, (enum cgroup_limit)i);

        if (home != NULL)
            sweep_in(home, prefix);
        free(home);
    }
    return count;
}
