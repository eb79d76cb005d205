#include "resources/types/postgresql/backups/archiver.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/array.h"

static bool parse_own_file(struct instance *in, const struct ledger *l, const char *name,
                           const char *ending, struct wal_range *ret)
{
    return wal_file_parse(l, name, ending, ret) && ret->timeline == in->database.timeline;
}

static bool has_begun_segment(struct instance *in, const struct ledger *l, uint64_t segment)
{
    return !wal_files_is_spoiled(in, WAL_DIRECTORY,
                                 wal_file_name(l, in->database.timeline, segment, &in->arena),
                                 segment * l->segment_bytes, l->segment_bytes);
}

/* Note the complete segments that have no status in `p`, and return the first; UINT64_MAX: none.
 * `marked` are the numbers of those that have one. */
static uint64_t find_skipped_segments(struct instance *in, const struct ledger *l, uint64_t *marked,
                                      size_t count, struct archiver_progress *p)
{
    const struct wal_names files = wal_files_list(in, WAL_DIRECTORY);
    uint64_t first = UINT64_MAX;
    struct wal_range file;

    qsort(marked, count, sizeof *marked, compare_u64);
    p->skipped.items = (const char **)arena_alloc(&in->arena, (files.count + 1) * sizeof(char *));
    for (size_t i = 0; i < files.count; i++)
        if (parse_own_file(in, l, files.items[i], "", &file) && file.first != HISTORY_SEGMENT)
            first = MIN(first, file.first);
    if (first == UINT64_MAX)
        return first;
    /* A segment is complete once the next one is begun. Later files are recycled ones. */
    uint64_t end = MAX(first, count > 0 ? marked[count - 1] : 0);

    while (has_begun_segment(in, l, end + 1))
        end++;
    p->last = end;
    first = UINT64_MAX;
    for (size_t i = 0; i < files.count; i++) {
        if (!parse_own_file(in, l, files.items[i], "", &file) || file.first == HISTORY_SEGMENT ||
            file.first >= end ||
            bsearch(&file.first, marked, count, sizeof *marked, compare_u64) != NULL)
            continue;
        p->skipped.items[p->skipped.count++] = files.items[i];
        first = MIN(first, file.first);
    }
    return first;
}

/* The archiver works in order, and the server removes no file that it has not archived. */
struct archiver_progress archiver_read_progress(struct instance *in, const struct ledger *l)
{
    const struct wal_names status = wal_files_list(in, WAL_STATUS);
    struct archiver_progress p = {.has_history = true};
    uint64_t *marked = arena_alloc(&in->arena, (status.count + 1) * sizeof *marked);
    uint64_t first_waiting = UINT64_MAX;
    size_t count = 0;
    struct wal_range file;

    if (status.fault != NULL || l->system == 0)
        return (struct archiver_progress){0};
    for (size_t i = 0; i < status.count; i++) {
        bool waits = parse_own_file(in, l, status.items[i], ".ready", &file);

        if (!waits && !parse_own_file(in, l, status.items[i], ".done", &file))
            continue;
        marked[count++] = file.first;
        p.waiting += waits;
        if (file.first == HISTORY_SEGMENT)
            p.has_history &= !waits;
        else if (waits)
            first_waiting = MIN(first_waiting, file.first);
        else
            p.next = MAX(p.next, file.end);
    }
    uint64_t first_skipped = find_skipped_segments(in, l, marked, count, &p);

    first_waiting = MIN(first_waiting, first_skipped);
    if (first_waiting != UINT64_MAX)
        p.next = first_waiting;
    const char *oldest = wal_file_name(l, in->database.timeline,
                                       p.has_history ? p.next : HISTORY_SEGMENT, &in->arena);

    if (p.waiting > 0)
        p.waiting_since =
            wal_files_written_at(in, WAL_STATUS, instance_text(in, "%s.ready", oldest));
    return p;
}

bool archiver_has_status(struct instance *in, const struct ledger *l, uint64_t segment)
{
    const char *name = wal_file_name(l, in->database.timeline, segment, &in->arena);

    return wal_files_written_at(in, WAL_STATUS, instance_text(in, "%s.ready", name)) != 0 ||
           wal_files_written_at(in, WAL_STATUS, instance_text(in, "%s.done", name)) != 0;
}

void archiver_offer_skipped_segments(struct instance *in, const struct archiver_progress *p)
{
    for (size_t i = 0; i < p->skipped.count; i++)
        wal_files_mark_waiting(in, p->skipped.items[i]);
}

void archiver_skip_waiting_files(struct instance *in, struct wal_names status,
                                 const struct ledger *l)
{
    static const char ending[] = ".ready";
    struct wal_range file;

    for (size_t i = 0; i < status.count; i++) {
        const char *name = status.items[i], *found = strstr(name, ending);

        if (found != NULL &&
            (l == NULL || (wal_file_parse(l, name, ending, &file) && file.timeline >= l->since)))
            wal_files_mark_archived(in, arena_strndup(&in->arena, name, (size_t)(found - name)));
    }
}

void archiver_skip_unmarked_segments(struct instance *in)
{
    const struct wal_names files = wal_files_list(in, WAL_DIRECTORY);

    for (size_t i = 0; i < files.count; i++) {
        const char *name = files.items[i];

        if (strlen(name) == SEGMENT_NAME_LENGTH &&
            strspn(name, "0123456789ABCDEF") == SEGMENT_NAME_LENGTH &&
            wal_files_written_at(in, WAL_STATUS, instance_text(in, "%s.ready", name)) == 0)
            wal_files_mark_archived(in, name);
    }
}
