/* What the log on the disk may hold, in memory that its processes share, so that it outlives them.
 *
 * Each entry begins with a number of its own. A cut, and a snapshot that is installed, begin
 * another log, and until that is on the disk the next process may find either. Acknowledged entries
 * must be in what it finds. */
#ifndef HOLDFAST_TESTS_SIM_LOG_LIVES_KNOWN_H
#define HOLDFAST_TESTS_SIM_LOG_LIVES_KNOWN_H

#include <raft.h>
#include <stdint.h>

enum { KNOWN_ENTRIES_MAX = 200000 };

struct known_log {
    uint64_t base; /* Entries up to here are only in a snapshot that was installed. */
    uint64_t last;
    uint64_t numbers[KNOWN_ENTRIES_MAX]; /* By index. */
};

struct known {
    struct known_log logs[2];
    unsigned present;  /* Which of the two is being written; the other is the one before it. */
    uint64_t acked;    /* Last entry that was acknowledged. */
    uint64_t snapshot; /* Last entry in the newest snapshot; nothing up to there is cut off. */
    uint64_t number;   /* The last one given. */
    uint64_t lives, cuts, installed, snapshots, faults, deleted; /* For the report. */
    char fatal[400]; /* Why the last process ended itself; "": it did not. */
};

struct known_log *known_present(struct known *k);
/* Add an entry; returns its number. */
uint64_t known_append(struct known *k);
/* Begin another log, which goes on after entry `keep`. */
void known_cut(struct known *k, uint64_t keep);
/* Begin another log, with a snapshot that ends with entry `last`. */
void known_install(struct known *k, uint64_t last);
/* Compare what was loaded with both logs, and take the one that it is. Returns false if it is
 * neither. `snapshot` is the last entry of the snapshot, 0 if there is none. */
bool known_take(struct known *k, uint64_t snapshot, uint64_t first,
                const struct raft_entry entries[], size_t count);

#endif
