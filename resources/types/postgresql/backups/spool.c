#include "resources/types/postgresql/backups/spool.h"

#include <stdlib.h>
#include <sys/param.h>

#include "resources/types/postgresql/config/settings.h"
#include "resources/types/postgresql/directory.h"
#include "resources/types/postgresql/server.h"

/* The database and the history to which a file in the spool belongs. */
struct origin {
    uint64_t system, lineage;
};

static bool parse_spool_name(const struct ledger *l, const char *name, struct origin *ret_origin,
                             struct wal_range *ret_range)
{
    const char *slash = strchr(name, '/');
    char *rest = NULL;

    ret_origin->system = strtoull(name, &rest, 10);
    ret_origin->lineage = *rest == '-' ? strtoull(rest + 1, NULL, 10) : 0;
    return slash != NULL && l->system != 0 && ret_origin->system == l->system &&
           wal_file_parse(l, slash + 1, "", ret_range);
}

bool spool_file_is_spoiled(struct instance *in, const struct ledger *l, struct wal_file file)
{
    if (file.range.first == HISTORY_SEGMENT)
        return wal_files_is_blank(in, file.place, file.name);
    return wal_files_is_spoiled(in, file.place, file.name, file.range.first * l->segment_bytes,
                                l->segment_bytes);
}

/* ------------------------------------------------------------------ listing */

static int compare_files(const void *a, const void *b)
{
    const struct wal_file *x = a, *y = b;

    return wal_range_compare(x->range, y->range);
}

static struct wal_files allocate_files(struct instance *in, size_t count)
{
    return (struct wal_files){arena_alloc(&in->arena, (count + 1) * sizeof(struct wal_file)), 0};
}

/* Append the files of `more` that `files` lacks. Both are in order, and so is the result. */
static struct wal_files merge_files(struct instance *in, struct wal_files files,
                                    struct wal_files more)
{
    struct wal_files all = allocate_files(in, files.count + more.count);

    for (size_t i = 0, k = 0; i < files.count || k < more.count;) {
        bool is_first = k == more.count ||
                        (i < files.count && compare_files(&files.items[i], &more.items[k]) <= 0);
        const struct wal_file *next = is_first ? &files.items[i++] : &more.items[k++];

        if (all.count == 0 || compare_files(&all.items[all.count - 1], next) != 0)
            all.items[all.count++] = *next;
    }
    return all;
}

static bool has_file(struct wal_files files, struct wal_file file)
{
    return bsearch(&file, files.items, files.count, sizeof file, compare_files) != NULL;
}

/* List the spool's files that belong to the history of `l`, or else to this copy's own lineage. */
static struct wal_files list_spool(struct instance *in, const struct ledger *l, bool of_own_lineage)
{
    const struct wal_names names = wal_files_list(in, WAL_SPOOL);
    struct wal_files files = allocate_files(in, names.count);

    for (size_t i = 0; i < names.count; i++) {
        struct wal_file file = {.place = WAL_SPOOL, .name = names.items[i]};
        struct origin of;

        if (parse_spool_name(l, file.name, &of, &file.range) &&
            (of_own_lineage ? of.lineage == in->database.lineage
                            : ledger_shares(l, of.lineage, file.range.timeline)))
            files.items[files.count++] = file;
    }
    qsort(files.items, files.count, sizeof *files.items, compare_files);
    return files;
}

/* List the files of pg_wal that `names` has with `ending`, and that end by `position`. A file of an
 * earlier timeline must end by its fork, too. The one with the fork is incomplete here, although a
 * copy that takes over later may have all of it, and so owe it. */
static struct wal_files list_pg_wal(struct instance *in, const struct ledger *l,
                                    struct wal_names names, const char *ending, uint64_t position)
{
    struct wal_files files = allocate_files(in, names.count);
    const char *history = directory_read_history(in, in->database.timeline);
    struct wal_range left = {0}; /* The timeline of the last file, up to its fork. */

    for (size_t i = 0; i < names.count && in->database.system == l->system; i++) {
        struct wal_file file = {.place = WAL_DIRECTORY};

        if (!wal_file_parse(l, names.items[i], ending, &file.range) ||
            file.range.end * l->segment_bytes > position)
            continue;
        if (file.range.timeline != left.timeline)
            left = (struct wal_range){file.range.timeline, 0,
                                      history_fork_position(history, file.range.timeline) /
                                          l->segment_bytes};
        if (file.range.first != HISTORY_SEGMENT && file.range.timeline != in->database.timeline &&
            file.range.end > left.end)
            continue;
        file.name = wal_file_name(l, file.range.timeline, file.range.first, &in->arena);
        files.items[files.count++] = file;
    }
    qsort(files.items, files.count, sizeof *files.items, compare_files);
    return files;
}

/* The ledger may not have entered the record's lineage yet, and so mean an abandoned history. */
static bool timeline_goes_on(const struct record *r, const struct ledger *l, uint64_t timeline)
{
    return l->lineage == r->lineage || timeline == 1 ||
           (timeline <= MAX(r->shared_timeline, r->forced_timeline) &&
            ledger_shares(l, r->former_lineage, timeline));
}

struct wal_files spool_list_owed(struct instance *in, const struct ledger *l, uint64_t position)
{
    if (l->count == 0)
        return (struct wal_files){0};
    const struct wal_files kept = list_spool(in, l, false);
    struct wal_files others =
        position != 0 ? list_pg_wal(in, l, wal_files_list(in, WAL_DIRECTORY), "", position)
                      : list_pg_wal(in, l, wal_files_list(in, WAL_STATUS), ".ready", UINT64_MAX);
    size_t count = 0;

    for (const struct wal_file *f = others.items; f < others.items + others.count; f++)
        if (ledger_owes(l, f->range.timeline, f->range.first) &&
            ledger_shares(l, in->database.lineage, f->range.timeline) &&
            (has_file(kept, *f) || !spool_file_is_spoiled(in, l, *f)))
            others.items[count++] = *f;
    others.count = count;
    /* Prefer the path in pg_wal, which is the one that each archive_command has been tried with. */
    struct wal_files all = merge_files(in, others, kept);
    struct wal_file returned = {
        .range = {l->returned_timeline, l->returned_segment, l->returned_segment + 1},
        .name = wal_file_name(l, l->returned_timeline, l->returned_segment, &in->arena),
        .is_fetched = true};

    if (in->report.role == ROLE_PRIMARY)
        all = merge_files(in, all, (struct wal_files){&returned, 1});
    count = 0;
    for (const struct wal_file *f = all.items; f < all.items + all.count; f++)
        if (ledger_owes(l, f->range.timeline, f->range.first) &&
            timeline_goes_on(&in->view.record, l, f->range.timeline))
            all.items[count++] = *f;
    all.count = count;
    return all;
}

/* ------------------------------------------------------------------ keeping */

static const char *allow_recycling(struct instance *in, bool allows)
{
    bool changed = false;
    const char *fault =
        settings_write(in, SPOOL_SETTINGS, allows ? "" : "wal_recycle = off\n", &changed);

    if (changed && fault == NULL)
        server_reload();
    return fault;
}

static const char *keep_files(struct instance *in, const struct ledger *l, struct wal_files files)
{
    const struct wal_files kept = list_spool(in, l, true);
    struct wal_names names = {
        .items = (const char **)arena_alloc(&in->arena, (files.count + 1) * sizeof(char *))};

    for (const struct wal_file *f = files.items; f < files.items + files.count; f++)
        if (ledger_lacks(l, f->range) && !has_file(kept, *f) && !spool_file_is_spoiled(in, l, *f))
            names.items[names.count++] = f->name;
    bool stays_empty = names.count == 0 && wal_files_list(in, WAL_SPOOL).count == 0;
    const char *fault = stays_empty ? NULL : allow_recycling(in, false);

    return fault != NULL ? fault : wal_files_link_into_spool(in, names);
}

const char *spool_keep_waiting(struct instance *in, const struct ledger *l)
{
    if (l->system == 0)
        return NULL;
    const struct wal_names status = wal_files_list(in, WAL_STATUS);

    return status.fault != NULL
               ? status.fault
               : keep_files(in, l, list_pg_wal(in, l, status, ".ready", UINT64_MAX));
}

const char *spool_keep_lacking(struct instance *in, const struct ledger *l, uint64_t position)
{
    uint64_t timeline = in->view.record.timeline;
    /* The ledger may not have entered the primary's timeline yet, and so not owe these files. */
    bool is_behind = l->timeline < timeline && ledger_is_kept_up(l);
    size_t count = 0;

    if (l->system == 0 || position == 0 || (l->count == 0 && !is_behind))
        return NULL;
    struct wal_files files = list_pg_wal(in, l, wal_files_list(in, WAL_DIRECTORY), "", position);

    for (const struct wal_file *f = files.items; f < files.items + files.count; f++)
        if ((ledger_owes(l, f->range.timeline, f->range.first) ||
             (is_behind && f->range.timeline < timeline)) &&
            (f->range.first < l->discarded_first || f->range.first >= l->discarded_end))
            files.items[count++] = *f;
    files.count = count;
    return keep_files(in, l, files);
}

/* ---------------------------------------------------------------- releasing */

static bool is_still_needed(struct instance *in, const struct ledger *l, const char *name)
{
    const struct record *r = &in->view.record;
    struct wal_range range;
    struct origin of;

    if (!parse_spool_name(l, name, &of, &range))
        return false;
    /* A forced recovery may have brought back the ledger of a history that was abandoned since. */
    if (rules_record_is_outdated(&in->view))
        return true;
    /* A timeline beyond that of the running primary belongs to a history that was abandoned. */
    if (range.timeline > l->timeline && l->timeline == r->timeline && l->lineage == r->lineage &&
        rules_primary_is_running(&in->view))
        return false;
    return ledger_lacks(l, range);
}

uint64_t spool_release(struct instance *in, const struct ledger *l)
{
    const struct wal_names names = wal_files_list(in, WAL_SPOOL);
    uint64_t count = 0;

    for (size_t i = 0; i < names.count; i++) {
        /* Without a record, nobody knows yet which database this is going to be. */
        if (in->view.record.version == 0 || is_still_needed(in, l, names.items[i]))
            count++;
        else
            wal_files_remove(in, WAL_SPOOL, names.items[i]);
    }
    /* A link that could not be removed, or that returns after a power cut, is never archived. */
    if (names.fault == NULL)
        allow_recycling(in, count == 0);
    return count;
}
