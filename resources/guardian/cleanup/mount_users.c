#include "resources/guardian/cleanup/mount_users.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/sockios.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/os/pidfd.h"
#include "base/os/tree.h"
#include "resources/os/realtime.h"

#ifndef SIOCUNIXFILE /* <linux/un.h> defines this ioctl, but clashes with <sys/un.h>. */
#define SIOCUNIXFILE SIOCPROTOPRIVATE
#endif

/* Paths in /proc only name candidates: the same path may lead elsewhere in another namespace, or to
 * a file that the mount hides. Invariant: a file's mount id decides, wherever the kernel reports
 * it. Otherwise a sandbox with a bind mount of /usr would make every process a user. */
struct search {
    const struct mount_table *mounts;
    dev_t device;
    struct bytes sockets; /* Inodes (uint64_t) of the sockets bound on `mounts`. */
    pid_t pid;            /* The process that is being inspected. */
};

static bool has_mount_id(const struct search *s, int mount_id)
{
    for (size_t i = 0; i < s->mounts->count; i++)
        if (s->mounts->entries[i].id == mount_id)
            return true;
    return false;
}

static FILE *fopen_at(int at, const char *path)
{
    int fd = openat(at, path, O_RDONLY | O_CLOEXEC);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "r");

    if (file == NULL && fd >= 0)
        close(fd);
    return file;
}

/* ------------------------------------------------------------------- sockets */

/* A descriptor of a socket does not show where the socket is bound; /proc/net/unix does. */
static void find_bound_sockets(struct search *s)
{
    FILE *file = fopen_at(AT_FDCWD, "/proc/net/unix");
    char line[512];

    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        const char *path = strchr(line, '/');
        unsigned long long number;

        line[strcspn(line, "\n")] = '\0';
        if (path == NULL || path == line || path[-1] != ' ' ||
            sscanf(line, "%*s %*s %*s %*s %*s %*s %llu", &number) != 1)
            continue;
        for (size_t i = 0; i < s->mounts->count; i++) {
            const struct mount_entry *m = &s->mounts->entries[i];
            uint64_t inode = number;

            /* Compare mount ids, too: `m` may be a mount of another namespace. */
            if (path_is_within(path, m->point) && mount_id_at(AT_FDCWD, m->point) == m->id)
                bytes_append(&s->sockets, &inode, sizeof inode);
        }
    }
    if (file != NULL)
        fclose(file);
}

static bool socket_is_bound_on_mounts(const struct search *s, uint64_t inode)
{
    for (size_t at = 0; at < s->sockets.len; at += sizeof inode)
        if (memcmp(s->sockets.data + at, &inode, sizeof inode) == 0)
            return true;
    return false;
}

static bool socket_is_bound_on_other_mount(const struct search *s, const char *number)
{
    int process = pidfd_of(s->pid);
    int copy = process < 0 ? -1 : pidfd_copy_fd(process, (int)strtol(number, NULL, 10));
    int file = copy < 0 ? -1 : ioctl(copy, SIOCUNIXFILE);
    const int opened[] = {process, copy, file};
    char link[32];

    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    int id = mount_id_at(AT_FDCWD, link);
    for (size_t i = 0; i < sizeof opened / sizeof opened[0]; i++)
        if (opened[i] >= 0)
            close(opened[i]);
    return id >= 0 && !has_mount_id(s, id);
}

/* --------------------------------------------------------------- one process */

static bool link_leads_to_mounts(const struct search *s, int at, const char *link)
{
    struct statx x;
    bool known = statx(at, link, AT_STATX_DONT_SYNC, STATX_MNT_ID, &x) == 0;

    if (known && s->device != 0 && makedev(x.stx_dev_major, x.stx_dev_minor) == s->device)
        return true;
    if (known && S_ISSOCK(x.stx_mode) && socket_is_bound_on_mounts(s, x.stx_ino))
        return !socket_is_bound_on_other_mount(s, link);
    int id = known && (x.stx_mask & STATX_MNT_ID) != 0 ? (int)x.stx_mnt_id : mount_id_at(at, link);
    return has_mount_id(s, id);
}

static bool has_file_open(const struct search *s, int process)
{
    int fd = openat(process, "fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *list = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *entry;
    bool found = false;

    if (list == NULL) {
        if (fd >= 0)
            close(fd);
        return false;
    }
    while (!found && (entry = readdir(list)) != NULL)
        found = entry->d_name[0] != '.' && link_leads_to_mounts(s, fd, entry->d_name);
    closedir(list);
    return found;
}

static bool is_mapping_on_mounts(const struct search *s, int process, const char *line)
{
    const char *path = strchr(line, '/');
    unsigned major_number, minor_number;
    unsigned long from, to;
    char link[HOLD_PATH_BYTES];

    if (path == NULL ||
        sscanf(line, "%lx-%lx %*s %*s %x:%x", &from, &to, &major_number, &minor_number) != 4)
        return false;
    dev_t device = makedev(major_number, minor_number);
    if (s->device != 0 && device == s->device)
        return true;
    for (size_t i = 0; i < s->mounts->count; i++) {
        const struct mount_entry *m = &s->mounts->entries[i];

        if (m->device != device || !path_is_within(path, m->point))
            continue;
        snprintf(link, sizeof link, "map_files/%lx-%lx", from, to);
        int id = mount_id_at(process, link);
        if (id >= 0)
            return has_mount_id(s, id);
        /* In a user namespace map_files is unreadable: check the process's mount point instead. */
        snprintf(link, sizeof link, "root%s", m->point);
        if (mount_id_at(process, link) == m->id)
            return true;
    }
    return false;
}

static bool has_file_mapped(const struct search *s, int process)
{
    FILE *file = fopen_at(process, "maps");
    char line[PATH_MAX + 128];
    bool found = false;

    if (file == NULL)
        return false;
    while (!found && fgets(line, sizeof line, file) != NULL)
        found = is_mapping_on_mounts(s, process, line);
    fclose(file);
    return found;
}

static bool process_uses_mounts(const struct search *s, int process)
{
    return link_leads_to_mounts(s, process, "cwd") || link_leads_to_mounts(s, process, "root") ||
           link_leads_to_mounts(s, process, "exe") || has_file_open(s, process) ||
           has_file_mapped(s, process);
}

/* Get the path of the program of a process of this user; "" for other users' processes. */
static void get_program_path(pid_t pid, char path[PATH_MAX])
{
    char link[32];
    struct stat owner;

    snprintf(link, sizeof link, "/proc/%d/exe", (int)pid);
    bool is_own = lstat(link, &owner) == 0 && owner.st_uid == geteuid();
    ssize_t n = is_own ? readlink(link, path, PATH_MAX - 1) : 0;
    path[n > 0 ? n : 0] = '\0';
    char *replaced = strstr(path, " (deleted)"); /* An upgrade has replaced the program file. */
    if (replaced != NULL)
        *replaced = '\0';
}

static bool has_base_name(const char *path, const char *name)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL && strcmp(slash + 1, name) == 0;
}

/* Guardians and the PID 1 of the services' namespace are forks of holdfast-monitor. */
static bool is_init_or_holdfast(pid_t pid)
{
    char program[PATH_MAX];

    get_program_path(pid, program);
    if (pid == 1 || pid == getpid() || has_base_name(program, "holdfastd") ||
        has_base_name(program, "holdfast-monitor"))
        return true;
    if (strstr(program, "/drivers/") == NULL)
        return false;
    get_program_path(tree_parent(pid), program);
    return has_base_name(program, "holdfast-monitor");
}

/* ------------------------------------------------------------- all processes */

struct mount_users mount_users_signal(const struct mount_table *mounts, dev_t device, int signal)
{
    struct search s = {.mounts = mounts, .device = device};
    struct mount_users users = {0};
    DIR *list = opendir("/proc");
    const struct dirent *entry;

    find_bound_sockets(&s);
    while (list != NULL && (entry = readdir(list)) != NULL) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        /* A descriptor of /proc/PID refers to this process even if its pid is reused. */
        int process = pid > 0 ? openat(dirfd(list), entry->d_name, O_RDONLY | O_CLOEXEC) : -1;

        if (process < 0)
            continue;
        s.pid = pid;
        bool uses = process_uses_mounts(&s, process);
        if (uses && is_init_or_holdfast(pid)) {
            users.spared = pid;
        } else if (uses) {
            pidfd_kill(process, signal);
            if (signal == SIGKILL)
                realtime_hasten(pid);
            users.one = pid;
            users.count++;
        }
        close(process);
        /* Yield: other guardians have the same real-time priority, and services to stop, too. */
        if (sched_getscheduler(0) != SCHED_OTHER)
            sched_yield();
    }
    if (list != NULL)
        closedir(list);
    bytes_release(&s.sockets);
    return users;
}

const char *mount_users_describe_busy(const struct mount_users *users, struct arena *a)
{
    if (users->spared != 0)
        return arena_printf(a,
                            "process %d uses the file system, and is not killed because it belongs "
                            "to systemd or Holdfast",
                            (int)users->spared);
    if (users->one != 0)
        return arena_printf(a, "process %d uses the file system, and hangs in the kernel",
                            (int)users->one);
    return "the kernel uses the file system, for example for a loop device, a swap file, an NFS "
           "export, fsfreeze or a mount namespace that cannot be reached";
}
