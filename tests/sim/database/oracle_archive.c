/* Judges the archive by the files of the primary's history, from one base backup on:
 *
 * - A complete file that the archive lacks is on some disk, unless the operator has given it up or
 *   a fault has destroyed the last disk with it.
 * - The archive gets only complete files, and from no driver those of another history. A driver
 *   does not even link an incomplete file, or give one to a command that fails.
 * - The status asks for a decision before waiting WAL fills a disk.
 * - After the healing, a restore finds each file, and the drivers keep none. */
#include <stdio.h>

#include "tests/sim/database/wal.h"
#include "tests/sim/excuse.h"

enum { PATIENCE_MS = 90000 };

static struct file_name base; /* Where the base backup begins; zeroed: there is none yet. */
static bool was_asked;        /* Since the archive was last whole. */
static unsigned restore_end;  /* A restore must reach this segment; 0: that is not settled yet. */
static uint64_t restore_ms, judged_version;
static unsigned judged_count, given_up_count; /* Of the records. */
static unsigned look;                         /* The number of the last look at the disks. */
static unsigned lineage_count;
static bool was_forced;

/* A file of the primary's history. */
struct needed {
    struct file_name name;
    struct contents contents;
    /* The last record of a segment, or the first of a timeline, stands for the file. */
    unsigned record;
    struct file_fate *fate;
};

static struct file_fate {
    bool is_archived, is_given_up, is_destroyed;
    bool was_abandoned; /* It has been outside the primary's history. */
    unsigned look;      /* The last one that has found it in that history. */
} segment_fates[RECORDS_MAX], history_fates[RECORDS_MAX];

/* Get the directory of the primary; NULL while it is not certain which history goes on. */
static const struct directory *history(void)
{
    const struct node *n = &world.nodes[world.record.primary];

    if (base.timeline == 0 || oracle_record_is_outdated() || !node_has_data(n) ||
        n->data.timeline != world.record.timeline || n->data.lineage != world.record.lineage)
        return NULL;
    return &n->data;
}

/* Get the next file of `d` that the archive lacks. `*cursor` begins as 0. */
static bool next_missing(const struct directory *d, unsigned *cursor, struct needed *ret)
{
    if (*cursor == 0)
        *cursor = 2 * base.segment * SEGMENT_RECORDS;
    while (d != NULL && *cursor / 2 < d->length) {
        unsigned index = *cursor / 2, record = d->wal[index];
        unsigned timeline = world.records[record].timeline;
        bool is_segment = (*cursor)++ % 2 == 1;
        struct file_fate *fate = is_segment ? &segment_fates[record] : &history_fates[record];

        if (fate->is_archived ||
            (is_segment ? (index + 1) % SEGMENT_RECORDS != 0
                        : timeline <= base.timeline ||
                              timeline == world.records[d->wal[index - 1]].timeline))
            continue;
        const struct file_name name = {timeline, is_segment ? index / SEGMENT_RECORDS : 0};

        *ret = (struct needed){name, wal_contents(d, name), record, fate};
        fate->is_archived = repository_has_everywhere(name, ret->contents);
        if (!fate->is_archived)
            return true;
    }
    return false;
}

static unsigned holders_of(const struct needed *file)
{
    unsigned nodes = 0;

    EACH_NODE (n)
        nodes |= disk_has(n, file->name, file->contents) ? 1U << n->id : 0;
    return nodes;
}

static bool name_is_taken(const struct needed *file)
{
    const struct inode *archived = repository_peek(file->name);

    return archived != nullptr && !contents_equal(archived->contents, file->contents);
}

static bool stands(const struct needed *file, bool is_breach)
{
    is_breach = is_unexcused(EXCUSE_ARCHIVE_GAP, is_breach, file->fate->is_given_up);
    is_breach = is_unexcused(EXCUSE_OTHER_HISTORY, is_breach,
                             was_forced && (file->fate->was_abandoned || name_is_taken(file)));
    return is_unexcused(EXCUSE_LOST_WAL, is_breach, file->fate->is_destroyed);
}

/* ------------------------------------------------------------------- safety */

void oracle_on_ledger(void)
{
    const struct directory *d = &world.nodes[world.record.primary].data;

    if (base.timeline == 0 && d->length > SEGMENT_RECORDS)
        base = (struct file_name){d->timeline, d->length / SEGMENT_RECORDS};
}

void oracle_archive_tick(void)
{
    struct needed file;
    unsigned cursor = 0, count = 0;

    /* The consent covers all WAL that is written until the driver has withdrawn it. */
    for (; cluster_accepts_archive_gap() && given_up_count < world.record_count; given_up_count++)
        segment_fates[given_up_count].is_given_up = history_fates[given_up_count].is_given_up =
            true;
    if ((!world.has_lost_files && judged_version == world.record.version) || history() == NULL)
        return;
    world.has_lost_files = false;
    judged_version = world.record.version;
    for (look++; next_missing(history(), &cursor, &file); count += !file.fate->is_given_up) {
        file.fate->was_abandoned |= file.record < judged_count && file.fate->look + 1 != look;
        file.fate->look = look;
        if (stands(&file, holders_of(&file) == 0))
            fail("the archive lacks %s, and no disk has it any more", file_name_text(file.name));
    }
    judged_count = world.record_count;
    was_asked &= count > 0;
}

static bool is_complete(struct file_name name, struct contents c)
{
    const struct wal_record *last = &world.records[c.records[SEGMENT_RECORDS - 1]];

    if (name.segment == 0)
        return c.history != 0;
    for (unsigned i = 1; i < SEGMENT_RECORDS; i++)
        if (world.records[c.records[i]].previous != c.records[i - 1])
            return false;
    return last->timeline == name.timeline &&
           last->index + 1 == (name.segment + 1) * SEGMENT_RECORDS;
}

void oracle_on_use(const struct node *n, const char *verb, struct file_name name,
                   struct contents contents)
{
    if (!is_complete(name, contents))
        fail("%s %s %s with wrong or incomplete contents", n->name, verb, file_name_text(name));
}

void oracle_on_archiving(const struct node *n, struct file_name name, struct contents contents,
                         bool is_driver)
{
    struct needed file;

    /* PostgreSQL may offer the rest of a timeline that it has left. No restore reads that file. */
    if (!is_driver && name.segment != 0 &&
        wal_segment_name(&n->data, name.segment).timeline != name.timeline)
        return;
    oracle_on_use(n, "archives", name, contents);
    /* A driver acts on the state that it has read, so only a new one must know better. */
    for (unsigned cursor = 0; is_driver && n->driver.tools_lineage == world.record.lineage &&
                              next_missing(history(), &cursor, &file);)
        if (file.name.timeline == name.timeline && file.name.segment == name.segment &&
            !contents_equal(file.contents, contents))
            fail("%s archives %s of another history", n->name, file_name_text(name));
}

void oracle_on_lineage(bool is_forced)
{
    lineage_count++;
    was_forced |= is_forced;
}

void oracle_on_question(void)
{
    was_asked = true;
}

/* The other copies keep the present primary's files only as far as their slots do. */
static bool depends_on(const struct needed *file, const struct node *n)
{
    bool is_spooled = false;

    EACH_NODE (other)
        is_spooled |= other != n && disk_has_spooled(other, file->name, file->contents);
    return holders_of(file) == 1U << n->id ||
           (world.records[file->record].writer == n && !is_spooled);
}

/* Any copy's history may become the primary's. */
void oracle_on_disk_loss(const struct node *n)
{
    struct needed file;

    EACH_NODE (other)
        for (unsigned cursor = 0; base.timeline != 0 && next_missing(&other->data, &cursor, &file);)
            file.fate->is_destroyed |= depends_on(&file, n);
}

void oracle_on_full_disk(const struct node *n)
{
    struct needed file;
    unsigned waiting = 0;

    if (was_asked)
        return;
    for (unsigned cursor = 0; next_missing(history(), &cursor, &file);)
        waiting += file.name.segment != 0 && !file.fate->is_given_up &&
                   disk_has(n, file.name, file.contents);
    if (3 * waiting > 2 * disk_of(n)->capacity) /* A slot may take half without asking. */
        fail("%u waiting segments have filled the disk of %s, and no status has asked for a "
             "decision",
             waiting, n->name);
}

/* ----------------------------------------------------------------- liveness */

bool oracle_archive_is_blocked(void)
{
    struct needed file;

    for (unsigned cursor = 0; was_forced && next_missing(history(), &cursor, &file);)
        if (name_is_taken(&file))
            return excuse(EXCUSE_OTHER_HISTORY, true);
    return false;
}

/* After several changes of the lineage, the ledger may not know whose files a copy keeps. The
 * drivers must still archive all that they can, and the primary must warn. */
static bool is_left_to_operator(void)
{
    return !lasts(restore_ms + PATIENCE_MS) &&
           excuse(EXCUSE_OTHER_HISTORY,
                  was_forced && (lineage_count > 1 || world.epoch > 1) &&
                      world.nodes[world.record.primary].archive_warning[0] != '\0');
}

/* A copy keeps WAL whose history it cannot tell: that of a directory which a rewind has left
 * unusable, and files whose lineage the ledger does not know. */
bool oracle_lets_operator_add_space(const struct node *n)
{
    const struct node *primary = &world.nodes[world.record.primary];
    bool is_unknown = (lineage_count > 1 || world.epoch > 1) && n->archive_warning[0] != '\0' &&
                      primary->archive_warning[0] != '\0';

    return n != primary && primary->server.is_primary &&
           excuse(EXCUSE_OTHER_HISTORY, was_forced && (n->is_half_rewound || is_unknown));
}

static bool has_archived_file(struct files *spool)
{
    EACH_FILE(f, spool)
    if (repository_has_everywhere(f->name, f->inode->contents))
        return true;
    return false;
}

const char *oracle_archive_complaint(void)
{
    static char text[128];
    struct needed file;
    bool is_whole = true;

    if (!world.has_archive)
        return NULL;
    if (history() == NULL)
        return base.timeline == 0 ? "the cluster keeps no ledger of the archive"
                                  : "there is no primary";
    if (restore_end == 0) {
        restore_end = history()->length / SEGMENT_RECORDS + 1;
        restore_ms = world.now_ms;
    }
    if (history()->length / SEGMENT_RECORDS < restore_end)
        return "the last segment is not complete";
    for (unsigned cursor = 0;
         next_missing(history(), &cursor, &file) && file.name.segment < restore_end;) {
        is_whole = false;
        if (!stands(&file, true) || is_left_to_operator())
            continue;
        snprintf(text, sizeof text, "a restore ends at %s", file_name_text(file.name));
        return text;
    }
    /* Without restore_command, nobody can learn that a refused file is in the archive. */
    if (!is_whole || (world.refuses_duplicates && !world.has_restore_command))
        return NULL;
    EACH_NODE (n)
        EACH_SPOOL(spool, disk_of(n))
    if (has_archived_file(spool) && !is_left_to_operator())
        return "a copy keeps files although the archive is whole";
    return NULL;
}
