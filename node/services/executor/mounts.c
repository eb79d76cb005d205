#include "node/services/executor/mounts.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/memory.h"
#include "node/replica/replica.h"
#include "resources/guardian/cleanup/mount_table.h"
#include "resources/inspect/places.h"
#include "resources/schema/filesystem_kinds.h"

static const char mountinfo[] = "/proc/self/mountinfo";

struct mounts {
    struct replica *replica;
    void (*changed)(void *data);
    void *data;
    int fd; /* -1: `poll` is not open. */
    uv_poll_t poll;
    struct arena arena; /* Has the table and the indexes. */
    struct mount_table table;
    uint64_t *seen_indexes; /* One for each entry of the table. */
};

/* The kernel keeps the order of mounts, so begin the search at the position `likely`. */
static uint64_t find_seen_index(const struct mounts *m, const struct mount_entry *e, size_t likely)
{
    for (size_t i = 0; i < m->table.count; i++) {
        size_t at = (likely + i) % m->table.count;

        if (m->table.entries[at].id == e->id && strcmp(m->table.entries[at].point, e->point) == 0)
            return m->seen_indexes[at];
    }
    return m->table.count > 0 ? cluster_index(replica_cluster(m->replica)) : 0;
}

void mounts_refresh(struct mounts *m)
{
    struct arena a = {};
    struct mount_table table;

    if (!mount_table_read(AT_FDCWD, mountinfo, &a, &table)) {
        arena_release(&a);
        return;
    }
    uint64_t *seen_indexes = arena_alloc(&a, (table.count + 1) * sizeof *seen_indexes);

    for (size_t i = 0; i < table.count; i++)
        seen_indexes[i] = find_seen_index(m, &table.entries[i], i);
    arena_release(&m->arena);
    m->arena = a;
    m->table = table;
    m->seen_indexes = seen_indexes;
}

static void on_mountinfo_event(uv_poll_t *poll, int, int)
{
    struct mounts *m = poll->data;

    mounts_refresh(m);
    m->changed(m->data);
}

struct mounts *mounts_open(uv_loop_t *loop, struct replica *replica, void (*changed)(void *data),
                           void *data)
{
    struct mounts *m = xmalloc(sizeof *m);

    *m = (struct mounts){replica, changed, data, .fd = open(mountinfo, O_RDONLY | O_CLOEXEC)};
    if (m->fd >= 0 && uv_poll_init(loop, &m->poll, m->fd) == 0) {
        m->poll.data = m;
        uv_poll_start(&m->poll, UV_PRIORITIZED, on_mountinfo_event);
    } else if (m->fd >= 0) {
        close(m->fd);
        m->fd = -1;
    }
    mounts_refresh(m);
    return m;
}

void mounts_close(struct mounts *m)
{
    if (m->fd < 0)
        return;
    uv_close((uv_handle_t *)&m->poll, nullptr);
    close(m->fd);
}

void mounts_free(struct mounts *m)
{
    arena_release(&m->arena);
    free(m);
}

static enum storage classify(const struct mount_table *t, const struct mount_entry *e)
{
    struct mount_entry writable = *e;

    writable.read_only = false;
    if (strcmp(e->type, "autofs") == 0)
        return STORAGE_AUTOMOUNT;
    if (list_has("tmpfs,ramfs,hugetlbfs", e->type))
        return STORAGE_MEMORY;
    if (strcmp(e->point, "/") == 0) /* Even a root on a file server is one node's own. */
        return STORAGE_OWN_DISK;
    /* Other nodes may have the same directory of a host bound into their containers. */
    bool is_volume = mount_is_from_outside(t, e) && !place_is_standard_directory(e->point) &&
                     strcmp(e->type, "btrfs") != 0; /* A subvolume looks the same. */

    return is_volume || mount_is_shared_storage(&writable) ? STORAGE_SHARED : STORAGE_OWN_DISK;
}

static bool is_automounted(const struct mount_table *t, const struct mount_entry *e)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->entries[i].id == e->parent)
            return strcmp(t->entries[i].type, "autofs") == 0;
    return false;
}

struct mount mounts_find(const struct mounts *m, const char *path)
{
    const struct mount_entry *e = mount_table_containing(&m->table, path);

    if (e == nullptr)
        return (struct mount){"/", "none", "none", STORAGE_OWN_DISK, 0};
    return (struct mount){e->point, e->type, e->source, classify(&m->table, e),
                          is_automounted(&m->table, e) ? 0 : m->seen_indexes[e - m->table.entries]};
}
