/* What the driver knows as backups/wal_files.h, over disk.h. The server goes on between any two
 * steps. */
#include "resources/types/postgresql/backups/wal_files.h"

#include <inttypes.h>
#include <stdio.h>

#include "tests/sim/database/wal.h"

#define SPOOL_PATH "unarchived/"

static void hesitate(void)
{
    if (world.has_archive && chance(100))
        process_hesitate();
}

static struct files *find_spool(const struct node *n, const char *name)
{
    size_t len = strcspn(name, "/");

    EACH_SPOOL(spool, disk_of(n))
    if (strlen(spool->path) == len && strncmp(spool->path, name, len) == 0)
        return spool;
    return NULL;
}

static const char *status_ending(const struct file *f)
{
    return f->status == STATUS_READY ? ".ready" : ".done";
}

/* Get the entry for a file that exists; NULL: there is none. */
static struct file *find_file(const struct node *n, enum wal_place place, const char *name)
{
    struct files *files = place == WAL_SPOOL ? find_spool(n, name) : &disk_of(n)->pg_wal;
    struct file_name parsed;

    if (files == NULL ||
        !file_name_parse(name + (place == WAL_SPOOL ? strlen(files->path) + 1 : 0), &parsed))
        return NULL;
    struct file *f = files_find(files, parsed);

    if (f == NULL || place != WAL_STATUS)
        return f != NULL && f->inode != NULL ? f : NULL;
    return f->status != STATUS_NONE && strcmp(strrchr(name, '.'), status_ending(f)) == 0 ? f : NULL;
}

const char *wal_files_path(struct instance *in, enum wal_place place, const char *name)
{
    return instance_text(in, "%s%s", place == WAL_SPOOL ? SPOOL_PATH : "pg_wal/", name);
}

const struct inode *wal_files_open_path(const struct node *n, const char *path)
{
    const struct file *f = find_file(
        n, strstr(path, SPOOL_PATH) == path ? WAL_SPOOL : WAL_DIRECTORY, strchr(path, '/') + 1);

    return f != NULL ? f->inode : NULL;
}

/* ------------------------------------------------------------------ reading */

static struct wal_names allocate_names(struct instance *in, size_t count)
{
    return (struct wal_names){
        .items = (const char **)arena_alloc(&in->arena, (count + 1) * sizeof(char *))};
}

static struct wal_names list_spools(struct instance *in, struct disk *disk)
{
    size_t count = 0;

    EACH_SPOOL(spool, disk)
    count += spool->count;
    struct wal_names names = allocate_names(in, count);

    EACH_SPOOL(spool, disk)
    EACH_FILE(f, spool)
    names.items[names.count++] =
        instance_text(in, "%s%c%s", spool->path, '/', file_name_text(f->name));
    return names;
}

struct wal_names wal_files_list(struct instance *in, enum wal_place place)
{
    struct disk *disk = disk_of(world.current);

    hesitate();
    if (place == WAL_SPOOL)
        return list_spools(in, disk);
    struct wal_names names = allocate_names(in, disk->pg_wal.count);

    EACH_FILE(f, &disk->pg_wal)
    if (place == WAL_STATUS ? f->status != STATUS_NONE : f->inode != NULL)
        names.items[names.count++] = instance_text(in, "%s%s", file_name_text(f->name),
                                                   place == WAL_STATUS ? status_ending(f) : "");
    return names;
}

time_t wal_files_written_at(struct instance *in, enum wal_place place, const char *name)
{
    const struct file *f = find_file(world.current, place, name);

    (void)in;
    if (f == NULL)
        return 0;
    return (time_t)((place == WAL_STATUS ? f->status_ms : world.now_ms) / 1000);
}

/* The first record stands for the header of the first page. */
bool wal_files_is_spoiled(struct instance *in, enum wal_place place, const char *name,
                          uint64_t position, uint64_t bytes)
{
    const struct file *f = find_file(world.current, place, name);

    (void)in;
    EACH_FILE(other, &disk_of(world.current)->pg_wal)
    if (place == WAL_SPOOL && f != NULL && other->inode == f->inode &&
        other->name.segment != f->name.segment)
        return true;
    return f == NULL || bytes != SEGMENT_BYTES ||
           world.records[f->inode->contents.records[0]].index * world.record_bytes != position;
}

bool wal_files_is_blank(struct instance *in, enum wal_place place, const char *name)
{
    const struct file *f = find_file(world.current, place, name);

    (void)in;
    return f == NULL || contents_equal(f->inode->contents, (struct contents){0});
}

/* ----------------------------------------------------------------- changing */

void wal_files_remove(struct instance *in, enum wal_place place, const char *name)
{
    struct node *n = world.current;

    (void)in;
    hesitate();
    struct file *f = find_file(n, place, name);

    if (f == NULL)
        return;
    trace(n, "the driver removes %s", name);
    if (place == WAL_STATUS)
        f->status = STATUS_NONE;
    if (place != WAL_STATUS || f->inode == NULL)
        file_unlink(n, place == WAL_SPOOL ? find_spool(n, name) : &disk_of(n)->pg_wal, f);
}

void wal_files_mark_archived(struct instance *in, const char *name)
{
    struct file_name parsed;

    (void)in;
    hesitate();
    struct file *f =
        file_name_parse(name, &parsed) ? files_find(&disk_of(world.current)->pg_wal, parsed) : NULL;

    if (f != NULL && (f->status != STATUS_NONE || disk_takes_small_files(world.current)))
        file_set_status(f, STATUS_DONE);
}

void wal_files_mark_waiting(struct instance *in, const char *name)
{
    struct file *f = find_file(world.current, WAL_DIRECTORY, name);

    (void)in;
    if (f != NULL && f->status == STATUS_NONE && disk_takes_small_files(world.current))
        file_set_status(f, STATUS_READY);
}

/* Get the part of the spool with this name, and create it if need be; NULL: the disk is full. */
static struct files *create_spool(struct node *n, const char *name)
{
    struct disk *disk = disk_of(n);
    struct files *found = find_spool(n, name);

    if (found != NULL && found->count > 0)
        return found;
    if (!disk_takes_small_files(n))
        return NULL;
    EACH_SPOOL(spool, disk)
    found = found == NULL && spool->count == 0 ? spool : found;
    if (found == NULL && disk->spool_count == SPOOLS_MAX)
        fail("the spool of %s has too many parts", n->name);
    found = found != NULL ? found : &disk->spools[disk->spool_count++];
    found->count = 0;
    snprintf(found->path, sizeof found->path, "%s", name);
    return found;
}

const char *wal_files_link_into_spool(struct instance *in, struct wal_names names)
{
    struct node *n = world.current;

    for (size_t i = 0; i < names.count; i++) {
        hesitate();
        const struct file *f = find_file(n, WAL_DIRECTORY, names.items[i]);
        struct files *spool =
            create_spool(n, instance_text(in, "%" PRIu64 "-%" PRIu64 "-%u", in->database.system,
                                          in->database.lineage, disk_of(n)->pg_wal_number));

        if (spool == NULL)
            return "the disk is full";
        if (f == NULL || files_open(spool, f->name) != NULL)
            continue;
        trace(n, "the driver links %s into %s", names.items[i], spool->path);
        oracle_on_use(n, "links", f->name, f->inode->contents);
        files_link(spool, f->name, f->inode);
    }
    return NULL;
}

/* The model's pg_wal is on the disk of the data. */
bool wal_files_spool_is_exposed(struct instance *in)
{
    (void)in;
    return false;
}
