/* The cluster's record of what the WAL archive has and lacks. Pure.
 *
 * PostgreSQL archives only what a server has written itself, and only while it is the primary. So
 * each change of the primary can leave a hole, at which every later restore would silently end.
 *
 * Invariant: each WAL file of the primary's history, from the timeline `since` on, is archived, is
 * owed, or is on the primary's own timeline and not before `next`. That holds because `next` moves
 * only past archived files, and because the next primary owes all from there to its fork. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_LEDGER_H
#define HOLDFAST_RESOURCES_POSTGRESQL_ARCHIVE_LEDGER_H

#include "resources/types/postgresql/state.h"

enum {
    OWED_MAX = 16,
    FORKS_MAX = 8,
    HISTORY_SEGMENT = 0, /* No WAL has this number, so it stands for a timeline's history file. */
};

/* The files of one timeline with numbers from `first` up to, but without, `end`. */
struct wal_range {
    uint64_t timeline, first, end;
};

struct ledger {
    uint64_t system; /* 0: there is no ledger. */
    uint64_t lineage, segment_bytes, since;
    uint64_t timeline, next; /* The primary's timeline, and its first segment not yet archived. */
    uint64_t has_history;    /* The history file of `timeline` is archived. */
    uint64_t uses_library;   /* There is no archive_command that a driver could run. */
    uint64_t needs_help;     /* The primary lacks some of the owed files. */
    uint64_t has_gap;        /* More is missing than is owed, and nothing can fill that. */
    struct wal_range owed[OWED_MAX];
    unsigned count;
    /* The segments of the last few ancestors. A forced promotion may choose a copy that has run on
     * beyond such a range, and what it has written there was never owed. */
    struct wal_range ancestors[FORKS_MAX];
    unsigned ancestor_count;
};

struct ledger ledger_parse(const char *text);
const char *ledger_format(const struct ledger *l, struct arena *a);

/* Go on with a new primary's `timeline`, whose history file has the text `history`. What its
 * ancestors have not archived becomes owed, and what is not in its history is forgotten. */
void ledger_begin_timeline(struct ledger *l, uint64_t timeline, const char *history);
/* Note that the files of `range` may be missing. */
void ledger_owe(struct ledger *l, struct wal_range range);
/* Note that the files of `range` are archived. */
void ledger_settle(struct ledger *l, struct wal_range range);
bool ledger_owes(const struct ledger *l, uint64_t timeline, uint64_t segment);
uint64_t ledger_count_owed(const struct ledger *l);

const char *wal_file_name(const struct ledger *l, uint64_t timeline, uint64_t segment,
                          struct arena *a);
/* Parse the name of a segment or history file that is followed by `ending`, as a range of one. */
bool wal_file_parse(const struct ledger *l, const char *name, const char *ending,
                    struct wal_range *ret);

#endif
