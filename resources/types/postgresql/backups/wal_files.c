#include "resources/types/postgresql/backups/wal_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/file.h"
#include "base/text.h"
#include "resources/types/postgresql/directory.h"

/* The spool has a *part* for each pg_wal that has given it files. A part is a directory, or a
 * symbolic link to one on the disk of that pg_wal. */
#define SPOOL "unarchived"

/* How each page of WAL begins, in all versions of PostgreSQL. */
struct page_header {
    uint16_t magic, flags;
    uint32_t timeline;
    uint64_t position;
};

static const char *file_error(struct instance *in, const char *verb, const char *path)
{
    return instance_text(in, "%s cannot %s %s: %s", in->user, verb, path, strerror(errno));
}

const char *wal_files_path(struct instance *in, enum wal_place place, const char *name)
{
    if (place == WAL_SPOOL)
        return instance_text(in, "%s/%s", work_path(in, SPOOL), name);
    return instance_text(in, "%s/pg_wal/%s%s", in->data,
                         place == WAL_STATUS ? "archive_status/" : "", name);
}

/* ------------------------------------------------------------------ reading */

static void append_name(struct instance *in, struct wal_names *names, const char *name)
{
    if ((names->count & (names->count - 1)) == 0) { /* The array is full at each power of two. */
        const char **items =
            (const char **)arena_alloc(&in->arena, 2 * (names->count + 1) * sizeof *items);

        for (size_t i = 0; i < names->count; i++)
            items[i] = names->items[i];
        names->items = items;
    }
    names->items[names->count++] = name;
}

/* Append the entries of the directory `prefix` of `place`, which is "" or ends with a slash. */
static void append_entries(struct instance *in, struct wal_names *names, enum wal_place place,
                           const char *prefix)
{
    const char *path = wal_files_path(in, place, prefix);
    DIR *dir = opendir(path);

    for (const struct dirent *e = NULL; dir != NULL && (errno = 0, e = readdir(dir)) != NULL;)
        if (e->d_name[0] != '.')
            append_name(in, names, instance_text(in, "%s%s", prefix, e->d_name));
    if (errno != 0 && errno != ENOENT)
        names->fault = file_error(in, "read", path);
    if (dir != NULL)
        closedir(dir);
}

struct wal_names wal_files_list(struct instance *in, enum wal_place place)
{
    struct wal_names entries = {0};

    append_entries(in, &entries, place, "");
    if (place != WAL_SPOOL)
        return entries;
    struct wal_names files = {.fault = entries.fault};

    for (size_t i = 0; i < entries.count; i++)
        append_entries(in, &files, place, instance_text(in, "%s/", entries.items[i]));
    return files;
}

time_t wal_files_written_at(struct instance *in, enum wal_place place, const char *name)
{
    struct stat status;

    return stat(wal_files_path(in, place, name), &status) == 0 ? status.st_mtime : 0;
}

/* Return whether pg_wal has the spool's file under another name, where it is going to be
 * overwritten. A checkpoint that was under way when the link was made has not heard of
 * wal_recycle=off. */
static bool is_recycled(struct instance *in, const char *name, const struct stat *file)
{
    const char *own = strrchr(name, '/') + 1;
    struct stat other;

    if (file->st_nlink < 2 || access(wal_files_path(in, WAL_DIRECTORY, own), F_OK) == 0)
        return false;
    const struct wal_names names = wal_files_list(in, WAL_DIRECTORY);

    for (size_t i = 0; i < names.count; i++)
        if (strcmp(names.items[i], own) > 0 &&
            stat(wal_files_path(in, WAL_DIRECTORY, names.items[i]), &other) == 0 &&
            other.st_ino == file->st_ino && other.st_dev == file->st_dev &&
            strlen(names.items[i]) == SEGMENT_NAME_LENGTH)
            return true;
    return false;
}

bool wal_files_is_spoiled(struct instance *in, enum wal_place place, const char *name,
                          uint64_t position, uint64_t bytes)
{
    int fd = open(wal_files_path(in, place, name), O_RDONLY | O_CLOEXEC);
    struct page_header header;
    struct stat status;

    if (fd < 0)
        return errno == ENOENT;
    bool is_spoiled =
        (fstat(fd, &status) == 0 && ((uint64_t)status.st_size != bytes ||
                                     (place == WAL_SPOOL && is_recycled(in, name, &status)))) ||
        (read(fd, &header, sizeof header) == sizeof header && header.position != position);

    close(fd);
    return is_spoiled;
}

bool wal_files_is_blank(struct instance *in, enum wal_place place, const char *name)
{
    struct stat status;

    return stat(wal_files_path(in, place, name), &status) == 0 ? status.st_size == 0
                                                               : errno == ENOENT;
}

/* ----------------------------------------------------------------- changing */

/* Remove a part of the spool, unless it has files. */
static void remove_empty_part(const char *part)
{
    char real[PATH_MAX];

    if (realpath(part, real) != NULL ? rmdir(real) == 0 : errno == ENOENT)
        unlink(part);
}

void wal_files_remove(struct instance *in, enum wal_place place, const char *name)
{
    char *path = arena_strdup(&in->arena, wal_files_path(in, place, name));

    if (unlink(path) == 0 && place == WAL_SPOOL)
        remove_empty_part(dirname(path));
}

static void create_status(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (fd >= 0)
        close(fd);
}

void wal_files_mark_archived(struct instance *in, const char *name)
{
    const char *done = wal_files_path(in, WAL_STATUS, instance_text(in, "%s.done", name));

    if (rename(wal_files_path(in, WAL_STATUS, instance_text(in, "%s.ready", name)), done) != 0)
        create_status(done);
}

/* The archiver renames .ready to .done, and a checkpoint removes the file before its status. So a
 * file that has a status all the time fails one of the three checks in this order. */
void wal_files_mark_waiting(struct instance *in, const char *name)
{
    const char *ready = wal_files_path(in, WAL_STATUS, instance_text(in, "%s.ready", name));

    if (access(ready, F_OK) != 0 &&
        access(wal_files_path(in, WAL_STATUS, instance_text(in, "%s.done", name)), F_OK) != 0 &&
        access(wal_files_path(in, WAL_DIRECTORY, name), F_OK) == 0)
        create_status(ready);
}

static bool link_file(struct instance *in, const char *directory, const char *name)
{
    const char *source = wal_files_path(in, WAL_DIRECTORY, name);

    return link(source, instance_text(in, "%s/%s", directory, name)) == 0 || errno == EEXIST ||
           (errno == ENOENT && access(source, F_OK) != 0);
}

/* Create `part` in the first place that can have a hard link to the file `name` of pg_wal. Only a
 * try shows that, because a bind mount forbids links as another disk does. */
static bool create_part(struct instance *in, const char *part, const char *name)
{
    const char *suffix = instance_text(in, SPOOL "-%s", strrchr(part, '/') + 1);
    char wal[PATH_MAX];

    if (realpath(wal_files_path(in, WAL_DIRECTORY, ""), wal) == NULL ||
        (mkdir(work_path(in, SPOOL), 0700) != 0 && errno != EEXIST) || !file_sync(in->work))
        return false;
    /* pg_rewind copies no directory whose name begins with pgsql_tmp to another node. */
    const char *const places[] = {part, instance_text(in, "%s.%s", wal, suffix),
                                  instance_text(in, "%s/pgsql_tmp_%s", wal, suffix)};

    for (size_t i = 0; i < COUNT(places); i++) {
        if ((mkdir(places[i], 0700) == 0 || errno == EEXIST) && link_file(in, places[i], name))
            return i == 0 || (file_sync(dirname(arena_strdup(&in->arena, places[i]))) &&
                              symlink(places[i], part) == 0);
        int error = errno;

        rmdir(places[i]);
        errno = error;
    }
    return false;
}

const char *wal_files_link_into_spool(struct instance *in, struct wal_names names)
{
    struct stat wal;

    if (names.count == 0)
        return NULL;
    if (stat(wal_files_path(in, WAL_DIRECTORY, ""), &wal) != 0)
        return file_error(in, "read", wal_files_path(in, WAL_DIRECTORY, ""));
    const char *part =
        wal_files_path(in, WAL_SPOOL,
                       instance_text(in, "%" PRIu64 "-%" PRIu64 "-%ju", in->database.system,
                                     in->database.lineage, (uintmax_t)wal.st_ino));

    remove_empty_part(part); /* A power cut may have left it on the wrong disk. */
    bool is_linked = access(part, F_OK) == 0 || create_part(in, part, names.items[0]);

    for (size_t i = 0; i < names.count && is_linked; i++)
        is_linked = link_file(in, part, names.items[i]);
    return is_linked && file_sync(part) && file_sync(work_path(in, SPOOL))
               ? NULL
               : file_error(in, "make hard links to them in", part);
}

bool wal_files_spool_is_exposed(struct instance *in)
{
    struct wal_names parts = {0};
    char wal[PATH_MAX], real[PATH_MAX];

    if (realpath(wal_files_path(in, WAL_DIRECTORY, ""), wal) == NULL)
        return false;
    append_entries(in, &parts, WAL_SPOOL, "");
    for (size_t i = 0; i < parts.count; i++) {
        const char *part = wal_files_path(in, WAL_SPOOL, parts.items[i]);

        remove_empty_part(part);
        if (realpath(part, real) != NULL && text_starts_with(real, instance_text(in, "%s/", wal)))
            return true;
    }
    return false;
}
