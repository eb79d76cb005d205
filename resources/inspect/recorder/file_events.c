#include "resources/inspect/recorder/file_events.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/fanotify.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uthash.h>

#include "base/memory.h"
#include "resources/inspect/start_record.h"

/* One read() opens a descriptor for each event that fits into the buffer. */
enum { READ_BYTES = 4096, EVENTS_PER_READ = READ_BYTES / FAN_EVENT_METADATA_LEN };

struct known_directory {
    char *path; /* NULL: it cannot be found. */
    UT_hash_handle hh;
    uint8_t key[]; /* The file system's id and the handle. */
};

bool read_file_link(int at, const char *name, char ret[PATH_MAX], bool *ret_is_deleted)
{
    static const char deleted[] = " (deleted)";
    ssize_t n = readlinkat(at, name, ret, PATH_MAX);

    if (n <= 0 || n >= PATH_MAX)
        return false;
    size_t len = (size_t)n;

    ret[len] = '\0';
    *ret_is_deleted = len > strlen(deleted) && strcmp(ret + len - strlen(deleted), deleted) == 0;
    if (*ret_is_deleted)
        ret[len - strlen(deleted)] = '\0';
    return ret[0] == '/';
}

static bool read_descriptor_path(int fd, char ret[PATH_MAX], bool *ret_is_deleted)
{
    char link[32];

    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return read_file_link(AT_FDCWD, link, ret, ret_is_deleted);
}

/* ------------------------------------------------------------------- reading */

static unsigned use_of_mask(uint64_t mask)
{
    unsigned use = 0;

    if ((mask & FAN_OPEN) != 0)
        use |= (mask & FAN_ONDIR) != 0 ? RECORD_LIST : RECORD_READ;
    if ((mask & FAN_OPEN_EXEC) != 0)
        use |= RECORD_READ | RECORD_RUN;
    if ((mask & (FAN_MODIFY | FAN_CLOSE_WRITE | FAN_CREATE | FAN_MOVED_TO)) != 0)
        use |= RECORD_WRITE;
    return use;
}

static void add_event(struct file_events *f, const struct fanotify_event_metadata *m,
                      const uint8_t *info, size_t info_len)
{
    struct file_event e = {.pid = m->pid, .use = use_of_mask(m->mask)};
    char path[PATH_MAX];
    bool is_deleted;
    struct stat status;

    f->has_overflowed |= (m->mask & FAN_Q_OVERFLOW) != 0;
    if (m->pid <= 0) /* The process is outside this PID namespace. */
        return;
    if (m->fd >= 0 && read_descriptor_path(m->fd, path, &is_deleted)) {
        /* Older kernels do not say that the object of such an event is a directory. */
        if (e.use == RECORD_READ && fstat(m->fd, &status) == 0 && S_ISDIR(status.st_mode))
            e.use = RECORD_LIST;
        e.path = arena_strdup(&f->arena, path);
    } else if (info_len > sizeof(struct fanotify_event_info_fid) + sizeof(struct file_handle) &&
               info[0] == FAN_EVENT_INFO_TYPE_DFID_NAME) {
        e.place = memcpy(arena_alloc(&f->arena, info_len), info, info_len);
    }
    if (e.path != NULL || e.place != NULL)
        f->batch[f->count++] = e;
}

/* Returns false if the queue is empty. */
static bool read_some(struct file_events *f, int group)
{
    uint8_t buffer[READ_BYTES];
    struct fanotify_event_metadata m;
    ssize_t n = read(group, buffer, sizeof buffer);

    /* Another error concerns the file of one event, which the kernel has dropped. */
    if (n < 0)
        return errno != EAGAIN;
    for (size_t at = 0; at + sizeof m <= (size_t)n; at += m.event_len) {
        memcpy(&m, buffer + at, sizeof m); /* Events are aligned to only four bytes. */
        add_event(f, &m, buffer + at + m.metadata_len, m.event_len - m.metadata_len);
        if (m.fd >= 0)
            close(m.fd);
    }
    return true;
}

void file_events_read(struct file_events *f, const int groups[GROUP_COUNT])
{
    /* The root file system comes first: its events say when a process has run a program. */
    static const enum source_group order[] = {GROUP_OF_DESCRIPTORS, GROUP_OF_HANDLES};
    unsigned reads = FILE_EVENTS_PER_BATCH / EVENTS_PER_READ;

    arena_release(&f->arena);
    f->count = 0;
    f->has_overflowed = false;
    for (unsigned i = 0; i < GROUP_COUNT; i++)
        while (reads > 0 && read_some(f, groups[order[i]]))
            reads--;
    f->is_cut = reads == 0;
}

/* ------------------------------------------------------------------- handles */

static void forget_mounts(struct file_events *f)
{
    while (f->mount_count > 0)
        free(f->mounts[--f->mount_count].point);
}

void file_events_set_mounts(struct file_events *f, const struct value *points)
{
    struct statfs status;

    forget_mounts(f);
    VALUE_EACH (point, points) {
        if (f->mount_count == SOURCES_MOUNTS_MAX || point->type != VALUE_STR ||
            statfs(point->str, &status) != 0)
            continue;
        f->mounts[f->mount_count].point = xstrdup(point->str);
        f->mounts[f->mount_count++].id = status.f_fsid;
    }
}

bool file_events_cover(const struct file_events *f, const struct mount_table *mounts,
                       const struct mount_entry *m)
{
    for (unsigned i = 0; i <= f->mount_count; i++) {
        const struct mount_entry *marked =
            mount_table_at(mounts, i < f->mount_count ? f->mounts[i].point : "/");

        if (marked != nullptr && marked->device == m->device)
            return true;
    }
    return false;
}

/* Open the mount point only for a moment: an open directory would make an unmount fail. */
static char *resolve_handle(struct file_events *f, const char *point, const fsid_t *id,
                            struct file_handle *handle)
{
    int mount = open(point, O_RDONLY | O_DIRECTORY | O_CLOEXEC), fd = -1;
    struct statfs status;
    char path[PATH_MAX];
    bool is_deleted;

    if (mount < 0)
        return NULL;
    if (fstatfs(mount, &status) == 0 && memcmp(&status.f_fsid, id, sizeof *id) == 0) {
        fd = open_by_handle_at(mount, handle, O_PATH | O_CLOEXEC);
        f->handles_are_refused |= fd < 0 && (errno == EPERM || errno == ENOSYS);
    }
    close(mount);
    if (fd < 0)
        return NULL;
    bool is_found = read_descriptor_path(fd, path, &is_deleted) && !is_deleted;

    close(fd);
    return is_found ? xstrdup(path) : NULL;
}

static const char *find_directory(struct file_events *f, const uint8_t *key, size_t key_len)
{
    struct known_directory *d;

    HASH_FIND(hh, f->directories, key, key_len, d);
    if (d != NULL)
        return d->path;
    d = xcalloc(1, sizeof *d + key_len);
    memcpy(d->key, key, key_len);
    for (unsigned i = 0; i < f->mount_count && d->path == NULL; i++)
        if (memcmp(&f->mounts[i].id, key, sizeof(fsid_t)) == 0)
            d->path = resolve_handle(f, f->mounts[i].point, &f->mounts[i].id,
                                     (struct file_handle *)(void *)(d->key + sizeof(fsid_t)));
    HASH_ADD(hh, f->directories, key, key_len, d);
    return d->path;
}

const char *file_events_find_path(struct file_events *f, struct file_event *e)
{
    if (e->path != NULL)
        return e->path;
    const uint8_t *key = (const uint8_t *)e->place + sizeof(struct fanotify_event_info_header);
    struct file_handle handle;

    memcpy(&handle, key + sizeof(fsid_t), sizeof handle);
    size_t key_len = sizeof(fsid_t) + sizeof handle + handle.handle_bytes;
    const char *dir = find_directory(f, key, key_len), *name = (const char *)key + key_len;

    if (dir == NULL || strlen(dir) + strlen(name) + 1 >= PATH_MAX)
        return NULL;
    e->path = strcmp(name, ".") == 0
                  ? arena_strdup(&f->arena, dir)
                  : arena_printf(&f->arena, "%s/%s", dir[1] != '\0' ? dir : "", name);
    return e->path;
}

void file_events_forget_directories(struct file_events *f)
{
    struct known_directory *d = f->directories;

    HASH_CLEAR(hh, f->directories);
    while (d != NULL) {
        struct known_directory *next = d->hh.next;

        free(d->path);
        free(d);
        d = next;
    }
}

void file_events_release(struct file_events *f)
{
    file_events_forget_directories(f);
    forget_mounts(f);
    arena_release(&f->arena);
}
