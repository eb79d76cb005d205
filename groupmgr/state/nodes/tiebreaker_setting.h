/* Stores the setting of the tiebreaker (groupmgr/state/nodes/tiebreaker.h) in the state. Private to
 * groupmgr.
 *
 * A cluster without a tiebreaker has no trace of it in snapshots and digests. */
#ifndef HOLDFAST_GROUPMGR_STATE_NODES_TIEBREAKER_SETTING_H
#define HOLDFAST_GROUPMGR_STATE_NODES_TIEBREAKER_SETTING_H

#include "groupmgr/state/fields.h"
#include "groupmgr/state/record.h"

/* Replace the setting by a copy of `setting`, which must be valid; NULL deletes it. */
void tiebreaker_setting_store(struct cluster *c, const struct tiebreaker_setting *setting);
/* Describe `setting` without its key, as in "share /mnt/nas"; NULL is "none". The caller frees it.
 */
char *tiebreaker_setting_describe(const struct tiebreaker_setting *setting);
void tiebreaker_setting_write(const struct cluster *c, struct field_writer *w);
/* Returns false if the snapshot has a setting that is not valid. */
bool tiebreaker_setting_read(struct cluster *c, struct field_reader *r);

#endif
