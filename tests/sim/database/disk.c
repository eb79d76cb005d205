#include "tests/sim/database/disk.h"

#include <stdio.h>

#include "base/memory.h"

enum { DIGITS = 8 }; /* A segment's name has three parts of this length. */

static struct disk disks[NODE_COUNT_MAX];

struct disk *disk_of(const struct node *n)
{
    return &disks[n->id];
}

bool disk_has_room(const struct node *n, unsigned segments)
{
    return !world.has_archive || disk_of(n)->used + segments <= disk_of(n)->capacity;
}

bool disk_takes_small_files(const struct node *n)
{
    return disk_has_room(n, 1) || !disk_of(n)->fills_to_the_brim;
}

static bool files_have(struct files *files, struct file_name name, struct contents contents)
{
    const struct inode *inode = files_open(files, name);

    return inode != NULL && contents_equal(inode->contents, contents);
}

bool disk_has_spooled(const struct node *n, struct file_name name, struct contents contents)
{
    EACH_SPOOL(spool, disk_of(n))
    if (files_have(spool, name, contents))
        return true;
    return false;
}

bool disk_has(const struct node *n, struct file_name name, struct contents contents)
{
    return files_have(&disk_of(n)->pg_wal, name, contents) || disk_has_spooled(n, name, contents);
}

void disk_wipe(struct node *n)
{
    struct disk *disk = disk_of(n);

    disk->used = disk->pg_wal.count = disk->spool_count = 0;
}

/* -------------------------------------------------------------------- files */

struct file *files_find(struct files *files, struct file_name name)
{
    EACH_FILE(f, files)
    if (f->name.segment == name.segment && f->name.timeline == name.timeline)
        return f;
    return NULL;
}

struct inode *files_open(struct files *files, struct file_name name)
{
    const struct file *f = files_find(files, name);

    return f != NULL ? f->inode : NULL;
}

struct file *files_link(struct files *files, struct file_name name, struct inode *inode)
{
    struct file *f = files_find(files, name);

    if (f == NULL && files->count == FILES_MAX)
        fail("the simulation has no room for more files");
    if (f == NULL) {
        f = &files->items[files->count++];
        *f = (struct file){.name = name};
    }
    f->inode = inode;
    inode->links++;
    return f;
}

struct file *file_create(struct node *n, struct file_name name)
{
    struct disk *disk = disk_of(n);
    struct file *f = files_find(&disk->pg_wal, name);

    if (f != NULL && f->inode != NULL)
        return f;
    if (name.segment != 0 && !disk_has_room(n, 1))
        return NULL;
    struct inode *inode = xcalloc(1, sizeof *inode);

    inode->takes_space = name.segment != 0;
    disk->used += inode->takes_space;
    return files_link(&disk->pg_wal, name, inode);
}

void file_unlink(struct node *n, struct files *files, struct file *f)
{
    if (f->inode != NULL && --f->inode->links == 0)
        disk_of(n)->used -= f->inode->takes_space;
    f->inode = NULL;
    if (f->status == STATUS_NONE)
        *f = files->items[--files->count];
    world.has_lost_files = true;
}

void file_remove(struct node *n, struct files *files, struct file *f)
{
    f->status = STATUS_NONE;
    file_unlink(n, files, f);
}

void file_set_status(struct file *f, enum archive_status status)
{
    if (f->status != status)
        f->status_ms = world.now_ms;
    f->status = status;
}

bool contents_equal(struct contents a, struct contents b)
{
    return a.history == b.history && memcmp(a.records, b.records, sizeof a.records) == 0;
}

/* -------------------------------------------------------------------- names */

static unsigned segments_per_4_gib(void)
{
    return (unsigned)((UINT64_C(1) << 32) / SEGMENT_BYTES);
}

static char *put_part(char *to, unsigned number)
{
    for (unsigned i = DIGITS; i-- > 0; number /= 16)
        to[i] = "0123456789ABCDEF"[number % 16];
    return to + DIGITS;
}

const char *file_name_text(struct file_name name)
{
    static char text[FILE_NAME_BYTES];
    char *rest = put_part(text, name.timeline);

    if (name.segment == 0)
        memcpy(rest, ".history", sizeof ".history");
    else
        *put_part(put_part(rest, name.segment / segments_per_4_gib()),
                  name.segment % segments_per_4_gib()) = '\0';
    return text;
}

static unsigned get_part(const char *text, size_t index)
{
    unsigned number = 0;

    for (const char *c = text + index * DIGITS; c < text + (index + 1) * DIGITS; c++)
        number = 16 * number + (unsigned)(*c <= '9' ? *c - '0' : *c - 'A' + 10);
    return number;
}

bool file_name_parse(const char *text, struct file_name *ret)
{
    size_t digits = strspn(text, "0123456789ABCDEF");

    if (digits == DIGITS && strncmp(text + DIGITS, ".history", strlen(".history")) == 0)
        *ret = (struct file_name){get_part(text, 0), 0};
    else if (digits == (size_t)3 * DIGITS)
        *ret = (struct file_name){get_part(text, 0),
                                  get_part(text, 1) * segments_per_4_gib() + get_part(text, 2)};
    else
        return false;
    return true;
}
