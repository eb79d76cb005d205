/* Decides which copy may be promoted, and which standbys commits wait for. Pure: the driver and the
 * simulation carry the decisions out.
 *
 * The promise is that no acknowledged commit is lost. It rests on these invariants:
 *
 * 1. The replication record names the last primary, its timeline and its standbys. Each write is
 *    conditional on the record that its writer has seen, and a promotion begins with a write. So a
 *    late write of a deposed primary has no effect.
 * 2. A copy is promoted only if it provably has every acknowledged commit. It is the last primary,
 *    or it has as much WAL as any of the fenced standbys, which have stopped receiving WAL. So many
 *    must be fenced that each commit is on one of them. The remaining standbys are too few for a
 *    quorum, so a deposed primary cannot commit.
 * 3. The record never promises more than the server enforces. Before the server's setting changes,
 *    the record is weakened to what both settings imply. It gets the new standbys only after a
 *    quorum of them has all that was committed before.
 * 4. Only a copy on the primary's history connects to it. PostgreSQL would take the position of a
 *    copy that has run ahead on an older timeline for an acknowledgement. A copy whose driver has
 *    missed two promotions may reconnect to its former primary unchecked. So a copy that is two
 *    timelines behind does not count, whichever history files it has fetched. A number that a
 *    promotion has skipped is no timeline.
 * 5. If nobody was promoted since, the last primary recovers in place. If that fails, or makes no
 *    progress for HangTimeout, it is killed and loses its preference.
 * 6. Data is never destroyed to free space (directory.h). A database is created only while there is
 *    no record, and each copy that no operator has taken offline has said that it has no data. A
 *    copy is rewound only if the record proves that no acknowledged commit goes with that. After a
 *    forced promotion or a restore it does not, so these begin a new *lineage*, and the copies of
 *    other lineages are set aside. So is a diverged copy that is older than the record.
 * 7. A new primary has no recorded standbys at first. The record's *handover* covers that time: it
 *    has a position that includes each earlier commit, and the standbys that each new commit waits
 *    for. If enough of those are fenced and none has heard of the new timeline, nothing was
 *    committed on it, and any copy that has reached the position may take over. That copy uses the
 *    same timeline number again. So the lost primary must have archived nothing, and each copy that
 *    knows its timeline is set aside.
 * 8. A forced recovery of the cluster may bring back an earlier record. So a record of an earlier
 *    epoch proves nothing, and the next promotion is a forced one.
 * 9. Deposing a primary loses no commit, although its server may never stop, or may go on later.
 *    A primary is deposed only by the loss of its score, which proves nothing: invariant 2 still
 *    decides who follows. It does not cover an asynchronous standby. So an asynchronous primary
 *    that waits for its disk is not killed. If a hang ends in a kill all the same, no such standby
 *    is promoted until that copy is back, or its node is lost. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_RULES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_RULES_H

#include "resources/schema/given_postgresql.h"
#include "resources/types/postgresql/state.h"

/* ----------------------------------------------------------------- standbys */

/* Return whether the replication record is from before a forced recovery: invariant 8. */
bool rules_record_is_outdated(const struct view *v);
bool rules_primary_is_running(const struct view *v);
/* Return whether the promotion resource is being moved from this node to another. */
bool rules_promotion_is_moving(const struct view *v);
/* Return whether a copy of another `lineage` may take the record's, because its newest `timeline`
 * is from before the two have parted. The copy must not be able to receive WAL any more. */
bool rules_may_adopt_lineage(const struct view *v, uint64_t lineage, uint64_t timeline);
/* Return whether the cluster state allows this copy to connect to the primary. If not, the copy
 * must stop receiving WAL, and should then report that it is fenced. */
bool rules_may_follow_primary(const struct view *v);
/* Get the standbys that answer their drivers on the primary's timeline, and are not distant. */
uint64_t rules_near_standbys(const struct view *v);
/* Return whether a standby reports that it is cut off from the primary: cutoff.h. */
bool rules_has_cut_off_standby(const struct view *v);
/* Return whether so many standbys report it that no commit can succeed. */
bool rules_primary_is_cut_off(const struct view *v);
/* Return whether WAL that ends at `position` of `timeline` is a part of the history of a later
 * timeline, whose history file has the text `history`. */
bool rules_wal_is_in_history(const char *history, uint64_t timeline, uint64_t position);

/* ---------------------------------------------------------------- promotion */

/* The grounds on which a PostgreSQL instance may be promoted. */
enum eligibility {
    ELIGIBLE_NOT,
    ELIGIBLE_BOOTSTRAP, /* There is no replication record, and no other copy has a better claim. */
    ELIGIBLE_LAST_PRIMARY,
    ELIGIBLE_STANDBY, /* Enough recorded standbys run to compare their WAL positions. */
    ELIGIBLE_HEIR, /* A new primary was lost during its handover, and this copy has its commits. */
    ELIGIBLE_FORCED,
};
enum eligibility rules_promotion_eligibility(const struct view *v);
/* Return whether the standbys must wait for the last primary: invariant 9. */
bool rules_asynchronous_primary_hangs(const struct view *v);
/* Get the accept-loss attribute value that forces a promotion; changes with each record write. */
uint64_t rules_data_loss_consent_value(const struct view *v);
/* Get the bitmask of absent instances that must return before another may be promoted. */
uint64_t rules_awaited_copies(const struct view *v);

/* Return whether WAL that ends at `position` lacks commits of an asynchronous primary that has shut
 * down for a switchover. Only a failover may lose those: this primary can simply start again. */
bool rules_switchover_would_lose_commits(const struct view *v, uint64_t position);

struct comparison {
    bool is_enough;   /* One of the compared copies has every acknowledged commit. */
    bool is_complete; /* No further standby is going to report its WAL position. */
    int best;         /* The fenced copy with the most WAL; -1: none is fenced. */
};
struct comparison rules_compare_wal(const struct view *v);

enum fitness {
    FITNESS_GOOD,
    FITNESS_FAILED,    /* The copy's last start as the primary did not finish. */
    FITNESS_DISK_FULL, /* The copy would fail soon as the primary. */
    FITNESS_HUNG,      /* The primary has been unable to commit for HangTimeout. */
    FITNESS_BEHIND,    /* The last primary lacks WAL that it had: its disk was restored. */
};
/* Get this copy's promotion score; 0: none. It only guides placement; promotion checks again. */
unsigned rules_promotion_score(const struct view *v, enum fitness fitness);

/* Build the replication record, except `version`, that this copy must write to become primary. A
 * standby must first have every acknowledged commit, as shown by rules_compare_wal(); `position` is
 * the end of the WAL that has them, or 0 for a promotion without a handover. */
struct record rules_record_for_new_primary(const struct view *v, enum eligibility basis,
                                           enum replication mode, uint64_t position);
/* Get the synchronous standbys with which a copy starts, once it is recorded as the primary. */
struct standbys rules_initial_sync_standbys(const struct view *v, enum replication mode);

/* ------------------------------------------------------------------ primary */

/* Return whether a standby refuses to receive WAL until the replication record is rewritten. */
bool rules_has_fenced_standby(const struct view *v);
/* Get the standbys that the replication record should list. `fit` are those that stream, or are in
 * the server's `setting` and streamed a moment ago. */
struct standbys rules_desired_standbys(const struct view *v, enum replication mode,
                                       struct standbys setting, uint64_t fit);
/* Get the server's synchronous_standby_names for the desired standbys. */
struct standbys rules_sync_standbys(struct standbys desired);
/* Get the standbys to record before synchronous_standby_names changes from `setting` to `desired`.
 * Write them even if already recorded: that defeats an earlier write that is still in flight. */
struct standbys rules_standbys_during_change(struct standbys recorded, struct standbys setting,
                                             struct standbys desired);
/* Return whether the standbys `desired` may be recorded. `caught_up` are the standbys that have
 * flushed all WAL that the primary had when synchronous_standby_names took effect. */
bool rules_standbys_have_caught_up(struct standbys desired, uint64_t streaming, uint64_t caught_up);
bool standbys_equal(struct standbys a, struct standbys b);

#endif
