/* Decides which copy may be promoted, and which standbys commits wait for. Pure: the driver and the
 * simulation carry the decisions out.
 *
 * The promise is that no acknowledged commit is lost. It rests on these invariants:
 *
 * 1. The record names the last primary, its timeline and its standbys. Each write is conditional on
 *    the record that its writer has seen, and a promotion begins with a write. So a late write of a
 *    deposed primary has no effect.
 * 2. A copy is promoted only if it provably has every acknowledged commit. It is the last primary,
 *    or it is as far as the best of so many fenced standbys that one of them must have each commit.
 *    The remaining standbys are too few for a quorum, so a deposed primary cannot commit.
 * 3. The record never promises more than the server enforces. Before the server's setting changes,
 *    the record is weakened to what both settings imply. It gets the new standbys only after a
 *    quorum of them has all that was committed before.
 * 4. Only a copy on the primary's history connects to it. PostgreSQL would take the position of a
 *    copy that has run ahead on an older timeline for an acknowledgement.
 * 5. If nobody was promoted since, the last primary recovers in place. If that fails, or makes no
 *    progress for HangTimeout, it is killed and loses its preference.
 * 6. Data is never destroyed to free space (directory.h). A database is created only while there is
 *    no record, and no copy has data. After a forced promotion the other copies may have the only
 *    copy of some commits, so they are set aside and not rewound. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_RULES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_RULES_H

#include "resources/types/postgresql/given.h"
#include "resources/types/postgresql/state.h"

/* ----------------------------------------------------------------- standbys */

/* Return whether the node that the record names runs as the primary. */
bool rules_primary_is_running(const struct view *v);
/* Return whether this copy may connect to the primary, as far as the cluster is concerned. If not,
 * it must stop receiving, and should then report that it is fenced. */
bool rules_may_follow(const struct view *v);
/* Return whether WAL that ends at `position` of `timeline` is a part of the history of a later
 * timeline, whose history file has the text `history`. */
bool rules_is_on_history(const char *history, uint64_t timeline, uint64_t position);

/* ---------------------------------------------------------------- promotion */

/* Why this copy could be promoted. */
enum eligibility {
    ELIGIBLE_NOT,
    ELIGIBLE_BOOTSTRAP, /* There is no record. The copy has the only database, or nobody has one. */
    ELIGIBLE_LAST_PRIMARY,
    ELIGIBLE_STANDBY, /* Enough recorded standbys run for a comparison. */
    ELIGIBLE_FORCED,
};
enum eligibility rules_eligibility(const struct view *v);
/* Get the value of `accepts_loss` that forces a promotion. It is valid for one record only. */
uint64_t rules_consent_value(const struct view *v);
/* Get the copies whose absence keeps the others from being eligible for promotion. */
uint64_t rules_awaited_copies(const struct view *v);

struct comparison {
    bool is_enough;   /* One of the compared copies has every acknowledged commit. */
    bool is_complete; /* No further standby is going to report. */
    int best;         /* The fenced copy with the most WAL; -1: none is fenced. */
};
struct comparison rules_compare(const struct view *v);

enum fitness {
    FITNESS_GOOD,
    FITNESS_FAILED,    /* Its last start as the primary has not finished. */
    FITNESS_DISK_FULL, /* It would fail soon. */
    FITNESS_BEHIND,    /* The last primary lacks WAL that it had: its disk was restored. */
};
/* Get this copy's score; 0: none. It only guides the cluster; the promotion checks again. */
unsigned rules_score(const struct view *v, enum fitness fitness);

/* Get the record that this copy must write before it becomes the primary, but for a new `version`.
 * A standby must first have as much WAL as the best of a comparison that is enough. */
struct record rules_claim_record(const struct view *v, enum eligibility basis);
/* Get the setting with which this copy begins as the primary, once it has written its claim. */
struct standbys rules_first_setting(const struct view *v, enum replication mode);

/* ------------------------------------------------------------------ primary */

/* Return whether a standby's promise keeps it from following, until the record is written again. */
bool rules_has_fenced_standby(const struct view *v);
/* Get the standbys that the record should have. `fit` are those that stream, or are in `setting`
 * and have streamed a moment ago. */
struct standbys rules_desired_standbys(const struct view *v, enum replication mode,
                                       struct standbys setting, uint64_t fit);
/* Get the server's synchronous_standby_names for the desired standbys. */
struct standbys rules_server_setting(struct standbys desired);
/* Get the standbys to record before the server goes from `setting` to that of `desired`. Write them
 * even if they are recorded already: that defeats an earlier write which is still on its way. */
struct standbys rules_weakened(struct standbys recorded, struct standbys setting,
                               struct standbys desired);
/* Return whether `desired` may be recorded. `caught_up` are the standbys that have flushed all that
 * the primary had when its setting took effect. */
bool rules_is_confirmed(struct standbys desired, uint64_t streaming, uint64_t caught_up);
bool standbys_equal(struct standbys a, struct standbys b);

#endif
