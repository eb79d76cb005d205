/* What PostgreSQL and its tools do to pg_wal, and the archive that the files go to.
 *
 * In a history without an archive, WAL takes no space and is never removed. These functions then do
 * nothing, succeed, and draw no random number. */
#ifndef HOLDFAST_SIM_DATABASE_WAL_H
#define HOLDFAST_SIM_DATABASE_WAL_H

#include "tests/sim/database/disk.h"

enum { CLONE_SEGMENTS = 4 }; /* A clone needs this much room beside the former directory. */

#define ARCHIVE_COMMAND "sim-archive %p %f"
#define RESTORE_COMMAND "sim-restore %f %p"

/* -------------------------------------------------------------------- wal.c */

/* Get the name under which a complete segment of `d` is archived, and what that file must hold. */
struct file_name wal_segment_name(const struct directory *d, unsigned segment);
struct contents wal_contents(const struct directory *d, struct file_name name);
/* Return whether pg_wal has the record that the node's directory has at `index`. */
bool wal_has_record(const struct node *n, unsigned index);
/* Return whether a later segment than this one is the first that pg_wal has from there on. */
bool wal_is_removed(const struct node *n, unsigned segment);
/* Return whether the record after the last one can be written on `timeline`. */
bool wal_has_room(const struct node *n, unsigned timeline);
/* Write the last record of the node's directory, which the server has made or received. */
void wal_write(struct node *n, enum archive_status when_complete);
/* Write the history files of the timelines from `first` on, unless they exist. */
void wal_write_histories(struct node *n, unsigned first, enum archive_status status);
/* Do what a promotion does, after it has written the first record of the new timeline. */
void wal_promote(struct node *n);
/* Remove what older timelines have after the fork, which is at the last record. */
void wal_leave_timeline(struct node *n);
/* Remove or recycle what a checkpoint or restartpoint at `redo` leaves unneeded. */
void wal_checkpoint(struct node *n, unsigned redo);
/* Fail the history if a starting server lacks WAL since its last checkpoint. */
void wal_check_recovery(const struct node *n);
/* PostgreSQL does not sync a new status file, so a power cut may undo it. */
void wal_lose_power(struct node *n);
/* Replace pg_wal with that of the directory that initdb or pg_basebackup has made. */
void wal_install(struct node *n);
/* pg_rewind truncates the files that it is going to copy, and writes into the same inodes. Both
 * steps return false if they fail. */
bool wal_begin_rewind(struct node *n, const struct node *source);
bool wal_finish_rewind(struct node *n, const struct node *source);

/* ------------------------------------------------------------- repository.c */

void repository_choose(void);
/* Return whether an outage has begun that lasts until the healing. In such a history the commands
 * are like those of PostgreSQL's manual: they refuse duplicates, and can restore. */
bool repository_stays_away(void);
/* Take the repository away and bring it back, and act as the operator who reads the warnings. */
void repository_tick(void);
/* Run archive_command, for a driver or a server. Returns whether it has succeeded. */
bool repository_store(const struct node *n, struct file_name name, struct contents contents,
                      bool is_driver);
/* Run restore_command. Returns NULL if it fails. */
const struct inode *repository_fetch(struct file_name name);
/* Look at a file of the first destination, even while that is away; NULL: there is none. */
const struct inode *repository_peek(struct file_name name);
/* Return whether each destination has the file, with these contents. */
bool repository_has_everywhere(struct file_name name, struct contents contents);
/* Let a primary's archiver take its next file. */
void repository_run_archiver(struct node *n);

/* --------------------------------------------------------- oracle_archive.c */

void oracle_archive_tick(void);
/* The cluster has begun to keep its ledger, so the operator takes the base backup. */
void oracle_on_ledger(void);
/* A file is used as a complete one. `verb` says how, as in "links". */
void oracle_on_use(const struct node *n, const char *verb, struct file_name name,
                   struct contents contents);
void oracle_on_archiving(const struct node *n, struct file_name name, struct contents contents,
                         bool is_driver);
void oracle_on_question(void);
/* A fault is about to destroy the node's disk. */
void oracle_on_disk_loss(const struct node *n);
void oracle_on_full_disk(const struct node *n);
/* Get what is not well yet with the archive after the healing; NULL if all is. */
const char *oracle_archive_complaint(void);
void oracle_on_lineage(bool is_forced);
/* Return whether the manual leaves it to the operator to make room for a clone of `n`. */
bool oracle_lets_operator_add_space(const struct node *n);
/* Return whether the archive has another lineage's file under a name of the primary's history, so
 * that only an operator can help. */
bool oracle_archive_is_blocked(void);

#endif
