#include "resources/guardian/cleanup/mount.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* ext4, XFS and f2fs have the same shutdown ioctl, each under its own name, and the same flag for
 * writing neither data nor journal. */
#define FILE_SYSTEM_SHUTDOWN _IOR('X', 125, uint32_t)
enum { SHUTDOWN_WITHOUT_FLUSH = 2 };
#ifndef BLKGETDISKSEQ /* <linux/fs.h> defines this ioctl, but clashes with <sys/mount.h>. */
#define BLKGETDISKSEQ _IOR(0x12, 128, uint64_t)
#endif
#ifndef FITHAW
#define FITHAW _IOWR('X', 120, int)
#endif

/* Source name of the empty, read-only tmpfs that hides a mount from new processes. */
#define BARRIER_SOURCE "holdfast-barrier"
enum { EVICT_PAUSE_MS = 10, EVICT_ROUNDS = 20 };

/* Another mount namespace. */
struct mount_ns {
    ino_t inode;
    pid_t member;
    bool has_copy;
};

/* A snapshot of the mounts that belong to one cleanup record. */
struct mount_scan {
    struct arena arena;
    const struct hold *hold;
    struct mount_table own;         /* The mount table of this process's namespace. */
    const struct mount_entry *made; /* The driver's mount in `own`; NULL: not mounted. */
    struct bytes namespaces;        /* The other mount namespaces: an array of struct mount_ns. */
    struct bytes covered;           /* The record's mounts in all namespaces: struct mount_entry. */
    bool shares_superblock;         /* An unrelated mount may share the superblock of `made`. */
};

/* -------------------------------------------------------------------- device */

/* Get the kernel's number for the medium in a device; 0 before Linux 5.15. */
static uint64_t disk_sequence(const char *node)
{
    int fd = open(node, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    uint64_t sequence = 0;

    if (fd >= 0) {
        ioctl(fd, BLKGETDISKSEQ, &sequence);
        close(fd);
    }
    return sequence;
}

/* hold->path stores the mount point, a NUL, and the path of the device. */
bool hold_mount_init(struct hold *ret, const char *point, const char *node, uint32_t flags)
{
    struct stat s = {0};

    memset(ret, 0, sizeof *ret);
    if (snprintf(ret->path, sizeof ret->path, "%s%c%s", point, '\0', node != NULL ? node : "") >=
        (int)sizeof ret->path) {
        errno = ENAMETOOLONG;
        return false;
    }
    if (node != NULL && stat(node, &s) != 0)
        return false;
    ret->kind = HOLD_MOUNT;
    ret->mount.device = s.st_rdev;
    ret->mount.flags = flags;
    if (node != NULL && (flags & HOLD_MOUNT_LOOP) != 0)
        ret->mount.disk_sequence = disk_sequence(node);
    return true;
}

const char *hold_mount_device_path(const struct hold *hold)
{
    return hold->mount.device != 0 ? hold->path + strlen(hold->path) + 1 : "";
}

bool hold_mount_device_is_busy(const struct hold *hold)
{
    struct stat s;

    /* A device that was removed from the machine cannot be written any more. */
    if (stat(hold_mount_device_path(hold), &s) != 0 || s.st_rdev != hold->mount.device)
        return false;
    int fd = open(hold_mount_device_path(hold), O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return errno == EBUSY || errno == EMFILE || errno == ENFILE || errno == ENOMEM;
    close(fd);
    return false;
}

static bool loop_device_was_detached(const struct hold *hold)
{
    if ((hold->mount.flags & HOLD_MOUNT_LOOP) == 0)
        return false;
    uint64_t sequence = disk_sequence(hold_mount_device_path(hold));
    return sequence != 0 && sequence != hold->mount.disk_sequence;
}

/* ---------------------------------------------------------------------- scan */

static bool is_cover_tmpfs(const struct mount_entry *m)
{
    return m != NULL && strcmp(m->source, BARRIER_SOURCE) == 0;
}

static size_t collect_resource_mounts(struct mount_scan *s, struct mount_table *t)
{
    size_t count = mount_table_mark_held_mounts(t, s->hold, s->made);

    for (size_t i = 0; i < t->count; i++) {
        const struct mount_entry *m = &t->entries[i];

        if (m->role != MOUNT_FOREIGN && !is_cover_tmpfs(m))
            bytes_append(&s->covered, m, sizeof *m);
        else if (s->made != NULL && m->device == s->made->device && !m->unshared)
            s->shares_superblock = true;
    }
    return count;
}

/* Find the mounts of `hold` in this namespace. After a failure `s` needs no scan_release(). */
static bool scan_init(struct mount_scan *s, const struct hold *hold)
{
    *s = (struct mount_scan){.hold = hold};
    if (!mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &s->arena, &s->own)) {
        arena_release(&s->arena);
        return false;
    }
    s->made = mount_table_find(&s->own, hold);
    collect_resource_mounts(s, &s->own);
    return true;
}

static void scan_release(struct mount_scan *s)
{
    bytes_release(&s->namespaces);
    bytes_release(&s->covered);
    arena_release(&s->arena);
}

static struct mount_ns *namespace_at(const struct mount_scan *s, size_t position)
{
    return position < s->namespaces.len / sizeof(struct mount_ns)
               ? (struct mount_ns *)(void *)s->namespaces.data + position
               : NULL;
}

static bool was_namespace_scanned(const struct mount_scan *s, ino_t inode)
{
    for (size_t i = 0; namespace_at(s, i) != NULL; i++)
        if (namespace_at(s, i)->inode == inode)
            return true;
    return false;
}

static void scan_other_namespaces(struct mount_scan *s)
{
    DIR *list = opendir("/proc");
    const struct dirent *entry;
    struct stat own = {0}, other;
    struct mount_table t;
    char path[48];

    stat("/proc/self/ns/mnt", &own);
    while (list != NULL && (entry = readdir(list)) != NULL) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

        snprintf(path, sizeof path, "/proc/%d/ns/mnt", (int)pid);
        if (pid <= 0 || stat(path, &other) != 0 || other.st_ino == own.st_ino ||
            was_namespace_scanned(s, other.st_ino))
            continue;
        snprintf(path, sizeof path, "/proc/%d/mountinfo", (int)pid);
        if (!mount_table_read(AT_FDCWD, path, &s->arena, &t))
            continue;
        struct mount_ns mount_ns = {other.st_ino, pid, collect_resource_mounts(s, &t) > 0};
        bytes_append(&s->namespaces, &mount_ns, sizeof mount_ns);
    }
    if (list != NULL)
        closedir(list);
}

static struct mount_users signal_users(const struct mount_scan *s, int signal)
{
    const struct mount_table covered = {(void *)s->covered.data,
                                        s->covered.len / sizeof(struct mount_entry)};

    if (covered.count == 0 && !hold_mount_device_is_busy(s->hold))
        return (struct mount_users){0};
    return mount_users_signal(&covered, s->hold->mount.device, signal);
}

/* ---------------------------------------------------------------- unmounting */

static bool has_child_mount(const struct mount_table *t, const struct mount_entry *m)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->entries[i].parent == m->id && t->entries[i].role != MOUNT_FOREIGN)
            return true;
    return false;
}

/* Return whether the mount point of `m` still leads to `m`, and not to a mount that hides it. In
 * another namespace /proc may be missing; statx() needs none. */
static bool is_topmost_mount(const struct mount_entry *m)
{
    struct statx x;
    int id = mount_id_at(AT_FDCWD, m->point);

    if (id >= 0)
        return id == m->id;
    return statx(AT_FDCWD, m->point, AT_STATX_DONT_SYNC, STATX_MNT_ID, &x) != 0 ||
           (x.stx_mask & STATX_MNT_ID) == 0 || (int)x.stx_mnt_id == m->id;
}

/* Return whether a resource's mount with submounts may share propagation with a system mount, as
 * /dev in a chroot does. Unmounting its submounts would then unmount the system's, too. */
static bool unmount_may_hit_system_mounts(const struct mount_table *t)
{
    for (size_t i = 0; i < t->count; i++) {
        if (t->entries[i].role == MOUNT_FOREIGN || !has_child_mount(t, &t->entries[i]))
            continue;
        for (size_t j = 0; j < t->count; j++)
            if (t->entries[j].role == MOUNT_FOREIGN && t->entries[j].device == t->entries[i].device)
                return true;
    }
    return false;
}

/* Unmount the resource's mounts in this namespace, children first. True if all are gone. */
static bool unmount_resource_mounts(struct mount_table *t, int held_flags)
{
    const bool isolates = unmount_may_hit_system_mounts(t);
    bool progress = true, all = true;

    /* Stop mount propagation only if it would do harm. Only propagation unmounts the copies in a
     * sandboxed unit, such as logind under systemd 252, and they keep the device busy. */
    for (size_t i = 0; isolates && i < t->count; i++)
        if (t->entries[i].role != MOUNT_FOREIGN && has_child_mount(t, &t->entries[i]))
            mount(NULL, t->entries[i].point, NULL, MS_PRIVATE | MS_REC, NULL);
    while (progress) {
        progress = false;
        all = true;
        for (size_t i = t->count; i-- > 0;) {
            struct mount_entry *m = &t->entries[i];

            if (m->role == MOUNT_FOREIGN)
                continue;
            if (!has_child_mount(t, m) && is_topmost_mount(m) &&
                umount2(m->point, UMOUNT_NOFOLLOW | (m->role == MOUNT_HELD ? held_flags : 0)) ==
                    0) {
                m->role = MOUNT_FOREIGN;
                progress = true;
            } else {
                all = false;
            }
        }
    }
    return all;
}

static bool enter_namespace_and_unmount(struct mount_scan *s, const struct mount_ns *mount_ns)
{
    int self = open("/proc/self", O_PATH | O_CLOEXEC);
    int fd = open(arena_printf(&s->arena, "/proc/%d/ns/mnt", (int)mount_ns->member), O_RDONLY);
    struct mount_table t;

    if (fd < 0)
        return errno == ENOENT;
    if (setns(fd, CLONE_NEWNS) != 0 || !mount_table_read(self, "mountinfo", &s->arena, &t))
        return false;
    mount_table_mark_held_mounts(&t, s->hold, s->made);
    return unmount_resource_mounts(&t, 0);
}

/* Unmount the resource's mounts in another mount namespace. A child process with the caller's
 * priority does it: the caller could not be sure to get back into its own namespace. */
static bool unmount_in_namespace(struct mount_scan *s, const struct mount_ns *mount_ns)
{
    int policy = sched_getscheduler(0), status = 1;
    struct sched_param priority = {0};
    pid_t child;

    sched_getparam(0, &priority);
    child = _Fork();
    if (child == 0)
        _exit(enter_namespace_and_unmount(s, mount_ns) ? 0 : 1);
    if (child < 0)
        return false;
    sched_setscheduler(child, policy, &priority);
    while (waitpid(child, &status, 0) < 0 && errno == EINTR)
        continue;
    return status == 0;
}

static bool namespace_has_resource_mount(struct mount_scan *s, const struct mount_ns *mount_ns)
{
    const char *path = arena_printf(&s->arena, "/proc/%d/mountinfo", (int)mount_ns->member);
    struct mount_table t;

    return mount_ns->has_copy && mount_table_read(AT_FDCWD, path, &s->arena, &t) &&
           mount_table_mark_held_mounts(&t, s->hold, s->made) > 0;
}

/* Unmount here, then in the namespaces that propagation missed. While the device stays busy, enter
 * every namespace: a process in a chroot does not show all mounts of its namespace. */
static bool unmount_all(struct mount_scan *s, int held_flags)
{
    bool all = true;

    if (!unmount_resource_mounts(&s->own, held_flags))
        return false;
    for (size_t i = 0; namespace_at(s, i) != NULL; i++)
        if (namespace_has_resource_mount(s, namespace_at(s, i)))
            all &= unmount_in_namespace(s, namespace_at(s, i));
    for (size_t i = 0; all && namespace_at(s, i) != NULL && hold_mount_device_is_busy(s->hold); i++)
        unmount_in_namespace(s, namespace_at(s, i));
    return all && !hold_mount_device_is_busy(s->hold);
}

/* Shut the file system down; returns a descriptor of it, or -1. Compare the device of the open
 * directory: the request must never reach another file system. */
static int shut_down_file_system(const struct mount_scan *s)
{
    uint32_t how = SHUTDOWN_WITHOUT_FLUSH;
    struct stat dir;

    for (size_t i = 0; i < s->own.count; i++) {
        const struct mount_entry *m = &s->own.entries[i];
        int fd = m->role == MOUNT_HELD && is_topmost_mount(m)
                     ? open(m->point, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                     : -1;

        if (fd < 0)
            continue;
        if (fstat(fd, &dir) == 0 && dir.st_dev == s->hold->mount.device &&
            ioctl(fd, FILE_SYSTEM_SHUTDOWN, &how) == 0)
            return fd;
        close(fd);
    }
    return -1;
}

/* ------------------------------------------------------------------- barrier */

/* Cover the mount point with an empty tmpfs, to keep new users out. Only for a block device: on a
 * bind mount the tmpfs would propagate to the source. */
static bool mount_cover_tmpfs(const struct hold *hold)
{
    struct mount_scan s;

    if (hold->mount.device == 0 || !scan_init(&s, hold))
        return false;
    bool added = s.made != NULL && is_topmost_mount(s.made) &&
                 mount(BARRIER_SOURCE, hold->path, "tmpfs", MS_RDONLY, "mode=0") == 0;
    scan_release(&s);
    return added;
}

/* Detach the covering tmpfs, if any, and return whether that was done. Driver and guardian may both
 * try, so use a descriptor: by the path, the second would detach the file system itself. */
static bool remove_cover_tmpfs(struct mount_scan *s)
{
    const struct mount_entry *top = mount_table_at(&s->own, s->hold->path);
    int fd = is_cover_tmpfs(top) ? open(top->point, O_PATH | O_CLOEXEC) : -1;

    if (fd < 0)
        return false;
    const char *link = arena_printf(&s->arena, "/proc/self/fd/%d", fd);
    bool removed = mount_id_at(AT_FDCWD, link) == top->id && umount2(link, MNT_DETACH) == 0;
    close(fd);
    return removed;
}

/* --------------------------------------------------------------------- calls */

struct mount_users hold_mount_signal_users(const struct hold *hold, int signal)
{
    struct mount_users users = {0};
    struct mount_scan s;

    if (loop_device_was_detached(hold) || !scan_init(&s, hold))
        return users;
    scan_other_namespaces(&s);
    users = signal_users(&s, signal);
    scan_release(&s);
    return users;
}

void hold_mount_flush(const struct hold *hold)
{
    int fd = hold->mount.device != 0 ? open(hold->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;

    if (fd >= 0) {
        syncfs(fd);
        close(fd);
    }
}

bool hold_mount_unmount(const struct hold *hold)
{
    struct mount_scan s;

    if (loop_device_was_detached(hold))
        return true;
    if (!scan_init(&s, hold))
        return false;
    scan_other_namespaces(&s);
    bool gone = unmount_all(&s, 0);
    scan_release(&s);
    return gone;
}

static struct mount_users kill_mount_users_again(const struct hold *hold)
{
    poll(NULL, 0, EVICT_PAUSE_MS);
    return hold_mount_signal_users(hold, SIGKILL);
}

bool hold_mount_kill_users_and_unmount(const struct hold *hold)
{
    const struct mount_users first = hold_mount_signal_users(hold, SIGKILL);
    struct mount_scan s;

    if (first.count == 0)
        return false;
    struct mount_users users = kill_mount_users_again(hold);
    /* Hide the mount under a tmpfs only if new processes keep opening it, not if one hangs. */
    if (users.count > 0 && users.one != first.one && mount_cover_tmpfs(hold)) {
        for (int i = 0; i < EVICT_ROUNDS && users.count > 0; i++)
            users = kill_mount_users_again(hold);
        if (!scan_init(&s, hold))
            return false;
        /* Unmount right after removing the tmpfs: a rescan would let new processes enter. */
        if (remove_cover_tmpfs(&s) && users.count == 0 && s.made != NULL &&
            is_topmost_mount(s.made))
            umount2(hold->path, UMOUNT_NOFOLLOW);
        scan_release(&s);
    }
    return users.count == 0 && hold_mount_unmount(hold);
}

bool hold_mount_force_unmount(const struct hold *hold)
{
    bool is_network = (hold->mount.flags & HOLD_MOUNT_NETWORK) != 0;
    struct mount_scan s;

    if (loop_device_was_detached(hold))
        return true;
    if (!scan_init(&s, hold))
        return false;
    if (remove_cover_tmpfs(&s)) { /* The covering tmpfs hides the file system from the shutdown. */
        scan_release(&s);
        if (!scan_init(&s, hold))
            return false;
    }
    int fd = (hold->mount.flags & HOLD_MOUNT_SHUTS_DOWN) != 0 ? shut_down_file_system(&s) : -1;
    scan_other_namespaces(&s);
    size_t users = signal_users(&s, SIGKILL).count;
    /* Thaw the file system: after fsfreeze, killed writers cannot exit. Only `fd` can do it, since
     * nothing can be opened on an XFS that is shut down. The thaw may wait for the disk. */
    if (fd >= 0) {
        ioctl(fd, FITHAW, 0);
        close(fd);
    }
    /* Users that wait for a dead server may exit only when a forced unmount aborts their calls.
     * But the kernel aborts the calls of all mounts of the superblock. */
    bool forces = is_network && !s.shares_superblock;
    bool gone = (users == 0 || forces) && unmount_all(&s, forces ? MNT_FORCE : 0);
    scan_release(&s);
    return gone;
}
