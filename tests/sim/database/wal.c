/* A model of pg_wal, after xlog.c, xlogarchive.c and pg_rewind of PostgreSQL 15 to 18. */
#include "tests/sim/database/wal.h"

#include <sys/param.h>

enum {
    KEEP_SEGMENTS = 4, /* wal_keep_size */
    RECYCLED_MAX = 3,  /* So many old files wait ahead of the WAL's end. */
    UNSYNCED_MS = 300,
};

static struct files *pg_wal(const struct node *n)
{
    return &disk_of(n)->pg_wal;
}

static unsigned timeline_at(const struct directory *d, unsigned index)
{
    return world.records[d->wal[index]].timeline;
}

/* ------------------------------------------------------------------ reading */

struct file_name wal_segment_name(const struct directory *d, unsigned segment)
{
    return (struct file_name){timeline_at(d, MIN((segment + 1) * SEGMENT_RECORDS, d->length) - 1),
                              segment};
}

struct contents wal_contents(const struct directory *d, struct file_name name)
{
    struct contents c = {0};
    unsigned first = name.segment * SEGMENT_RECORDS;

    if (name.segment == 0)
        c.history = d->births[name.timeline];
    for (unsigned i = first; first != 0 && i < MIN(first + SEGMENT_RECORDS, d->length); i++)
        c.records[i - first] = d->wal[i];
    return c;
}

bool wal_has_record(const struct node *n, unsigned index)
{
    EACH_FILE(f, pg_wal(n))
    if (f->name.segment == index / SEGMENT_RECORDS && f->inode != NULL &&
        f->inode->contents.records[index % SEGMENT_RECORDS] == n->data.wal[index])
        return true;
    return !world.has_archive;
}

bool wal_is_removed(const struct node *n, unsigned segment)
{
    unsigned first = UINT_MAX;

    EACH_FILE(f, pg_wal(n))
    if (f->inode != NULL && f->name.segment >= segment)
        first = MIN(first, f->name.segment);
    return first != UINT_MAX && first != segment;
}

void wal_check_recovery(const struct node *n)
{
    for (unsigned i = n->data.redo; world.has_archive && i < n->data.length; i++)
        if (!wal_has_record(n, i))
            fail("%s cannot recover, because segment %u is gone from its pg_wal", n->name,
                 i / SEGMENT_RECORDS);
}

/* ------------------------------------------------------------------ writing */

bool wal_has_room(const struct node *n, unsigned timeline)
{
    if (disk_has_room(n, 1) ||
        files_open(pg_wal(n), (struct file_name){timeline, n->data.length / SEGMENT_RECORDS}))
        return true;
    oracle_on_full_disk(n);
    return false;
}

/* The rest of a recycled file keeps its old records. */
void wal_write(struct node *n, enum archive_status when_complete)
{
    const struct directory *d = &n->data;
    unsigned last = d->length - 1, count = last % SEGMENT_RECORDS + 1;

    if (!world.has_archive)
        return;
    struct file *f = file_create(n, wal_segment_name(d, last / SEGMENT_RECORDS));

    world.has_lost_files |= f->inode->links > 1;
    memcpy(f->inode->contents.records, &d->wal[d->length - count], count * sizeof *d->wal);
    if (count == SEGMENT_RECORDS)
        file_set_status(f, when_complete);
}

void wal_write_histories(struct node *n, unsigned first, enum archive_status status)
{
    const struct directory *d = &n->data;

    for (unsigned t = MAX(first, 2); world.has_archive && t <= d->timeline; t++) {
        const struct file_name name = {t, 0};

        if ((t != d->timeline && d->ends[t] == 0) || files_open(pg_wal(n), name) != NULL)
            continue;
        struct file *f = file_create(n, name);

        f->inode->contents = wal_contents(d, name);
        file_set_status(f, status);
    }
}

/* ----------------------------------------------------------------- removing */

/* A recycled file gets the name of a future segment, and is overwritten when its turn comes. */
static void remove_or_recycle(struct node *n, struct file *f)
{
    const struct directory *d = &n->data;
    unsigned end = d->length / SEGMENT_RECORDS;
    struct file_name free = {n->server.is_primary ? d->timeline : timeline_at(d, d->length - 1),
                             end + 1};

    while (files_find(pg_wal(n), free) != NULL)
        free.segment++;
    if (n->server.checkpointer.role.wal.never_recycles || free.segment > end + RECYCLED_MAX) {
        file_remove(n, pg_wal(n), f);
        return;
    }
    *f = (struct file){.name = free, .inode = f->inode};
    world.has_lost_files = true;
}

void wal_leave_timeline(struct node *n)
{
    unsigned fork = n->data.length - 1;

    EACH_FILE_BACKWARDS(f, pg_wal(n))
    if (f->inode != NULL && f->name.timeline < timeline_at(&n->data, fork) &&
        f->status != STATUS_READY && f->name.segment > fork / SEGMENT_RECORDS)
        remove_or_recycle(n, f);
}

/* The former timeline's last segment becomes a .partial file, which no restore reads. */
void wal_promote(struct node *n)
{
    unsigned fork = n->data.length - 1;
    struct file *partial = files_find(
        pg_wal(n), (struct file_name){timeline_at(&n->data, fork - 1), fork / SEGMENT_RECORDS});

    if (partial != NULL && partial->status == STATUS_NONE)
        file_remove(n, pg_wal(n), partial);
    wal_write_histories(n, n->data.timeline, STATUS_READY);
    wal_leave_timeline(n);
}

/* Get the first segment that stays, and invalidate a slot that needs more than it may. */
static unsigned find_first_kept(struct node *n)
{
    const struct directory *d = &n->data;
    struct slot *slot = &n->slot;
    unsigned end = d->length / SEGMENT_RECORDS, first = d->redo / SEGMENT_RECORDS;
    uint64_t bound = n->server.checkpointer.role.wal.slot_bytes_max / SEGMENT_BYTES;

    first = MIN(first, end - MIN(end, KEEP_SEGMENTS));
    if (slot->held == 0)
        return first;
    unsigned held = slot->held / SEGMENT_RECORDS;

    if (bound == 0 || held >= first || end - held <= bound)
        return MIN(first, held);
    trace(n, "the slot is lost");
    slot->held = 0;
    return first;
}

/* A standby removes a file whatever its status. A primary offers one without a status first. */
void wal_checkpoint(struct node *n, unsigned redo)
{
    if (!world.has_archive)
        return;
    n->data.redo = redo;
    unsigned first_kept = find_first_kept(n);

    EACH_FILE_BACKWARDS(f, pg_wal(n))
    {
        if (f->inode == NULL || f->name.segment == 0 || f->name.segment >= first_kept)
            continue;
        if (n->data.is_standby || f->status == STATUS_DONE)
            remove_or_recycle(n, f);
        else
            file_set_status(f, STATUS_READY);
    }
    trace(n, "a checkpoint keeps segment %u on; the disk has %u of %u", first_kept,
          disk_of(n)->used, disk_of(n)->capacity);
}

void wal_lose_power(struct node *n)
{
    EACH_FILE(f, pg_wal(n))
    if (f->inode != NULL && f->name.segment != 0 && f->status == STATUS_READY &&
        lasts(f->status_ms + UNSYNCED_MS) && chance(500)) {
        trace(n, "%s.ready is lost", file_name_text(f->name));
        f->status = STATUS_NONE;
    }
}

/* ---------------------------------------------------------------- the tools */

void wal_install(struct node *n)
{
    const struct directory *d = &n->data;

    if (!world.has_archive)
        return;
    /* The operator deletes the replaced directory at once, as its notice allows. */
    EACH_FILE_BACKWARDS(f, pg_wal(n))
    file_remove(n, pg_wal(n), f);
    disk_of(n)->pg_wal_number++;
    n->slot = (struct slot){0};
    wal_write_histories(n, d->timeline, STATUS_DONE);
    for (unsigned s = d->redo / SEGMENT_RECORDS; s * SEGMENT_RECORDS < d->length; s++) {
        struct file *f = file_create(n, wal_segment_name(d, s));

        if (f == NULL)
            fail("the simulation has given a clone of %s too little room", n->name);
        f->inode->contents = wal_contents(d, f->name);
        if ((s + 1) * SEGMENT_RECORDS < d->length)
            file_set_status(f, STATUS_DONE);
    }
}

/* pg_rewind reads the target's WAL from the last checkpoint that both have. */
static bool can_read_to_common_checkpoint(const struct node *n, const struct directory *source)
{
    const struct directory *d = &n->data;

    for (unsigned i = d->length; i-- > SEGMENT_RECORDS;) {
        if (!wal_has_record(n, i) &&
            repository_fetch(wal_segment_name(d, i / SEGMENT_RECORDS)) == NULL)
            return false;
        if (directory_has(source, d->wal[i]) && world.records[d->wal[i]].is_checkpoint)
            break;
    }
    return true;
}

bool wal_begin_rewind(struct node *n, const struct node *source)
{
    if (!can_read_to_common_checkpoint(n, &source->data))
        return false;
    trace(n, "pg_rewind truncates files");
    EACH_FILE(f, pg_wal(n))
    if (f->inode != NULL && files_open(pg_wal(source), f->name) != NULL)
        f->inode->contents = (struct contents){0};
    world.has_lost_files = true;
    return true;
}

bool wal_finish_rewind(struct node *n, const struct node *source)
{
    n->slot = (struct slot){0};
    EACH_FILE(original, pg_wal(source))
    {
        struct file *f = original->inode != NULL ? file_create(n, original->name) : NULL;

        if (f == NULL && original->inode != NULL) {
            oracle_on_full_disk(n);
            return false;
        }
        if (f == NULL)
            continue;
        f->inode->contents = original->inode->contents;
        file_set_status(f, original->status);
    }
    EACH_FILE_BACKWARDS(f, pg_wal(n))
    if (files_open(pg_wal(source), f->name) == NULL)
        file_remove(n, pg_wal(n), f);
    return true;
}
