#include "resources/types/postgresql/repairs/space.h"

#include <inttypes.h>
#include <libgen.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "resources/types/postgresql/config/node_files.h"
#include "resources/types/postgresql/directory.h"

enum {
    DISKS_MAX = 64,
    ZFS_MAGIC = 0x2fc12fc1,
    MIB = 1 << 20,
    WAL_BYTES = 64 << 20, /* A clone also brings the WAL that is written meanwhile. */
};

struct disk {
    dev_t device;
    const char *path;
    uint64_t needed_bytes;
};

struct disks {
    struct disk all[DISKS_MAX];
    unsigned count;
};

/* The result has a line "BYTES|LOCATION" for each tablespace, and one without a location for the
 * rest. Unlike pg_tablespace_size(), this needs no more rights than pg_rewind does. */
const char *space_query(void)
{
    return "WITH RECURSIVE files (path, size, isdir) AS (SELECT '.', 0::bigint, true UNION ALL "
           "SELECT p, s.size, s.isdir FROM (SELECT path FROM files WHERE isdir OFFSET 0) d, "
           "pg_ls_dir(d.path, true, false) n, LATERAL (SELECT d.path || '/' || n AS p) c, "
           "pg_stat_file(p, true) s WHERE n NOT IN ('pg_wal', 'log', 'pg_log', 'pgsql_tmp') AND "
           "(d.path !~ '^./pg_tblspc/[0-9]+$' OR n LIKE 'PG\\_%')) "
           "SELECT sum(size), regexp_replace(pg_tablespace_location(substring(path FROM "
           "'^./pg_tblspc/([0-9]+)/')::oid), '/[^/]+-[0-9]{8}T[0-9]{6}Z$', '') FROM files GROUP BY "
           "2";
}

static void add_need(struct instance *in, struct disks *disks, const char *path, uint64_t bytes)
{
    char *existing = arena_strdup(&in->arena, path);
    struct stat status;
    unsigned i = 0;

    while (stat(existing, &status) != 0) {
        if (strlen(existing) <= 1)
            return;
        existing = dirname(existing);
    }
    while (i < disks->count && disks->all[i].device != status.st_dev)
        i++;
    if (i == DISKS_MAX)
        return;
    if (i == disks->count)
        disks->all[disks->count++] = (struct disk){status.st_dev, existing, 0};
    disks->all[i].needed_bytes += bytes;
}

bool disk_may_compress(const char *path)
{
    struct statfs disk;

    return statfs(path, &disk) == 0 &&
           ((uint32_t)disk.f_type == BTRFS_SUPER_MAGIC || disk.f_type == ZFS_MAGIC);
}

const char *space_find_shortage(struct instance *in, const char *sizes)
{
    const char *wal = directory_choose_wal_parent(in);
    char *rest = arena_strdup(&in->arena, sizes);
    struct disks disks = {0};

    for (const char *line = NULL; (line = next_line(&rest)) != NULL;) {
        char *location = NULL;
        uint64_t bytes = strtoull(line, &location, 10);

        if (*location == '|')
            add_need(in, &disks, location[1] == '/' ? location + 1 : in->work, bytes);
    }
    add_need(in, &disks, wal[0] != '\0' ? wal : in->work, WAL_BYTES);
    for (const struct disk *d = disks.all; d < disks.all + disks.count; d++)
        if (d->needed_bytes > disk_free_bytes(d->path) && !disk_may_compress(d->path))
            return instance_text(
                in,
                "it needs %" PRIu64 " MB in %s, which has %" PRIu64
                " MB free. Make room, or take the copy offline and delete what you "
                "do not need of %s*",
                d->needed_bytes / MIB, d->path, disk_free_bytes(d->path) / MIB, in->data);
    return NULL;
}
