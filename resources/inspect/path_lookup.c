#include "resources/inspect/path_lookup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <mntent.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/memory.h"
#include "base/mount_options.h"
#include "base/text.h"
#include "resources/inspect/mount_probe.h"
#include "resources/inspect/places.h"

struct fstab_line {
    const char *mount_point;
    enum fstab_entry entry;
    struct fstab_line *next;
};

struct path_lookup {
    const char *dir;
    struct mount_table mounts;
    const char **mount_points; /* Sorted. */
    void *known;               /* A tsearch(3) tree of struct found_path. */
    const struct found_path *root;
    struct found_path unexamined;
    const char **storage; /* Without links; ends with NULL. */
    struct fstab_line *fstab;
    bool has_read_fstab;
    struct arena a;
};

static bool is_on_storage(const struct path_lookup *l, const char *path)
{
    for (const char **directory = l->storage; directory != NULL && *directory != NULL; directory++)
        if (path_is_within(path, *directory))
            return true;
    return false;
}

/* Enter the file system that is mounted at `f`, if any. Returns false if that must not be done. */
static bool enter_mount(struct path_lookup *l, struct found_path *f)
{
    static const struct mount_entry unlisted_root = {
        .root = "/", .point = "/", .type = "", .source = ""};
    const struct mount_entry *m =
        bsearch(&f->path, l->mount_points, l->mounts.count, sizeof f->path, compare_strings) != NULL
            ? mount_table_at(&l->mounts, f->path)
            : NULL;
    struct statvfs volume;

    if (m == NULL && f->parent != NULL)
        return strcmp(f->mount->entry->type, "autofs") != 0;
    m = m != NULL ? m : &unlisted_root;
    struct mount_entry writable = *m;
    struct found_mount *mount = arena_alloc(&l->a, sizeof *mount);

    writable.read_only = false;
    *mount = (struct found_mount){.entry = m,
                                  .is_shared = mount_is_shared_storage(&writable),
                                  .is_in_memory = list_has("tmpfs,ramfs,hugetlbfs", m->type),
                                  .is_from_outside =
                                      f->parent != NULL && mount_is_from_outside(&l->mounts, m)};
    f->mount = mount;
    if (strcmp(m->type, "autofs") == 0)
        return true; /* The mount point itself is safe, and may have mounted directories. */
    if ((mount->is_shared || text_starts_with(m->type, "fuse")) && !mount_responds(m, l->dir)) {
        f->kind = PATH_BROKEN;
        return false;
    }
    mount->is_noexec = statvfs(f->path, &volume) == 0 && (volume.f_flag & ST_NOEXEC) != 0;
    return true;
}

static uint64_t to_ms(struct statx_timestamp t)
{
    return t.tv_sec < 0 ? 0 : (uint64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static enum path_kind kind_after_error(int error)
{
    if (error == ENOENT || error == ENOTDIR || error == ENAMETOOLONG)
        return PATH_MISSING;
    if (error == EACCES || error == EPERM) /* A file server may deny root what it allows a user. */
        return geteuid() == 0 ? PATH_UNKNOWN : PATH_UNREACHABLE;
    return error == ENOMEM ? PATH_UNKNOWN : PATH_BROKEN;
}

static void examine(struct path_lookup *l, struct found_path *f)
{
    char target[PATH_MAX];
    struct statx s;

    if (statx(AT_FDCWD, f->path, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT,
              STATX_BASIC_STATS | STATX_BTIME, &s) != 0) {
        f->kind = kind_after_error(errno);
        return;
    }
    const uint64_t identity[] = {s.stx_ino,
                                 s.stx_size,
                                 (uint64_t)s.stx_mtime.tv_sec,
                                 s.stx_mtime.tv_nsec,
                                 (uint64_t)s.stx_ctime.tv_sec,
                                 s.stx_ctime.tv_nsec,
                                 digest_bytes(f->path, strlen(f->path))};
    ssize_t len = S_ISLNK(s.stx_mode) ? readlink(f->path, target, sizeof target) : 0;

    f->kind = S_ISREG(s.stx_mode) ? PATH_FILE : S_ISDIR(s.stx_mode) ? PATH_DIRECTORY : PATH_SPECIAL;
    f->target = len > 0 ? arena_strndup(&l->a, target, (size_t)len) : NULL;
    f->mode = s.stx_mode & ALLPERMS;
    f->uid = s.stx_uid;
    f->gid = s.stx_gid;
    f->inode = s.stx_ino;
    f->size = s.stx_size;
    f->modified_ms = to_ms(s.stx_mtime);
    f->changed_ms = to_ms(s.stx_ctime);
    f->born_ms = (s.stx_mask & STATX_BTIME) != 0 ? to_ms(s.stx_btime) : 0;
    /* A directory of an overlay's lower layer is born again at the first write below it. Only its
     * link count shows that it is such a merged directory. */
    if (S_ISDIR(s.stx_mode) && s.stx_nlink == 1 && strcmp(f->mount->entry->type, "overlay") == 0)
        f->born_ms = 1;
    f->stamp = digest_bytes(identity, sizeof identity);
}

/* The path is the first member of struct found_path, so compare_strings() orders those too. */
static const struct found_path *find_known(const struct path_lookup *l, const char *path)
{
    const struct found_path *const *known = tfind(&path, &l->known, compare_strings);

    return known != NULL ? *known : NULL;
}

/* `path` is a name in `parent`. A link there is not followed. */
static const struct found_path *find_entry(struct path_lookup *l, const struct found_path *parent,
                                           const char *path)
{
    const struct found_path *known = find_known(l, path);

    if (known != NULL)
        return known;
    struct found_path *f = arena_alloc(&l->a, sizeof *f);

    *f = (struct found_path){.path = arena_strdup(&l->a, path), .closed_directory = ""};
    if (parent != NULL) {
        bool closes = parent->closed_directory[0] == '\0' && (parent->mode & S_IXOTH) == 0;

        f->parent = parent;
        f->mount = parent->mount;
        f->closed_directory = closes ? parent->path : parent->closed_directory;
    }
    if (enter_mount(l, f))
        examine(l, f);
    tsearch(f, &l->known, compare_strings);
    return f;
}

static bool is_automount(const struct found_path *f)
{
    return f->mount != NULL && strcmp(f->mount->entry->type, "autofs") == 0;
}

static const struct found_path *walk(struct path_lookup *l, const char *path,
                                     struct link_trail *trail)
{
    const struct found_path *at = l->root;
    char next[PATH_MAX], rest[PATH_MAX];

    for (size_t len; *(path += strspn(path, "/")) != '\0'; path += len) {
        len = strcspn(path, "/");
        if (at->kind != PATH_DIRECTORY && at->kind != PATH_FILE && at->kind != PATH_SPECIAL)
            break;
        if (len <= 2 && strncmp(path, "..", len) == 0) {
            at = len == 2 && at->parent != NULL ? at->parent : at;
            continue;
        }
        if (snprintf(next, sizeof next, "%s/%.*s", at == l->root ? "" : at->path, (int)len, path) >=
                (int)sizeof next ||
            is_on_storage(l, next))
            return &l->unexamined;
        const struct found_path *f = find_entry(l, at, next);

        if (f->target == NULL) {
            at = f;
            continue;
        }
        if (trail->count == TRAIL_LINKS_MAX) {
            struct found_path *loop = arena_alloc(&l->a, sizeof *loop);

            *loop = *f;
            loop->kind = PATH_MISSING;
            return loop;
        }
        trail->links[trail->count++] = f;
        size_t target_len = strlen(f->target), tail_bytes = strlen(path + len) + 1;

        if (target_len + tail_bytes > sizeof rest)
            return &l->unexamined;
        memmove(rest + target_len, path + len, tail_bytes);
        path = memcpy(rest, f->target, target_len);
        at = path[0] == '/' ? l->root : at;
        len = 0;
    }
    return at;
}

const struct found_path *path_lookup_trail(struct path_lookup *l, const char *path,
                                           struct link_trail *trail)
{
    const struct found_path *f = find_known(l, path);
    const char *slash = strrchr(path, '/');
    char parent[PATH_MAX];

    /* Most paths have no links, and lie in a known directory. */
    if (f == NULL && slash != NULL && slash != path && slash[1] != '.' && slash[1] != '\0' &&
        (size_t)(slash - path) < sizeof parent && !is_on_storage(l, path)) {
        *(char *)mempcpy(parent, path, (size_t)(slash - path)) = '\0';
        const struct found_path *directory = find_known(l, parent);

        if (directory != NULL && directory->kind == PATH_DIRECTORY)
            f = find_entry(l, directory, path);
    }
    if (f == NULL || f->target != NULL || is_on_storage(l, path))
        f = walk(l, path, trail);
    return is_automount(f) ? &l->unexamined : f;
}

const struct found_path *path_lookup(struct path_lookup *l, const char *path)
{
    struct link_trail trail;

    trail.count = 0;
    return path_lookup_trail(l, path, &trail);
}

struct path_lookup *path_lookup_new(const char *dir)
{
    struct path_lookup *l = xcalloc(1, sizeof *l);

    l->dir = dir;
    mount_table_read(AT_FDCWD, "/proc/self/mountinfo", &l->a, &l->mounts);
    l->mount_points = arena_alloc(&l->a, (l->mounts.count + 1) * sizeof *l->mount_points);
    for (size_t i = 0; i < l->mounts.count; i++)
        l->mount_points[i] = l->mounts.entries[i].point;
    qsort(l->mount_points, l->mounts.count, sizeof *l->mount_points, compare_strings);
    l->root = find_entry(l, NULL, "/");
    l->unexamined =
        (struct found_path){.path = "", .mount = l->root->mount, .closed_directory = ""};
    return l;
}

static void keep_in_arena(void *) {}

void path_lookup_free(struct path_lookup *l)
{
    tdestroy(l->known, keep_in_arena);
    arena_release(&l->a);
    free(l);
}

/* A standby may lack the mount point, or directories above it. */
static const char *remove_links(struct path_lookup *l, const char *path)
{
    const char *rest = "";

    for (size_t len = strlen(path); len > 1 && path[len - 1] == '/'; len--)
        path = arena_strndup(&l->a, path, len - 1);
    for (; strcmp(path, "/") != 0; path = path_parent(path, &l->a)) {
        const struct found_path *f = path_lookup(l, path);

        if (f->kind == PATH_DIRECTORY)
            return arena_printf(&l->a, "%s%s", f->path, rest);
        rest = arena_printf(&l->a, "/%s%s", path_name(path), rest);
    }
    return rest[0] != '\0' ? rest : "/";
}

void path_lookup_set_storage(struct path_lookup *l, const struct value *directories)
{
    size_t count = 0;
    const char **storage =
        arena_alloc(&l->a, ((directories != NULL ? directories->len : 0) + 1U) * sizeof *storage);

    l->storage = NULL;
    VALUE_EACH (directory, directories)
        if (directory->type == VALUE_STR && directory->str[0] == '/')
            storage[count++] = remove_links(l, directory->str);
    l->storage = storage;
}

static void read_fstab(struct path_lookup *l)
{
    FILE *fstab = setmntent("/etc/fstab", "re");

    l->has_read_fstab = true;
    for (const struct mntent *m; fstab != NULL && (m = getmntent(fstab)) != NULL;) {
        struct fstab_line *line = arena_alloc(&l->a, sizeof *line);
        size_t len = strlen(m->mnt_dir);

        len -= len > 1 && m->mnt_dir[len - 1] == '/';
        *line = (struct fstab_line){
            arena_strndup(&l->a, m->mnt_dir, len),
            list_has(m->mnt_opts, "noauto") ? FSTAB_ON_DEMAND : FSTAB_AT_BOOT, l->fstab};
        l->fstab = line;
    }
    if (fstab != NULL)
        endmntent(fstab);
}

enum fstab_entry path_lookup_fstab(struct path_lookup *l, const char *mount_point)
{
    if (!l->has_read_fstab)
        read_fstab(l);
    for (const struct fstab_line *line = l->fstab; line != NULL; line = line->next)
        if (strcmp(line->mount_point, mount_point) == 0)
            return line->entry;
    return FSTAB_NONE;
}

int path_pin(const char *path)
{
    struct open_how how = {.flags = O_PATH | O_CLOEXEC | O_NOFOLLOW,
                           .resolve = RESOLVE_NO_SYMLINKS};
    int pinned = (int)syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof how);

    if (pinned < 0 && (errno == ENOSYS || errno == EPERM)) /* A container may forbid the call. */
        return open(path, (int)how.flags);
    return pinned;
}

int found_path_open(const struct found_path *f)
{
    int pinned = path_pin(f->path), fd = -1;
    char again[40];
    struct stat s;

    if (pinned < 0)
        return -1;
    snprintf(again, sizeof again, "/proc/self/fd/%d", pinned);
    if (fstat(pinned, &s) == 0 && s.st_ino == f->inode &&
        (f->kind == PATH_FILE ? S_ISREG(s.st_mode) : S_ISDIR(s.st_mode)) &&
        (fd = open(again, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOATIME)) < 0 && errno == EPERM)
        fd = open(again, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    close(pinned);
    return fd;
}

const struct directory_entry *found_path_list(const struct found_path *f, unsigned max,
                                              struct arena *a)
{
    int fd = f->kind == PATH_DIRECTORY ? found_path_open(f) : -1;
    DIR *directory = fd >= 0 ? fdopendir(fd) : NULL;
    [[gnu::cleanup(bytes_release)]] struct bytes list = BYTES_INIT;
    size_t count = 0;

    if (directory == NULL) {
        if (fd >= 0)
            close(fd);
        return NULL;
    }
    for (const struct dirent *e; count < max && (e = readdir(directory)) != NULL;) {
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0)
            continue;
        const struct directory_entry entry = {arena_strdup(a, e->d_name), e->d_type};

        bytes_append(&list, &entry, sizeof entry);
        count++;
    }
    closedir(directory);
    struct directory_entry *entries = arena_alloc(a, list.len + sizeof *entries);

    if (count > 0)
        memcpy(entries, list.data, list.len);
    qsort(entries, count, sizeof *entries, compare_strings);
    return entries;
}

const char *found_path_child(const struct found_path *directory, const char *name, struct arena *a)
{
    return arena_printf(a, "%s/%s", directory->parent != NULL ? directory->path : "", name);
}
