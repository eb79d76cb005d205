/* Lets a promotion skip the timeline numbers that another server has used in the WAL archive, such
 * as the trial of a restore. The archive would refuse the new primary's files under those names.
 *
 * PostgreSQL takes the first number for which it finds no history file. So each skipped number gets
 * a *placeholder* in pg_wal: a history file that has only a comment. The primary records the taken
 * numbers in the cluster (archive_watch.h), so no promotion waits for the archive.
 *
 * Standbys and restores look for the newest timeline in the same way, and stop at a gap. So a
 * placeholder stays, and the archive must keep a history file for each skipped number.
 *
 * Invariant: no server starts toward the latest timeline while a placeholder is its newest history
 * file. It would take that for a timeline without ancestors, and exit. */
#ifndef HOLDFAST_RESOURCES_POSTGRESQL_TIMELINES_H
#define HOLDFAST_RESOURCES_POSTGRESQL_TIMELINES_H

#include "resources/types/postgresql/instance.h"

/* Get the highest number that another server is known to have used; 0: none. And raise it. */
uint64_t timelines_last_taken(struct instance *in);
void timelines_record_taken(struct instance *in, uint64_t timeline);

/* Give each number after the copy's timeline, up to `last`, a placeholder, unless it is an ancestor
 * by `history`. Remove all other placeholders after the copy's timeline. A failure is logged. */
void timelines_skip(struct instance *in, uint64_t last, const char *history);
bool timeline_is_placeholder(struct instance *in, uint64_t timeline);
/* Have the primary's archiver archive a placeholder for a skipped number, or withdraw that. */
void timelines_offer_placeholder(struct instance *in, uint64_t timeline, bool offers);

#endif
