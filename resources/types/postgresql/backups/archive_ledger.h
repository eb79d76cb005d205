/* The cluster's record of what the WAL archive has and lacks. Pure.
 *
 * PostgreSQL archives only what a server has written itself, and only while it is the primary. So
 * each change of the primary can leave a hole, at which every later restore would silently end.
 *
 * Invariant: each WAL file of the primary's history, from the timeline `since` on, is archived, is
 * owed, is on `timeline` and not before `next`, or is on a later timeline. That holds because
 * `next` moves only past archived files, and because the next primary owes all from there to its
 * fork. A ledger that has no room for that stays on its timeline until it has. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_LEDGER_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_LEDGER_H

#include "resources/types/postgresql/state.h"

enum {
    OWED_MAX = 16,
    FORKS_MAX = 8,
    LINEAGES_MAX = 6,
    HISTORY_SEGMENT = 0, /* No WAL has this number, so it stands for a timeline's history file. */
};

/* The files of one timeline with numbers from `first` up to, but without, `end`. */
struct wal_range {
    uint64_t timeline, first, end;
};

/* The WAL of an earlier lineage is that of the present one up to `timeline`, and has the same names
 * only by chance after it. */
struct shared_history {
    uint64_t lineage, timeline;
};

struct ledger {
    uint64_t system; /* 0: there is no ledger. */
    uint64_t lineage, segment_bytes, since;
    uint64_t timeline, next; /* The primary's timeline, and its first segment not yet archived. */
    uint64_t has_history;    /* The history file of `timeline` is archived. */
    uint64_t uses_library;   /* There is no archive_command that a driver could run. */
    uint64_t needs_help;     /* The primary lacks some of the owed files. */
    uint64_t has_gap;        /* More is missing than is owed, and nothing can fill that. */
    uint64_t goes_on;        /* The primary archives in spite of the gap. */
    /* The archive_command has itself discarded segments between these numbers, to save the disk. */
    uint64_t discarded_first, discarded_end;
    /* A file whose archive_command fails on a standby, although restore_command returns it
     * unchanged. The primary may fetch it: see archive_push.h. Timeline 0: there is none. */
    uint64_t returned_timeline, returned_segment;
    struct wal_range owed[OWED_MAX];
    unsigned count;
    /* The segments of the last few ancestors. A forced promotion may choose a copy that has run on
     * beyond such a range, and what it has written there was never owed. */
    struct wal_range ancestors[FORKS_MAX];
    unsigned ancestor_count;
    struct shared_history shared[LINEAGES_MAX];
    unsigned shared_count;
};

struct ledger ledger_parse(const char *text);
const char *ledger_format(const struct ledger *l, struct arena *a);

/* Go on with a new primary's `timeline`, whose history file has the text `history`. What its
 * ancestors have not archived becomes owed, and what is not in its history is forgotten. */
void ledger_begin_timeline(struct ledger *l, uint64_t timeline, const char *history);
/* Like ledger_begin_timeline(), but go only as far towards `timeline` as the ledger has room. */
void ledger_follow_history(struct ledger *l, uint64_t timeline, const char *history);
/* Go on with `lineage`, which has begun with a copy of the `parent`, on that timeline. What `l`
 * says of timelines that the two lineages may not share is forgotten, so ledger_follow_history()
 * must be next. */
void ledger_begin_lineage(struct ledger *l, uint64_t lineage, struct shared_history parent);
/* Return whether what a copy of `lineage` has of `timeline` is the WAL that the ledger means. */
bool ledger_shares(const struct ledger *l, uint64_t lineage, uint64_t timeline);
/* Note that the files of `range` may be missing. */
void ledger_owe(struct ledger *l, struct wal_range range);
/* Note that the files of `range` are archived. Returns false if there is no room to note that. */
bool ledger_settle(struct ledger *l, struct wal_range range);
/* Leave a gap instead of all that is owed. */
void ledger_give_up(struct ledger *l);
bool ledger_owes(const struct ledger *l, uint64_t timeline, uint64_t segment);
/* Return whether the archive may lack `file`: it is owed, or beyond the ledger's progress. */
bool ledger_lacks(const struct ledger *l, struct wal_range file);
/* Return whether a segment is of the primary's history, and is archived or given up. */
bool ledger_has_passed(const struct ledger *l, struct wal_range file);
/* Return whether the last primary has archived its WAL, and has noted its progress. */
bool ledger_is_kept_up(const struct ledger *l);
uint64_t ledger_count_owed(const struct ledger *l);

/* Compare the beginnings of two ranges, as qsort() needs it. */
int wal_range_compare(struct wal_range a, struct wal_range b);
const char *wal_file_name(const struct ledger *l, uint64_t timeline, uint64_t segment,
                          struct arena *a);
/* Parse the name of a segment or history file that is followed by `ending`, as a range of one. */
bool wal_file_parse(const struct ledger *l, const char *name, const char *ending,
                    struct wal_range *ret);

#endif
