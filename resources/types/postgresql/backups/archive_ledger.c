#include "resources/types/postgresql/backups/archive_ledger.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/array.h"

#define HISTORY_ENDING ".history"

enum {
    DIGITS = 8,       /* A segment's name has three parts of this length. */
    SPARE_RANGES = 4, /* A range splits when a file in its middle is archived. */
};

static const struct field ledger_fields[] = {
    {"timeline", offsetof(struct ledger, timeline)},
    {"next", offsetof(struct ledger, next)},
    {"history", offsetof(struct ledger, has_history)},
    {"library", offsetof(struct ledger, uses_library)},
    {"help", offsetof(struct ledger, needs_help)},
    {"gap", offsetof(struct ledger, has_gap)},
    {"goes_on", offsetof(struct ledger, goes_on)},
    {"discarded_first", offsetof(struct ledger, discarded_first)},
    {"discarded_end", offsetof(struct ledger, discarded_end)},
    {"returned_timeline", offsetof(struct ledger, returned_timeline)},
    {"returned_segment", offsetof(struct ledger, returned_segment)},
    {"since", offsetof(struct ledger, since)},
    {"segment_bytes", offsetof(struct ledger, segment_bytes)},
    {"system", offsetof(struct ledger, system)},
    {"lineage", offsetof(struct ledger, lineage)},
    {NULL, 0},
};

/* -------------------------------------------------------------- the ranges */

void ledger_owe(struct ledger *l, struct wal_range range)
{
    if (range.first >= range.end)
        return;
    struct wal_range *last = l->count > 0 ? &l->owed[l->count - 1] : NULL;

    if (last != NULL && last->timeline == range.timeline && last->end == range.first &&
        last->first != HISTORY_SEGMENT)
        last->end = range.end;
    else if (l->count == OWED_MAX)
        l->has_gap = 1;
    else
        l->owed[l->count++] = range;
}

/* Owe what a former primary may have left of an ancestor, whose segments are `all`. */
static void owe_rest_of_timeline(struct ledger *l, struct wal_range all)
{
    bool is_noted = all.timeline == l->timeline;

    if (all.timeline > 1 && !(is_noted && l->has_history != 0))
        ledger_owe(l, (struct wal_range){all.timeline, HISTORY_SEGMENT, HISTORY_SEGMENT + 1});
    all.first = MAX(all.first, is_noted ? l->next : 0);
    ledger_owe(l, all);
}

/* Owe the segments of `all` that were no part of the former history. */
static void owe_extension(struct ledger *l, const struct ledger *former, struct wal_range all)
{
    for (unsigned i = 0; i < former->ancestor_count; i++)
        if (former->ancestors[i].timeline == all.timeline)
            ledger_owe(l, (struct wal_range){all.timeline, former->ancestors[i].end, all.end});
}

static void note_ancestor(struct ledger *l, struct wal_range all)
{
    if (l->ancestor_count == FORKS_MAX)
        memmove(l->ancestors, l->ancestors + 1, --l->ancestor_count * sizeof *l->ancestors);
    l->ancestors[l->ancestor_count++] = all;
}

void ledger_begin_timeline(struct ledger *l, uint64_t timeline, const char *history)
{
    const struct ledger former = *l;
    uint64_t begin = 1;

    /* The segment with a fork is archived under the name of the later timeline. */
    l->count = l->ancestor_count = 0;
    for (const struct wal_range *r = former.owed; r < former.owed + former.count; r++) {
        uint64_t end = history_fork_position(history, r->timeline) / l->segment_bytes;

        ledger_owe(l, (struct wal_range){r->timeline, r->first, MIN(r->end, end)});
    }
    for (uint64_t ancestor = 1; ancestor < timeline; ancestor++) {
        const struct wal_range all = {ancestor, begin,
                                      history_fork_position(history, ancestor) / l->segment_bytes};

        if (all.end == 0)
            continue;
        if (ancestor >= l->timeline)
            owe_rest_of_timeline(l, all);
        else
            owe_extension(l, &former, all);
        note_ancestor(l, all);
        begin = all.end;
    }
    l->timeline = timeline;
    l->next = begin;
    l->has_history = 0;
}

void ledger_follow_history(struct ledger *l, uint64_t timeline, const char *history)
{
    if (timeline <= l->timeline || history_fork_position(history, l->timeline) == 0) {
        ledger_begin_timeline(l, timeline, history);
        return;
    }
    for (uint64_t target = timeline; target > l->timeline; target--) {
        struct ledger tried = *l;

        if (target != timeline && history_fork_position(history, target) == 0)
            continue;
        ledger_begin_timeline(&tried, target, history);
        if (tried.count <= MAX(l->count, OWED_MAX - SPARE_RANGES) && tried.count < OWED_MAX) {
            *l = tried;
            return;
        }
    }
}

static void note_shared_history(struct ledger *l, struct shared_history one)
{
    if (l->shared_count == LINEAGES_MAX)
        memmove(l->shared, l->shared + 1, --l->shared_count * sizeof *l->shared);
    l->shared[l->shared_count++] = one;
}

/* Go back to the last ancestor that is not after `timeline`. */
static void forget_later_timelines(struct ledger *l, uint64_t timeline)
{
    const struct ledger former = *l;

    if (l->timeline <= timeline)
        return;
    l->timeline = timeline;
    l->next = l->count = 0;
    while (l->ancestor_count > 0 && l->ancestors[l->ancestor_count - 1].timeline > timeline)
        l->ancestor_count--;
    if (l->ancestor_count > 0) {
        l->timeline = l->ancestors[--l->ancestor_count].timeline;
        l->next = l->ancestors[l->ancestor_count].end;
    }
    l->has_history = l->next != 0;
    for (const struct wal_range *r = former.owed; r < former.owed + former.count; r++)
        if (r->timeline < l->timeline || (r->timeline == l->timeline && l->next != 0))
            ledger_owe(l, *r);
}

void ledger_begin_lineage(struct ledger *l, uint64_t lineage, struct shared_history parent)
{
    const struct ledger former = *l;
    uint64_t common = parent.timeline;

    while (common > 1 && !ledger_shares(l, parent.lineage, common))
        common--;
    l->shared_count = 0;
    l->returned_timeline = l->returned_segment = 0;
    for (unsigned i = 0; i <= former.shared_count; i++) {
        const struct shared_history other = i < former.shared_count
                                                ? former.shared[i]
                                                : (struct shared_history){former.lineage, common};

        if (other.lineage != parent.lineage)
            note_shared_history(
                l, (struct shared_history){other.lineage, MIN(other.timeline, common)});
    }
    note_shared_history(l, parent);
    forget_later_timelines(l, common);
    l->lineage = lineage;
}

/* No promotion begins the first timeline, so all lineages share that one. */
bool ledger_shares(const struct ledger *l, uint64_t lineage, uint64_t timeline)
{
    for (unsigned i = 0; i < l->shared_count; i++)
        if (l->shared[i].lineage == lineage && timeline <= l->shared[i].timeline)
            return true;
    return lineage == l->lineage || timeline == 1;
}

bool ledger_settle(struct ledger *l, struct wal_range range)
{
    struct ledger settled = *l;

    settled.count = 0;
    settled.has_gap = 0;
    for (const struct wal_range *r = l->owed; r < l->owed + l->count; r++) {
        if (r->timeline != range.timeline || range.first >= range.end) {
            ledger_owe(&settled, *r);
            continue;
        }
        ledger_owe(&settled, (struct wal_range){r->timeline, r->first, MIN(r->end, range.first)});
        ledger_owe(&settled, (struct wal_range){r->timeline, MAX(r->first, range.end), r->end});
    }
    if (settled.has_gap != 0)
        return false;
    settled.has_gap = l->has_gap;
    *l = settled;
    if (l->count == 0)
        l->discarded_first = l->discarded_end = l->returned_timeline = l->returned_segment = 0;
    return true;
}

void ledger_give_up(struct ledger *l)
{
    l->goes_on = ledger_is_kept_up(l);
    l->has_gap = 1;
    l->count = 0;
    l->needs_help = l->discarded_first = l->discarded_end = 0;
}

bool ledger_owes(const struct ledger *l, uint64_t timeline, uint64_t segment)
{
    for (const struct wal_range *r = l->owed; r < l->owed + l->count; r++)
        if (r->timeline == timeline && r->first <= segment && segment < r->end)
            return true;
    return false;
}

bool ledger_lacks(const struct ledger *l, struct wal_range file)
{
    if (file.timeline > l->timeline || ledger_owes(l, file.timeline, file.first))
        return true;
    return file.timeline == l->timeline &&
           (file.first == HISTORY_SEGMENT ? l->has_history == 0 : file.first >= l->next);
}

bool ledger_has_passed(const struct ledger *l, struct wal_range file)
{
    bool is_in_history = file.timeline == l->timeline;

    for (const struct wal_range *r = l->ancestors; r < l->ancestors + l->ancestor_count; r++)
        is_in_history |= r->timeline == file.timeline && file.end <= r->end;
    return is_in_history && !ledger_lacks(l, file);
}

bool ledger_is_kept_up(const struct ledger *l)
{
    return l->has_gap == 0 || l->goes_on != 0;
}

int wal_range_compare(struct wal_range a, struct wal_range b)
{
    return a.timeline != b.timeline ? compare_u64(&a.timeline, &b.timeline)
                                    : compare_u64(&a.first, &b.first);
}

uint64_t ledger_count_owed(const struct ledger *l)
{
    uint64_t count = 0;

    for (const struct wal_range *r = l->owed; r < l->owed + l->count; r++)
        count += r->end - r->first;
    return count;
}

/* ------------------------------------------------------------------- texts */

/* Pass each range of a list such as "1:5-9,2:17-20" to `take`. */
static void parse_ranges(struct ledger *l, const char *list,
                         void (*take)(struct ledger *l, struct wal_range range))
{
    for (char *rest = NULL; *list >= '1' && *list <= '9'; list = rest + (*rest == ',')) {
        struct wal_range range = {.timeline = strtoull(list, &rest, 10)};

        range.first = *rest == ':' ? strtoull(rest + 1, &rest, 10) : 0;
        range.end = *rest == '-' ? strtoull(rest + 1, &rest, 10) : 0;
        take(l, range);
    }
}

static const char *format_ranges(const struct wal_range *ranges, unsigned count, struct arena *a)
{
    const char *text = "";

    for (const struct wal_range *r = ranges; r < ranges + count; r++)
        text = arena_printf(a, "%s%s%" PRIu64 ":%" PRIu64 "-%" PRIu64, text, r > ranges ? "," : "",
                            r->timeline, r->first, r->end);
    return text;
}

/* The list is like "4711:2,815:5", with a lineage and a timeline in each item. */
static void parse_shared_histories(struct ledger *l, const char *list)
{
    for (char *rest = NULL; *list >= '0' && *list <= '9'; list = rest + (*rest == ',')) {
        struct shared_history one = {.lineage = strtoull(list, &rest, 10)};

        one.timeline = *rest == ':' ? strtoull(rest + 1, &rest, 10) : 0;
        note_shared_history(l, one);
    }
}

struct ledger ledger_parse(const char *text)
{
    struct ledger l = {0};

    attribute_parse_numbers(text, ledger_fields, &l);
    if (l.segment_bytes == 0 || l.segment_bytes > UINT32_MAX)
        return (struct ledger){0};
    parse_ranges(&l, attribute_field(text, "owed"), ledger_owe);
    parse_ranges(&l, attribute_field(text, "ancestors"), note_ancestor);
    parse_shared_histories(&l, attribute_field(text, "shared"));
    return l;
}

const char *ledger_format(const struct ledger *l, struct arena *a)
{
    if (l->system == 0)
        return "";
    const char *text = attribute_append_numbers(
        arena_printf(a, "owed=%s", format_ranges(l->owed, l->count, a)), ledger_fields, l, a);

    for (unsigned i = 0; i < l->shared_count; i++)
        text = arena_printf(a, "%s%s%" PRIu64 ":%" PRIu64, text, i == 0 ? " shared=" : ",",
                            l->shared[i].lineage, l->shared[i].timeline);
    return l->ancestor_count == 0 ? text
                                  : arena_printf(a, "%s ancestors=%s", text,
                                                 format_ranges(l->ancestors, l->ancestor_count, a));
}

static uint64_t segments_per_4_gib(const struct ledger *l)
{
    return (UINT64_C(1) << 32) / l->segment_bytes;
}

const char *wal_file_name(const struct ledger *l, uint64_t timeline, uint64_t segment,
                          struct arena *a)
{
    if (segment == HISTORY_SEGMENT)
        return arena_printf(a, "%08" PRIX64 HISTORY_ENDING, timeline);
    return arena_printf(a, "%08" PRIX64 "%08" PRIX64 "%08" PRIX64, timeline,
                        segment / segments_per_4_gib(l), segment % segments_per_4_gib(l));
}

static uint64_t name_part(const char *name, size_t index)
{
    char digits[DIGITS + 1] = "";

    return strtoull(memcpy(digits, name + index * DIGITS, DIGITS), NULL, 16);
}

bool wal_file_parse(const struct ledger *l, const char *name, const char *ending,
                    struct wal_range *ret)
{
    size_t digits = strspn(name, "0123456789ABCDEF");
    bool is_history =
        digits == DIGITS && strncmp(name + DIGITS, HISTORY_ENDING, strlen(HISTORY_ENDING)) == 0;

    if ((!is_history && digits != (size_t)3 * DIGITS) ||
        strcmp(name + digits + (is_history ? strlen(HISTORY_ENDING) : 0), ending) != 0)
        return false;
    uint64_t segment = is_history ? HISTORY_SEGMENT
                                  : name_part(name, 1) * segments_per_4_gib(l) + name_part(name, 2);

    *ret = (struct wal_range){name_part(name, 0), segment, segment + 1};
    return true;
}
