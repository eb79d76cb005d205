#include "resources/guardian/cleanup/mount_table.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/file.h"
#include "resources/schema/filesystem_kinds.h"

/* ------------------------------------------------------------------- reading */

/* Take the next word off `line`, and undo the kernel's escapes, such as \040 for a space. */
static const char *next_word(char **line, struct arena *a)
{
    const char *from = strsep(line, " \n");

    if (from == NULL)
        return "";
    char *word = arena_alloc(a, strlen(from) + 1), *to = word;
    while (*from != '\0') {
        if (from[0] == '\\' && strspn(from + 1, "01234567") >= 3) {
            *to++ = (char)((from[1] - '0') << 6 | (from[2] - '0') << 3 | (from[3] - '0'));
            from += 4;
        } else {
            *to++ = *from++;
        }
    }
    return word;
}

static bool has_ro_option(const char *options)
{
    return strncmp(options, "ro", 2) == 0 && (options[2] == ',' || options[2] == '\0');
}

static bool parse_mountinfo_line(char *line, struct arena *a, struct mount_entry *ret)
{
    unsigned major_number, minor_number;
    int used = 0;

    *ret = (struct mount_entry){0};
    if (sscanf(line, "%d %d %u:%u %n", &ret->id, &ret->parent, &major_number, &minor_number,
               &used) != 4)
        return false;
    line += used;
    ret->device = makedev(major_number, minor_number);
    ret->root = next_word(&line, a);
    ret->point = next_word(&line, a);
    ret->read_only = has_ro_option(next_word(&line, a));
    while (line != NULL && strcmp(next_word(&line, a), "-") != 0)
        continue;
    ret->type = next_word(&line, a);
    ret->source = next_word(&line, a);
    const char *options = next_word(&line, a);
    /* Since Linux 6.15, ext4 goes on saying "rw" after an error has made it read-only. */
    ret->read_only |= has_ro_option(options) || strstr(options, ",emergency_ro") != NULL;
    ret->unshared = strstr(options, ",nosharecache") != NULL;
    return true;
}

bool mount_table_read(int at, const char *path, struct arena *a, struct mount_table *ret)
{
    int fd = openat(at, path, O_RDONLY | O_CLOEXEC);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
    [[gnu::cleanup(bytes_release)]] struct bytes entries = BYTES_INIT;
    struct mount_entry entry;
    char *line = NULL;
    size_t size = 0;

    if (file == NULL) {
        if (fd >= 0)
            close(fd);
        return false;
    }
    while (getline(&line, &size, file) > 0)
        if (parse_mountinfo_line(line, a, &entry))
            bytes_append(&entries, &entry, sizeof entry);
    bool whole = ferror(file) == 0;
    *ret = (struct mount_table){.count = entries.len / sizeof entry};
    if (entries.len > 0)
        ret->entries = memcpy(arena_alloc(a, entries.len), entries.data, entries.len);
    free(line);
    fclose(file);
    return whole;
}

/* Read the mount id from /proc, because statx() fails on an XFS that is shut down. */
int mount_id_at(int at, const char *path)
{
    int fd = openat(at, path, O_PATH | O_CLOEXEC), id = -1;
    char name[48], text[256] = "";

    if (fd < 0)
        return -1;
    snprintf(name, sizeof name, "/proc/self/fdinfo/%d", fd);
    if (file_read_prefix(name, text, sizeof text) > 0 && strstr(text, "mnt_id:") != NULL)
        id = (int)strtol(strstr(text, "mnt_id:") + strlen("mnt_id:"), NULL, 10);
    close(fd);
    return id;
}

/* ----------------------------------------------------------------- searching */

bool path_is_within(const char *path, const char *dir)
{
    size_t len = strcmp(dir, "/") == 0 ? 0 : strlen(dir);

    return strncmp(path, dir, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

bool path_is_within_any(const char *path, const struct value *directories)
{
    VALUE_EACH (directory, directories)
        if (directory->type == VALUE_STR && directory->len > 0 &&
            path_is_within(path, directory->str))
            return true;
    return false;
}

bool mount_is_from_outside(const struct mount_table *t, const struct mount_entry *m)
{
    for (const struct mount_entry *other = t->entries; other < t->entries + t->count; other++)
        if (other->device == m->device &&
            (strcmp(other->root, "/") == 0 || strcmp(other->point, "/") == 0))
            return false;
    return true;
}

/* The superblock of a btrfs has an anonymous device number, not that of its block device. */
static bool is_btrfs(const struct mount_entry *m)
{
    return strcmp(m->type, "btrfs") == 0 && path_is_within(m->source, "/dev");
}

bool mount_is_of_device(const struct mount_entry *m, dev_t device)
{
    struct stat s;

    return device != 0 && (m->device == device || (is_btrfs(m) && stat(m->source, &s) == 0 &&
                                                   S_ISBLK(s.st_mode) && s.st_rdev == device));
}

static const struct mount_entry *parent_mount(const struct mount_table *t,
                                              const struct mount_entry *m)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->entries[i].id == m->parent && &t->entries[i] != m)
            return &t->entries[i];
    return NULL;
}

const struct mount_entry *mount_table_at(const struct mount_table *t, const char *point)
{
    const struct mount_entry *top = NULL;

    for (size_t i = 0; i < t->count; i++)
        if (strcmp(t->entries[i].point, point) == 0 &&
            (top == NULL || t->entries[i].id != top->parent))
            top = &t->entries[i];
    return top;
}

const struct mount_entry *mount_table_containing(const struct mount_table *t, const char *path)
{
    const struct mount_entry *found = NULL;

    for (const struct mount_entry *m = t->entries; m < t->entries + t->count; m++)
        if (path_is_within(path, m->point) &&
            (found == NULL || strlen(m->point) >= strlen(found->point)))
            found = m;
    return found;
}

/* For btrfs, compare only the mount point: it may list any of its devices as its source. */
const struct mount_entry *mount_table_find(const struct mount_table *t, const struct hold *hold)
{
    for (size_t i = 0; i < t->count; i++) {
        const struct mount_entry *m = &t->entries[i];

        if (strcmp(m->point, hold->path) == 0 &&
            (hold->mount.device == 0 || m->device == hold->mount.device || is_btrfs(m)))
            return m;
    }
    return NULL;
}

/* A cleanup record covers all mounts of its block device. A network file system or a bind mount may
 * share its superblock with mounts of others, so only exact copies count. */
static bool mount_matches_record(const struct mount_entry *m, const struct hold *hold,
                                 const struct mount_entry *made)
{
    if (mount_is_of_device(m, hold->mount.device))
        return true;
    if (made == NULL || m->device != made->device)
        return false;
    return hold->mount.device != 0 ||
           (strcmp(m->point, made->point) == 0 && strcmp(m->root, made->root) == 0);
}

size_t mount_table_mark_held_mounts(struct mount_table *t, const struct hold *hold,
                                    const struct mount_entry *made)
{
    size_t marked = 0, before = 0;

    for (size_t i = 0; i < t->count; i++) {
        t->entries[i].role =
            mount_matches_record(&t->entries[i], hold, made) ? MOUNT_HELD : MOUNT_FOREIGN;
        marked += t->entries[i].role == MOUNT_HELD;
    }
    while (marked > before) { /* A mount that was moved may be listed before its parent. */
        before = marked;
        for (size_t i = 0; i < t->count; i++) {
            struct mount_entry *m = &t->entries[i];
            const struct mount_entry *parent = m->role == MOUNT_FOREIGN ? parent_mount(t, m) : NULL;

            if (parent != NULL && parent->role != MOUNT_FOREIGN) {
                m->role = MOUNT_ON_TOP;
                marked++;
            }
        }
    }
    return marked;
}

/* ------------------------------------------------------------ shared storage */

/* A network FUSE mount without a subtype (davfs2, MooseFS) is detected by a ":" in its source. */
bool mount_is_shared_storage(const struct mount_entry *m)
{
    static const char others[] =
        "gfs2,ocfs2,gpfs,beegfs,afs,pvfs2,panfs,wekafs,cvfs,acfs,vboxsf,fuse.glusterfs,"
        "fuse.ceph-fuse,fuse.juicefs,fuse.mfs,fuse.seaweedfs,fuse.rclone,fuse.s3fs,fuse.gcsfuse,"
        "fuse.vmhgfs-fuse";
    bool names_server =
        strncmp(m->type, "fuse", 4) == 0 && m->source[0] != '/' && strchr(m->source, ':') != NULL;

    return !m->read_only &&
           (filesystem_is_network(m->type, m->source) || list_has(others, m->type) || names_server);
}

const char *mount_table_find_shared_storage(pid_t pid, struct arena *a)
{
    struct mount_table t;

    if (!mount_table_read(AT_FDCWD, arena_printf(a, "/proc/%d/mountinfo", (int)pid), a, &t))
        return NULL;
    for (size_t i = 0; i < t.count; i++)
        if (mount_is_shared_storage(&t.entries[i]))
            return t.entries[i].point;
    return NULL;
}
